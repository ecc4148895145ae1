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
import org.apache.ratis.server.impl.Appointment;
import org.apache.ratis.server.impl.DurableStorage;
import org.apache.ratis.server.impl.LeaderHeard;
import org.apache.ratis.server.impl.PromotedLearner;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consensus of one group by Apache Ratis: a division of the {@link RatisHost}.
 *
 * <p>Ratis' callbacks arrive on its own threads and under its locks; here they only set fields,
 * complete futures or hand work to the {@code events} thread.
 */
public final class RatisGroup implements Replicator, StateMachineHost, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RatisGroup.class);
  private static final Duration SEAL_LIMIT = Duration.ofSeconds(2);

  private final RaftSettings settings;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();
  private final String self;
  private final RaftGroupId group;
  private final LocalStateHost local;
  private final ReplicationTracker tracker;
  private final DurableAppends appends;
  private final PendingCheckpoint checkpoint;
  private final DiskFence fence = new DiskFence();
  private final EpochGate gate;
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
  private final RatisElectionControl campaign;
  private final ApplyScheduler turns;
  private final HighWatermarkGate entries;
  private final Ticker.Look watch;
  private volatile GroupSpec origin;
  private volatile long readyTerm = -1;

  /** In which this node has logged its epoch's first entry. Only touched by the events' thread. */
  private long foundedTerm = -1;

  /** All that a primary may have acknowledged before it was started again. */
  private volatile long loggedAtElection = -1;

  /** The last entry that was acknowledged before its commit. */
  private volatile TermIndex tentative = TermIndex.NONE;

  /** False from {@link #requireConfirmation} until the epoch is confirmed or replaced. */
  private volatile boolean confirmed = true;

  private volatile Optional<String> unconfirmedBecause = Optional.empty();

  /** Only touched by the ticker. */
  private @Nullable Membership lastMembership;

  /**
   * Not open yet.
   *
   * @param registry names and addresses by peer id, as replicated; the same map instance while
   *     nothing changes
   * @param ticker looks at what Ratis does not tell
   */
  public RatisGroup(
      RatisHost host,
      RaftSettings settings,
      GroupSpec origin,
      LocalStateHost local,
      ReplicationTracker tracker,
      Supplier<Map<String, PeerAddress>> registry,
      Ticker ticker) {
    this.settings = settings;
    this.origin = origin;
    this.self = host.self();
    this.group = RatisHost.id(origin);
    this.gate = new EpochGate(origin);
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
    this.division = new RaftDivision(host, origin, requests, pending, events, registry);
    this.admin = new RaftAdmin(server, requests, failures);
    this.log = new LogProgress(division, appends, local.state(), this::held);
    this.voteGuard = new VoteGuard(this::origin, log::end);
    this.elections = new ElectionMonitor(this, server, settings, events::leadershipChanged);
    this.channels = new PeerChannels(this, host.connections());
    this.campaign =
        new RatisElectionControl(
            server,
            group,
            division::current,
            appends,
            channels::reset,
            () -> !fence.isUp() && voteGuard.damage().isEmpty(),
            LoggerFactory.getLogger(RatisElectionControl.class));
    this.turns =
        new ApplyScheduler(
            this::commitIndex, () -> leadership().follows(), local.state()::rest, System::nanoTime);
    this.entries =
        new HighWatermarkGate(
            self,
            origin.lineage(),
            index -> tracker.holders(index, false),
            () -> {
              if (delaysCommit()) {
                tracker.wakeAppenders();
              }
            },
            events::leadershipChanged);
    tracker.onAdvance(entries::advanced);
    host.host(
        group,
        new RatisHost.Hosted(
            settings,
            this,
            tracker,
            fence,
            () -> leadership().follows() && appends.keepsUp(),
            List.of(
                appends,
                checkpoint,
                new LowestNextIndex(FollowerLog.of(this::ratisDivision)),
                appendMonitor,
                voteGuard,
                new PromotedLearner(this::ratisDivision),
                elections.votes(),
                gate)));
    this.watch = ticker.each(this::look);
  }

  /** Around every transfer of leadership from this node: a lease must not be trusted meanwhile. */
  public void aroundTransfer(Runnable before, Runnable after) {
    admin.aroundTransfer(before, after);
  }

  /** Makes this node's writes wait for the quorum while it leads. Call before {@link #start}. */
  public void require(SyncQuorum quorum) {
    entries.require(quorum);
  }

  /** Returns whether a committed entry is waiting for more members, which blocks all later ones. */
  public boolean isBlocked() {
    return entries.isBlocked();
  }

  /**
   * How many of the entries that it proposed since it was last elected were answered as of unknown
   * outcome.
   */
  public long unknownEntries() {
    return pending.unknown();
  }

  public ElectionMonitor elections() {
    return elections;
  }

  public LogProgress log() {
    return log;
  }

  private void look() {
    Membership now = membership();
    if (!now.equals(
        lastMembership)) { // a member moved, perhaps: clients are told where members are
      lastMembership = now;
      events.leadershipChanged();
    }
    log.look();
    if (!confirmed && readyTerm == currentTerm() && checkConfirmation()) {
      events.leadershipChanged();
    }
    if (entries.hasSyncQuorum()) {
      entries.advanced(); // the quorum also changes with the membership
    }
    voteGuard.refresh();
    found();
    channels.look(System.nanoTime());
    elections.look();
  }

  public ElectionControl campaign() {
    return campaign;
  }

  @Override
  public Optional<Duration> sinceLeaderHeard() {
    RaftServer.Division current = division.current();
    if (current == null) {
      return Optional.empty();
    }
    return LeaderHeard.since(current);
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
        others().stream().filter(id -> sinceLastReply(id).isPresent()).collect(Collectors.toSet());
    List<ReplicaSet> inDoubt = entries.inDoubt();
    Optional<String> waiting = EpochConfirmation.waitingFor(self, membership(), inDoubt, replied);
    if (!waiting.equals(unconfirmedBecause)) {
      LOG.info("{}", waiting.orElse("replicas have confirmed that this node is still the primary"));
    }
    unconfirmedBecause = waiting;
    if (waiting.isEmpty() && !entries.isFounding()) {
      confirmed = true;
    }
    return confirmed;
  }

  @Override
  public Optional<String> unconfirmedBecause() {
    return confirmed ? Optional.empty() : unconfirmedBecause;
  }

  /** Opens the group from its folder, or makes that. Blocks. */
  public void start() throws IOException {
    division.start();
    log.opened();
  }

  /** This primary logs nothing any more, until {@link #goOn}. */
  public void withhold() {
    gate.withhold();
    events.leadershipChanged();
  }

  /**
   * Ends this node's part in its epoch: its log stays as it is, and it neither leads nor follows
   * until {@link #goOn}. Blocks until the log is on the disk.
   *
   * @return whether it has; else the group must be closed for it
   */
  public boolean seal() {
    gate.close();
    events.leadershipChanged();
    others().forEach(campaign::reachable); // this node may have to send them entries in a moment
    boolean sealed = isRunning() && log.flush(SEAL_LIMIT) && hasResigned();
    events.run(() -> pending.fail("another node becomes the primary"));
    return sealed;
  }

  /** A leader needs a while for it, which the founder of the next epoch has, too. */
  private boolean hasResigned() {
    try {
      if (!isLearner()) {
        Appointment.resign(Objects.requireNonNull(division.current()));
      }
      return true;
    } catch (IOException e) {
      LOG.warn("the group is closed, since this node cannot give up its role otherwise", e);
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
   * Whether a later epoch can be entered without closing the group: this node has nothing that the
   * epoch lacks, or founds it. A checkpoint on its way in may hold what the epoch lacks.
   */
  public boolean canGoOn(GroupSpec next) {
    EpochHistory lineage = next.lineage();
    if (lineage == null || next.isElected() || !isRunning() || !gate.isClosed() || isInFullSync()) {
      return false;
    }
    if (lineage.founding().primary().equals(self)) {
      return true;
    }
    boolean mayBeCut = isLearner() && !lineage.founding().forced(); // nobody was told of its end
    TermIndex reached = mayBeCut ? local.state().applied() : log.end();
    return entries.isIdle()
        && local.state().applied().index() >= (isLearner() ? 0 : reached.index())
        && lineage.split(origin).filter(split -> reached.compareTo(split) <= 0).isPresent();
  }

  /** Until the checkpoint is the state: Ratis is done with it before. */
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
   * In an epoch that {@link #canGoOn} has said yes to. Blocks for a moment.
   *
   * @throws IOException the group must be closed for it
   */
  public void goOn(GroupSpec next) throws IOException {
    RaftServer.Division current = Objects.requireNonNull(division.current());
    boolean founds = next.voters().stream().anyMatch(voter -> voter.id().equals(self));
    List<RaftPeer> members = RaftPeers.of(next.voters(), next.learners());
    TermIndex end = log.end();
    if (founds || !isLearner()) {
      // Whatever starts the division again before its next entry must find it in its new role.
      Path folder = current.getRaftStorage().getStorageDir().getCurrentDir().toPath();
      EpochLogMigration.configure(folder, next, end, founds || log.endsInConfiguration());
    }
    if (founds) {
      begin(next);
      Appointment.lead(current, members, next.termBefore());
    } else {
      if (!isLearner()) {
        Appointment.follow(current, members, next.termBefore());
        if (!log.end().equals(end)) {
          throw new IOException("a primary that is replaced has logged something late");
        }
      }
      begin(next);
    }
    gate.open(next);
    events.leadershipChanged();
  }

  private void begin(GroupSpec next) {
    entries.begin(Objects.requireNonNull(next.lineage()));
    origin = next;
    confirmed = true; // the promotion has consulted the members, or the operator overrode them
    voteGuard.refresh();
  }

  /**
   * This node's disk takes no writes: it neither leads nor campaigns until {@link #unfence}. What
   * is pending fails as UNKNOWN. Does not block, whatever the disk does.
   */
  public void fence(String why) {
    fence.raise(why);
    events.run(() -> pending.fail("this node's disk takes no writes: " + why));
    events.leadershipChanged();
  }

  public void unfence() {
    fence.lower();
    events.leadershipChanged();
  }

  /** Why it neither leads nor campaigns; empty when it may. */
  public Optional<String> fencedBecause() {
    return fence.reason();
  }

  /** Describes the damage while this node's log may lack entries that it has acknowledged. */
  public Optional<String> logDamage() {
    return voteGuard.damage();
  }

  /** Returns why this node cannot be relied on to append a leader's entries, or empty if it can. */
  public Optional<String> appendObstacle() {
    Optional<String> damage = logDamage();
    if (damage.isPresent()) {
      return Optional.of(
          "the Raft log is damaged and may lack acknowledged entries (%s); waiting for a member that has them. If no member does, see `quorate %s`"
              .formatted(
                  damage.get(), hasPrimary() ? "replication promote --plan" : "recover plan"));
    }
    Leadership now = leadership();
    if (now.leads() || now.leader().isEmpty()) {
      return Optional.empty();
    }
    return checkpoint.exists()
        ? Optional.of("this node accepts no entries until its full sync has finished")
        : appendMonitor.obstacle();
  }

  /** For its keeper. */
  DivisionLifecycle division() {
    return division;
  }

  // ---- what we are ----

  @Override
  public String self() {
    return self;
  }

  @Override
  public GroupSpec origin() {
    return origin;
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
        || gate.isSilent()
        || !origin.hasTerm(term)) { // it has not heard of its epoch's leader yet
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
            && !entries.isFounding()
            && keepsData();
    return new Leadership(role, term, leader == null ? "" : leader.toString(), ready);
  }

  @Override
  public boolean isTakingOver() {
    Leadership now = leadership();
    return now.leads()
        && !now.ready()
        && mayLead(now.term())
        && keepsData()
        && unconfirmedBecause().isEmpty();
  }

  /** Nothing keeps this node from doing what a leader of that term does. */
  private boolean mayLead(long term) {
    // Of a later epoch its founder alone: Ratis may take a member for the voter that it once was.
    return (origin.lineage() == null
            || origin.lineage().founding().hasVote(self)
            || origin.isElected())
        && !division.isLogFailed()
        && division.applyFailure() == null
        && !elections.isIsolated(term)
        && !fence.isUp();
  }

  @Override
  public Membership membership() {
    return division.membership();
  }

  @Override
  public long commitIndex() {
    return delaysCommit() ? Math.max(log.commitIndex(), loggedAtElection) : log.commitIndex();
  }

  @Override
  public long acknowledgedIndex() {
    TermIndex last = tentative;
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

  // ---- what we do ----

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
    if (!now.leads()) {
      return CompletableFuture.failedFuture(
          RequestException.notLeader(leaderAddress(), "this node does not lead"));
    }
    if (!now.ready()) {
      return CompletableFuture.failedFuture(RequestException.unavailable(unready(now.term())));
    }
    CompletableFuture<CommittedEntry> result = pending.add();
    RaftServer.Division current = division.current();
    if (current == null
        || fence.isUp()
        || !gate.pass(() -> append(current, entry, result, onDisk))) {
      // Since the look above: what is pending may have been failed before.
      result.completeExceptionally(RequestException.unavailable(unready(now.term())));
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
    // On the log's writer, which must take no lock of the log. In its term nothing is cut off.
    Runnable written =
        () -> {
          if (!result.isDone()
              && current.getRaftLog().getFlushIndex() >= position.index()
              && current.getInfo().getCurrentTerm() == position.term()
              && !gate.isSilent()
              && mayLead(position.term())) {
            tentative = position;
            onDisk.accept(position);
          }
        };
    FollowerLog.of(() -> current).afterQueuedWrites(written);
  }

  private String unready(long term) {
    if (!keepsData()) {
      return "this node is a witness and has the newest log: it hands leadership over as soon as a"
          + " member with data has that, too";
    }
    if (entries.isFounding()) {
      return "this node has just become the primary, and too few members follow it yet";
    }
    return fence
        .reason()
        .map(why -> "this leader's disk takes no writes: " + why)
        .or(this::unconfirmedBecause)
        .orElseGet(
            () ->
                elections.isIsolated(term)
                    ? "this leader has lost touch with a majority of the voters: nothing heard of "
                        + membership().names(silent())
                    : "elected in " + Terms.format(term) + " and not ready yet");
  }

  private List<String> silent() {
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

  /** As soon as Ratis has it, which may be before we know that it runs. */
  private RaftServer.@Nullable Division ratisDivision() {
    try {
      return server.getDivision(group);
    } catch (IOException stopped) {
      return null;
    }
  }

  /** While the division starts, too: an election may be won before we know that it runs. */
  private long currentTerm() {
    RaftServer.Division known = ratisDivision();
    return known == null ? 0 : known.getInfo().getCurrentTerm();
  }

  RaftServer.@Nullable Division currentDivision() {
    return division.current();
  }

  // ---- what Ratis tells us ----

  @Override
  public void starting(RaftServer.Division started) throws IOException {
    ElectionTimeouts.install(started);
    division.starting(started);
    DurableStorage.install(started);
    voteGuard.starting(started);
    appendMonitor.reset(false);
  }

  @Override
  public Engine open() throws IOException {
    local.checkpoints().installStaged();
    Engine engine = local.source().get();
    entries.opened(engine.applied().index(), engine.replicas());
    local.state().opened(engine);
    return engine;
  }

  @Override
  public boolean keepsData() {
    return !local.witness();
  }

  @Override
  public void close(Engine engine) {
    entries.close();
    local.state().closed();
    if (events.isStopped()) {
      flushLast(engine);
    }
    engine.close();
  }

  /** A clean stop spares the next start the replay; if it cannot, the log has everything. */
  private static void flushLast(Engine engine) {
    try {
      engine.flush();
    } catch (RuntimeException e) {
      LOG.warn("the state was not flushed at the end; the log will be replayed", e);
    }
  }

  @Override
  public void awaitTurn(long index) {
    turns.await(index);
  }

  @Override
  public void whenHeld(
      TermIndex position, boolean ownWrite, @Nullable ReplicaSet next, Runnable apply) {
    entries.offer(position, ownWrite, next, apply);
  }

  @Override
  public long held(long committed) {
    return delaysCommit() ? Math.min(committed, entries.last()) : committed;
  }

  /** Returns whether this node requires more of an entry than the commit by Ratis. */
  private boolean delaysCommit() {
    if (!entries.hasSyncQuorum()) {
      return isPrimary();
    }
    RaftServer.Division current = division.current();
    return current != null && current.getInfo().isLeader();
  }

  /** Until it is known who belongs to the group, a lone voter is taken for a primary. */
  private boolean isPrimary() {
    if (origin.isElected()) {
      return false;
    }
    EpochHistory lineage = origin.lineage();
    if (lineage != null) { // the state may be older
      return lineage.founding().primary().equals(self);
    }
    Optional<ReplicaSet> known = entries.replicas();
    return known.isPresent()
        ? known.get().primary().equals(self)
        : Set.of(self).containsAll(membership().voters());
  }

  @Override
  public Optional<ReplicaSet> replicas() {
    return entries.replicas();
  }

  @Override
  public Optional<ReplicaSet> nextReplicas() {
    return entries.nextReplicas();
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
    String why = RaftFailures.firstLine(cause);
    LOG.error("entry {} could not be applied: {}", position, why);
    events.run(() -> pending.fail("applying it failed on this node: " + why));
    events.leadershipChanged();
  }

  @Override
  public CompletableFuture<Optional<TermIndex>> fetchCheckpoint(
      String leader, TermIndex firstAvailable) {
    Optional<PeerAddress> source = membership().peer(leader);
    if (source.isEmpty()) { // it has joined meanwhile; Ratis learns of that unless this call fails
      return CompletableFuture.completedFuture(Optional.empty());
    }
    LOG.info(
        "full sync from {}: its log has not what follows {}",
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
    local.state().hurry();
    if (leader.equals(self)) {
      pending.forgetUnknown();
      appendMonitor.reset(true);
    }
    elections.history().leads(leader, currentTerm());
    events.leadershipChanged();
  }

  @Override
  public void leaderReady() {
    loggedAtElection = log.lastIndex();
    if (!confirmed) {
      checkConfirmation();
    }
    readyTerm = currentTerm();
    elections.history().ready();
    found();
    events.leadershipChanged();
  }

  /**
   * Logs what the log of a new epoch must say first, unless the log has it. Called again and again,
   * since it may come while the division starts or the gate is still closed.
   */
  private void found() {
    if (entries.isFounding() && readyTerm == currentTerm()) {
      events.run(() -> found(readyTerm));
    }
  }

  private void found(long term) {
    RaftServer.Division current = ratisDivision();
    if (current == null || term == foundedTerm || !entries.lacksFounding()) {
      return;
    }
    ReplicaSet founding = Objects.requireNonNull(origin.lineage()).founding();
    ProposedCommand first = ProposedCommand.of(new Command.SetReplicas(founding));
    Entry entry = new Entry(Entry.REPLICA_SETS, 0, 0, List.of(first));
    CompletableFuture<CommittedEntry> logged = pending.add();
    NodeThreads.whenDone(
        logged,
        (done, failure) -> {
          if (failure != null) {
            events.run(() -> foundedTerm = -1);
          }
        });
    if (gate.pass(() -> pending.submit(current, entry, logged))) {
      foundedTerm = term;
    } else {
      logged.completeExceptionally(RequestException.unavailable("the epoch is not entered yet"));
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
      String why = RaftFailures.firstLine(cause);
      LOG.error("the log cannot be written: {}", why);
      events.run(() -> pending.fail("this node's log failed: " + why));
      events.leadershipChanged();
    }
  }

  @Override
  public void divisionClosed() {
    if (!events.isStopped()) {
      LOG.warn("Ratis closed the division");
      events.run(() -> pending.fail("the division closed"));
      events.leadershipChanged();
    }
  }

  @Override
  public void close() {
    gate.close(); // streams from before may outlive this
    events.stop();
    watch.close();
    campaign.close();
    local.state().stop();
    division.close();
    pending.fail("the node stopped");
    events.close();
  }
}
