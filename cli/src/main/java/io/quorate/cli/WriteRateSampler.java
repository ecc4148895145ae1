package io.quorate.cli;

import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.server.config.WriteRate;
import java.time.Duration;
import java.util.Optional;

/** Measures the write rate of a running cluster by comparing two status reports. */
final class WriteRateSampler {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private WriteRateSampler() {}

  /** Blocks for about a second. Returns empty if the cluster has no stable leader in that time. */
  static Optional<WriteRate> sample(Admin admin) throws InterruptedException {
    var before = admin.status();
    var start = System.nanoTime();
    Thread.sleep(INTERVAL);
    var after = admin.status();
    var seconds = (System.nanoTime() - start) / 1e9;
    var first = before.replication().primary();
    var last = after.replication().primary();
    if (first.isEmpty() || last.isEmpty() || before.term() != after.term()) return Optional.empty();
    var from = first.get().storage().operations();
    var to = last.get().storage().operations();
    if (from.isEmpty() || to.isEmpty()) return Optional.empty();
    var operations = to.getAsLong() - from.getAsLong();
    return Optional.of(
        new WriteRate(
            Math.round(Math.max(0, logGrowth(before, after, last.get())) / seconds),
            Math.round(Math.max(0, operations) / seconds),
            true));
  }

  /**
   * Returns the number of bytes appended to the log between two reports. Only replicas count these
   * bytes, so without one, the number is estimated from the leader's average entry size.
   */
  private static double logGrowth(ClusterStatus before, ClusterStatus after, NodeStatus leader) {
    var entries = after.commitIndex() - before.commitIndex();
    for (var earlier : before.replication().replicas()) {
      for (var later : after.replication().replicas()) {
        var applied = later.raft().appliedIndex() - earlier.raft().appliedIndex();
        var bytes = later.traffic().logBytesReceived() - earlier.traffic().logBytesReceived();
        if (later.id().equals(earlier.id())
            && isRunning(earlier)
            && isRunning(later)
            && applied > 0) {
          return (double) bytes / applied * entries;
        }
      }
    }
    var log = leader.raft();
    return (double) log.logBytes()
        / Math.max(1, log.commitIndex() - log.logStartIndex() + 1)
        * entries;
  }

  private static boolean isRunning(NodeStatus node) {
    return node.state() == NodeStatus.State.RUNNING;
  }
}
