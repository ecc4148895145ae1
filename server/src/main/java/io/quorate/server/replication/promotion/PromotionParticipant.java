package io.quorate.server.replication.promotion;

import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The operations that a promotion performs on a node's Raft group. Calls are serialized unless a
 * method says otherwise.
 */
public interface PromotionParticipant {
  /** The only reason for being unfit that does not keep a node from serving as the primary. */
  String DRAINED_REASON = "it is drained; choose another node, or run `quorate node undrain` first";

  /**
   * The replication state of a node, as reported to the promotion coordinator.
   *
   * @param group the group with its current members
   * @param end the position of the last log entry
   * @param applied the last entry that the node was allowed to apply
   * @param inDoubt the in-sync sets that may be in effect: the last applied one and any later ones
   *     in the log
   * @param acceptsWrites whether the node is the leader and accepts writes
   * @param unfitReason the reason why the node should not be the primary, or an empty string if it
   *     could
   * @param witnesses the ids of the members that store no data
   */
  record ParticipantState(
      GroupSpec group,
      TermIndex end,
      TermIndex applied,
      List<ReplicaSet> inDoubt,
      boolean acceptsWrites,
      String unfitReason,
      Set<String> witnesses) {
    public ParticipantState {
      witnesses = Set.copyOf(witnesses);
      inDoubt = List.copyOf(inDoubt);
    }
  }

  /**
   * Returns the Raft group with its current members, or empty if the group is not running on this
   * node.
   */
  Optional<GroupSpec> group();

  /**
   * Returns the Raft group with the members that are recorded on disk, for use while the group is
   * not running.
   */
  Optional<GroupSpec> storedGroup() throws IOException;

  /** Returns this node's replication state, or empty if the node belongs to no group. */
  Optional<ParticipantState> participantState() throws IOException;

  /** Passes each log entry above the index to the consumer, oldest first. */
  void entriesAfter(long index, Consumer<Entry> consumer) throws IOException;

  /**
   * Stops accepting writes and waits up to {@code timeout} for the given replica to receive the
   * entire log, in preparation for a switchover. Does nothing unless this node is the primary.
   */
  void yieldTo(String replica, Duration timeout);

  /**
   * Freezes the log. The node acts as neither leader nor follower until {@link #enter} is called.
   */
  void seal();

  /**
   * Returns whether this node already has all the data that the new primary starts with, so that
   * {@link #enter} will be fast.
   */
  boolean canContinueIn(GroupSpec next);

  /** Closes this node's Raft group. The node serves no requests until {@link #enter} is called. */
  void leave();

  /**
   * Returns whether this node has seen a leader since the last promotion, which shows that the
   * promotion took effect.
   */
  boolean hasLeader();

  /**
   * Aborts an {@link #enter} call that is downloading a snapshot from another member. May be called
   * from any thread.
   */
  void stopCopying();

  /** Starts serving requests in the given epoch. Opens the Raft group first if it is closed. */
  void enter(GroupSpec group) throws IOException;

  /** Returns whether this node has the setting {@code etcd.enabled}. */
  default boolean isEtcdEnabled() {
    return false;
  }
}
