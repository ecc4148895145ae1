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

/** What a node does in its group, as a take-over sees it. Calls come one at a time. */
public interface PromotionParticipant {
  /**
   * Where the node stands.
   *
   * @param group with the members that it has now
   * @param end of the log
   * @param applied the last entry that the node was told to apply
   * @param inDoubt who may belong to the group: as known last, and what the log says after that
   * @param serves it leads and takes writes
   * @param unfit why it could take no writes; empty = it could
   * @param witnesses members that keep no data
   * @param entryVersion the newest entry version that all members are known to apply
   */
  record Standing(
      GroupSpec group,
      TermIndex end,
      TermIndex applied,
      List<ReplicaSet> inDoubt,
      boolean serves,
      String unfit,
      Set<String> witnesses,
      int entryVersion) {
    public Standing {
      witnesses = Set.copyOf(witnesses);
      inDoubt = List.copyOf(inDoubt);
    }
  }

  /** With the members of now; empty while the group is not open. */
  Optional<GroupSpec> group();

  /** While the group is not open, with the members that the node's files name. */
  Optional<GroupSpec> remembered() throws IOException;

  /** Empty when the node belongs to no group. */
  Optional<Standing> standing() throws IOException;

  /** Gives the entries of the log above that index, oldest first. */
  void entriesAfter(long index, Consumer<Entry> taker) throws IOException;

  /**
   * A primary takes no more writes, and waits until the replica has its whole log, at most this
   * long. Nothing happens on any other node.
   */
  void yieldTo(String replica, Duration limit);

  /**
   * From now on the log stays as it is, and the node neither leads nor follows, until {@link
   * #enter}.
   */
  void seal();

  /** Whether {@link #enter} takes a moment: the node has all that the epoch begins with. */
  boolean canGoOn(GroupSpec next);

  /** Closes the group and serves nothing, until {@link #enter}. */
  void leave();

  /** Whether the epoch has begun, as far as this node can tell: it has heard of its leader. */
  boolean hasLeader();

  /** An {@link #enter} that copies a state from another member fails soon. Any thread. */
  void stopCopying();

  /** Goes on in that epoch, or opens its group, and serves it. */
  void enter(GroupSpec group) throws IOException;
}
