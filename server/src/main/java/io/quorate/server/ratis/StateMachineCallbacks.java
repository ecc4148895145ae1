package io.quorate.server.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.ratis.StateMachineHost;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.workaround.AdjustableElectionTimeouts;
import io.quorate.server.storage.state.ApplyScheduler;
import io.quorate.server.storage.state.StateMachineResources;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.DurableStorage;
import org.apache.ratis.server.impl.TransientTransactions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the callbacks of a group's state machine. Ratis invokes them on its own threads while
 * holding its locks, so notifications only set fields, complete futures or hand work to the {@link
 * RaftEventExecutor} thread.
 */
final class StateMachineCallbacks implements StateMachineHost {
  private static final Logger LOG = LoggerFactory.getLogger(StateMachineCallbacks.class);

  private final RatisGroup group;
  private final LocalRaftMember division;
  private final StateMachineResources local;
  private final HighWatermarkGate watermarkGate;
  private final HighWatermark highWatermark;
  private final LeaderReadiness readiness;
  private final DamagedLogVoteGuard voteGuard;
  private final FollowerAppendMonitor appendMonitor;
  private final PendingEntries pending;
  private final RaftEventExecutor events;
  private final ApplyScheduler applyScheduler;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();

  StateMachineCallbacks(
      RatisGroup group,
      LocalRaftMember division,
      StateMachineResources local,
      HighWatermarkGate watermarkGate,
      HighWatermark highWatermark,
      LeaderReadiness readiness,
      DamagedLogVoteGuard voteGuard,
      FollowerAppendMonitor appendMonitor,
      PendingEntries pending,
      RaftEventExecutor events) {
    this.group = group;
    this.division = division;
    this.local = local;
    this.watermarkGate = watermarkGate;
    this.highWatermark = highWatermark;
    this.readiness = readiness;
    this.voteGuard = voteGuard;
    this.appendMonitor = appendMonitor;
    this.pending = pending;
    this.events = events;
    this.applyScheduler =
        new ApplyScheduler(
            group::commitIndex,
            () -> group.leadership().isFollowing(),
            local.state()::pauseApply,
            System::nanoTime);
  }

  @Override
  public void starting(RaftServer.Division started) throws IOException {
    AdjustableElectionTimeouts.install(started);
    division.onStarting(started);
    DurableStorage.install(started);
    TransientTransactions.install(started);
    voteGuard.starting(started);
    appendMonitor.reset(false);
  }

  @Override
  public Engine open() throws IOException {
    local.snapshots().installStaged();
    Engine engine = local.source().get();
    watermarkGate.opened(engine.applied().index(), engine.replicas());
    local.state().onOpened(engine);
    return engine;
  }

  @Override
  public boolean keepsData() {
    return group.keepsData();
  }

  @Override
  public void close(Engine engine) {
    watermarkGate.close();
    local.state().onClosed();
    if (events.isStopped()) {
      flushAtShutdown(engine);
    }
    engine.close();
  }

  /**
   * Flushes the state machine at shutdown so that the next start need not replay the log. A failure
   * is harmless, because the log contains every entry.
   */
  private static void flushAtShutdown(Engine engine) {
    try {
      engine.flush();
    } catch (RuntimeException e) {
      LOG.warn(
          "cannot flush the state machine at shutdown; the log will be replayed at the next start",
          e);
    }
  }

  @Override
  public void awaitTurn(long index) {
    applyScheduler.await(index);
  }

  @Override
  public void whenReplicated(
      TermIndex position, boolean ownWrite, @Nullable ReplicaSet next, Runnable apply) {
    watermarkGate.offer(position, ownWrite, next, apply);
  }

  @Override
  public long cappedCommitIndex(long committed) {
    return highWatermark.cappedCommitIndex(committed);
  }

  @Override
  public void applied(TermIndex position) {
    local.state().applied(position);
  }

  @Override
  public void applyFailed(TermIndex position, Throwable cause) {
    // Treat a JVM Error as fatal, because applying the entry again would throw the same Error.
    if (cause instanceof java.lang.Error) {
      fatalErrors.uncaughtException(Thread.currentThread(), cause);
    }
    division.applyFailed(cause);
    String reason = RaftExceptionTranslator.firstLine(cause);
    LOG.error("entry {} could not be applied: {}", position, reason);
    events.run(() -> pending.failAll("this node failed to apply a log entry: " + reason));
    events.leadershipChanged();
  }

  @Override
  public CompletableFuture<Optional<TermIndex>> fetchSnapshot(
      String leader, TermIndex firstAvailable) {
    Optional<PeerAddress> source = group.membership().peer(leader);
    // This node may not know the address of the leader from which to fetch the snapshot, if that
    // leader joined after the last Raft configuration that this node has. Return without an error
    // in that case, because Ratis adopts the leader's configuration only after this call succeeds.
    if (source.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    appendMonitor.onFullSync();
    LOG.info(
        "full sync from {}: its log no longer has the entries after index {}",
        source.get().name(),
        local.state().applied().index());
    return local
        .snapshots()
        .fetch(
            () -> group.membership().peer(group.leadership().leader()).orElse(source.get()),
            firstAvailable.index() - 1)
        .thenApply(Optional::of);
  }

  @Override
  public void leaderChanged(String leader) {
    local.state().suspendApplyPauses();
    if (leader.equals(group.self())) {
      pending.resetUnknownCount();
      appendMonitor.reset(true);
    }
    group.elections().history().onLeaderChanged(leader, group.currentTerm());
    events.leadershipChanged();
  }

  @Override
  public void leaderReady() {
    highWatermark.onLeaderReady();
    readiness.onLeaderReady();
    group.elections().history().ready();
    group.epochs().appendEpochStartEntry();
    events.leadershipChanged();
  }

  @Override
  public void notLeader() {
    events.leadershipChanged();
  }

  @Override
  public void configurationChanged(long term, long index) {
    try {
      // Fsync the directory, because Ratis has just replaced raft-meta.conf with a rename that is
      // not durable yet.
      division.syncDirectory();
    } catch (IOException e) {
      logFailed(e);
    }
    events.leadershipChanged();
  }

  @Override
  public void logFailed(Throwable cause) {
    if (division.logFailed(cause)) {
      String reason = RaftExceptionTranslator.firstLine(cause);
      LOG.error("the log cannot be written: {}", reason);
      events.run(() -> pending.failAll("this node's log failed: " + reason));
      events.leadershipChanged();
    }
  }

  @Override
  public void divisionClosed() {
    if (!events.isStopped()) {
      LOG.warn("Ratis closed the local Raft member");
      events.run(() -> pending.failAll("the local Raft member closed"));
      events.leadershipChanged();
    }
  }
}
