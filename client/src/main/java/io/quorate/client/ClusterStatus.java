package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Describes the state of the cluster and its members. Immutable.
 *
 * @param cluster the configured name of the cluster
 * @param groupId the ID of the replication group
 * @param mode {@code "consensus"} or {@code "primary-replica"}
 * @param epoch the current epoch; a promotion, a recovery or a restore starts a new one
 * @param term the current Raft term
 * @param leader the name of the leader; empty if none is known
 * @param commitIndex the index of the last committed log entry
 * @param failureTolerance the number of additional voters that may fail without a loss of quorum
 * @param writable whether the cluster accepts writes
 * @param reason the reason why the cluster does not accept writes; empty if it does
 * @param successors the nodes that would become the leader next; they are listed best first,
 *     assuming that their logs stay as up to date as they are now. The list is empty if no node can
 *     become the leader automatically.
 * @param warnings descriptions of degraded conditions
 * @param replication the primary-replica mode, with or without automatic failover; empty in
 *     consensus mode
 * @param atRisk the acknowledged writes that are not replicated yet; empty if there are none or no
 *     leader is known
 * @param backup the state of scheduled backups; empty if no reachable node has a backup schedule
 * @param nodes the status of each member
 */
public record ClusterStatus(
    String cluster,
    String groupId,
    String mode,
    long epoch,
    long term,
    String leader,
    long commitIndex,
    int failureTolerance,
    boolean writable,
    String reason,
    List<String> successors,
    List<String> warnings,
    Optional<Replication> replication,
    Optional<AtRisk> atRisk,
    Optional<Backup> backup,
    List<NodeStatus> nodes) {

  /**
   * Measures the acknowledged writes that no reachable member other than the leader has on disk.
   * These writes would be lost with the leader's disk. Immutable.
   *
   * @param operations an upper bound on the number of such operations
   * @param bytes the size of their log entries, in bytes
   * @param ageMs the time since the oldest of them was acknowledged, in milliseconds; -1 if it is
   *     older than the leader can tell
   */
  public record AtRisk(long operations, long bytes, long ageMs) {}

  /**
   * Describes the write quorum in primary-replica mode: how many members must have a write on disk
   * before it becomes visible and is acknowledged. Immutable.
   *
   * @param mode {@code "async"}, {@code "semi-sync"} or {@code "sync"}
   * @param syncQuorum the number of replicas that a write waits for in sync mode
   * @param members the write quorum in effect, including the primary
   * @param wanted the write quorum that the mode requires; it exceeds the quorum in effect until
   *     enough replicas have caught up
   * @param primary the name of the primary, even while it is unreachable; empty with automatic
   *     failover
   * @param autoFailover whether the members elect the primary
   */
  public record Replication(
      String mode, int syncQuorum, int members, int wanted, String primary, boolean autoFailover) {}

  /**
   * Describes the state of scheduled backups. Current errors appear in {@link
   * ClusterStatus#warnings}. Immutable.
   *
   * @param repository the value of {@code backup.repository}
   * @param interval the value of {@code backup.interval}
   * @param latestId the ID of the latest restorable backup on the cluster's timeline; empty if none
   *     is known
   * @param age the age of the latest backup; empty if none is known
   * @param failures the number of failed attempts on all reachable nodes since they started
   */
  public record Backup(
      String repository,
      Duration interval,
      String latestId,
      Optional<Duration> age,
      long failures) {}

  /**
   * Creates a status, copying the lists.
   *
   * @param cluster the configured name of the cluster
   * @param groupId the ID of the replication group
   * @param mode {@code "consensus"} or {@code "primary-replica"}
   * @param epoch the current epoch
   * @param term the current Raft term
   * @param leader the name of the leader
   * @param commitIndex the index of the last committed log entry
   * @param failureTolerance the number of additional voters that may fail without a loss of quorum
   * @param writable whether the cluster accepts writes
   * @param reason the reason why the cluster does not accept writes
   * @param successors the nodes that would become the leader next
   * @param warnings descriptions of degraded conditions
   * @param replication the primary-replica mode, with or without automatic failover
   * @param atRisk the acknowledged writes that are not replicated yet
   * @param backup the state of scheduled backups
   * @param nodes the status of each member
   */
  public ClusterStatus {
    successors = List.copyOf(successors);
    warnings = List.copyOf(warnings);
    nodes = List.copyOf(nodes);
  }
}
