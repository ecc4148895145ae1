package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reports the cluster's status, and manages its membership and leadership. Obtain an instance from
 * {@link QuorateClient#admin()}. A {@code node} parameter is the name or the ID of a node.
 *
 * <p>Instances are immutable and thread-safe. Methods that contact the cluster block until they
 * complete, and throw {@link QuorateException} if they fail or time out. Calls that change the
 * cluster are sent only once; after an {@link Outcome#UNKNOWN} outcome, check {@link #status}
 * before retrying.
 *
 * <pre>{@code
 * Admin admin = client.admin();
 * if (admin.okToStop("n2").ok()) {
 *   admin.drainNode("n2");
 * }
 * }</pre>
 */
public interface Admin {
  /**
   * Returns a view whose calls use the given timeout.
   *
   * @param timeout the time limit for each call, including retries, from 1 ms to 24 days
   * @throws IllegalArgumentException if the timeout is out of range
   */
  Admin withTimeout(Duration timeout);

  /** {@return the API for users, roles and tokens, with this view's timeout} */
  Auth auth();

  /** Returns the cluster's status, as reported by any reachable node. */
  ClusterStatus status();

  /**
   * Queries every endpoint and every member for the cluster's status, and compares the responses.
   *
   * <p>Unlike {@link #status}, this method detects a partition between nodes that the client can
   * all reach. An unresponsive endpoint delays the call by up to about two seconds.
   *
   * @return the status reported by the most recent leader, or by the best-informed node if there is
   *     no leader, with a {@linkplain ClusterStatus.Health#warnings warning} for each disagreement
   * @throws QuorateException if no node responds within the timeout
   */
  ClusterStatus statusFromAllEndpoints();

  /**
   * Returns the status of a single node, without contacting any other node.
   *
   * @param endpoint the node's gRPC address, {@code host:port}
   * @return the status that the node reports for itself
   */
  NodeStatus localStatus(String endpoint);

  /**
   * Reports what {@link #recover} would do, without changing anything.
   *
   * @return the plan, including the {@linkplain PromotionResult#uncommittedWrites uncommitted
   *     writes} that the recovery would commit
   */
  PromotionResult planRecovery();

  /**
   * Recovers from the permanent loss of a majority of the voters by continuing with the reachable
   * members. Missing members that return later follow the new leader and regain their votes.
   *
   * @param dataLoss whether to accept the possible loss of writes that are stored only on the
   *     missing members
   * @throws UnsafeOperationException if a possible loss is not accepted, the reachable members have
   *     a leader, or the cluster has a single primary (use {@link Replication#promote} instead);
   *     nothing has changed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  PromotionResult recover(DataLoss dataLoss);

  /**
   * Transfers leadership to the given node.
   *
   * @param node the name or ID of the voter that should become the leader
   * @param timeout the time limit for both the transfer and the call
   * @return the previous and the new leader
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  LeaderChange transferLeadership(String node, Duration timeout);

  /**
   * Makes the leader transfer leadership to the most suitable voter.
   *
   * @return the previous and the new leader
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  LeaderChange stepDown();

  /**
   * Isolates the leader for long enough to cause an election: five times {@code
   * raft.election_timeout_limit}, but at least 5 seconds and at most a minute.
   *
   * @return the isolated leader and the duration
   * @see #isolateLeader(Duration)
   */
  LeaderIsolation isolateLeader();

  /**
   * Makes the leader ignore its peers, so that they detect a failure and hold an election.
   *
   * <p>Returns when the isolation has begun. Writes are unavailable until the election, but no
   * acknowledged write is lost. The node resumes automatically.
   *
   * @param duration from 1 millisecond to 1 minute
   * @return the isolated leader and the duration
   * @throws UnsafeOperationException if the cluster has an appointed primary, the other members
   *     could not elect a leader, a membership change or another isolation is in progress, the
   *     leader changes during the call, or tentative puts cannot be committed; nothing has changed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the isolation may have begun
   */
  LeaderIsolation isolateLeader(Duration duration);

  /**
   * Lists recent leader changes.
   *
   * @param limit the maximum number of changes; 0 means all that the server retains
   * @return the changes, newest first
   */
  List<Election> elections(int limit);

  /**
   * Adds a running node with an empty data directory to the cluster.
   *
   * @param address the new node's gRPC address, {@code host:port}
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  MembershipChange addNode(String address, MemberRole role);

  /**
   * Removes a node from the cluster permanently. A leader transfers leadership before it is
   * removed.
   *
   * @throws UnsafeOperationException if a safety check rejects the change
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  MembershipChange removeNode(String node);

  /**
   * Removes a node from the cluster permanently, without checking that enough members remain and
   * are reachable.
   *
   * @throws UnsafeOperationException if a safety check rejects the change
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  MembershipChange forceRemoveNode(String node);

  /**
   * Promotes a learner to a voter. If it does not catch up in time, it remains a learner.
   *
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  MembershipChange promoteNode(String node);

  /**
   * Demotes a voter to a learner. A leader transfers leadership before it is demoted.
   *
   * @throws UnsafeOperationException if a safety check rejects the change
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  MembershipChange demoteNode(String node);

  /**
   * Drains a node before maintenance. A drained node transfers leadership away and does not become
   * the leader while another node can, until {@link #undrainNode} is called or the node restarts.
   * Draining the leader is rejected, without any effect, if no other voter can take over.
   *
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  MembershipChange drainNode(String node);

  /**
   * Cancels a drain, so that the node can become the leader again.
   *
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  MembershipChange undrainNode(String node);

  /**
   * Checks whether a node can be stopped safely now.
   *
   * @return the verdict, and the consequences of stopping the node
   */
  OkToStopResult okToStop(String node);

  /**
   * Reports the recovery point that {@link #promoteMirror} would use, without changing anything.
   * Contacts only the mirror, so it works while the cluster is down.
   *
   * @param address the mirror's gRPC address, {@code host:port}
   * @return the recovery point, or the result of the promotion if it has already happened
   * @throws UnsafeOperationException if the node is not a mirror, or has no usable data
   */
  MirrorPromotion planMirrorPromotion(String address);

  /**
   * Turns a mirror into the only voter of a new cluster, for disaster recovery. The writes that the
   * mirror has not received are lost, and nothing stops the original cluster from accepting more.
   *
   * <p>Returns once the promotion is durable; the node accepts writes a few seconds later. Use a
   * new client for them, because the new cluster rejects the clients, sessions and consistency
   * tokens of the original one. Repeating the call returns the same result. The call reads all of
   * the mirror's files, so a large mirror needs a longer {@linkplain #withTimeout timeout}.
   *
   * @param address the mirror's gRPC address, {@code host:port}
   * @param dataLoss must be {@link DataLoss#ACCEPT}, because a mirror cannot know what it lacks
   * @return the recovery point and the ID of the new cluster
   * @throws UnsafeOperationException if the loss is not accepted, the original cluster still has a
   *     reachable leader, or the node is not a mirror with usable data; nothing has changed
   * @throws QuorateException if the call fails or times out; repeat it to learn the outcome
   */
  MirrorPromotion promoteMirror(String address, DataLoss dataLoss);

  /**
   * Promotes a mirror like {@link #promoteMirror} with {@link DataLoss#ACCEPT}, even if the
   * original cluster still has a leader. Both clusters then accept writes independently.
   *
   * @param address the mirror's gRPC address, {@code host:port}
   * @return the recovery point and the ID of the new cluster
   * @throws UnsafeOperationException if the node is not a mirror, or has no usable data
   * @throws QuorateException if the call fails or times out; repeat it to learn the outcome
   */
  MirrorPromotion forcePromoteMirror(String address);

  /**
   * Starts replacing a node's data with a copy of the leader's, unless a resync is already in
   * progress. The node serves its old data until the copy is complete. Use {@link #resyncStatus} to
   * follow the progress.
   *
   * @throws UnsafeOperationException if the node is the leader or has the only copy of the data
   * @throws IllegalArgumentException if the cluster has no such node
   */
  ResyncStatus startResync(String node);

  /**
   * Reports the progress of a resync, which replaces a node's data with a copy of the leader's.
   *
   * @return the status of the resync in progress, or of the last one since the node started
   * @throws IllegalArgumentException if the cluster has no such node
   */
  ResyncStatus resyncStatus(String node);

  /**
   * Reports how much of the log {@link #restore} would keep, without changing anything.
   *
   * @param backup the point to restore
   * @return the index of the last log entry that would be kept. An index below the restore point's
   *     index means that the cluster's history has diverged from the backup's.
   * @throws UnsafeOperationException if the cluster does not recognize the backup's history
   */
  long planRestore(RestorePoint backup);

  /**
   * Restores the running cluster from one of its backups, or to a later point in its continuous
   * archive, keeping the same nodes.
   *
   * <p>First, each node copies the backup while the cluster continues to serve requests. If the
   * call stops during this phase, nothing has changed. The cluster is then unavailable while the
   * nodes switch over. Writes made after the restore point are lost, and a client whose last write
   * was lost gets a {@link WriteLostException}, and one that has read a lost write gets a {@link
   * RolledBackException}.
   *
   * <p>Unlike {@code quorate backup restore}, this method does not write to the backup repository.
   * The cluster's next backup records the restore there.
   *
   * @param progress a callback that receives each node's copy progress, by node name, several times
   *     per second. Nodes whose copy fails fetch the state from other members later.
   * @throws UnsafeOperationException if fewer nodes than a write quorum have copied the backup;
   *     nothing has changed
   * @throws QuorateException if the call fails or times out; {@link QuorateException#outcome()}
   *     says whether the change may have been made
   */
  PromotionResult restore(RestorePoint backup, Consumer<Map<String, ResyncStatus>> progress);

  /**
   * Starts a scrub, which compares the data on the nodes' disks, unless one is already in progress.
   * Use {@link #scrubReport} to follow the progress.
   *
   * @return the report of the scrub so far
   */
  default ScrubReport startScrub() {
    return startScrub("");
  }

  /**
   * Starts a scrub that compares one node's data on disk with the leader's, unless a scrub is
   * already in progress.
   *
   * @param node the name or ID of the node; an empty string compares all nodes
   * @return the report of the scrub so far
   */
  ScrubReport startScrub(String node);

  /**
   * Reports the progress or the result of a scrub, which compares the data on the nodes' disks.
   *
   * @return the report of the scrub in progress, or of the last one that the current leader knows
   *     of
   */
  ScrubReport scrubReport();
}
