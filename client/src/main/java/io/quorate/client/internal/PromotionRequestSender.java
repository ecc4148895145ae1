package io.quorate.client.internal;

import io.grpc.MethodDescriptor;
import io.quorate.client.Outcome;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateTimeoutException;
import io.quorate.client.UnauthenticatedException;
import io.quorate.client.UnavailableException;
import io.quorate.client.UncommittedWrites;
import io.quorate.client.UnsafeOperationException;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.LocalStatusRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.StatusRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;

/**
 * Sends a request to promote a new primary to any reachable member. The request uses a dedicated
 * connection, because the client's regular connections are unreliable at this point. A member
 * without a leader does not serve them, and other members may close them during the promotion.
 */
record PromotionRequestSender(UnaryRpcClient unary, Duration timeout) {
  /**
   * The connect timeout for the first pass over the nodes. It is short because the first address
   * may belong to the failed primary.
   */
  private static final Duration INITIAL_CONNECT_TIMEOUT = Duration.ofMillis(500);

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);

  <Q> PromotionResult send(MethodDescriptor<Q, PromotionReply> method, Q request, boolean dryRun) {
    var deadline = System.nanoTime() + timeout.toNanos();
    var addresses = new ArrayList<>(unary.addresses());
    var known = new HashSet<>(addresses);
    QuorateException reported = null;
    for (var connectTimeout = INITIAL_CONNECT_TIMEOUT;
        ;
        connectTimeout = connectTimeout.multipliedBy(4)) {
      for (var address : List.copyOf(addresses)) {
        try {
          return decode(
              unary.callNode(
                  address, method, request, connectTimeout, remaining(deadline), dryRun));
        } catch (UnsafeOperationException refusal) {
          if (!isMirror(address, deadline)) {
            throw refusal;
          }
          addresses.remove(address);
          members(address, deadline).stream().filter(known::add).forEach(addresses::add);
          if (addresses.isEmpty()) {
            throw refusal;
          }
        } catch (UnavailableException
            | UnauthenticatedException
            | QuorateTimeoutException failure) {
          if (!(failure instanceof QuorateTimeoutException)) {
            // Stop trying an unavailable node. A node that timed out stays in the list, because it
            // may only be slow.
            addresses.remove(address);
          }
          if (failure.outcome() != Outcome.NOT_APPLIED) {
            throw failure;
          }
          // A node's own reason is more useful than a failure to connect to the next one.
          if (reported == null || reported.node().isEmpty() || failure.node().isPresent()) {
            reported = failure;
          }
          if (addresses.isEmpty() || System.nanoTime() - deadline >= 0) {
            throw reported;
          }
        }
      }
    }
  }

  /** Returns whether a refusal came from a mirror, and so says nothing about the request. */
  private boolean isMirror(String address, long deadline) {
    return query(
            address,
            ClusterGrpc.getLocalStatusMethod(),
            LocalStatusRequest.getDefaultInstance(),
            deadline)
        .filter(NodeStatus::hasMirror)
        .isPresent();
  }

  /** Returns the addresses of the members, or none if the mirror cannot reach any of them. */
  private List<String> members(String mirror, long deadline) {
    return query(
            mirror, ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), deadline)
        .stream()
        .flatMap(status -> status.getNodesList().stream())
        .map(NodeStatus::getAddress)
        .toList();
  }

  private <Q, A> Optional<A> query(
      String address, MethodDescriptor<Q, A> method, Q request, long deadline) {
    var limit = Duration.ofNanos(Math.min(STATUS_TIMEOUT.toNanos(), remaining(deadline).toNanos()));
    try {
      return Optional.of(unary.queryNode(address, method, request, limit));
    } catch (QuorateException e) {
      return Optional.empty();
    }
  }

  private static Duration remaining(long deadline) {
    return Duration.ofNanos(Math.max(1, deadline - System.nanoTime()));
  }

  private static PromotionResult decode(PromotionReply reply) {
    return new AdminResults.PromotionResult(
        reply.getFrom(),
        reply.getTo(),
        reply.getDone(),
        reply.getEpoch(),
        Duration.ofMillis(reply.getUnavailableMs()),
        reply.getDataLossPossible(),
        reply.getLostEntries(),
        reply.getMessage(),
        reply.hasUncommitted() ? Optional.of(decode(reply.getUncommitted())) : Optional.empty());
  }

  private static UncommittedWrites decode(io.quorate.proto.v1.UncommittedWrites pending) {
    var targets =
        pending.getTargetsList().stream()
            .<UncommittedWrites.Target>map(target ->
                new AdminResults.Target(
                    ProtoDecoder.nonEmpty(target.getCollection()),
                    ProtoDecoder.bytes(target.getKey()),
                    target.hasEnd()
                        ? Optional.of(ProtoDecoder.bytes(target.getEnd()))
                        : Optional.empty()))
            .toList();
    return new AdminResults.UncommittedWrites(
        pending.getOperations(), targets, pending.getTruncated());
  }
}
