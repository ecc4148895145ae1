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
final class StateMachineCallbacks implements StateMachineHost {
  private static final Logger LOG = LoggerFactory.getLogger(StateMachineCallbacks.class);

  private final RatisGroup group;
  private final ApplyScheduler applyScheduler;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();

  StateMachineCallbacks(RatisGroup group) {
    this.group = group;
    this.applyScheduler =
        new ApplyScheduler(
            group::commitIndex,
            () -> group.leadership().isFollowing(),
            group.local.state()::pauseApply,
            System::nanoTime);
  }

  @Override
  public void starting(RaftServer.Division started) throws IOException {
    AdjustableElectionTimeouts.install(started, group.elections()::ratisTimeout);
    group.division.onStarting(started);
    DurableStorage.install(started, log -> onLogOpened(started, log));
    TransientTransactions.install(started);
    group.voteGuard.starting(started);
    ElectionGate.install(started, () -> mayCampaign(started));
    group.appendMonitor.reset(false);
  }

  private boolean mayCampaign(RaftServer.Division division) {
    var last = division.getRaftLog().getLastEntryTermIndex();
    long lastTerm = last == null ? group.local.state().applied().term() : last.getTerm();
    return group.logDamage().isEmpty()
        && group.selfCheck().run(division)
        && group.origin().mayCampaign(group.self(), lastTerm, voters(division));
  }

  /** Returns the voters of a member, which may still be starting. */
  private static Set<String> voters(RaftServer.Division division) {
    return RaftPeerConverter.membership(division.getRaftConf(), Map.of())
        .allVoters()
        .collect(Collectors.toSet());
  }

  private void onLogOpened(RaftServer.Division started, RaftLog log) {
    Engine engine = group.local.state().query(Function.identity()).orElseThrow();
    LogConfiguration.install(started, log, engine, RaftPeerConverter.epoch(group.origin()));
    if (voters(started).equals(Set.of(group.self()))) {
      RatisProperties.campaignImmediately(started.getRaftServer().getProperties());
    }
  }

  @Override
  public Engine open() throws IOException {
    group.fullSync.install();
    Engine engine = group.local.source().get();
    try {
      LogRecovery.discardUnlessMatching(group.division.directory(), engine.durable());
    } catch (IOException | RuntimeException e) {
      engine.close();
      throw e;
    }
    group.watermarkGate.opened(engine.applied().index(), engine.replicas());
    group.selfCheck().onStateOpened(engine.applied());
    group.local.state().onOpened(engine);
    return engine;
  }

  @Override
  public boolean keepsData() {
    return group.keepsData();
  }

  @Override
  public void close(Engine engine) {
    group.watermarkGate.close();
    group.local.state().onClosed();
    if (group.events.isStopped()) {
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
    group.watermarkGate.offer(position, ownWrite, next, apply);
  }

  @Override
  public long cappedCommitIndex(long committed) {
    return group.highWatermark.cappedCommitIndex(committed);
  }

  @Override
  public void applied(TermIndex position) {
    group.local.state().applied(position);
  }

  @Override
  public void applyFailed(TermIndex position, Throwable cause) {
    // Treat a JVM Error as fatal, because applying the entry again would throw the same Error.
    if (cause instanceof java.lang.Error) {
      fatalErrors.uncaughtException(Thread.currentThread(), cause);
    }
    group.division.applyFailed(cause);
    String reason = RaftExceptionTranslator.firstLine(cause);
    LOG.error("entry {} could not be applied: {}", position, reason);
    group.events.run(
        () -> group.pending.failAll("this node failed to apply a log entry: " + reason));
    group.events.leadershipChanged();
  }

  @Override
  public CompletableFuture<?> fetchSnapshot(long firstIndex) {
    Optional<PeerAddress> source = leader();
    if (source.isEmpty()) {
      return CompletableFuture.failedFuture(new IOException("the leader's address is unknown"));
    }
    group.appendMonitor.onFullSync();
    LOG.info(
        "full sync from {}: its log no longer has the entries after index {}",
        source.get().name(),
        group.local.state().applied().index());
    // The notification wakes the supervisor, which installs the snapshot.
    return group
        .fullSync
        .start(() -> leader().orElse(source.get()), firstIndex)
        .whenComplete(
            (_, failure) -> {
              if (failure == null) {
                group.events.leadershipChanged();
              } else if (!group.events.isStopped()) {
                LOG.error(
                    "the full sync failed and will be retried: {}", ExceptionMessages.of(failure));
              }
            });
  }

  /** Returns the leader's address, even if this member has no role or does not list the leader. */
  private Optional<PeerAddress> leader() {
    return Optional.ofNullable(group.ratisDivision())
        .map(division -> division.getInfo().getLeaderId())
        .map(Object::toString)
        .flatMap(id -> group.membership().peer(id).or(() -> group.fullSync.addressOf(id)));
  }

  @Override
  public void leaderChanged(String leader) {
    group.local.state().suspendApplyPauses();
    if (leader.equals(group.self())) {
      // The fault tests parse this message. It precedes every request of the new leader.
      LOG.info(
          "member {} is the leader of Raft term {} in cluster {}",
          leader,
          group.currentTerm(),
          group.origin().groupId());
      group.pending.resetUnknownCount();
      group.appendMonitor.reset(true);
    }
    group.elections().history().onLeaderChanged(leader, group.currentTerm());
    group.events.leadershipChanged();
  }

  @Override
  public void leaderReady() {
    group.highWatermark.onLeaderReady();
    group.readiness.onLeaderReady();
    group.elections().history().ready();
    group.epochs().appendEpochStartEntry();
    group.events.leadershipChanged();
  }

  @Override
  public void notLeader() {
    group.events.leadershipChanged();
  }

  @Override
  public void configurationChanged() {
    group.events.leadershipChanged();
  }

  @Override
  public void logFailed(Throwable cause) {
    if (group.division.logFailed(cause)) {
      String reason = RaftExceptionTranslator.firstLine(cause);
      LOG.error("the log cannot be written: {}", reason);
      group.events.run(() -> group.pending.failAll("this node's log failed: " + reason));
      group.events.leadershipChanged();
    }
  }

  @Override
  public void divisionClosed() {
    if (!group.events.isStopped()) {
      LOG.warn("Ratis closed the local Raft member");
      group.events.run(() -> group.pending.failAll("the local Raft member closed"));
      group.events.leadershipChanged();
    }
  }
}
