package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The cluster as it sees itself.
 *
 * @param mode consensus if the members elect their leader, which includes automatic failover;
 *     otherwise primary-replica
 * @param leader node name; empty = none known
 * @param failureTolerance how many more voters may fail
 * @param reason why it is not writable
 * @param successors nodes that would lead next, best first, if all are as far as now; empty while
 *     none can by itself
 * @param warnings what works, and not as well as it should
 * @param replication the primary-replica mode, with or without automatic failover; empty in
 *     consensus mode
 * @param atRisk empty = nothing, or no leader is known
 * @param backup empty if no reachable node has a backup schedule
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
   * Acknowledged writes that no member in reach has on disk but the leader: with its disk they
   * would be lost.
   *
   * @param operations at most
   * @param bytes of log
   * @param ageMs since the oldest was acknowledged; -1 = longer than the leader knows
   */
  public record AtRisk(long operations, long bytes, long ageMs) {}

  /**
   * In primary-replica mode: how many members must have a write on disk before anybody sees it and
   * its caller is answered.
   *
   * @param mode async, semi-sync or sync
   * @param syncQuorum replicas that mode sync waits for
   * @param members the rule in force: so many members, the primary included
   * @param wanted what the mode demands; more than {@code members} until enough replicas have
   *     caught up
   * @param primary its name, also while it does not answer; empty with automatic failover
   * @param autoFailover whether the members elect the primary
   */
  public record Replication(
      String mode, int syncQuorum, int members, int wanted, String primary, boolean autoFailover) {}

  /**
   * The state of scheduled backups. Current errors appear in {@link ClusterStatus#warnings}.
   *
   * @param repository the value of {@code backup.to}
   * @param interval the value of {@code backup.every}
   * @param latestId the latest restorable backup on the cluster's timeline; empty if none is known
   * @param age of that backup; empty if none is known
   * @param failures failed attempts on all reachable nodes since they started
   */
  public record Backup(
      String repository,
      Duration interval,
      String latestId,
      Optional<Duration> age,
      long failures) {}

  public ClusterStatus {
    successors = List.copyOf(successors);
    warnings = List.copyOf(warnings);
    nodes = List.copyOf(nodes);
  }
}
