package io.quorate.server.ratis;

import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.ratis.StateMachineHost;
import io.quorate.server.api.ExceptionMessages;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.log.LogRecovery;
import io.quorate.server.ratis.workaround.AdjustableElectionTimeouts;
import io.quorate.server.storage.state.ApplyScheduler;
import io.quorate.server.storage.state.StateMachineResources;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.DurableStorage;
import org.apache.ratis.server.impl.ElectionGate;
import org.apache.ratis.server.impl.LogConfiguration;
import org.apache.ratis.server.impl.TransientTransactions;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the callbacks of a group's state machine. Ratis invokes them on its own threads while
 * holding its locks, so notifications only set fields, complete futures or hand work to the {@link
 * RaftEventExecutor} thread.
 */
record StateMachineCallbacks(
    StateMachineResources local,
    LocalRaftMember division,
    HighWatermarkGate watermarkGate,
    HighWatermark highWatermark,
    LeaderReadiness readiness,
    ElectionMonitor elections,
    EpochTransition epochs,
    DamagedLogVoteGuard voteGuard,
    RaftFence fence,
    FollowerAppendMonitor appendMonitor,
    MemberFullSync fullSync,
    RaftSelfCheck selfCheck,
    PendingEntries pending,
    RaftEventExecutor events,
    ApplyScheduler applyScheduler,
    FatalErrorHandler fatalErrors)
    implements StateMachineHost {
  private static final Logger LOG = LoggerFactory.getLogger(StateMachineCallbacks.class);

  @Override
  public void starting(RaftServer.Division started) throws IOException {
    AdjustableElectionTimeouts.install(started, elections::ratisTimeout);
    division.onStarting(started);
    DurableStorage.install(started, log -> onLogOpened(started, log));
    TransientTransactions.install(started);
    voteGuard.starting(started);
    ElectionGate.install(started, () -> mayCampaign(started));
    appendMonitor.reset(false);
  }

  private boolean mayCampaign(RaftServer.Division started) {
    var last = started.getRaftLog().getLastEntryTermIndex();
    long lastTerm = last == null ? local.state().applied().term() : last.getTerm();
    return voteGuard.damage().isEmpty()
        && !fence.isIsolated()
        && selfCheck.run(started)
        && division.origin().mayCampaign(division.self(), lastTerm, voters(started));
  }

  /** Returns the voters of a member, which may still be starting. */
  private static Set<String> voters(RaftServer.Division division) {
    return RaftPeerConverter.membership(division.getRaftConf(), Map.of())
        .allVoters()
        .collect(Collectors.toSet());
  }

  private void onLogOpened(RaftServer.Division started, RaftLog log) {
    Engine engine = local.state().query(Function.identity()).orElseThrow();
    LogConfiguration.install(started, log, engine, RaftPeerConverter.epoch(division.origin()));
    if (voters(started).equals(Set.of(division.self()))) {
      RatisProperties.campaignImmediately(started.getRaftServer().getProperties());
    }
  }

  @Override
  public Engine open() throws IOException {
    fullSync.install();
    Engine engine = local.source().get();
    try {
      LogRecovery.discardUnlessMatching(division.directory(), engine.durable());
    } catch (IOException | RuntimeException e) {
      engine.close();
      throw e;
    }
    watermarkGate.opened(engine.applied().index(), engine.replicas());
    selfCheck.onStateOpened(engine.applied());
    local.state().onOpened(engine);
    return engine;
  }

  @Override
  public boolean keepsData() {
    return !local.witness();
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
  public void applied(TermIndex position, long nanos) {
    local.state().addApplyTime(nanos);
    local.state().applied(position);
  }

  @Override
  public void applyFailed(TermIndex position, Throwable cause) {
    String reason = RaftExceptionTranslator.firstLine(cause);
    // A bug report needs the stack trace, but a storage failure does not.
    Throwable trace = RaftMemberSupervisor.isCausedByEntry(cause) ? cause : null;
    LOG.error("entry at {} could not be applied: {}", position, reason, trace);
    // Treat a JVM Error as fatal, because applying the entry again would throw the same Error.
    if (cause instanceof java.lang.Error) {
      fatalErrors.uncaughtException(Thread.currentThread(), cause);
    }
    String message = "entry at %s could not be applied: %s".formatted(position, reason);
    division.applyFailed(new IllegalStateException(message, cause));
    division.onFailure("this node failed to apply a log entry: " + reason);
  }

  @Override
  public CompletableFuture<?> fetchSnapshot(long firstIndex) {
    Optional<PeerAddress> source = leader();
    if (source.isEmpty()) {
      return CompletableFuture.failedFuture(new IOException("the leader's address is unknown"));
    }
    appendMonitor.onFullSync();
    LOG.info(
        "full sync from {}: its log no longer has the entries after index {}",
        source.get().name(),
        local.state().applied().index());
    // The notification wakes the supervisor, which installs the snapshot.
    return fullSync
        .start(() -> leader().orElse(source.get()), firstIndex)
        .whenComplete((_, failure) -> {
          if (failure == null) {
            events.leadershipChanged();
          } else if (!events.isStopped()) {
            LOG.error(
                "the full sync failed and will be retried: {}", ExceptionMessages.of(failure));
          }
        });
  }

  /** Returns the leader's address, even if this member has no role or does not list the leader. */
  private Optional<PeerAddress> leader() {
    return Optional.ofNullable(division.ratisDivision())
        .map(known -> known.getInfo().getLeaderId())
        .map(Object::toString)
        .flatMap(id -> division.membership().peer(id).or(() -> fullSync.addressOf(id)));
  }

  @Override
  public void leaderChanged(String leader) {
    local.state().suspendApplyPauses();
    if (leader.equals(division.self())) {
      // The fault tests parse this message. It precedes every request of the new leader.
      LOG.info(
          "member {} is the leader of Raft term {} in cluster {}",
          leader,
          division.currentTerm(),
          division.origin().groupId());
      pending.resetUnknownCount();
      appendMonitor.reset(true);
    }
    elections.history().onLeaderChanged(leader, division.currentTerm());
    events.leadershipChanged();
  }

  @Override
  public void leaderReady() {
    highWatermark.onLeaderReady();
    readiness.onLeaderReady();
    epochs.appendEpochStartEntry();
    events.leadershipChanged();
  }

  @Override
  public void notLeader() {
    events.leadershipChanged();
  }

  @Override
  public void configurationChanged() {
    events.leadershipChanged();
  }

  @Override
  public void logFailed(Throwable cause) {
    if (division.logFailed(cause)) {
      String reason = RaftExceptionTranslator.firstLine(cause);
      LOG.error("the log cannot be written: {}", reason);
      division.onFailure("this node's log failed: " + reason);
    }
  }

  @Override
  public void divisionClosed() {
    if (!events.isStopped()) {
      LOG.warn("Ratis closed the local Raft member");
      division.onFailure("the local Raft member closed");
    }
  }
}
