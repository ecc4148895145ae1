package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Monitors and manages replication from the leader (the primary) to all other nodes (its replicas).
 * Any node can serve these calls. Obtain an instance from {@link QuorateClient#replication()}.
 *
 * <p>Instances are immutable and thread-safe. Methods that contact the cluster block until they
 * complete, and throw {@link QuorateException} if they fail or time out.
 *
 * <pre>{@code
 * Replication replication = client.replication();
 * System.out.println(replication.planPromotion("n2").message());
 * replication.promote("n2");
 * }</pre>
 */
public interface Replication {
  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries, from 1 ms to 24 days
   * @throws IllegalArgumentException if the timeout is out of range
   */
  Replication withTimeout(Duration timeout);

  /**
   * Returns a summary of the replication state.
   *
   * @return the mode, the primary, the number of connected replicas and their lag
   */
  ReplicationStatus status();

  /**
   * Saves replication settings in a node's data directory. The settings take effect when the node
   * restarts.
   *
   * @param endpoint the node's gRPC address, {@code host:port}
   * @return a message that describes the remaining steps for the operator
   * @throws InvalidArgumentException if the node could not start with these settings; nothing has
   *     changed
   * @throws IllegalArgumentException if an interval is negative or not a multiple of one second
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  String configure(String endpoint, ReplicationSettings settings);

  /**
   * Reports what {@link #promote()} would do and which writes it would lose, without changing
   * anything.
   */
  default PromotionResult planPromotion() {
    return planPromotion("");
  }

  /**
   * Reports what {@link #promote(String)} would do and which writes it would lose, without changing
   * anything.
   *
   * @param node the name, ID or address of the replica; empty selects the most up-to-date replica
   */
  PromotionResult planPromotion(String node);

  /**
   * Promotes the most up-to-date replica to primary, provided that no acknowledged write is lost.
   *
   * @throws UnsafeOperationException if writes could be lost; nothing has changed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  default PromotionResult promote() {
    return promote(DataLoss.REJECT);
  }

  /**
   * Promotes the most up-to-date replica to primary. See {@link #promote(String, DataLoss)} for
   * details.
   *
   * @param dataLoss whether to proceed even if acknowledged writes will or may be lost
   * @throws UnsafeOperationException if writes could be lost and the loss is not accepted; nothing
   *     has changed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  default PromotionResult promote(DataLoss dataLoss) {
    return promote("", dataLoss);
  }

  /**
   * Promotes a replica to primary, provided that no acknowledged write is lost. See {@link
   * #promote(String, DataLoss)} for details.
   *
   * @param node the name, ID or address of the replica
   * @throws UnsafeOperationException if writes could be lost, or the replica is unreachable;
   *     nothing has changed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  default PromotionResult promote(String node) {
    return promote(node, DataLoss.REJECT);
  }

  /**
   * Promotes a replica to primary. The old primary becomes a replica, either immediately or when it
   * returns. Clients switch to the new primary automatically. If the cluster has an elected leader,
   * this call transfers its leadership.
   *
   * @param node the name, ID or address of the replica; empty selects the most up-to-date replica
   * @param dataLoss whether to proceed even if acknowledged writes will or may be lost
   * @throws UnsafeOperationException if writes could be lost and the loss is not accepted, or the
   *     replica is unreachable; nothing has changed
   * @throws AbortedException if the replica failed during the promotion; the message names the
   *     current primary
   * @throws UnavailableException with an unknown outcome if the promotion stopped halfway; the
   *     message says whether any node accepts writes, and how to proceed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  PromotionResult promote(String node, DataLoss dataLoss);

  /**
   * Turns automatic failover on or off.
   *
   * @param enabled if true, the members elect the primary and replace it automatically when it
   *     fails. If false, the current leader remains the primary until {@link #promote} selects
   *     another.
   * @throws UnsafeOperationException if the setting already has this value, or too few members are
   *     reachable; nothing has changed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  PromotionResult setAutoFailover(boolean enabled);

  /**
   * Changes the replication mode of the running cluster, and keeps its sync quorum. See {@link
   * #setMode(ReplicationMode, int, DataLoss)} for details.
   *
   * @param mode {@code ASYNC}, {@code SEMI_SYNC} or {@code SYNC}
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  default PromotionResult setMode(ReplicationMode mode) {
    return setMode(mode, 0, DataLoss.REJECT);
  }

  /**
   * Changes the replication mode of the running cluster, with or without automatic failover.
   *
   * <p>Writes pause briefly during the change, as they do during a planned promotion. The mode
   * survives restarts and promotions, and overrides {@code replication.mode} on every node.
   *
   * @param mode {@code ASYNC}, {@code SEMI_SYNC} or {@code SYNC}
   * @param syncQuorum the number of replicas that must store each write in sync mode, 1 to 30; 0
   *     keeps the current quorum if the mode is already sync, and otherwise means 1
   * @param dataLoss whether to proceed even though an unreachable replica may have been promoted in
   *     the meantime
   * @throws IllegalArgumentException if the mode is {@code CONSENSUS} or {@code UNKNOWN}
   * @throws InvalidArgumentException if the quorum is invalid
   * @throws UnsafeOperationException if the primary or too many replicas are unreachable, or the
   *     cluster is in consensus mode; nothing has changed
   * @throws UnavailableException with an unknown outcome if the change stopped halfway
   */
  PromotionResult setMode(ReplicationMode mode, int syncQuorum, DataLoss dataLoss);

  /**
   * Lists the sets of rolled-back writes that the reachable members have saved.
   *
   * @return the rollbacks, in the order in which they should be replayed
   * @throws QuorateException if no node responds
   */
  List<Rollback> rollbacks();

  /**
   * Passes each key and document in a set of rolled-back writes to a consumer. A record is skipped
   * if another reachable node has saved a newer rolled-back value for it from the same epoch (the
   * tenure of a primary).
   *
   * @param rollback a rollback returned by {@link #rollbacks}
   */
  void forEachRolledBack(Rollback rollback, Consumer<RolledBackRecord> consumer);

  /**
   * Reapplies rolled-back writes: restores the last rolled-back value of each key and document
   * whose status is {@link ReplayStatus#READY}, and marks the rollback as replayed.
   *
   * <p>Each record is a separate conditional write. A record that the cluster rejects does not stop
   * the others. The call is safe to retry. A later retry of a replayed write is not applied again.
   *
   * @param rollback a rollback returned by {@link #rollbacks}
   * @return the records that differ from the current state and were not written, each with the
   *     reason in {@link RolledBackRecord#status}
   * @throws QuorateException if the cluster or the node that has the rollback becomes unavailable;
   *     the outcome is unknown if some records may have been written
   */
  List<RolledBackRecord> replay(Rollback rollback);

  /**
   * Replays a rollback like {@link #replay(Rollback)}, and reports each record that it writes.
   *
   * @param rollback a rollback returned by {@link #rollbacks}
   * @param includeUnverified whether to also write the records that are {@link
   *     ReplayStatus#UNVERIFIED}. This never overwrites a newer value, but it can undo a newer
   *     delete or reapply a write whose client has already received a final outcome.
   * @param onWritten receives each record after it was written, also if the call fails later
   * @return the records that differ from the current state and were not written
   * @throws QuorateException if the cluster or the node that has the rollback becomes unavailable
   */
  List<RolledBackRecord> replay(
      Rollback rollback, boolean includeUnverified, Consumer<RolledBackRecord> onWritten);

  /**
   * Writes the rolled-back value of one record unconditionally, even over a newer write.
   *
   * @throws IllegalArgumentException if the record is {@link ReplayStatus#SETTLED} by now, is a
   *     value that had a lease, or no reachable node has it in a rollback
   */
  void replay(RolledBackRecord rolledBack);
}
