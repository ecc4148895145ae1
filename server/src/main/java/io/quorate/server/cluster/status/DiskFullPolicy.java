package io.quorate.server.cluster.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.Replicator;
import io.quorate.server.storage.disk.DiskSpace;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Whether the leader must refuse what makes the data grow: with what would be left of the voters
 * whose disks have room there is no majority. One full disk alone is that node's affair: it leaves
 * when nothing fits any more, and the others go on.
 */
public final class DiskFullPolicy {
  /** A node's state in its status. */
  public static final String STATE = "disk_full";

  /** One look in so many asks the others, by what is left on this node's disk. */
  private static final Map<DiskSpace, Integer> ASKS =
      Map.of(DiskSpace.OK, 25, DiskSpace.LOW, 5, DiskSpace.FULL, 1);

  private final Replicator replicator;
  private final Supplier<DiskSpace> space;
  private final Supplier<ClusterStatus> status;
  private volatile Optional<String> refusal = Optional.empty();

  /** Only touched by the thread that looks. */
  private int looks;

  /**
   * @param space of this node's disk. Members hold the same: where little is left, others may have
   *     none
   * @param status may block for a moment, and fail
   */
  public DiskFullPolicy(
      Replicator replicator, Supplier<DiskSpace> space, Supplier<ClusterStatus> status) {
    this.replicator = replicator;
    this.space = space;
    this.status = status;
  }

  /** Why nothing may grow; empty = it may. Any thread. */
  public Optional<String> refusal() {
    return refusal;
  }

  /** Called every so often, always by one thread. */
  public void look() {
    if (!replicator.leadership().leads()) {
      refusal = Optional.empty();
      looks = 0;
    } else if (looks++ % ASKS.getOrDefault(space.get(), 1) == 0 || refusal.isPresent()) {
      refusal = judge(status.get().getNodesList());
    }
  }

  static Optional<String> judge(List<NodeStatus> nodes) {
    List<NodeStatus> voters = nodes.stream().filter(NodeStatus::getVoter).toList();
    List<String> full =
        voters.stream()
            .filter(each -> each.getState().equals(STATE))
            .map(NodeStatus::getId)
            .toList();
    long roomy =
        voters.stream()
            .filter(each -> each.getReachable() && !each.getState().equals(STATE))
            .count();
    return full.isEmpty() || roomy > voters.size() / 2
        ? Optional.empty()
        : Optional.of(
            "the disks of "
                + String.join(", ", full)
                + " are full: delete keys, or make room there; until then only deletes are taken");
  }
}
