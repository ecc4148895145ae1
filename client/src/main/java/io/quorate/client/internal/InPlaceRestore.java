package io.quorate.client.internal;

import io.grpc.MethodDescriptor;
import io.quorate.client.ErrorCode;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.PromotionResult;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.DiscardBackupRequest;
import io.quorate.proto.v1.GetResyncRequest;
import io.quorate.proto.v1.RestoreClusterRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.StageBackupRequest;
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

  RestoreClusterRequest.Builder request() {
    return RestoreClusterRequest.newBuilder().setTerm(backup.term()).setIndex(backup.index());
  }

  PromotionResult run(List<NodeStatus> nodes, Consumer<Map<String, ResyncStatus>> progress) {
    try {
      copy(nodes, progress);
      var request = request().setAcceptLoss(true);
      return new PromotionRequestSender(unary, timeout)
          .send(ClusterGrpc.getRestoreClusterMethod(), request.build(), /* dryRun= */ false);
    } catch (QuorateException failure) {
      // Discard the downloaded backup only if the restore definitely did not happen. Otherwise the
      // nodes may still need it.
      if (failure.outcome() == Outcome.NOT_APPLIED) {
        var discard = DiscardBackupRequest.getDefaultInstance();
        var method = ClusterGrpc.getDiscardBackupMethod();
        nodes.forEach(node -> Uninterruptibly.call(() -> send(node, method, discard)));
      }
      throw failure;
    }
  }

  private void copy(List<NodeStatus> nodes, Consumer<Map<String, ResyncStatus>> progress) {
    var begin =
        StageBackupRequest.newBuilder()
            .setRepository(backup.repository())
            .setBackup(backup.id())
            .setTerm(backup.term())
            .setIndex(backup.index())
            .build();
    var copies = new TreeMap<String, ResyncStatus>();
    nodes.forEach(
        node -> copies.put(node.name(), send(node, ClusterGrpc.getStageBackupMethod(), begin)));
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
              var poll = GetResyncRequest.getDefaultInstance();
              var copy = send(node, ClusterGrpc.getGetResyncMethod(), poll);
              return isRunning(last) ? copy : last;
            });
      }
      progress.accept(Map.copyOf(copies));
    }
  }

  private static boolean isRunning(ResyncStatus copy) {
    return copy.state() == ResyncStatus.State.RUNNING;
  }

  private <Q> ResyncStatus send(
      NodeStatus node, MethodDescriptor<Q, ResyncReply> method, Q request) {
    try {
      return StatusDecoder.resync(
          unary.queryNode(node.address(), method, request, REQUEST_TIMEOUT));
    } catch (QuorateException failure) {
      return new AdminResults.ResyncStatus(
          ResyncStatus.State.FAILED, String.valueOf(failure.getMessage()), 0, 0);
    }
  }
}
