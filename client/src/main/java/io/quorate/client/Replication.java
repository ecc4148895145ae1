package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * How the cluster's data gets from the node that leads, the primary, to all others, its replicas.
 * Any node answers. For all threads; every method blocks until done and throws {@link
 * QuorateException}.
 */
public interface Replication {
  Replication withTimeout(Duration timeout);

  /** Who is the primary, and whether its replicas follow. */
  ReplicationStatus status();

  /** What has been sent, and what is still to be sent. */
  ReplicationStats stats();

  /** All replicas, also those that cannot be reached, by name. */
  List<Replica> replicas();

  /**
   * Keeps settings on one node, in its data folder, for its next start.
   *
   * @param endpoint of the node, {@code host:port}
   * @return what is left to do
   * @throws InvalidArgumentException when the node could not start with them; then nothing changes
   */
  String configure(String endpoint, ReplicationSettings settings);

  /**
   * What {@link #promote} would cost; changes nothing.
   *
   * @param node name, id or address of the replica; empty = the one that has most
   */
  PromotionResult planPromotion(String node);

  /**
   * Makes a replica the primary. The old one becomes a replica, now or when it is back. Clients go
   * on with the new one by themselves.
   *
   * @param node name, id or address of the replica; empty = the one that has most
   * @param acceptLoss go on where acknowledged writes are lost, or may be
   * @throws UnsafeOperationException with nothing changed, when that would be so and is not
   *     accepted, or the node cannot be asked
   * @throws AbortedException when the node failed on the way; the message names the primary
   * @throws UnavailableException of unknown outcome when it stopped half-way; the message says
   *     whether anybody takes writes, and what helps
   */
  PromotionResult promote(String node, boolean acceptLoss);

  /**
   * Changes who says who leads.
   *
   * @param on the members elect their leader, and another one by themselves when it fails; else the
   *     one that leads stays the primary until {@link #promote} names another
   * @throws UnsafeOperationException with nothing changed, when it is so already, or too few
   *     members answer
   */
  PromotionResult autoFailover(boolean on);

  /**
   * Changes the replication mode of the running cluster, as {@code setMode(mode, 0, false)} does.
   *
   * @param mode async, semi-sync or sync
   */
  default PromotionResult setMode(String mode) {
    return setMode(mode, 0, false);
  }

  /**
   * Changes the replication mode of the running cluster, with or without automatic failover.
   *
   * <p>The change begins a new epoch, so writes pause as briefly as for a planned promotion. The
   * mode survives restarts and promotions, and overrides {@code replication.mode} on every node.
   *
   * @param mode async, semi-sync or sync
   * @param syncQuorum the replicas that must store each write in mode sync, 1 to 30; 0 keeps the
   *     current quorum if the mode is sync already, and otherwise means 1
   * @param acceptLoss whether to proceed although unreachable replicas may have been promoted
   * @return the new epoch and its primary
   * @throws InvalidArgumentException if the mode or the quorum is invalid
   * @throws UnsafeOperationException if the primary or too many replicas are unreachable, or the
   *     cluster is in consensus mode; nothing has changed
   * @throws UnavailableException with an unknown outcome if the change stopped halfway
   */
  PromotionResult setMode(String mode, int syncQuorum, boolean acceptLoss);

  /**
   * What members had that the cluster has gone on without; of those that can be asked. In the order
   * in which they are to be replayed.
   */
  List<Rollback> rollbacks();

  /**
   * Gives the keys and documents of a rollback, one after the other. Left out are those of which
   * another node that answers has later writes of the same epoch: its rollback has them.
   */
  void lost(Rollback rollback, Consumer<RolledBackRecord> taker);

  /**
   * Writes the last lost value of each key and document whose status is {@link ReplayStatus#READY},
   * and marks the rollback as replayed.
   *
   * <p>Each record is a separate conditional write. A record that the cluster rejects does not stop
   * the others. The call is safe to repeat.
   *
   * @return the records that differ from the current state and were not written, each with the
   *     reason in {@link RolledBackRecord#status}
   * @throws QuorateException if the cluster or the node that has the rollback becomes unavailable;
   *     some records may have been written
   */
  default List<RolledBackRecord> replay(Rollback rollback) {
    return replay(rollback, false);
  }

  /**
   * Replays a rollback like {@link #replay(Rollback)}.
   *
   * @param allowUnverified also writes records that are {@link ReplayStatus#UNVERIFIED}. This never
   *     overwrites a newer value, but it can undo a newer delete or apply a settled operation.
   */
  List<RolledBackRecord> replay(Rollback rollback, boolean allowUnverified);

  /**
   * Writes the lost value of one record unconditionally, even over a newer write. A key is written
   * without a lease.
   *
   * @throws IllegalArgumentException if its status is {@link ReplayStatus#SETTLED}
   */
  void replay(RolledBackRecord lost);
}
