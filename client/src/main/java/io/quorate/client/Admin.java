package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Status, membership and leadership. For all threads; every method blocks until done and throws
 * {@link QuorateException}. Calls that change something are sent once: after an UNKNOWN outcome
 * look at {@link #status}.
 */
public interface Admin {
  Admin withTimeout(Duration timeout);

  /** As the cluster sees itself, asked of any node that answers. */
  ClusterStatus status();

  /**
   * Asks every endpoint and every member for the cluster's status, and compares the answers.
   *
   * <p>Unlike {@link #status}, this detects a partition between nodes that the client can all
   * reach. An endpoint that does not answer delays the call by up to about two seconds.
   *
   * @return the view of the most recent leader, or of the best-informed node if there is no leader,
   *     with a {@linkplain ClusterStatus#warnings warning} for each disagreement
   * @throws QuorateException if no node answers within the timeout
   */
  ClusterStatus statusFromAllEndpoints();

  /** Of the node at {@code endpoint} ({@code host:port}), without asking any other. */
  NodeStatus localStatus(String endpoint);

  /** What {@link #recover} would cost, with {@link PromotionResult#pending}; changes nothing. */
  PromotionResult planRecovery();

  /**
   * Goes on with the members that answer, where most of the voters are gone for good. Those follow
   * when they are back, and get their votes again.
   *
   * @param acceptLoss writes that only the missing members had may be lost
   * @throws UnsafeOperationException with nothing changed, when that is not accepted, the members
   *     that answer have a leader, or the cluster has one primary: see {@link Replication#promote}
   */
  PromotionResult recover(boolean acceptLoss);

  /** Hands leadership to the named node; {@code timeout} bounds the transfer and the call. */
  LeaderChange transferLeadership(String node, Duration timeout);

  /** Hands leadership to whichever voter is best placed. */
  LeaderChange stepDown();

  /** The last {@code limit} leader changes, newest first; 0 = as many as the server keeps. */
  List<Election> elections(int limit);

  /**
   * Adds the running, empty node at {@code address} ({@code host:port}, gRPC).
   *
   * @param as "voter" or "learner"
   */
  MembershipChange addNode(String address, String as);

  MembershipChange removeNode(String node);

  /**
   * As {@link #removeNode(String)}; {@code force} overrides the check that the node is reachable or
   * the rest enough.
   */
  MembershipChange removeNode(String node, boolean force);

  /** Learner to voter. */
  MembershipChange promoteNode(String node);

  /** Voter to learner. */
  MembershipChange demoteNode(String node);

  /** Hands leadership over and keeps the node from leading; {@code undo} ends that. */
  MembershipChange drainNode(String node, boolean undo);

  /** Whether the node may be stopped now, and what would follow. */
  OkToStopResult okToStop(String node);

  /**
   * Begins to replace the data of a node by the leader's, unless that is under way; {@link #resync}
   * tells how it goes on. The node serves what it has until the copy is there.
   *
   * @throws UnsafeOperationException the node leads, or has the only copy
   */
  ResyncStatus beginResync(String node);

  /** The one that is under way on the node, or the last one since its start. */
  ResyncStatus resync(String node);

  /**
   * What {@link #restore} would lose; changes nothing.
   *
   * @return index of the last entry of the cluster's log that would stay. Less than the backup's
   *     own: the cluster has left the history that the backup is of
   * @throws UnsafeOperationException the cluster does not know that history
   */
  long planRestore(RestorePoint backup);

  /**
   * Takes the running cluster back to one of its backups, with the same nodes. First each copies
   * the backup for itself, while the cluster goes on; when this call ends then, nothing has
   * changed. Then nobody serves anything until they have gone over. What was written after the
   * backup is lost: clients whose last write is among that are told so ({@link
   * WriteLostException}).
   *
   * <p>Unlike {@code quorate backup restore}, this method does not write to the repository. The
   * repository learns of the restore with the cluster's next backup.
   *
   * @param progress given how far each node is with copying, by name, some times a second; those
   *     that fail copy the state from the others later
   * @throws UnsafeOperationException with nothing changed, when fewer have copied it than a write
   *     needs
   */
  PromotionResult restore(RestorePoint backup, Consumer<Map<String, ResyncStatus>> progress);

  /**
   * Begins to compare what the nodes have on their disks, unless that is under way; {@link #scrub}
   * tells how it goes on.
   *
   * @param node only this one is compared with the leader; empty = all
   */
  ScrubReport beginScrub(String node);

  /** The comparison that is under way, or the last one of this leader. */
  ScrubReport scrub();
}
