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
 * The port to consensus: one group on this node, who leads it, who is in it, and that entries can
 * be proposed. All methods may be called from any thread; none blocks.
 */
public interface Consensus {
  /** This node's peer id. */
  String self();

  /** The group as it was entered here: members that changed since are in {@link #membership}. */
  GroupSpec origin();

  /** UUID text: what callers know the cluster by, in all its epochs. */
  default String groupId() {
    return origin().groupId();
  }

  /** From 1. Each new primary begins one. */
  default long epoch() {
    return origin().epoch();
  }

  Leadership leadership();

  /** gRPC address of another node that leads; empty = none is known. */
  default String leaderAddress() {
    String leader = leadership().leader();
    return membership()
        .peer(leader)
        .filter(_ -> !leader.equals(self()))
        .map(PeerAddress::grpc)
        .orElse("");
  }

  /**
   * This node was elected and has not applied its term's first entry: it takes entries in a moment,
   * unless it loses leadership before.
   */
  boolean isTakingOver();

  /**
   * Returns what this restarted primary is waiting for, or empty if it is not waiting. It is not
   * ready meanwhile. See {@link EpochConfirmation}.
   */
  default Optional<String> unconfirmedBecause() {
    return Optional.empty();
  }

  Membership membership();

  /** Who belongs to a group with one primary; empty = the group decides by majority. */
  default Optional<ReplicaSet> replicas() {
    return Optional.empty();
  }

  /** The first change of {@link #replicas} that is not in force yet: all behind it waits for it. */
  default Optional<ReplicaSet> nextReplicas() {
    return Optional.empty();
  }

  /** Whether one primary leads it, which nobody elects; as far as is known. */
  default boolean hasPrimary() {
    return replicas().isPresent() || (origin().lineage() != null && !origin().isElected());
  }

  /** Ids of all members but this node. */
  default List<String> others() {
    return membership().peers().stream()
        .map(PeerAddress::id)
        .filter(id -> !id.equals(self()))
        .toList();
  }

  long commitIndex();

  /** For the leader: no write after this index has been acknowledged, committed or not. */
  default long acknowledgedIndex() {
    return commitIndex();
  }

  /** The shortest election time-out: a lease must end well before it. */
  Duration minElectionTimeout();

  /**
   * How long a member that is well may say nothing: {@code least}, or for longer where the settings
   * have longer pauses between heartbeats.
   */
  default Duration silence(Duration least) {
    Duration configured = minElectionTimeout();
    return configured.compareTo(least) > 0 ? configured : least;
  }

  /**
   * Appends the entry to the log of this node, which must lead. Fails with a RequestException:
   * NOT_APPLIED when it surely was not submitted, UNKNOWN when it was and its fate is not known.
   */
  CompletableFuture<CommittedEntry> propose(Entry entry);

  /**
   * The same for an entry that may be acknowledged before its commit.
   *
   * @param onDisk told once this node has the entry fsynced in its term, and {@link
   *     #acknowledgedIndex} covers it; perhaps never. Must not block
   */
  default CompletableFuture<CommittedEntry> propose(Entry entry, Consumer<TermIndex> onDisk) {
    return propose(entry);
  }

  /** Called on role, term or leader changes, on a thread that must not be blocked. */
  void onLeadershipChange(Runnable listener);
}
