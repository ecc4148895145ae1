package io.quorate.server.cluster.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.Replicator;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.status.NodeState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides whether the leader must reject writes that increase the data size. Such writes are
 * rejected when the reachable voters with free disk space are no longer a majority. A single full
 * disk affects only that node. If that node is the leader, it should step down before the writes
 * have used up its remaining space.
 */
public final class DiskFullPolicy {
  /**
   * How many calls to {@link #poll} pass between queries of the other members' disk space, for each
   * level of free space. The less space is left, the more often the other members are checked.
   */
  private static final Map<DiskSpace, Integer> POLLS_PER_QUERY =
      Map.of(DiskSpace.OK, 25, DiskSpace.LOW, 5, DiskSpace.FULL, 1);

  /**
   * The number of polls before the first attempt to step down. When all disks fill up together, the
   * other members report it within that time, and the leader stays.
   */
  private static final int POLLS_BEFORE_STEP_DOWN = 5;

  /** The number of polls between attempts to step down, each of which may pause writes. */
  private static final int POLLS_PER_STEP_DOWN = 50;

  private final Replicator replicator;
  private final Supplier<DiskSpace> space;
  private final BooleanSupplier othersHaveSpace;
  private volatile Optional<String> rejectionReason = Optional.empty();

  /** The number of calls to {@link #poll} since a disk may have become full. */
  private final AtomicInteger polls = new AtomicInteger();

  /**
   * The number of consecutive polls at which this leader's disk was full and all writes were
   * allowed. Accessed only by the polling thread.
   */
  private int pollsWhileFull;

  /**
   * Creates the policy that rejects writes when too many voters have full disks. Initially, all
   * writes are allowed.
   *
   * @param space supplies {@code FULL} if the local disk is full, and {@code LOW} if other disks
   *     are likely to be full soon
   * @param othersHaveSpace whether every other member has recently reported free space
   */
  public DiskFullPolicy(
      Replicator replicator, Supplier<DiskSpace> space, BooleanSupplier othersHaveSpace) {
    this.replicator = replicator;
    this.space = space;
    this.othersHaveSpace = othersHaveSpace;
  }

  /**
   * Returns the reason why writes that grow the data are rejected, or empty if they are allowed.
   * Thread-safe.
   */
  public Optional<String> rejectionReason() {
    return rejectionReason;
  }

  /** Returns whether {@link #poll} has anything to do. Thread-safe, and never blocks. */
  public boolean needsPoll() {
    return polls.get() > 0 || mayHaveFullDisks();
  }

  private boolean mayHaveFullDisks() {
    return replicator.leadership().isLeader()
        && (rejectionReason.isPresent()
            || space.get() != DiskSpace.OK
            || !othersHaveSpace.getAsBoolean());
  }

  /**
   * Decides again whether full disks require rejecting writes, if a check is due. Called
   * periodically, always by the same thread.
   *
   * @param status supplies the cluster status; may block briefly or throw
   * @return whether this node should now try to transfer leadership
   */
  public boolean poll(Supplier<ClusterStatus> status) {
    if (!mayHaveFullDisks()) {
      rejectionReason = Optional.empty();
      polls.set(0);
      pollsWhileFull = 0;
      return false;
    }
    DiskSpace local = space.get();
    if (polls.getAndIncrement() % POLLS_PER_QUERY.getOrDefault(local, 1) == 0
        || rejectionReason.isPresent()) {
      rejectionReason = evaluate(status.get().getNodesList());
    }
    pollsWhileFull = local == DiskSpace.FULL && rejectionReason.isEmpty() ? pollsWhileFull + 1 : 0;
    return pollsWhileFull % POLLS_PER_STEP_DOWN == POLLS_BEFORE_STEP_DOWN;
  }

  static Optional<String> evaluate(List<NodeStatus> nodes) {
    List<NodeStatus> voters = nodes.stream().filter(NodeStatus::getVoter).toList();
    List<String> full =
        voters.stream()
            .filter(node -> NodeState.of(node) == NodeState.DISK_FULL)
            .map(NodeStatus::getId)
            .toList();
    long withFreeSpace =
        voters.stream()
            .filter(node -> node.getReachable() && NodeState.of(node) != NodeState.DISK_FULL)
            .count();
    return full.isEmpty() || withFreeSpace > voters.size() / 2
        ? Optional.empty()
        : Optional.of(
            "the disks of "
                + String.join(", ", full)
                + " are full; delete keys or free up disk space. Until then, the only writes"
                + " accepted are deletes");
  }
}
