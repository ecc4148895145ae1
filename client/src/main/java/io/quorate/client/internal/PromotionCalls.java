package io.quorate.client.internal;

import io.grpc.MethodDescriptor;
import io.quorate.client.Outcome;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateTimeoutException;
import io.quorate.client.UnavailableException;
import io.quorate.client.UncommittedWrites;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;

/**
 * Asks for another leader, by any node that can be reached, over a connection of its own: members
 * that wait for one serve nothing else, and the others may end all connections on the way.
 */
record PromotionCalls(
    UnaryCalls unary, Duration timeout, MethodDescriptor<PromotionRequest, PromotionReply> method) {
  /** For the first attempt to connect: the primary whose machine is gone may be the first node. */
  private static final Duration FIRST_PATIENCE = Duration.ofMillis(500);

  PromotionCalls(UnaryCalls unary, Duration timeout) {
    this(unary, timeout, ClusterGrpc.getPromoteReplicaMethod());
  }

  PromotionResult ask(PromotionRequest.Builder request) {
    var deadline = System.nanoTime() + timeout.toNanos();
    var addresses = new ArrayList<>(unary.addresses());
    for (var patience = FIRST_PATIENCE; ; patience = patience.multipliedBy(4)) {
      for (var each = addresses.iterator(); each.hasNext(); ) {
        try {
          return decode(ask(each.next(), request.build(), patience, left(deadline)));
        } catch (UnavailableException | QuorateTimeoutException failure) {
          if (failure instanceof UnavailableException) {
            each.remove(); // whereas one that was silent may be slow, or far away
          }
          if (failure.outcome() != Outcome.NOT_APPLIED
              || addresses.isEmpty()
              || System.nanoTime() - deadline >= 0) {
            throw failure;
          }
        }
      }
    }
  }

  private PromotionReply ask(
      String address, PromotionRequest request, Duration patience, Duration left) {
    return unary.callOf(address, method, request, patience, left, request.getPlan());
  }

  private static Duration left(long deadline) {
    return Duration.ofNanos(Math.max(1, deadline - System.nanoTime()));
  }

  private static PromotionResult decode(PromotionReply reply) {
    return new PromotionResult(
        reply.getFrom(),
        reply.getTo(),
        reply.getDone(),
        reply.getEpoch(),
        Duration.ofMillis(reply.getUnavailableMs()),
        reply.getMessage(),
        reply.hasPending() ? Optional.of(decode(reply.getPending())) : Optional.empty());
  }

  private static UncommittedWrites decode(io.quorate.proto.v1.PendingWrites pending) {
    var targets =
        pending.getTargetsList().stream()
            .map(
                each ->
                    new UncommittedWrites.Target(
                        each.getCollection(),
                        Decode.bytes(each.getKey()),
                        each.hasEnd()
                            ? Optional.of(Decode.bytes(each.getEnd()))
                            : Optional.empty()))
            .toList();
    return new UncommittedWrites(pending.getOperations(), targets, pending.getTruncated());
  }
}
