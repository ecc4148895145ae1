package io.quorate.client.internal;

import io.quorate.client.ErrorCode;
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
 * Restores a running cluster from a backup. Each node first downloads the backup while the cluster
 * keeps serving; then all nodes switch to it together. The calling thread drives the process, so if
 * the caller stops before the switch, the cluster is unchanged.
 */
record InPlaceRestore(UnaryRpcClient unary, Duration timeout, RestorePoint backup) {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  PromotionRequest.Builder request() {
    return PromotionRequest.newBuilder()
        .setBackupTerm(backup.term())
        .setBackupIndex(backup.index());
  }

  PromotionResult run(List<NodeStatus> nodes, Consumer<Map<String, ResyncStatus>> progress) {
    try {
      copy(nodes, progress);
      return new PromotionRequestSender(unary, timeout).send(request().setAcceptLoss(true));
    } catch (QuorateException failure) {
      // Discard the downloaded backup only if the restore definitely did not happen. Otherwise the
      // nodes may still need it.
      if (failure.outcome() == Outcome.NOT_APPLIED) {
        var discard = ResyncRequest.newBuilder().setDiscard(true);
        nodes.forEach(node -> Uninterruptibly.call(() -> sendResync(node, discard)));
      }
      throw failure;
    }
  }

  private void copy(List<NodeStatus> nodes, Consumer<Map<String, ResyncStatus>> progress) {
    var begin =
        ResyncRequest.newBuilder()
            .setStart(true)
            .setRepository(backup.repository())
            .setBackup(backup.id())
            .setTargetTerm(backup.term())
            .setTargetIndex(backup.index());
    var copies = new TreeMap<String, ResyncStatus>();
    nodes.forEach(node -> copies.put(node.name(), sendResync(node, begin)));
    progress.accept(Map.copyOf(copies));
    while (copies.values().stream().anyMatch(InPlaceRestore::isRunning)) {
      LockSupport.parkNanos(POLL_NANOS);
      if (Thread.currentThread().isInterrupted()) {
        throw ErrorMapper.notApplied(ErrorCode.CANCELLED, "interrupted before the restore started");
      }
      // Keep polling the nodes that have finished downloading the backup, because a node discards
      // its download when the client stops polling it.
      for (var node : nodes) {
        copies.computeIfPresent(
            node.name(),
            (id, last) -> {
              if (last.state() == ResyncStatus.State.FAILED) {
                return last;
              }
              var copy = sendResync(node, ResyncRequest.newBuilder());
              return isRunning(last) ? copy : last;
            });
      }
      progress.accept(Map.copyOf(copies));
    }
  }

  private static boolean isRunning(ResyncStatus copy) {
    return copy.state() == ResyncStatus.State.RUNNING;
  }

  private ResyncStatus sendResync(NodeStatus node, ResyncRequest.Builder request) {
    try {
      return StatusDecoder.resync(
          unary.queryNode(
              node.address(), ClusterGrpc.getResyncMethod(), request.build(), REQUEST_TIMEOUT));
    } catch (QuorateException failure) {
      return new ResyncStatus(
          ResyncStatus.State.FAILED, String.valueOf(failure.getMessage()), 0, 0);
    }
  }
}
