package io.quorate.server.ratis;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.state.LocalState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LogConfiguration;
import org.apache.ratis.server.impl.RoleAssignment;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches a running Raft group to a new epoch during a promotion. This node first stops accepting
 * entries from the old primary, which is called sealing, and then enters the new epoch. On the new
 * primary, this class also appends the epoch's first entry. The public methods run on the thread
 * that handles the promotion request.
 */
public final class EpochTransition {
  private static final Logger LOG = LoggerFactory.getLogger(EpochTransition.class);
  private static final Duration SEAL_TIMEOUT = Duration.ofSeconds(2);

  private final LocalRaftMember division;
  private final LocalState state;
  private final RaftLogProgress log;
  private final EpochFencingInterceptor epochGate;
  private final HighWatermarkGate watermarkGate;
  private final LeaderReadiness readiness;
  private final DamagedLogVoteGuard voteGuard;
  private final MemberFullSync fullSync;
  private final ElectionControl electionControl;
  private final PendingEntries pending;
  private final RaftEventExecutor events;

  /**
   * The Raft term in which this node, after its promotion to primary, appended the entry that
   * starts its epoch. Accessed only by the Raft events thread.
   */
  private long epochStartTerm = -1;

  EpochTransition(
      LocalRaftMember division,
      LocalState state,
      RaftLogProgress log,
      EpochFencingInterceptor epochGate,
      HighWatermarkGate watermarkGate,
      LeaderReadiness readiness,
      DamagedLogVoteGuard voteGuard,
      MemberFullSync fullSync,
      ElectionControl electionControl,
      PendingEntries pending,
      RaftEventExecutor events) {
    this.division = division;
    this.state = state;
    this.log = log;
    this.epochGate = epochGate;
    this.watermarkGate = watermarkGate;
    this.readiness = readiness;
    this.voteGuard = voteGuard;
    this.fullSync = fullSync;
    this.electionControl = electionControl;
    this.pending = pending;
    this.events = events;
  }

  /**
   * Stops this primary from appending log entries during a promotion. Appends stay blocked until
   * {@link #continueIn} completes the promotion on this node.
   */
  public void blockLocalAppends() {
    epochGate.blockLocalAppends();
    events.leadershipChanged();
  }

  /**
   * Freezes this node's log for a promotion, and blocks until the log is on disk. The node has no
   * Raft role until {@link #continueIn} is called.
   *
   * @return true if the log was frozen; false if the caller must close the Raft group to freeze it
   */
  public boolean seal() {
    epochGate.close();
    events.leadershipChanged();
    // Connect to the other members now, because this node may soon be their primary and have to
    // replicate to them.
    division.membership().idsExcept(division.self()).forEach(electionControl::onPeerReachable);
    // A full sync would move the end of the log when it finishes.
    boolean sealed = !fullSync.isRunning() && isRunning() && log.flush(SEAL_TIMEOUT) && tryResign();
    events.run(() -> pending.failAll("another node is being promoted to primary"));
    return sealed;
  }

  /**
   * Makes this node give up its Raft role if it is a voter, and returns whether that succeeded. A
   * leader takes a while to step down, so this method is called early in a promotion, while the new
   * primary is still preparing.
   */
  private boolean tryResign() {
    try {
      if (!isLearner()) {
        RoleAssignment.resign(Objects.requireNonNull(division.current()));
      }
      return true;
    } catch (IOException e) {
      LOG.warn("cannot step down while the group is running; closing the group instead", e);
      return false;
    }
  }

  private boolean isRunning() {
    RaftServer.Division current = division.current();
    return current != null
        && current.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
        && current.getRaftLog().isOpened();
  }

  /**
   * Returns whether this node can switch to the epoch of a newly promoted primary without closing
   * its Raft group. This is possible if this node is the new primary, or has no data that the new
   * primary lacks. It is not possible while a snapshot is being received, because the snapshot may
   * contain such data.
   */
  public boolean canContinueIn(GroupSpec next) {
    EpochHistory history = next.history();
    if (history == null
        || next.isElected()
        || !isRunning()
        || !epochGate.isClosed()
        || fullSync.isRunning()) {
      return false;
    }
    if (history.initialSet().primary().equals(division.self())) {
      return true;
    }
    return watermarkGate.isIdle()
        && canFollow(history, division.origin(), isLearner(), state.applied(), log.end());
  }

  /**
   * Returns whether a sealed member can follow the first primary of a new epoch without a rollback.
   *
   * @param origin the member's current epoch
   * @param applied the position of the member's last applied entry
   * @param end the position of the last entry in the member's log
   */
  static boolean canFollow(
      EpochHistory next, GroupSpec origin, boolean learner, TermIndex applied, TermIndex end) {
    // A learner's unapplied log entries may be truncated if the promotion was not forced, because
    // clients never saw those entries.
    TermIndex reached = learner && !next.initialSet().forced() ? applied : end;
    return applied.index() >= (learner ? 0 : reached.index())
        && next.forkPoint(origin).filter(split -> reached.compareTo(split) <= 0).isPresent();
  }

  private boolean isLearner() {
    RaftServer.Division current = division.current();
    return current != null && current.getInfo().isListener();
  }

  /**
   * Switches to the epoch of a newly promoted primary without closing the Raft group. {@link
   * #canContinueIn} must have returned true for that epoch. Blocks briefly.
   *
   * @throws IOException if the switch failed, in which case the Raft group must be closed to enter
   *     the epoch
   */
  public void continueIn(GroupSpec next) throws IOException {
    RaftServer.Division current = Objects.requireNonNull(division.current());
    boolean isFirstPrimary =
        next.voters().stream().anyMatch(voter -> voter.id().equals(division.self()));
    LogConfiguration.Epoch epoch = RaftPeerConverter.epoch(next);
    TermIndex end = log.end();
    if (isFirstPrimary) {
      enterEpoch(next);
      RoleAssignment.becomeLeader(current, epoch);
    } else {
      if (isLearner()) {
        LogConfiguration.of(current).enter(epoch);
      } else {
        RoleAssignment.becomeLearner(current, epoch);
        if (!log.end().equals(end)) {
          throw new IOException(
              "the demoted primary appended an entry after its log was frozen for the promotion");
        }
      }
      enterEpoch(next);
    }
    epochGate.open(next);
    events.leadershipChanged();
  }

  private void enterEpoch(GroupSpec next) {
    watermarkGate.enterEpoch(Objects.requireNonNull(next.history()));
    division.setOrigin(next);
    // Unlike a restarted primary, a newly promoted one need not wait for the replicas to confirm
    // its role. Either they agreed to the promotion, or the operator forced it.
    readiness.confirm();
    voteGuard.refresh();
  }

  /**
   * Appends the entry with which a newly promoted primary starts its epoch, unless the log already
   * has that entry. Called repeatedly, because an attempt can fail while the local Raft member is
   * starting or {@link EpochFencingInterceptor} still blocks appends.
   */
  void appendEpochStartEntry() {
    if (watermarkGate.isStartingEpoch() && readiness.readyTerm() == division.currentTerm()) {
      events.run(() -> appendEpochStartEntry(readiness.readyTerm()));
    }
  }

  private void appendEpochStartEntry(long term) {
    RaftServer.Division current = division.ratisDivision();
    if (current == null || term == epochStartTerm || !watermarkGate.needsEpochStartEntry()) {
      return;
    }
    ReplicaSet initialSet = Objects.requireNonNull(division.origin().history()).initialSet();
    ProposedCommand first = ProposedCommand.of(new Command.SetReplicas(initialSet));
    // Nothing has been negotiated yet, so use the version that every release supports.
    Entry entry = new Entry(1, 0, 0, List.of(first), false, 0);
    CompletableFuture<CommittedEntry> logged = pending.add();
    NodeThreads.whenDone(
        logged,
        (done, failure) -> {
          if (failure != null) {
            events.run(() -> epochStartTerm = -1);
          }
        });
    if (epochGate.tryAppend(() -> pending.submit(current, entry, logged))) {
      epochStartTerm = term;
    } else {
      logged.completeExceptionally(
          RequestException.unavailable("this node has not entered the new epoch yet"));
    }
  }
}
