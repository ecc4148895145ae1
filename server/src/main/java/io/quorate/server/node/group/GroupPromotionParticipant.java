package io.quorate.server.node.group;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.EffectiveReplicationMode;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.ratis.EpochLogMigration;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Handles this node's part in the promotion of a node to primary. If the local Raft group is
 * closed, the information that the promotion needs is read from the data directory instead.
 */
public final class GroupPromotionParticipant implements PromotionParticipant {
  /** The reason reported for why a witness cannot become the primary. */
  static final String WITNESS_INELIGIBLE_REASON = "it is a witness and has no data";

  /**
   * Opens and closes this node's Raft group, and routes the requests from the node's network ports
   * to it.
   */
  public interface Lifecycle {
    /** Returns this node's Raft group, or empty if it is not open. Thread-safe. */
    Optional<Group> current();

    /**
     * Opens the Raft group in the given epoch, or switches the open group to that epoch. See {@link
     * PromotionParticipant#enter}.
     */
    void enter(GroupSpec group) throws IOException;

    /** Closes the Raft group on this node. See {@link PromotionParticipant#leave}. */
    void leave();
  }

  private final DataDirectory directory;
  private final GroupManager groups;
  private final Lifecycle lifecycle;
  private final boolean etcdEnabled;

  public GroupPromotionParticipant(
      DataDirectory directory, GroupManager groups, Lifecycle lifecycle, boolean etcdEnabled) {
    this.directory = directory;
    this.groups = groups;
    this.lifecycle = lifecycle;
    this.etcdEnabled = etcdEnabled;
  }

  private Optional<GroupCoreComponents> openCore() {
    return lifecycle.current().map(group -> group.core);
  }

  @Override
  public Optional<GroupSpec> group() {
    return lifecycle.current().map(Group::spec);
  }

  @Override
  public Optional<GroupSpec> storedGroup() throws IOException {
    GroupSpec entered = directory.enteredGroup().orElse(null);
    return entered == null
        ? Optional.empty()
        : Optional.of(
            EpochLogMigration.withMembers(
                directory.groupDirectory(entered.groupId()).log(), entered));
  }

  @Override
  public Optional<ParticipantState> participantState() throws IOException {
    Optional<Group> open = lifecycle.current();
    if (open.isPresent()) {
      try {
        return Optional.of(withMode(stateOf(open.get())));
      } catch (IllegalStateException e) {
        if (open.get().core.replicator.log().isOpen()) {
          throw e;
        }
        throw RequestException.unavailable("the Raft member has just stopped");
      }
    }
    Optional<GroupSpec> entered = directory.enteredGroup();
    return entered.isEmpty()
        ? Optional.empty()
        : Optional.of(withMode(EpochMigration.participantState(directory, entered.get())));
  }

  private static ParticipantState stateOf(Group group) throws IOException {
    GroupCoreComponents core = group.core;
    RatisGroup replicator = core.replicator;
    core.memberCache.refresh();
    // Read the applied position before the end of the log, so that the applied position is never
    // the greater of the two. A replica may not have applied all committed entries yet.
    TermIndex applied = core.state.applied();
    TermIndex highWatermark = core.isLeader() ? applied : replicator.log().committed();
    TermIndex end = replicator.log().end();
    List<ReplicaSet> logged =
        replicator.log().replicas(replicator.replicas(), applied.index(), highWatermark.index());
    List<Set<String>> voters = replicator.membership().voterSets();
    return new ParticipantState(
        group.spec(),
        end,
        highWatermark,
        QuorumCalculator.inDoubt(replicator.origin(), end, highWatermark, logged, voters),
        replicator.leadership().ready() && group.requests.leaderWriteRejection().isEmpty(),
        Optional.of(WITNESS_INELIGIBLE_REASON)
            .filter(_ -> core.witness)
            .or(replicator::fenceReason)
            .or(replicator.selfCheck()::failure)
            .or(() -> Optional.ofNullable(core.state.haltReason()))
            .or(() -> core.isDiskFull() ? Optional.of("its disk is full") : Optional.empty())
            .or(group.health()::cannotLeadReason)
            .or(() -> group.isDrained() ? Optional.of(DRAINED_REASON) : Optional.empty())
            .orElse(""),
        core.memberCache.witnesses());
  }

  /**
   * Adds the current replication mode to the state that this node reports to a promotion
   * coordinator. With automatic failover, the log does not record the replication mode, but the new
   * primary needs to know it.
   */
  private static ParticipantState withMode(ParticipantState local) {
    EffectiveReplicationMode mode = EffectiveReplicationMode.elected(local.group());
    return new ParticipantState(
        local.group(),
        local.end(),
        local.applied(),
        local.inDoubt().stream()
            .map(set -> set.elected() ? set.withMode(mode.name(), mode.syncQuorum()) : set)
            .toList(),
        local.acceptsWrites(),
        local.unfitReason(),
        local.witnesses());
  }

  @Override
  public void entriesAfter(long index, Consumer<Entry> consumer) throws IOException {
    Optional<GroupCoreComponents> open = openCore();
    if (open.isPresent()) {
      open.get().replicator.log().entriesAfter(index, (entry, _) -> consumer.accept(entry));
    } else {
      String group = directory.enteredGroup().orElseThrow().groupId();
      EpochMigration.entriesAfter(directory.groupDirectory(group), index, consumer);
    }
  }

  @Override
  public void yieldTo(String replica, Duration timeout) {
    GroupCoreComponents core = openCore().orElse(null);
    if (core == null || !core.isLeader()) {
      return;
    }
    core.replicator.epochs().blockLocalAppends();
    Deadline deadline = Deadline.after(timeout);
    while (!deadline.isPast() && !isCaughtUp(core, replica)) {
      try {
        Thread.sleep(1);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /**
   * Returns whether the replica has stored this node's entire log, and this node has applied all of
   * that log.
   */
  private static boolean isCaughtUp(GroupCoreComponents core, String replica) {
    long end = core.replicator.log().end().index();
    return (replica.equals(core.replicator.self()) || core.replicator.matchIndex(replica) >= end)
        && core.state.applied().index() >= end;
  }

  @Override
  public void seal() {
    GroupCoreComponents core = openCore().orElse(null);
    if (core != null
        && !(core.replicator.commitPolicy().hasRecordedPrimary()
            && core.replicator.epochs().seal())) {
      // The running Raft group cannot be made to stop accepting log entries for the promotion, so
      // close it instead.
      leave();
    }
  }

  /**
   * Returns whether a leader is known or can be expected without another promotion. A leader can be
   * expected once this node has applied an entry of the current epoch. Also returns true while the
   * Raft group is closed.
   */
  @Override
  public boolean hasLeader() {
    GroupCoreComponents core = openCore().orElse(null);
    if (core == null) {
      return true;
    }
    RatisGroup replicator = core.replicator;
    // A voter with a damaged log may not start an election, so waiting might never produce a
    // leader. In that case the voter attempts a promotion without data loss instead.
    boolean blocked =
        replicator.logDamage().isPresent()
            && replicator.membership().voters().contains(replicator.self());
    return !replicator.leadership().leader().isEmpty()
        || (!blocked && TermHistory.epochOf(core.state.applied().term()) == replicator.epoch());
  }

  @Override
  public boolean canContinueIn(GroupSpec next) {
    return openCore().filter(core -> core.replicator.epochs().canContinueIn(next)).isPresent();
  }

  @Override
  public void stopCopying() {
    groups.stopCopying();
  }

  @Override
  public void enter(GroupSpec group) throws IOException {
    lifecycle.enter(group);
  }

  @Override
  public void leave() {
    lifecycle.leave();
  }

  @Override
  public boolean isEtcdEnabled() {
    return etcdEnabled;
  }
}
