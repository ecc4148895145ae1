package io.quorate.server.ratis;

import com.google.common.collect.Comparators;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.server.api.Deadline;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.ThreadProgress;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.CommitPolicy;
import io.quorate.server.raft.CommitPolicySelector;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.ElectionTimeout;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.MajorityCommitPolicy;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.Replicator;
import io.quorate.server.ratis.workaround.DurableAppendInterceptor;
import io.quorate.server.ratis.workaround.FollowerLog;
import io.quorate.server.ratis.workaround.NextIndexBackoffFix;
import io.quorate.server.ratis.workaround.PeerChannels;
import io.quorate.server.ratis.workaround.UnverifiedCommitFix;
import io.quorate.server.storage.state.ApplyScheduler;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateMachineResources;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LogConfiguration;
import org.apache.ratis.server.impl.PromotedLearner;
import org.apache.ratis.server.impl.VoterActivation;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Implements consensus for one Raft group with Apache Ratis. The group runs in this node's {@link
 * RaftServerHost}.
 *
 * <p>This class wires the parts of the group and reports its status. {@link LeaderReadiness}
 * decides whether the leader may accept writes, {@link RaftEntrySubmitter} appends them, {@link
 * StateMachineCallbacks} handles the callbacks from Ratis, and {@link EpochTransition} performs
 * this node's steps in a promotion. Thread-safe.
 */
public final class RatisGroup implements Replicator, AutoCloseable {
  private static final String IN_FULL_SYNC =
      "this node accepts no entries until its full sync has finished";

  /**
   * The time between two polls on a leader, unless the heartbeat interval is shorter. A follower
   * has no quorum to check, and polls half as often.
   */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** The time between two polls while there is no working leader, or an election is expected. */
  private static final Duration ELECTION_POLL_INTERVAL = Duration.ofMillis(10);

  private static final Duration EXPECTED_ELECTION_TIME = Duration.ofSeconds(1);

  private final LocalState state;
  private final LocalRaftMember division;
  private final HighWatermarkGate watermarkGate;
  private final HighWatermark highWatermark;
  private final EpochFencingInterceptor epochGate;
  private final LeaderReadiness readiness;
  private final DamagedLogVoteGuard voteGuard;
  private final FollowerAppendMonitor appendMonitor = new FollowerAppendMonitor(System::nanoTime);
  private final MemberFullSync fullSync;
  private final RaftFence fence = new RaftFence();
  private final PendingEntries pending;
  private final RaftEventExecutor events = new RaftEventExecutor();
  private final RaftSettings settings;
  private final ReplicationTracker tracker;
  private final RaftAdminClient admin;
  private final RaftLogProgress log;
  private final RaftSelfCheck selfCheck;
  private final ElectionMonitor elections;
  private final PeerChannels channels;
  private final RatisElectionControl electionControl;
  private final RaftEntrySubmitter submitter;
  private final EpochTransition epochs;
  private final StateMachineCallbacks callbacks;
  private final BackgroundTask pollTask;
  private volatile Deadline electionExpectedUntil = Deadline.after(Duration.ZERO);
  private volatile @Nullable CommitPolicySelector policy;

  /**
   * The Raft membership seen at the previous poll, which is kept to detect changes. Accessed only
   * by the polling thread.
   */
  private @Nullable Membership lastMembership;

  /**
   * Creates the group without opening it. Call {@link #start} to open it.
   *
   * @param ticker the ticker that polls for changes for which Ratis has no callback
   */
  public RatisGroup(
      RaftServerHost host,
      RaftSettings settings,
      GroupSpec spec,
      StateMachineResources local,
      ReplicationTracker tracker,
      PeerAddressRegistry registry,
      Ticker ticker) {
    RaftGroupId group = RaftServerHost.id(spec);
    this.settings = settings;
    this.state = local.state();
    this.tracker = tracker;
    this.epochGate = new EpochFencingInterceptor(spec);
    // A part receives only parts that were created before it. The three references to methods of
    // this object break cycles, and are not called until the group is registered.
    this.fullSync = new MemberFullSync(local.snapshots(), this::currentTerm);
    Supplier<String> leaderAddress = this::leaderAddress;
    var failures = new RaftExceptionTranslator(leaderAddress);
    this.watermarkGate =
        new HighWatermarkGate(
            host.self(),
            spec.history(),
            index -> tracker.membersWith(index, false),
            this::onEntryReleased,
            events::leadershipChanged);
    this.selfCheck = new RaftSelfCheck(state);
    this.pending = new PendingEntries(failures);
    var requests = new RaftAdminRequestFactory(host.self(), group);
    this.division =
        new LocalRaftMember(host, spec, requests, pending, events, registry, fullSync, selfCheck);
    this.admin =
        new RaftAdminClient(
            host.server(),
            requests,
            failures,
            division::currentTerm,
            task -> NodeThreads.platform().name("quorate-raft-admin").start(task));
    var appends =
        new DurableAppendInterceptor(
            FollowerLog.of(division::ratisDivision),
            LoggerFactory.getLogger(DurableAppendInterceptor.class));
    this.highWatermark = new HighWatermark(division, watermarkGate);
    this.log =
        new RaftLogProgress(
            division, appends, state, highWatermark, watermarkGate, host::slowBytesReceived);
    this.voteGuard = new DamagedLogVoteGuard(division::origin, log::end);
    this.elections =
        new ElectionMonitor(
            division, log, highWatermark, settings, local.witness(), events::leadershipChanged);
    this.readiness =
        new LeaderReadiness(
            division,
            epochGate,
            watermarkGate,
            elections,
            fence,
            tracker,
            settings,
            !local.witness());
    this.submitter =
        new RaftEntrySubmitter(
            division,
            readiness,
            highWatermark,
            pending,
            epochGate,
            fence,
            elections,
            leaderAddress);
    this.channels = new PeerChannels(host.connections(), settings.electionTimeoutMin());
    this.electionControl =
        new RatisElectionControl(
            host.server(),
            group,
            division::current,
            appends,
            channels::reset,
            () ->
                !fence.isRaised()
                    && !elections.isCampaignDeferred()
                    && voteGuard.damage().isEmpty()
                    && selfCheck.failure().isEmpty());
    this.epochs =
        new EpochTransition(
            division,
            state,
            log,
            epochGate,
            watermarkGate,
            readiness,
            voteGuard,
            fullSync,
            electionControl,
            pending,
            events);
    var applyScheduler =
        new ApplyScheduler(
            highWatermark::commitIndex,
            () -> readiness.leadership().isFollowing(),
            state::pauseApply,
            System::nanoTime);
    this.callbacks =
        new StateMachineCallbacks(
            local,
            division,
            watermarkGate,
            highWatermark,
            readiness,
            elections,
            epochs,
            voteGuard,
            fence,
            appendMonitor,
            fullSync,
            selfCheck,
            pending,
            events,
            applyScheduler,
            FatalErrorHandler.current());
    tracker.onAdvance(watermarkGate::onReplicationProgress);
    host.register(
        group,
        new RaftServerHost.HostedGroup(
            settings,
            callbacks,
            tracker,
            id -> Optional.of(division.membership().nameOf(id)),
            fence,
            () -> readiness.leadership().isFollowing() && appends.isDiskKeepingUp(),
            List.of(
                new UnverifiedCommitFix(),
                new LogConfiguration.Interceptor(division::ratisDivision),
                appends,
                fullSync,
                new NextIndexBackoffFix(FollowerLog.of(division::ratisDivision)),
                appendMonitor,
                voteGuard,
                new PromotedLearner(division::ratisDivision),
                new VoterActivation(division::ratisDivision),
                elections.votes(),
                elections.requests(),
                epochGate)));
    this.pollTask = ticker.newTask(this::poll);
    pollTask.wakeIn(ELECTION_POLL_INTERVAL);
    events.onLeadershipChange(pollTask::wake);
  }

  /**
   * Registers actions to run before and after every leadership transfer from this node, or once for
   * overlapping transfers. Only the first action may block.
   */
  public void aroundTransfer(Runnable before, Runnable after) {
    admin.aroundTransfer(before, after);
  }

  /**
   * Sets the source of the replication mode, which is consensus by default. Call before {@link
   * #start}.
   */
  public void useCommitPolicy(CommitPolicySelector selector) {
    policy = selector;
    watermarkGate.require(() -> selector.get().syncQuorum());
  }

  @Override
  public CommitPolicy commitPolicy() {
    CommitPolicySelector selector = policy;
    return selector == null ? MajorityCommitPolicy.INSTANCE : selector.get();
  }

  /**
   * Returns whether the state machine is waiting for an entry that Ratis has committed to reach the
   * write quorum. No later entry can be applied until then.
   */
  public boolean isBlocked() {
    return watermarkGate.isBlocked();
  }

  /**
   * Returns how many entries proposed since this node's last election have failed with an unknown
   * outcome, meaning that they may still commit.
   */
  public long unknownOutcomeCount() {
    return pending.unknownCount();
  }

  public ElectionMonitor elections() {
    return elections;
  }

  public RaftLogProgress log() {
    return log;
  }

  public RaftSelfCheck selfCheck() {
    return selfCheck;
  }

  public EpochTransition epochs() {
    return epochs;
  }

  StateMachineCallbacks callbacks() {
    return callbacks;
  }

  LocalRaftMember division() {
    return division;
  }

  long currentTerm() {
    return division.currentTerm();
  }

  private void onEntryReleased() {
    if (highWatermark.delaysCommit()) {
      tracker.wakeAppenders();
    }
  }

  private void poll() {
    Leadership leadership = leadership();
    Duration interval = Comparators.min(POLL_INTERVAL, settings.heartbeatInterval());
    pollTask.every(leadership.isLeader() ? interval : interval.multipliedBy(2));
    Membership now = membership();
    // Notify the leadership listeners of any membership change, because a member's address may
    // have changed and clients need to learn the new one.
    if (!now.equals(lastMembership)) {
      lastMembership = now;
      events.leadershipChanged();
    }
    log.poll();
    if (readiness.pollConfirmation()) {
      events.leadershipChanged();
    }
    if (watermarkGate.hasSyncQuorum()) {
      // Recheck the entries that are waiting for replicas, because a membership change can also
      // alter the quorum that they need.
      watermarkGate.onReplicationProgress();
    }
    voteGuard.refresh();
    epochs.appendEpochStartEntry();
    channels.poll(this, System.nanoTime());
    elections.poll(this);
    if ((leadership.isLeader() ? !leadership.ready() : channels.isLeaderless(this))
        || !electionExpectedUntil.isPast()) {
      pollTask.wakeIn(ELECTION_POLL_INTERVAL);
    }
  }

  /**
   * Polls more often for a second, so that the phases of an imminent election are timed precisely.
   * Never blocks.
   */
  public void expectElection() {
    electionExpectedUntil = Deadline.after(EXPECTED_ELECTION_TIME);
    pollTask.wake();
  }

  public ElectionControl electionControl() {
    return electionControl;
  }

  @Override
  public Optional<Duration> sinceLeaderContact() {
    return division.sinceLeaderContact();
  }

  /**
   * Prevents a restarted primary from serving requests until replicas confirm that it is still the
   * primary. Call before {@link #start}.
   */
  public void requireConfirmation() {
    readiness.requireConfirmation();
  }

  @Override
  public Optional<String> unconfirmedReason() {
    return readiness.unconfirmedReason();
  }

  /**
   * Opens the group from its directory, creating the directory if necessary. Blocks until the local
   * Raft member has started.
   */
  public void start() throws IOException {
    division.start();
    log.opened();
  }

  /**
   * Keeps this node from acting as the leader until {@link #unfence} is called. Pending proposals
   * fail with outcome UNKNOWN. Takes none of Ratis' locks.
   */
  public void fence(String reason) {
    fence.raise(reason);
    division.onFailure("this node cannot lead: " + reason);
  }

  public void unfence() {
    fence.lower();
    events.leadershipChanged();
  }

  /** Returns the reason why this node is fenced from leading, or empty if it is not fenced. */
  public Optional<String> fenceReason() {
    return fence.reason();
  }

  /**
   * Returns a description of the corruption if this node's log was damaged and may still be missing
   * entries that the node had acknowledged. Returns empty otherwise.
   */
  public Optional<String> logDamage() {
    return voteGuard.damage();
  }

  /**
   * Returns the reason why this node may be unable to append the leader's entries, such as a
   * damaged log or a snapshot installation. Returns empty if there is no such problem.
   */
  Optional<String> appendBlockedReason() {
    Optional<String> damage = logDamage();
    if (damage.isPresent()) {
      return Optional.of(
          "the Raft log is damaged and may lack acknowledged entries (%s); waiting for a member that has them. If no member does, see `quorate %s`"
              .formatted(
                  damage.get(),
                  commitPolicy().hasRecordedPrimary()
                      ? "failover --dry-run"
                      : "recover quorum --dry-run"));
    }
    Leadership now = leadership();
    if (now.isLeader() || now.leader().isEmpty()) {
      return Optional.empty();
    }
    return fullSync.isRunning() ? Optional.of(IN_FULL_SYNC) : appendMonitor.blockedReason();
  }

  /** Returns why this node must not count as a healthy member, or empty if Raft gives no reason. */
  public Optional<String> recoveryReason() {
    return selfCheck.failure().or(this::appendBlockedReason);
  }

  /**
   * Returns the {@link #recoveryReason} if it also prevents reads. Missing entries do so only once
   * they are committed, which a read index shows.
   */
  public Optional<String> unreadableReason() {
    return recoveryReason().filter(it -> !it.equals(FollowerAppendMonitor.MISSING_ENTRIES));
  }

  /** Returns whether this node is recovering for a reason that cannot be the leader's fault. */
  public boolean hasLocalRecoveryReason() {
    return unreadableReason()
        .filter(it -> !it.equals(FollowerAppendMonitor.MISMATCH))
        .filter(it -> !(it.equals(IN_FULL_SYNC) && fullSync.isRetrying()))
        .isPresent();
  }

  /**
   * Returns whether this node is a leader that its majority answers, or has heard from its leader
   * within the election timeout.
   */
  public boolean hasLeaderContact() {
    Leadership now = leadership();
    return now.isLeader()
        ? now.ready() || isBecomingLeader()
        : now.isFollowing()
            && sinceLeaderContact()
                .filter(since -> since.compareTo(electionTimeout().min()) < 0)
                .isPresent();
  }

  /** Returns the progress of the thread that periodically takes the Raft member's lock. */
  public ThreadProgress memberLock() {
    return division.selfChecks;
  }

  @Override
  public String self() {
    return division.self();
  }

  @Override
  public GroupSpec origin() {
    return division.origin();
  }

  @Override
  public Leadership leadership() {
    return readiness.leadership();
  }

  @Override
  public boolean isBecomingLeader() {
    return readiness.isBecomingLeader();
  }

  @Override
  public Membership membership() {
    return division.membership();
  }

  @Override
  public long commitIndex() {
    return highWatermark.commitIndex();
  }

  @Override
  public long acknowledgedIndex() {
    return submitter.acknowledgedIndex();
  }

  @Override
  public long configurationIndex() {
    RaftServer.Division current = division.current();
    return current == null ? -1 : current.getRaftConf().getLogEntryIndex();
  }

  @Override
  public Duration minElectionTimeout() {
    return settings.electionTimeoutMin();
  }

  @Override
  public ElectionTimeout electionTimeout() {
    return elections.timeout();
  }

  /** Returns the election timeouts without the extension that late heartbeats cause. */
  public ElectionTimeout localElectionTimeout() {
    return elections.localTimeout();
  }

  @Override
  public long matchIndex(String peer) {
    return tracker.matchIndex(peer);
  }

  @Override
  public Optional<Duration> sinceLastReply(String peer) {
    return tracker.sinceLastReply(peer);
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    events.onLeadershipChange(listener);
  }

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry) {
    return submitter.submit(entry, null);
  }

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry, Consumer<TermIndex> onDisk) {
    return submitter.submit(entry, onDisk);
  }

  @Override
  public CompletableFuture<Void> setConfiguration(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    return admin.setConfiguration(membership(), voters, learners);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String target, Duration timeout) {
    return admin.transferLeadership(target, timeout);
  }

  @Override
  public void isolateUntil(Deadline end) {
    fence.isolateUntil(end);
  }

  @Override
  public boolean isIsolated() {
    return fence.isIsolated();
  }

  @Override
  public long suspendTentativeAcks() {
    submitter.allowTentativeAcks(false);
    // An acknowledgment may be in progress, so the index of the last completed one is too low.
    return division.lastIndex();
  }

  @Override
  public void resumeTentativeAcks() {
    submitter.allowTentativeAcks(true);
  }

  @Override
  public Optional<ReplicaSet> replicas() {
    return watermarkGate.replicas();
  }

  @Override
  public Optional<ReplicaSet> nextReplicas() {
    return watermarkGate.nextReplicas();
  }

  @Override
  public void close() {
    // Reject further log entries, because open gRPC streams may outlive the Raft group.
    epochGate.close();
    events.stop();
    pollTask.close();
    elections.close();
    electionControl.close();
    state.stop();
    division.close();
    pending.failAll("the node stopped");
    events.close();
  }
}
