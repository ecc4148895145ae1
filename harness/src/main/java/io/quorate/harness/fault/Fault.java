package io.quorate.harness.fault;

import io.quorate.client.Admin;
import io.quorate.client.Replication;
import io.quorate.harness.local.LocalCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A fault that can be injected on one node and later reverted. */
public interface Fault {
  /** How long a node may take to start, allowing for a slow machine. */
  Duration START_TIMEOUT = Duration.ofSeconds(60);

  Duration ADMIN_TIMEOUT = Duration.ofSeconds(10);

  /** Returns the name of the target node. */
  String node();

  /**
   * Returns the reason why this fault cannot be injected in this environment, or empty if it can.
   * Leaves the cluster unchanged.
   */
  default Optional<String> unsupportedReason() throws Exception {
    return Optional.empty();
  }

  /** Performs any setup that must precede the injection and does not disturb the cluster. */
  default void prepare() throws Exception {}

  /** Injects the fault. The time spent in this method counts as part of the outage. */
  void inject() throws Exception;

  /**
   * Returns the {@link System#nanoTime} at which {@link #inject} first asked the cluster to promote
   * a replica to primary. Returns empty if this fault involves no promotion.
   */
  default OptionalLong promotedNanos() {
    return OptionalLong.empty();
  }

  /** Reverts the effects of {@link #inject}, even if the injection was incomplete. */
  default void undo() throws Exception {}

  /** Returns, after {@link #undo}, the guarantees that this fault's own checks found broken. */
  default List<String> violations() {
    return List.of();
  }

  /**
   * Returns whether the fault takes the node out of service, so that the remaining nodes must be
   * able to run the cluster.
   */
  default boolean stopsNode() {
    return true;
  }

  /**
   * Returns whether the fault takes effect gradually, so that it is fully in effect only when
   * {@link #inject} returns.
   */
  default boolean isGradual() {
    return false;
  }

  /** Returns whether injecting this fault on the leader causes it to lose leadership. */
  default boolean endsLeadership() {
    return true;
  }

  /**
   * Returns how long the drill waits for writes to resume under this fault. When this time expires,
   * the drill reverts the fault anyway.
   */
  default Duration maxDuration() {
    return Duration.ofSeconds(30);
  }

  /** Returns how long the drill keeps this fault active after writes have resumed. */
  default Duration linger() {
    return Duration.ofSeconds(1);
  }

  /** Kills a node with SIGKILL. Reverting the fault restarts the node. */
  record Kill(String node, LocalCluster cluster) implements Fault {

    @Override
    public void inject() throws IOException, InterruptedException {
      cluster.kill(cluster.node(node));
    }

    @Override
    public void undo() throws IOException, InterruptedException {
      cluster.startAndAwait(cluster.node(node), START_TIMEOUT);
    }
  }

  /**
   * Stops a node gracefully with SIGTERM, as for an upgrade. Reverting the fault restarts the node.
   */
  record GracefulStop(String node, LocalCluster cluster) implements Fault {
    /** How long the node may take to shut down before it is killed. */
    public static final Duration GRACE = Duration.ofSeconds(30);

    @Override
    public void inject() throws IOException, InterruptedException {
      var _ = cluster.stop(List.of(cluster.node(node)), GRACE);
    }

    @Override
    public void undo() throws IOException, InterruptedException {
      cluster.startAndAwait(cluster.node(node), Fault.START_TIMEOUT);
    }
  }

  /**
   * Simulates a disk replacement by killing a node and emptying its data directory. Reverting the
   * fault restarts the node, which joins as a new peer and copies all data from the other members.
   */
  record Wipe(String node, LocalCluster cluster) implements Fault {
    @Override
    public void inject() throws IOException, InterruptedException {
      var local = cluster.node(node);
      cluster.kill(local);
      cluster.wipeData(node);
    }

    @Override
    public void undo() throws IOException, InterruptedException {
      cluster.startAndAwait(cluster.node(node), Fault.START_TIMEOUT);
    }
  }

  /**
   * Drains a node as for maintenance. The node transfers leadership and cannot become leader until
   * the fault is reverted.
   */
  record Drain(String node, Admin admin) implements Fault {

    @Override
    public boolean stopsNode() {
      return false;
    }

    @Override
    public void inject() {
      var _ = admin.withTimeout(ADMIN_TIMEOUT).drainNode(node);
    }

    @Override
    public void undo() {
      var _ = admin.withTimeout(ADMIN_TIMEOUT).undrainNode(node);
    }
  }

  /**
   * A fault that makes the leader transfer leadership to the voter named {@code target}. If {@code
   * target} is an empty string, the leader chooses the best candidate.
   */
  record LeaderTransfer(String node, String target, Admin admin) implements Fault {

    /** Returns a transfer in which the leader chooses the best candidate. */
    public static LeaderTransfer toBestCandidate(String leader, Admin admin) {
      return new LeaderTransfer(leader, "", admin);
    }

    @Override
    public boolean stopsNode() {
      return false;
    }

    @Override
    public void inject() {
      var client = admin.withTimeout(ADMIN_TIMEOUT);
      var _ =
          target.isEmpty() ? client.stepDown() : client.transferLeadership(target, ADMIN_TIMEOUT);
    }
  }

  /**
   * Promotes a replica while the primary is still running, as for planned maintenance.
   *
   * @param node the name of the current primary
   * @param replica the name of the replica to promote
   */
  record Switchover(
      String node, String replica, Optional<String> unsupportedReason, Replication replication)
      implements Fault {

    @Override
    public boolean stopsNode() {
      return false;
    }

    @Override
    public void inject() {
      var _ = replication.withTimeout(ADMIN_TIMEOUT).promote(replica);
    }
  }
}
