package io.quorate.server.raft.ratis;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.ratis.StateMachineHost;
import io.quorate.ratis.Submission;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.CommittedEntry;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.EpochConfirmation;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.Role;
import io.quorate.server.raft.SyncQuorum;
import io.quorate.server.raft.ratis.workaround.DurableAppends;
import io.quorate.server.raft.ratis.workaround.ElectionTimeouts;
import io.quorate.server.raft.ratis.workaround.FollowerLog;
import io.quorate.server.raft.ratis.workaround.LowestNextIndex;
import io.quorate.server.raft.ratis.workaround.PeerChannels;
import io.quorate.server.raft.ratis.workaround.PendingCheckpoint;
import io.quorate.server.storage.state.ApplyScheduler;
import io.quorate.server.storage.state.LocalStateHost;
import io.quorate.text.Terms;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.DurableStorage;
import org.apache.ratis.server.impl.LastLeaderContact;
import org.apache.ratis.server.impl.PromotedLearner;
import org.apache.ratis.server.impl.RoleAssignment;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements consensus for one group with Apache Ratis, as one division of the {@link RatisHost}.
 *
 * <p>Ratis invokes the callbacks on its own threads while holding its locks, so they only set
 * fields, complete futures or hand work to the {@code events} thread.
 */
public final class RatisGroup implements Replicator, StateMachineHost, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RatisGroup.class);
  private static final Duration SEAL_TIMEOUT = Duration.ofSeconds(2);

  private final RaftSettings settings;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();
  private final String self;
  private final RaftGroupId group;
  private final LocalStateHost local;
  private final ReplicationTracker tracker;
  private final DurableAppends appends;
  private final PendingCheckpoint checkpoint;
  private final DiskFence fence = new DiskFence();
  private final EpochGate epochGate;
  private final VoteGuard voteGuard;
  private final AppendMonitor appendMonitor = new AppendMonitor(System::nanoTime);
  private final RaftServer server;
  private final RaftRequests requests;
  private final RaftEvents events = new RaftEvents();
  private final PendingEntries pending;
  private final RaftDivision division;
  private final RaftAdmin admin;
  private final LogProgress log;
  private final ElectionMonitor elections;
  private final PeerChannels channels;
  private final RatisElectionControl electionControl;
  private final ApplyScheduler applyScheduler;
  private final HighWatermarkGate watermarkGate;
  private final Ticker.Registration pollTask;
  private volatile GroupSpec spec;
  private volatile long readyTerm = -1;

  /**
   * The term in which this node appended the first entry of its epoch. Accessed only by the events
   * thread.
   */
  private long epochStartTerm = -1;

  /**
   * The last log index when this node became leader. It covers every write that a primary may have
   * acknowledged before a restart.
   */
  private volatile long lastIndexAtElection = -1;

  /** The position of the last entry that was acknowledged before it was committed. */
  private volatile TermIndex lastTentative = TermIndex.NONE;

  /**
   * Whether replicas have confirmed this primary's epoch. It is false from {@link
   * #requireConfirmation} until the epoch is confirmed or replaced.
   */
  private volatile boolean confirmed = true;

  private volatile Optional<String> unconfirmedReason = Optional.empty();

  /** The membership at the previous poll. Accessed only by the ticker thread. */
  private @Nullable Membership lastMembership;

  /**
   * Creates the group without opening it. Call {@link #start} to open it.
   *
   * @param registry a supplier of the replicated names and addresses by peer ID; it returns the
   *     same map instance until an entry changes
   * @param ticker the ticker that polls for changes for which Ratis has no callback
   */
  public RatisGroup(
      RatisHost host,
      RaftSettings settings,
      GroupSpec spec,
      LocalStateHost local,
      ReplicationTracker tracker,
      Supplier<Map<String, PeerAddress>> registry,
      Ticker ticker) {
    this.settings = settings;
    this.spec = spec;
    this.self = host.self();
    this.group = RatisHost.id(spec);
    this.epochGate = new EpochGate(spec);
    this.local = local;
    this.tracker = tracker;
    this.server = host.server();
    this.appends =
        new DurableAppends(
            FollowerLog.of(this::ratisDivision), LoggerFactory.getLogger(DurableAppends.class));
    this.checkpoint =
        new PendingCheckpoint(this::ratisDivision, local.checkpoints()::discardStaged);
    this.requests = new RaftRequests(self, group);
    RaftFailures failures = new RaftFailures(this::leaderAddress);
    this.pending = new PendingEntries(failures);
    this.division = new RaftDivision(host, spec, requests, pending, events, registry);
    this.admin = new RaftAdmin(server, requests, failures);
    this.log = new LogProgress(division, appends, local.state(), this::cappedCommitIndex);
    this.voteGuard = new VoteGuard(this::origin, log::end);
    this.elections = new ElectionMonitor(this, server, settings, events::leadershipChanged);
    this.channels = new PeerChannels(this, host.connections());
    this.electionControl =
        new RatisElectionControl(
            server,
            group,
            division::current,
            appends,
            channels::reset,
            () -> !fence.isRaised() && voteGuard.damage().isEmpty(),
            LoggerFactory.getLogger(RatisElectionControl.class));
    this.applyScheduler =
        new ApplyScheduler(
            this::commitIndex,
            () -> leadership().isFollowing(),
            local.state()::pauseApply,
            System::nanoTime);
    this.watermarkGate =
        new HighWatermarkGate(
            self,
            spec.lineage(),
            index -> tracker.membersWith(index, false),
            () -> {
              if (delaysCommit()) {
                tracker.wakeAppenders();
              }
            },
            events::leadershipChanged);
    tracker.onAdvance(watermarkGate::onReplicationProgress);
    host.register(
        group,
        new RatisHost.HostedGroup(
            settings,
            this,
            tracker,
            fence,
            () -> leadership().isFollowing() && appends.isDiskKeepingUp(),
            List.of(
                appends,
                checkpoint,
                new LowestNextIndex(FollowerLog.of(this::ratisDivision)),
                appendMonitor,
                voteGuard,
                new PromotedLearner(this::ratisDivision),
                elections.votes(),
                epochGate)));
    this.pollTask = ticker.register(this::poll);
  }

  /**
   * Registers actions to run before and after every leadership transfer from this node. The leader
   * lease must not be trusted during a transfer.
   */
  public void aroundTransfer(Runnable before, Runnable after) {
    admin.aroundTransfer(before, after);
  }

  /**
   * Makes this node's writes wait for the given quorum while it is the leader. Call before {@link
   * #start}.
   */
  public void require(SyncQuorum quorum) {
    watermarkGate.require(quorum);
  }

  /** Returns whether a committed entry is waiting for more members, which blocks all later ones. */
  public boolean isBlocked() {
    return watermarkGate.isBlocked();
  }

  /**
   * Returns the number of entries proposed since this node's last election that failed with outcome
   * UNKNOWN.
   */
  public long unknownOutcomeCount() {
    return pending.unknownCount();
  }

  public ElectionMonitor elections() {
    return elections;
  }

  public LogProgress log() {
    return log;
  }

  private void poll() {
    Membership now = membership();
    // A member's address may have changed, and clients must be notified of that.
    if (!now.equals(lastMembership)) {
      lastMembership = now;
      events.leadershipChanged();
    }
    log.poll();
    if (!confirmed && readyTerm == currentTerm() && checkConfirmation()) {
      events.leadershipChanged();
    }
    if (watermarkGate.hasSyncQuorum()) {
      watermarkGate.onReplicationProgress(); // the quorum also changes with the membership
    }
    voteGuard.refresh();
    appendEpochStartEntry();
    channels.poll(System.nanoTime());
    elections.poll();
  }

  public ElectionControl electionControl() {
    return electionControl;
  }

  @Override
  public Optional<Duration> sinceLeaderContact() {
    RaftServer.Division current = division.current();
    if (current == null) {
      return Optional.empty();
    }
    return LastLeaderContact.since(current);
  }

  /** Keeps a primary from being ready until its epoch is confirmed. Call before {@link #start}. */
  public void requireConfirmation() {
    confirmed = false;
  }

  /**
   * Returns whether the epoch is confirmed. Any reply to an append counts, because the {@link
   * EpochGate} of a member that is sealed or in a later epoch rejects the call. Call only after
   * Ratis has reported this leader ready, when {@link HighWatermarkGate} has seen the whole log.
   */
  private boolean checkConfirmation() {
    Set<String> replied =
        otherMemberIds().stream()
            .filter(id -> sinceLastReply(id).isPresent())
            .collect(Collectors.toSet());
    List<ReplicaSet> possibleInSyncSets = watermarkGate.possibleInSyncSets();
    Optional<String> waiting =
        EpochConfirmation.waitingFor(self, membership(), possibleInSyncSets, replied);
    if (!waiting.equals(unconfirmedReason)) {
      LOG.info("{}", waiting.orElse("replicas have confirmed that this node is still the primary"));
    }
    unconfirmedReason = waiting;
    if (waiting.isEmpty() && !watermarkGate.isStartingEpoch()) {
      confirmed = true;
    }
    return confirmed;
  }

  @Override
  public Optional<String> unconfirmedReason() {
    return confirmed ? Optional.empty() : unconfirmedReason;
  }

  /**
   * Opens the group from its directory, creating the directory if necessary. Blocks until the
   * division has started.
   */
  public void start() throws IOException {
    division.start();
    log.opened();
  }

  /** Stops this primary from appending entries until {@link #continueIn} is called. */
  public void blockLocalAppends() {
    epochGate.blockLocalAppends();
    events.leadershipChanged();
  }

  /**
   * Seals this node's current epoch: the log no longer changes, and the node is neither leader nor
   * follower until {@link #continueIn} is called. Blocks until the log is on disk.
   *
   * @return true if the epoch was sealed; false if the group must be closed to seal it
   */
  public boolean seal() {
    epochGate.close();
    events.leadershipChanged();
    otherMemberIds()
        .forEach(electionControl::onPeerReachable); // this node may soon replicate to them
    boolean sealed = isRunning() && log.flush(SEAL_TIMEOUT) && tryResign();
    events.run(() -> pending.failAll("another node is being promoted to primary"));
    return sealed;
  }

  /**
   * Makes a voter give up its role, and returns whether that succeeded. Stepping down takes a
   * leader a while, which overlaps with the time that the next epoch's first primary needs.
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
   * Returns whether this node can enter the given epoch without closing the group. It can if it is
   * the epoch's first primary or has no data that the epoch lacks. It cannot during a full sync,
   * because the incoming checkpoint may contain such data.
   */
  public boolean canContinueIn(GroupSpec next) {
    EpochHistory history = next.lineage();
    if (history == null
        || next.isElected()
        || !isRunning()
        || !epochGate.isClosed()
        || isInFullSync()) {
      return false;
    }
    if (history.founding().primary().equals(self)) {
      return true;
    }
    boolean mayTruncate =
        isLearner() && !history.founding().forced(); // its log tail was never exposed
    TermIndex reached = mayTruncate ? local.state().applied() : log.end();
    return watermarkGate.isIdle()
        && local.state().applied().index() >= (isLearner() ? 0 : reached.index())
        && history.forkPoint(spec).filter(split -> reached.compareTo(split) <= 0).isPresent();
  }

  /**
   * Returns whether a full sync is in progress. It lasts until the checkpoint has become the local
   * state, which is later than Ratis considers it finished.
   */
  private boolean isInFullSync() {
    RaftServer.Division current = division.current();
    return checkpoint.exists()
        || (current != null
            && current.getRaftLog().getSnapshotIndex() > local.state().applied().index());
  }

  private boolean isLearner() {
    RaftServer.Division current = division.current();
    return current != null && current.getInfo().isListener();
  }

  /**
   * Enters a later epoch without closing the group. {@link #canContinueIn} must have returned true
   * for it. Blocks briefly.
   *
   * @throws IOException if the switch failed, in which case the group must be closed to enter the
   *     epoch
   */
  public void continueIn(GroupSpec next) throws IOException {
    RaftServer.Division current = Objects.requireNonNull(division.current());
    boolean isFirstPrimary = next.voters().stream().anyMatch(voter -> voter.id().equals(self));
    List<RaftPeer> members = RaftPeers.of(next.voters(), next.learners());
    TermIndex end = log.end();
    if (isFirstPrimary || !isLearner()) {
      // Persist the new configuration, so that the division has its new role even if it restarts
      // before the next entry.
      Path directory = current.getRaftStorage().getStorageDir().getCurrentDir().toPath();
      EpochLogMigration.writeConfiguration(
          directory, next, end, isFirstPrimary || log.endsInConfiguration());
    }
    if (isFirstPrimary) {
      enterEpoch(next);
      RoleAssignment.becomeLeader(current, members, next.termBefore());
    } else {
      if (!isLearner()) {
        RoleAssignment.becomeLearner(current, members, next.termBefore());
        if (!log.end().equals(end)) {
          throw new IOException("the demoted primary appended an entry after its log was sealed");
        }
      }
      enterEpoch(next);
    }
    epochGate.open(next);
    events.leadershipChanged();
  }

  private void enterEpoch(GroupSpec next) {
    watermarkGate.enterEpoch(Objects.requireNonNull(next.lineage()));
    spec = next;
    confirmed = true; // the promotion has consulted the members, or the operator overrode them
    voteGuard.refresh();
  }

  /**
   * Fences this node because its disk does not accept writes. The node neither acts as leader nor
   * starts elections until {@link #unfence} is called, and pending proposals fail with outcome
   * UNKNOWN. Never blocks, even if the disk hangs.
   */
  public void fence(String reason) {
    fence.raise(reason);
    events.run(() -> pending.failAll("this node's disk does not accept writes: " + reason));
    events.leadershipChanged();
  }

  public void unfence() {
    fence.lower();
    events.leadershipChanged();
  }

  /**
   * Returns the reason this node is fenced from leading and from starting elections, or empty if it
   * is not fenced.
   */
  public Optional<String> fenceReason() {
    return fence.reason();
  }

  /**
   * Returns a description of the log damage while this node's log may lack entries that it has
   * acknowledged, and empty otherwise.
   */
  public Optional<String> logDamage() {
    return voteGuard.damage();
  }

  /** Returns why this node cannot be relied on to append a leader's entries, or empty if it can. */
  public Optional<String> appendBlockedReason() {
    Optional<String> damage = logDamage();
    if (damage.isPresent()) {
      return Optional.of(
          "the Raft log is damaged and may lack acknowledged entries (%s); waiting for a member that has them. If no member does, see `quorate %s`"
              .formatted(
                  damage.get(), hasPrimary() ? "replication promote --plan" : "recover plan"));
    }
    Leadership now = leadership();
    if (now.isLeader() || now.leader().isEmpty()) {
      return Optional.empty();
    }
    return checkpoint.exists()
        ? Optional.of("this node accepts no entries until its full sync has finished")
        : appendMonitor.blockedReason();
  }

  /** Returns the lifecycle operations that {@link DivisionSupervisor} uses. */
  DivisionLifecycle division() {
    return division;
  }

  // ---- Status ----

  @Override
  public String self() {
    return self;
  }

  @Override
  public GroupSpec origin() {
    return spec;
  }

  @Override
  public Leadership leadership() {
    RaftServer.Division current = division.current();
    if (current == null) {
      return new Leadership(Role.NONE, 0, "", false);
    }
    DivisionInfo info = current.getInfo();
    long term = info.getCurrentTerm();
    if (info.getLifeCycleState() != LifeCycle.State.RUNNING
        || epochGate.blocksLocalAppends()
        || !spec.hasTerm(term)) { // no contact with this epoch's leader yet
      return new Leadership(Role.NONE, term, "", false);
    }
    Role role = RaftPeers.role(info.getCurrentRole());
    RaftPeerId leader = info.getLeaderId();
    boolean ready =
        role == Role.LEADER
            && mayLead(term)
            && info.isLeaderReady()
            && readyTerm == term
            && confirmed
            && !watermarkGate.isStartingEpoch()
            && keepsData();
    return new Leadership(role, term, leader == null ? "" : leader.toString(), ready);
  }

  @Override
  public boolean isBecomingLeader() {
    Leadership now = leadership();
    return now.isLeader()
        && !now.ready()
        && mayLead(now.term())
        && keepsData()
        && unconfirmedReason().isEmpty();
  }

  /**
   * Returns whether this node is allowed and healthy enough to act as the leader of the given term.
   */
  private boolean mayLead(long term) {
    // In a later epoch without elections, only its designated voter may lead. Ratis may still
    // treat a former voter as a voter.
    return (spec.lineage() == null || spec.lineage().founding().hasVote(self) || spec.isElected())
        && !division.isLogFailed()
        && division.applyFailure() == null
        && !elections.isIsolated(term)
        && !fence.isRaised();
  }

  @Override
  public Membership membership() {
    return division.membership();
  }

  @Override
  public long commitIndex() {
    return delaysCommit() ? Math.max(log.commitIndex(), lastIndexAtElection) : log.commitIndex();
  }

  @Override
  public long acknowledgedIndex() {
    TermIndex last = lastTentative;
    return last.term() == readyTerm ? Math.max(commitIndex(), last.index()) : commitIndex();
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

  // ---- Operations ----

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry) {
    return submit(entry, null);
  }

  @Override
  public CompletableFuture<CommittedEntry> propose(Entry entry, Consumer<TermIndex> onDisk) {
    return submit(entry, onDisk);
  }

  private CompletableFuture<CommittedEntry> submit(
      Entry entry, @Nullable Consumer<TermIndex> onDisk) {
    Leadership now = leadership();
    if (!now.isLeader()) {
      return CompletableFuture.failedFuture(
          RequestException.notLeader(leaderAddress(), "this node is not the leader"));
    }
    if (!now.ready()) {
      return CompletableFuture.failedFuture(
          RequestException.unavailable(notReadyReason(now.term())));
    }
    CompletableFuture<CommittedEntry> result = pending.add();
    RaftServer.Division current = division.current();
    if (current == null
        || fence.isRaised()
        || !epochGate.tryAppend(() -> append(current, entry, result, onDisk))) {
      // The state changed after the check above, and pending entries may have been failed before
      // this one was added.
      result.completeExceptionally(RequestException.unavailable(notReadyReason(now.term())));
    }
    return result;
  }

  private void append(
      RaftServer.Division current,
      Entry entry,
      CompletableFuture<CommittedEntry> result,
      @Nullable Consumer<TermIndex> onDisk) {
    Submission submission = pending.submit(current, entry, result);
    TermIndex position = onDisk == null ? null : submission.position();
    if (onDisk == null || position == null) {
      return;
    }
    // Runs on the log writer thread, which must not take any log lock. The log is never truncated
    // while the entry's term is current.
    Runnable written =
        () -> {
          if (!result.isDone()
              && current.getRaftLog().getFlushIndex() >= position.index()
              && current.getInfo().getCurrentTerm() == position.term()
              && !epochGate.blocksLocalAppends()
              && mayLead(position.term())) {
            lastTentative = position;
            onDisk.accept(position);
          }
        };
    FollowerLog.of(() -> current).afterQueuedWrites(written);
  }

  private String notReadyReason(long term) {
    if (!keepsData()) {
      return "this node is a witness and has the newest log; it will transfer leadership as soon as"
                 + " a member with data has caught up";
    }
    if (watermarkGate.isStartingEpoch()) {
      return "this node has just become the primary and is waiting for enough members to follow it";
    }
    return fence
        .reason()
        .map(reason -> "this leader's disk does not accept writes: " + reason)
        .or(this::unconfirmedReason)
        .orElseGet(
            () ->
                elections.isIsolated(term)
                    ? "this leader has lost contact with a majority of the voters: no response from"
                          + " "
                        + membership().names(unresponsiveVoters())
                    : "elected in " + Terms.format(term) + " and not ready yet");
  }

  private List<String> unresponsiveVoters() {
    return membership()
        .allVoters()
        .filter(id -> !id.equals(self))
        .filter(
            id ->
                sinceLastReply(id)
                    .filter(since -> since.compareTo(settings.electionTimeoutMin()) < 0)
                    .isEmpty())
        .toList();
  }

  @Override
  public CompletableFuture<Void> setConfiguration(
      Collection<PeerAddress> voters, Collection<PeerAddress> learners) {
    return admin.setConfiguration(voters, learners);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String target, Duration timeout) {
    return admin.transferLeadership(target, timeout);
  }

  /**
   * Returns the division as soon as Ratis has created it, which may be before its start has
   * completed. Returns null if it is stopped.
   */
  private RaftServer.@Nullable Division ratisDivision() {
    try {
      return server.getDivision(group);
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Returns the current term, even while the division is starting, because it can win an election
   * before its start has completed.
   */
  private long currentTerm() {
    RaftServer.Division known = ratisDivision();
    return known == null ? 0 : known.getInfo().getCurrentTerm();
  }

  RaftServer.@Nullable Division currentDivision() {
    return division.current();
  }

  // ---- Callbacks from Ratis ----

  @Override
  public void starting(RaftServer.Division started) throws IOException {
    ElectionTimeouts.install(started);
    division.onStarting(started);
    DurableStorage.install(started);
    voteGuard.starting(started);
    appendMonitor.reset(false);
  }

  @Override
  public Engine open() throws IOException {
    local.checkpoints().installStaged();
    Engine engine = local.source().get();
    watermarkGate.opened(engine.applied().index(), engine.replicas());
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
    return delaysCommit() ? Math.min(committed, watermarkGate.lastAppliedIndex()) : committed;
  }

  /**
   * Returns whether a commit by Ratis is not enough, because this node also waits for a write
   * quorum or sync quorum.
   */
  private boolean delaysCommit() {
    if (!watermarkGate.hasSyncQuorum()) {
      return isPrimary();
    }
    RaftServer.Division current = division.current();
    return current != null && current.getInfo().isLeader();
  }

  /**
   * Returns whether this node is the primary. Until the in-sync set is known, a sole voter is
   * assumed to be a primary.
   */
  private boolean isPrimary() {
    if (spec.isElected()) {
      return false;
    }
    EpochHistory history = spec.lineage();
    if (history != null) { // the state machine may be in an older epoch
      return history.founding().primary().equals(self);
    }
    Optional<ReplicaSet> known = watermarkGate.replicas();
    return known.isPresent()
        ? known.get().primary().equals(self)
        : Set.of(self).containsAll(membership().voters());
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
  public void applied(TermIndex position) {
    local.state().applied(position);
  }

  @Override
  public void applyFailed(TermIndex position, Throwable cause) {
    if (cause instanceof java.lang.Error) { // applying the entry again would only repeat it
      fatalErrors.uncaughtException(Thread.currentThread(), cause);
    }
    division.applyFailed(cause);
    String reason = RaftFailures.firstLine(cause);
    LOG.error("entry {} could not be applied: {}", position, reason);
    events.run(() -> pending.failAll("applying it failed on this node: " + reason));
    events.leadershipChanged();
  }

  @Override
  public CompletableFuture<Optional<TermIndex>> fetchCheckpoint(
      String leader, TermIndex firstAvailable) {
    Optional<PeerAddress> source = membership().peer(leader);
    // The leader joined after this node's last known configuration. Ratis learns the new
    // configuration only if this call does not fail.
    if (source.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    LOG.info(
        "full sync from {}: its log no longer has the entries after index {}",
        source.get().name(),
        local.state().applied().index());
    return local
        .checkpoints()
        .fetch(
            () -> membership().peer(leadership().leader()).orElse(source.get()),
            firstAvailable.index() - 1)
        .thenApply(Optional::of);
  }

  @Override
  public void leaderChanged(String leader) {
    local.state().suspendApplyPauses();
    if (leader.equals(self)) {
      pending.resetUnknownCount();
      appendMonitor.reset(true);
    }
    elections.history().onLeaderChanged(leader, currentTerm());
    events.leadershipChanged();
  }

  @Override
  public void leaderReady() {
    lastIndexAtElection = log.lastIndex();
    if (!confirmed) {
      checkConfirmation();
    }
    readyTerm = currentTerm();
    elections.history().ready();
    appendEpochStartEntry();
    events.leadershipChanged();
  }

  /**
   * Appends the first entry of a new epoch, unless the log already has it. Called repeatedly,
   * because an attempt can fail while the division is starting or the epoch gate is still closed.
   */
  private void appendEpochStartEntry() {
    if (watermarkGate.isStartingEpoch() && readyTerm == currentTerm()) {
      events.run(() -> appendEpochStartEntry(readyTerm));
    }
  }

  private void appendEpochStartEntry(long term) {
    RaftServer.Division current = ratisDivision();
    if (current == null || term == epochStartTerm || !watermarkGate.needsEpochStartEntry()) {
      return;
    }
    ReplicaSet initialSet = Objects.requireNonNull(spec.lineage()).founding();
    ProposedCommand first = ProposedCommand.of(new Command.SetReplicas(initialSet));
    Entry entry = new Entry(Entry.REPLICA_SETS, 0, 0, List.of(first));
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

  @Override
  public void notLeader() {
    events.leadershipChanged();
  }

  @Override
  public void configurationChanged(long term, long index) {
    try {
      division.syncDirectory(); // Ratis has just renamed raft-meta.conf.
    } catch (IOException e) {
      logFailed(e);
    }
    events.leadershipChanged();
  }

  @Override
  public void logFailed(Throwable cause) {
    if (division.logFailed(cause)) {
      String reason = RaftFailures.firstLine(cause);
      LOG.error("the log cannot be written: {}", reason);
      events.run(() -> pending.failAll("this node's log failed: " + reason));
      events.leadershipChanged();
    }
  }

  @Override
  public void divisionClosed() {
    if (!events.isStopped()) {
      LOG.warn("Ratis closed the division");
      events.run(() -> pending.failAll("the division closed"));
      events.leadershipChanged();
    }
  }

  @Override
  public void close() {
    epochGate.close(); // existing streams may outlive the group
    events.stop();
    pollTask.close();
    electionControl.close();
    local.state().stop();
    division.close();
    pending.failAll("the node stopped");
    events.close();
  }
}
