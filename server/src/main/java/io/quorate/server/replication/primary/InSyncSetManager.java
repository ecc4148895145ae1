package io.quorate.server.replication.primary;

import io.quorate.command.Command;
import io.quorate.command.ReplicaSet;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.EffectiveReplicationMode;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PrimaryCommitPolicy;
import io.quorate.server.raft.QuorumCalculator;
import io.quorate.server.raft.Replicator;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.storage.state.LocalState;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the group's in-sync set and write quorum in line with the replication mode, on the primary.
 * Runs on the ticker thread.
 *
 * <p>A primary starts alone with a write quorum of one. A replica joins the set once it has caught
 * up, and the quorum grows to what the mode requires as the first replicas join. The quorum never
 * shrinks automatically: a lost replica still counts until another replica has replaced it.
 */
public final class InSyncSetManager implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(InSyncSetManager.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  /**
   * A replica that lags by at most this many entries counts as caught up, because it will receive
   * them shortly.
   */
  private static final long MAX_CAUGHT_UP_LAG = 1000;

  private final Replicator replicator;
  private final Proposer proposer;
  private final LocalState state;
  private final Executor flushExecutor;
  private final BackgroundTask task;

  /**
   * The set of in-sync replicas that this primary last proposed, or null if the proposal is known
   * not to have been appended to the log.
   */
  private volatile @Nullable ReplicaSet proposed;

  private volatile long proposedTerm;

  /**
   * The in-sync set that has been flushed to this node's disk or is being flushed. Accessed only by
   * the polling thread.
   */
  private @Nullable ReplicaSet flushed;

  /**
   * Starts to check the in-sync set periodically.
   *
   * @param flushExecutor an executor that may block, used to flush the state
   */
  public InSyncSetManager(
      Replicator replicator,
      Proposer proposer,
      LocalState state,
      Executor flushExecutor,
      Ticker ticker) {
    this.state = state;
    this.flushExecutor = flushExecutor;
    this.replicator = replicator;
    this.proposer = proposer;
    this.task = ticker.newTask(this::poll);
    replicator.onLeadershipChange(task.every(POLL_INTERVAL)::wake);
  }

  private void poll() {
    Optional<ReplicaSet> current = replicator.replicas();
    current.ifPresent(this::flushIfChanged);
    if (!replicator.leadership().ready()
        || !(replicator.commitPolicy() instanceof PrimaryCommitPolicy policy)
        || !policy.isLocalPrimary()) {
      return;
    }
    Optional<ReplicaSet> next = next(policy, current);
    if (next.isEmpty()
        || current.filter(next.get()::isEquivalentTo).isPresent()
        || (next.get().equals(proposed) && replicator.leadership().term() == proposedTerm)) {
      return;
    }
    LOG.info(
        "proposing a write quorum of {} among {} in mode {}",
        next.get().writeQuorum(),
        replicator.membership().names(next.get().members()),
        next.get().mode());
    proposed = next.get();
    proposedTerm = replicator.leadership().term();
    NodeThreads.whenDone(
        proposer.propose(new Command.SetReplicas(next.get()), Deadline.after(PROPOSAL_TIMEOUT)),
        (placed, failure) -> onProposalDone(failure));
  }

  /**
   * Flushes the state machine to disk after the set of in-sync replicas has changed, so that the
   * change survives a crash. Otherwise a restarted primary might wait for replicas that have left
   * the set. A restarted replica might also assume an earlier write quorum, under which it could
   * not rule out data loss.
   */
  private void flushIfChanged(ReplicaSet current) {
    if (!current.equals(flushed)
        && state.query(Engine::replicas).filter(Optional.of(current)::equals).isPresent()) {
      flushed = current;
      flushExecutor.execute(() -> state.query(Engine::flush));
    }
  }

  private void onProposalDone(@Nullable Throwable failure) {
    if (failure instanceof RequestException e && e.error().getOutcome() == Outcome.NOT_APPLIED) {
      proposed = null;
    } else {
      task.wake();
    }
  }

  /**
   * Returns the in-sync set that should be in effect, or empty if more replicas must join or become
   * reachable first.
   */
  private Optional<ReplicaSet> next(PrimaryCommitPolicy policy, Optional<ReplicaSet> current) {
    Membership membership = replicator.membership();
    Set<String> before = current.map(ReplicaSet::members).orElse(Set.of());
    Set<String> members = new HashSet<>(Set.of(replicator.self()));
    for (String learner : membership.learners()) {
      if (before.contains(learner) || hasCaughtUp(learner)) {
        members.add(learner);
      }
    }
    EffectiveReplicationMode mode = policy.mode(current);
    int quorum =
        Math.min(
            mode.members(),
            Math.max(members.size(), current.map(ReplicaSet::writeQuorum).orElse(1)));
    if (quorum > members.size()) {
      return Optional.empty();
    }
    ReplicaSet next =
        new ReplicaSet(
            replicator.self(),
            members,
            quorum,
            mode.name(),
            mode.syncQuorum(),
            !members.containsAll(before),
            replicator.epoch());
    Set<String> reachable =
        members.stream().filter(policy::isReachable).collect(Collectors.toSet());
    // Propose the new in-sync set only if the reachable members can meet its write quorum, because
    // it would otherwise block all writes.
    return QuorumCalculator.isInEffect(next, current.orElse(null), reachable)
            && QuorumCalculator.meetsWriteQuorum(next, reachable)
        ? Optional.of(next)
        : Optional.empty();
  }

  private boolean hasCaughtUp(String learner) {
    return replicator.isResponsive(learner)
        && replicator.matchIndex(learner) >= replicator.commitIndex() - MAX_CAUGHT_UP_LAG;
  }

  @Override
  public void close() {
    task.close();
  }
}
