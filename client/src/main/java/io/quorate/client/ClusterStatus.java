package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Describes the state of the cluster and its members. Immutable.
 *
 * @param cluster the configured name of the cluster
 * @param groupId the ID of the cluster's Raft group
 * @param mode how the leader is selected
 * @param epoch the current epoch; a promotion, a mode change, a recovery or a restore starts a new
 *     one
 * @param term the current Raft term
 * @param leader the name of the leader; empty if none is known
 * @param commitIndex the index of the last committed log entry
 * @param health the cluster's availability and its current problems
 * @param successors the candidates to succeed the current leader, best first; the order assumes
 *     that their logs stay as up to date as they are now. The list is empty if no node can become
 *     the leader automatically.
 * @param writeQuorum the write quorum of async, semi-sync or sync replication; empty if the cluster
 *     uses plain consensus
 * @param replication the state of replication from the leader to the other nodes
 * @param backup the state of scheduled backups; empty if no reachable node has a backup schedule
 * @param archive the state of the continuous archive; empty if it is off on all reachable nodes
 * @param nodes the status of each member; empty if the status comes from a file-based replica, or
 *     from a mirror that cannot reach the cluster
 * @param mirrors the mirrors that follow a member, directly or through other mirrors
 */
public record ClusterStatus(
    String cluster,
    String groupId,
    Mode mode,
    long epoch,
    long term,
    Optional<String> leader,
    long commitIndex,
    Health health,
    List<String> successors,
    Optional<WriteQuorum> writeQuorum,
    ReplicationStatus replication,
    Optional<Backup> backup,
    Optional<ArchiveStatus> archive,
    List<NodeStatus> nodes,
    List<MirrorStatus> mirrors) {
  /** Creates an instance, copying the lists. */
  public ClusterStatus {
    successors = List.copyOf(successors);
    nodes = List.copyOf(nodes);
    mirrors = List.copyOf(mirrors);
  }

  /**
   * {@return whether the cluster accepts writes} This is a shortcut for {@link Health#writable}.
   */
  public boolean writable() {
    return health.writable();
  }

  /**
   * Returns whether a node is the leader.
   *
   * @return true if {@link #leader} is that name
   */
  public boolean isLeader(String name) {
    return leader.filter(name::equals).isPresent();
  }

  /** The way in which the leader is selected. */
  public enum Mode {
    /** The members elect the leader. This includes a primary with automatic failover. */
    CONSENSUS,
    /** The primary is appointed, and changes only through a promotion. */
    PRIMARY_REPLICA,
    /** The server reported a value that this client does not recognize. */
    UNKNOWN;

    /** {@return the lowercase name that the command line and JSON output use} */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /**
   * Describes the cluster's availability and its current problems. Immutable.
   *
   * @param writable whether the cluster accepts writes
   * @param healthy whether the cluster accepts writes, every member is {@link
   *     NodeStatus.State#RUNNING}, and no member's Raft configuration differs from the leader's
   * @param reason the reason why the cluster does not accept writes; empty if it does
   * @param failureTolerance the number of additional voters that may fail without a loss of quorum
   * @param unreplicated the acknowledged writes that are not replicated yet; empty if there are
   *     none or no leader is known
   * @param warnings descriptions of degraded conditions
   */
  public record Health(
      boolean writable,
      boolean healthy,
      Optional<String> reason,
      int failureTolerance,
      Optional<Unreplicated> unreplicated,
      List<String> warnings) {
    /** Creates an instance, copying the lists. */
    public Health {
      warnings = List.copyOf(warnings);
    }
  }

  /**
   * Measures the acknowledged writes that no reachable member other than the leader has on disk.
   * These writes would be lost if the leader's disk failed. Immutable.
   *
   * @param operations an upper bound on the number of such operations
   * @param bytes the size of their log entries, in bytes
   * @param age the time since the oldest of them was acknowledged; empty if that write is too old
   *     for the leader to know its age
   */
  public record Unreplicated(long operations, long bytes, Optional<Duration> age) {}

  /**
   * Describes how many members must have a write on disk before it becomes visible and is
   * acknowledged. Immutable.
   *
   * @param mode the replication mode
   * @param syncQuorum the number of replicas that a write waits for in sync mode
   * @param members the write quorum in effect, including the primary
   * @param desiredMembers the write quorum that the mode requires; it exceeds the quorum in effect
   *     until enough replicas have caught up
   * @param primary the name of the primary, even while it is unreachable; empty with automatic
   *     failover
   * @param autoFailover whether the members elect the primary
   */
  public record WriteQuorum(
      ReplicationMode mode,
      int syncQuorum,
      int members,
      int desiredMembers,
      Optional<String> primary,
      boolean autoFailover) {}

  /**
   * Describes the state of scheduled backups. Current errors appear in {@link Health#warnings}.
   * Immutable.
   *
   * @param repository the location of the backup repository
   * @param interval the interval between backups
   * @param latestId the ID of the latest restorable backup on the cluster's timeline; empty if none
   *     is known
   * @param age the age of the latest backup; empty if none is known
   * @param failures the number of failed attempts on all reachable nodes since they started
   */
  public record Backup(
      String repository,
      Duration interval,
      Optional<String> latestId,
      Optional<Duration> age,
      long failures) {}
}
