package io.quorate.client.internal;

import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Takes a cluster back to a backup: first each node copies that for itself, while all goes on; then
 * they go over together. Only who asks for it keeps it going: when that stops, nothing has changed.
 */
record InPlaceRestore(UnaryCalls unary, Duration timeout, RestorePoint backup) {
  private static final Duration PATIENCE = Duration.ofSeconds(10);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  PromotionRequest.Builder request() {
    return PromotionRequest.newBuilder()
        .setBackupTerm(backup.term())
        .setBackupIndex(backup.index());
  }

  PromotionResult run(List<NodeStatus> nodes, Consumer<Map<String, ResyncStatus>> progress) {
    try {
      copy(nodes, progress);
      return new PromotionCalls(unary, timeout).ask(request().setAcceptLoss(true));
    } catch (QuorateException failure) {
      if (failure.outcome() == Outcome.NOT_APPLIED) { // else members may need it
        nodes.forEach(node -> ask(node, ResyncRequest.newBuilder().setDiscard(true)));
      }
      throw failure;
    }
  }

  private void copy(List<NodeStatus> nodes, Consumer<Map<String, ResyncStatus>> progress) {
    var begin =
        ResyncRequest.newBuilder().setBegin(true).setPlace(backup.place()).setBackup(backup.id());
    var copies = new TreeMap<String, ResyncStatus>();
    nodes.forEach(node -> copies.put(node.id(), ask(node, begin)));
    progress.accept(Map.copyOf(copies));
    while (copies.values().stream().anyMatch(InPlaceRestore::isRunning)) {
      LockSupport.parkNanos(POLL_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        throw Failures.exception(
            ErrorDetails.of(
                ErrorCode.CANCELLED, Outcome.NOT_APPLIED, "interrupted before it began"));
      }
      for (var node : nodes) { // also those that are done: they keep the copy while they are asked
        copies.computeIfPresent(
            node.id(),
            (id, last) -> {
              if (last.state() == ResyncStatus.State.FAILED) {
                return last;
              }
              var copy = ask(node, ResyncRequest.newBuilder());
              return isRunning(last) ? copy : last;
            });
      }
      progress.accept(Map.copyOf(copies));
    }
  }

  private static boolean isRunning(ResyncStatus copy) {
    return copy.state() == ResyncStatus.State.RUNNING;
  }

  private ResyncStatus ask(NodeStatus node, ResyncRequest.Builder request) {
    try {
      return DecodeStatus.resync(
          unary.askOf(node.address(), ClusterGrpc.getResyncMethod(), request.build(), PATIENCE));
    } catch (QuorateException failure) {
      return new ResyncStatus(
          ResyncStatus.State.FAILED, String.valueOf(failure.getMessage()), 0, 0);
    }
  }
}
