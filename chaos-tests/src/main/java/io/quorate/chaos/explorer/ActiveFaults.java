package io.quorate.chaos.explorer;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodeFaults.NodeThread;
import io.quorate.chaos.network.Link;
import io.quorate.client.NodeStatus;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Injects the faults of links, threads, disks and DNS, and records which nodes they impair. Every
 * faulty link belongs to an impaired node, so the others are connected. Not thread-safe.
 */
final class ActiveFaults {
  /** The allowance for one full sync of a plan's data on a busy machine. */
  private static final Duration FULL_SYNC = Duration.ofSeconds(10);

  static final Duration DISK_STALL_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration FSYNC_DELAY = DISK_STALL_TIMEOUT.plusMillis(200);

  /** Much longer than a write takes, and much shorter than the election timeout. */
  private static final Duration LATENCY = Duration.ofMillis(50);

  private final Cluster cluster;
  private final Set<ClusterNode> withFaultyLinks = new HashSet<>();
  private final Set<ClusterNode> withOtherFaults = new HashSet<>();
  private boolean blocksThread;

  ActiveFaults(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Applies faults to the links on which a node sends, and to those on which it receives. */
  void disturbLinks(ClusterNode node, Consumer<Link> sent, Consumer<Link> received) {
    withFaultyLinks.add(node);
    forEachLink(node, sent, received);
  }

  /** Discards what a node sends to one other node. */
  void drop(ClusterNode from, ClusterNode to) {
    withFaultyLinks.add(from);
    cluster.network().link(from.name(), to.name()).drop();
  }

  /** Delays what a node receives, which does not impair it. */
  void delay(ClusterNode node) {
    forEachLink(node, _ -> {}, link -> link.delay(LATENCY));
  }

  private void forEachLink(ClusterNode node, Consumer<Link> sent, Consumer<Link> received) {
    Stream.concat(cluster.nodes().stream(), cluster.mirrors().stream())
        .filter(other -> other != node)
        .forEach(other -> {
          sent.accept(cluster.network().link(node.name(), other.name()));
          received.accept(cluster.network().link(other.name(), node.name()));
        });
  }

  void block(ClusterNode node, NodeThread thread) {
    impair(node);
    blocksThread = true;
    node.faults().block(thread);
  }

  void slowDisk(ClusterNode node) {
    impair(node);
    node.faults().slowDisk(FSYNC_DELAY);
  }

  /** Stops the name server. This impairs the nodes that may not have resolved the others yet. */
  void silenceDns() {
    var status = cluster.status();
    for (var node : cluster.nodes()) {
      var own = status.get(node);
      if (own == null || own.state() != NodeStatus.State.RUNNING) impair(node);
    }
    cluster.network().names().silence();
  }

  void onStart(ClusterNode node) {
    if (cluster.network().names().isSilent()) impair(node);
  }

  /** Counts a node as impaired until {@link #endAll}. */
  void impair(ClusterNode node) {
    withOtherFaults.add(node);
  }

  Set<ClusterNode> impaired() {
    var all = new HashSet<>(withFaultyLinks);
    all.addAll(withOtherFaults);
    return all;
  }

  /** Returns the time within which the cluster must have reacted to these faults. */
  Duration bound() {
    var bound = blocksThread ? AvailabilityCheck.STUCK_BOUND : AvailabilityCheck.BOUND;
    // If the majority needs a member that is being synced, its download starts again after a
    // failover.
    var syncing = EnumSet.of(NodeStatus.State.JOINING, NodeStatus.State.SYNCING);
    return cluster.status().values().stream().anyMatch(it -> syncing.contains(it.state()))
        ? bound.plus(FULL_SYNC)
        : bound;
  }

  void healLinks() {
    cluster.network().heal();
    withFaultyLinks.clear();
  }

  void endAll() {
    healLinks();
    cluster.network().names().restore();
    withOtherFaults.stream().filter(ClusterNode::isRunning).forEach(node -> node.faults().end());
    withOtherFaults.clear();
    blocksThread = false;
  }
}
