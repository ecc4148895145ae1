package io.quorate.server.raft;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The local node's view of one Raft group: its leader, its members, and a way to propose log
 * entries. Implementations are thread-safe and never block.
 */
public interface Consensus {
  /** Returns the peer id of this node. */
  String self();

  /**
   * Returns the group's configuration at the time this node joined it. See {@link #membership} for
   * the current members.
   */
  GroupSpec origin();

  /** Returns the cluster's id, a UUID string that stays the same across epochs. */
  default String groupId() {
    return origin().groupId();
  }

  /**
   * Returns the number of the current epoch. Numbering starts at 1, and each promotion of a node to
   * primary starts a new epoch.
   */
  default long epoch() {
    return origin().epoch();
  }

  Leadership leadership();

  /**
   * Returns the leader's gRPC address, or an empty string if the leader is unknown or is this node.
   */
  default String leaderAddress() {
    String leader = leadership().leader();
    return membership()
        .peer(leader)
        .filter(_ -> !leader.equals(self()))
        .map(PeerAddress::grpc)
        .orElse("");
  }

  /**
   * Returns whether this node has won an election but has not yet applied the first entry of its
   * term. The node will accept proposals shortly, unless it loses leadership first.
   */
  boolean isBecomingLeader();

  /**
   * After a restart, a primary serves no requests until replicas confirm that it is still the
   * primary. Returns a message that says which replicas it is waiting for, or empty if it is not
   * waiting. See {@link EpochConfirmation}.
   */
  default Optional<String> unconfirmedReason() {
    return Optional.empty();
  }

  /** Returns whether an operator has told this node to ignore its peers at the moment. */
  default boolean isIsolated() {
    return false;
  }

  Membership membership();

  /**
   * Returns the log index of the current Raft membership configuration. On a leader that is ready
   * to serve requests, that log entry belongs to the current term.
   */
  long configurationIndex();

  /**
   * Returns the in-sync set (the primary and the replicas that count toward its write quorum), or
   * empty if a Raft majority commits entries instead.
   */
  default Optional<ReplicaSet> replicas() {
    return Optional.empty();
  }

  /**
   * Returns the oldest pending change to the in-sync set ({@link #replicas}), if any. Later log
   * entries are not applied until that change takes effect.
   */
  default Optional<ReplicaSet> nextReplicas() {
    return Optional.empty();
  }

  /** Returns the replication mode that is in effect now. */
  default CommitPolicy commitPolicy() {
    return MajorityCommitPolicy.INSTANCE;
  }

  /** Returns the peer ids of all members except this node. */
  default List<String> otherMemberIds() {
    return membership().idsExcept(self());
  }

  long commitIndex();

  /**
   * Returns an upper bound on the log index of any acknowledged write, whether committed or not.
   * Meaningful only on the leader.
   */
  default long acknowledgedIndex() {
    return commitIndex();
  }

  /**
   * Returns the configured minimum election timeout. A leader lease must expire well before this
   * timeout.
   */
  Duration minElectionTimeout();

  /**
   * Returns this node's current election timeouts, which are longer than configured while it
   * observes delays. Other nodes may have shorter ones, so no guarantee may depend on them.
   */
  default ElectionTimeout electionTimeout() {
    Duration min = minElectionTimeout();
    return new ElectionTimeout(min, min, ElectionTimeout.Reason.CONFIGURED);
  }

  /**
   * Returns how long a member may be silent before it is considered unresponsive: the greater of
   * {@code minimum} and the minimum election timeout. Clusters with long election timeouts send
   * heartbeats less often.
   */
  default Duration unresponsiveAfter(Duration minimum) {
    Duration configured = minElectionTimeout();
    return configured.compareTo(minimum) > 0 ? configured : minimum;
  }

  /**
   * Appends an entry to this node's log. This node must be the leader.
   *
   * @return a future that fails with a {@code RequestException} whose outcome is {@code
   *     NOT_APPLIED} if the entry was definitely not submitted, or {@code UNKNOWN} if it was
   *     submitted and may still commit
   */
  CompletableFuture<CommittedEntry> propose(Entry entry);

  /**
   * Appends an entry that may be acknowledged to the client before it commits. Otherwise behaves
   * like {@link #propose(Entry)}.
   *
   * @param onDisk a callback that runs once this node has fsynced the entry and {@link
   *     #acknowledgedIndex} includes it. The callback is skipped if the leader term changes first,
   *     and must not block.
   */
  default CompletableFuture<CommittedEntry> propose(Entry entry, Consumer<TermIndex> onDisk) {
    return propose(entry);
  }

  /** Registers a listener for changes of role, term or leader. The listener must not block. */
  void onLeadershipChange(Runnable listener);
}
