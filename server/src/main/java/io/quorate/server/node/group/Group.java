package io.quorate.server.node.group;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.internal.v1.CompareReply;
import io.quorate.proto.internal.v1.CompareRequest;
import io.quorate.proto.internal.v1.FormerLeader;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.proto.internal.v1.NodeStatusRequest;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReplicationRule;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.TopologySource;
import io.quorate.server.cluster.EntryVersions;
import io.quorate.server.cluster.MemberCache;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.Proposals;
import io.quorate.server.cluster.StateClusterRegistry;
import io.quorate.server.cluster.admin.ClusterManager;
import io.quorate.server.cluster.election.FormerLeaderReporter;
import io.quorate.server.cluster.election.LeadershipHooks;
import io.quorate.server.cluster.failover.FastFailover;
import io.quorate.server.cluster.membership.JoinService;
import io.quorate.server.cluster.stall.DiskStalls;
import io.quorate.server.cluster.stall.PauseMonitor;
import io.quorate.server.cluster.stall.StallDiagnosis;
import io.quorate.server.cluster.status.DiskFullPolicy;
import io.quorate.server.concurrent.BlockingTasks;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.concurrent.Resources;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.Tuning;
import io.quorate.server.metrics.Metrics;
import io.quorate.server.raft.ElectionPriority;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.LeaderChangeNotifier;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.Quorums;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.UnreachablePrimary;
import io.quorate.server.raft.ratis.DivisionSupervisor;
import io.quorate.server.raft.ratis.LogPurger;
import io.quorate.server.raft.ratis.NodeRegistry;
import io.quorate.server.raft.ratis.RatisGroup;
import io.quorate.server.raft.ratis.log.LocalLog;
import io.quorate.server.raft.ratis.log.LogRetention;
import io.quorate.server.raft.ratis.log.OperationRetention;
import io.quorate.server.replication.consistency.ConsistencyChecker;
import io.quorate.server.replication.consistency.ScrubCoordinator;
import io.quorate.server.replication.consistency.ScrubSnapshot;
import io.quorate.server.replication.monitor.MinMatchIndex;
import io.quorate.server.replication.monitor.ProgressReporter;
import io.quorate.server.replication.monitor.ProgressRequester;
import io.quorate.server.replication.monitor.ReplicaClassifier;
import io.quorate.server.replication.monitor.ReplicaLagMonitor;
import io.quorate.server.replication.monitor.ReplicaStatusPublisher;
import io.quorate.server.replication.primary.AutoFailoverMode;
import io.quorate.server.replication.primary.InSyncSetManager;
import io.quorate.server.replication.promotion.PromotionParticipant;
import io.quorate.server.replication.snapshot.CheckpointFetcher;
import io.quorate.server.replication.snapshot.CheckpointInstaller;
import io.quorate.server.replication.snapshot.CheckpointServer;
import io.quorate.server.replication.snapshot.StagedCheckpoint;
import io.quorate.server.request.read.CursorLimits;
import io.quorate.server.request.read.ReadIndex;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.read.WitnessReads;
import io.quorate.server.request.write.EarlyAckPolicy;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.request.write.WriteConcerns;
import io.quorate.server.request.write.WriteForwarder;
import io.quorate.server.request.write.WriteRejection;
import io.quorate.server.request.write.WriteReplies;
import io.quorate.server.request.write.WriteService;
import io.quorate.server.request.write.WriteValidator;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskGuard;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.server.storage.disk.DiskWatchdog;
import io.quorate.server.storage.index.SearchIndexes;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.LocalStateHost;
import io.quorate.server.storage.state.StateFlusher;
import io.quorate.server.transport.peer.CheckpointClient;
import io.quorate.server.transport.peer.PeerConnectionException;
import io.quorate.server.transport.peer.PeerConnectionManager;
import io.quorate.server.transport.peer.PeerRequestDispatcher;
import io.quorate.server.transport.peer.PeerRequestHandlers;
import io.quorate.server.transport.peer.RemoteClusterClient;
import io.quorate.server.transport.rpc.Dialer;
import io.quorate.server.transport.rpc.Futures;
import io.quorate.session.SessionCapacity;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replicated group on this node: consensus, proposals, reads and membership, opened by {@link
 * #start} and closed in reverse. It opens no port for clients: what it offers them is {@link #kv}
 * and {@link #calls}, and other nodes {@link #links} and {@link #joins}.
 */
public final class Group implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Group.class);

  /** Why one cannot be the primary. */
  static final String WITNESS = "it is a witness and has no data";

  private static final Duration REGISTRY_INTERVAL = Duration.ofMillis(200);
  private static final Duration PURGE_INTERVAL = Duration.ofSeconds(2);
  private static final Duration FULL_DISKS_INTERVAL = Duration.ofMillis(200);
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(200);
  private static final Duration PROPOSAL_PATIENCE = Duration.ofSeconds(5);
  private static final Duration COMPARE_PATIENCE = Duration.ofSeconds(30);
  private static final Duration CHECKPOINT_PATIENCE = Duration.ofSeconds(10);

  private final Resources resources;
  private final NodeConfig config;
  private final LocalState state;
  private final CheckpointFetcher fetcher;
  private final StateRecovery opening;
  private final RatisGroup replicator;
  private final DivisionSupervisor keeper;
  private final Ticker ticker;
  private final PeerConnectionManager links;
  private final FastFailover failover;
  private final EntryVersions versions;
  private final Proposer proposer;
  private final InSyncSetManager membersToHold;
  private final AutoFailoverMode autoFailover;
  private final SettingWarnings settingWarnings;
  private final WriteService writes;
  private final ReadIndex readIndex;
  private final ReadService reader;
  private final DiskStalls stalls = new DiskStalls();
  private final LocalElectionSignals signals;
  private final PeerFailureReports testimonies;
  private final ClusterManager topology;
  private final ReplicationTracker tracker;
  private final MinMatchIndex commonLog;
  private final LocalLog log;
  private final LongSupplier spareBytes;
  private final DiskFullPolicy fullDisks;
  private final MemberDetails details;
  private final MemberHealth health;
  private final ReplicaStatusPublisher replicas;
  private final ReplicaLagMonitor replicaWatch;
  private final NodeRegistry registry;
  private final Metrics metrics;
  private final PeerRequestDispatcher answers;
  private final ProgressReporter progress;
  private final ConsistencyChecker digests;
  private final ScrubSnapshot copy;
  private final ScrubCoordinator scrub;
  private final CheckpointServer.Origin checkpoints;

  private final MemberCache roster;

  /** This node keeps the log and no data. */
  private final boolean witness;

  private final BooleanSupplier diskIsFull;

  /**
   * Opens its state; takes no part in the group before {@link #start}.
   *
   * @param resources takes what is opened, also when this fails half-way
   */
  Group(NodeContext node, GroupSpec group, Resources resources) throws IOException {
    this.resources = resources;
    this.config = node.config();
    NodeProfile profile = node.profile();
    DataDirectory directory = node.directory();
    DiskGuard disk = node.disk();
    this.metrics = resources.add(new Metrics(config.cluster(), profile.name(), directory.nodeId()));
    this.state = new LocalState(thread("quorate-applied"));
    boolean intended = config.node().intended() == IntendedRole.WITNESS;
    this.witness = directory.folder(group.groupId()).isWitness(intended);
    this.fetcher =
        resources.add(
            new CheckpointFetcher(
                directory.folder(group.groupId()).root(),
                new CheckpointClient(
                    node.members(),
                    () -> CheckpointServer.readerId(directory.nodeId(), witness),
                    CHECKPOINT_PATIENCE),
                node.transfer(),
                node.checkpointBytesReceived()));
    this.tracker = new ReplicationTracker(thread("quorate-concerns"));
    this.registry =
        new NodeRegistry(group.peers().stream().map(GroupSpec.Member::address).toList());
    registry.told(profile.address(directory.nodeId()));
    this.roster = new MemberCache(state, registry);
    this.opening = resources.add(StateRecovery.prepare(config, directory, group, fetcher));
    opening.condemned().ifPresent(state::halt);
    state.recordHaltsWith(opening::recordHalt);
    this.ticker = resources.add(new Ticker());
    this.replicator =
        new RatisGroup(
            node.ratis(),
            RaftSettingsFactory.config(config, directory.groups()),
            group,
            new LocalStateHost(state, () -> opened(opening.get()), opening, witness),
            tracker,
            registry::peers,
            ticker);
    resources.add(replicator);
    if (directory.isResuming(group)) {
      replicator.requireConfirmation();
    }
    this.diskIsFull = () -> disk.space() == DiskSpace.FULL;
    this.spareBytes = disk::spareBytes;
    this.fullDisks = new DiskFullPolicy(replicator, disk::space, this::clusterStatus);
    this.keeper =
        resources.add(new DivisionSupervisor(replicator, state, disk::hasReserve, disk::release));
    this.links =
        resources.add(
            new PeerConnectionManager(
                replicator,
                Dialer.plaintext(),
                ticker,
                config.replication().reconnectDelay(),
                LoggerFactory.getLogger(PeerConnectionManager.class)));
    this.autoFailover = new AutoFailoverMode(replicator, links, roster, config.replication());
    replicator.require(autoFailover);
    this.commonLog =
        new MinMatchIndex(replicator, replicator.log()::commonMatchIndex, links, System::nanoTime);
    LogRetention retention =
        LogRetention.of(
            config.raft().logKeepBytes(),
            config.raft().logKeepTime(),
            config.raft().logSegmentSize());
    this.log =
        new LocalLog(
            directory.folder(group.groupId()).log(),
            () -> diskIsFull.getAsBoolean() ? retention.least() : retention,
            commonLog::index);
    ReplicaClassifier rules = ReplicaClassifier.of(config.replication());
    this.replicaWatch =
        new ReplicaLagMonitor(
            replicator,
            rules,
            new ReplicaLagMonitor.Front(
                () -> state.applied().index(),
                this::operations,
                replicator.log()::sinceNextCommitAfter,
                replicator.log()::bytesAfter,
                node.ratis()::bytesSent),
            roster::isWitness,
            System::nanoTime);
    this.failover =
        resources.add(
            new FastFailover(
                replicator,
                replicator.campaign(),
                links,
                config.election().fastFailover(),
                witness ? ElectionPriority.WITNESS : config.election().succession(),
                LoggerFactory.getLogger(FastFailover.class)));
    // Whoever takes part in a take-over applies what came with it.
    this.versions =
        new EntryVersions(
            () ->
                Math.max(
                    state.ask(Engine::entryVersion).orElse(1),
                    replicator.origin().lineage() == null ? 1 : Entry.REPLICA_SETS));
    this.proposer =
        resources.add(
            new Proposer(
                replicator,
                new Proposer.Bounds(
                    config.proposals().maxQueueOperations(),
                    config.proposals().maxQueueBytes(),
                    Tuning.ENTRY_OPERATIONS,
                    Tuning.ENTRY_BYTES,
                    Tuning.ENTRIES_IN_FLIGHT),
                versions::usable,
                this::lastEntryTimeMs,
                System::currentTimeMillis,
                System::nanoTime,
                metrics::entryProposed,
                ticker,
                new EarlyAckPolicy(
                    autoFailover::answersTentatively,
                    (session, timeMs) ->
                        state
                            .ask(engine -> engine.sessionRoom(session, timeMs))
                            .orElse(SessionCapacity.NONE))));
    this.digests =
        resources.add(
            new ConsistencyChecker(
                replicator,
                state,
                this::logMark,
                this::giveUp,
                config.replication().compareInterval(),
                System::nanoTime));
    this.copy = resources.add(new ScrubSnapshot(state, this::giveUp));
    this.scrub =
        resources.add(
            new ScrubCoordinator(
                replicator,
                state,
                this::compare,
                this::logMark,
                digests,
                config.scrub().interval(),
                copy,
                roster::isWitness));
    this.replicas =
        new ReplicaStatusPublisher(
            replicator,
            rules,
            replicaWatch,
            links,
            digests::word,
            roster::isWitness,
            System::nanoTime);
    this.details =
        new MemberDetails(
            replicator,
            state,
            keeper,
            fetcher,
            log,
            replicas,
            links,
            config,
            digests::dispute,
            diskIsFull,
            witness);
    this.membersToHold =
        resources.add(
            new InSyncSetManager(
                replicator,
                config.replication(),
                versions::usable,
                proposer,
                state,
                Futures.VIRTUAL_THREADS));
    this.settingWarnings =
        new SettingWarnings(
            config, replicator, witness, this::replicationRule, () -> state.ask(Engine::settings));
    LeaderChangeNotifier watch = new LeaderChangeNotifier(replicator);
    this.writes =
        new WriteService(
            replicator,
            proposer,
            new WriteConcerns(
                replicator,
                tracker,
                id -> replicator.replicas().isEmpty() && roster.isToVote(id),
                roster::isWitness,
                autoFailover),
            new WriteForwarder(
                replicator,
                links,
                watch,
                () -> replicator.replicas().isPresent() && !config.replication().forwardWrites(),
                () -> UnreachablePrimary.check(replicator, links::isBroken)),
            new WriteValidator(config.limits().valueBytes()),
            new WriteReplies(group.groupId(), profile.name()),
            versions::asked,
            this::refusal);
    this.readIndex = resources.add(new ReadIndex(replicator, links));
    replicator.aroundTransfer(readIndex.lease()::suspend, readIndex.lease()::resume);
    SearchIndexes indexes =
        resources.add(
            new SearchIndexes(
                directory.folder(group.groupId()).root(),
                state,
                diskIsFull,
                damage -> state.halt(corrupt(damage))));
    state.indexes(indexes::of);
    this.reader =
        resources.add(
            new ReadService(
                replicator,
                state,
                links,
                readIndex,
                watch,
                profile.name(),
                new CursorLimits(config.reads().maxPinnedPages(), config.reads().pinnedRest()),
                damage -> state.halt(corrupt(damage)),
                Futures.VIRTUAL_THREADS));
    this.signals =
        new LocalElectionSignals(
            replicator,
            new StallDiagnosis(
                resources.add(new PauseMonitor(config.raft().electionTimeoutMin().dividedBy(2))),
                stalls),
            config.raft().electionTimeoutMax().multipliedBy(2));
    this.testimonies =
        new PeerFailureReports(
            replicator, failover, links, resources.add(new BlockingTasks("quorate-election-")));
    this.topology =
        new ClusterManager(
            profile,
            directory,
            node.hello(),
            new ClusterManager.Ports(
                replicator,
                membersToHold::hasPrimary,
                state,
                new StateClusterRegistry(state::view),
                proposals(),
                versions,
                node.helloClient(),
                this::askStatus,
                new RemoteClusterClient(node.members()),
                this::announce,
                signals,
                testimonies,
                registry::told,
                scrub::answer,
                status -> {
                  status.setReplicationLogSize(config.replication().logSize());
                  replicationRule().ifPresent(status::setReplication);
                  status.addAllSettingWarnings(settingWarnings.current());
                  details.addTo(status);
                  node.backups().get().ifPresent(status::setBackup);
                  status.setAnswersTentatively(autoFailover.answersTentatively());
                },
                config.membership().replaceAfter(),
                why -> {
                  retire(why);
                  node.removed().accept(why);
                }));
    resources.add(topology);
    this.health =
        new MemberHealth(
            replicator,
            state,
            keeper,
            replicator::fencedBecause,
            this::incomplete,
            topology.calls());
    this.progress =
        new ProgressReporter(
            replicator,
            state::applied,
            state::durable,
            this::operations,
            fetcher::isFetching,
            digests::mark,
            links,
            config.replication().heartbeatInterval(),
            System::nanoTime);
    this.answers =
        resources.add(
            new PeerRequestDispatcher(
                replicator,
                new PeerRequestHandlers(
                    writes,
                    readIndex::answer,
                    () -> state.haltedBecause() == null,
                    topology.localStatus(),
                    this::progress,
                    this::replicas,
                    () -> {
                      state.hurry();
                      progress.wanted();
                    },
                    commonLog::told,
                    failover::heard,
                    this::resigned,
                    testimonies::answer,
                    topology.elections()::amend,
                    copy::answer)));
    SnapshotSource offered = new SnapshotSource(state, indexes, witness);
    this.checkpoints =
        new CheckpointServer.Origin(
            offered.by(Engine::checkpoint),
            offered.by(Engine::settledCheckpoint),
            () -> replicator.log().startIndex() - 1);
    metrics.backups(node.backups());
    bindMetrics(node);
  }

  /** Returns the replication mode in force; empty in consensus mode. */
  private Optional<ReplicationRule> replicationRule() {
    return membersToHold.status().or(autoFailover::status);
  }

  private ExecutorService thread(String name) {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(NodeThreads.platform().name(name).factory());
    resources.add(thread::shutdown);
    return thread;
  }

  /** One that is empty is filled by other nodes, or by the log: until then it answers nothing. */
  private Engine opened(Engine engine) {
    if (engine.applied().equals(TermIndex.NONE)) {
      reader.withhold();
    }
    return engine;
  }

  private Optional<String> incomplete() {
    Optional<String> appendObstacle = replicator.appendObstacle();
    if (appendObstacle.isPresent()) {
      return appendObstacle;
    }
    if (replicator.log().replays()) {
      return Optional.of(replicator.log().toString());
    }
    return reader.isWithheld()
        ? Optional.of("this node has not received its state yet")
        : Optional.empty();
  }

  private void bindMetrics(NodeContext node) {
    metrics.raft(replicator, state);
    metrics.witness(witness);
    metrics.links(replicator, links::roundTrip);
    metrics.replication(
        replicas::measured,
        this::operations,
        node.ratis()::bytesSent,
        replicator.log()::bytesReceived);
    metrics.heartbeats(progress::heartbeats);
    metrics.atRisk(replicas::atRisk);
    metrics.differs(() -> digests.dispute().isPresent() || state.haltedBecause() != null);
    metrics.proposals(
        proposer::queued, () -> replicator.leadership().ready() && refusal().isEmpty());
    metrics.pinnedPages(reader::pinnedScans);
    metrics.openViews(() -> state.ask(Engine::openViews).orElse(0));
    metrics.transfers(
        node.checkpointBytesSent(), fetcher::downloadedBytes, () -> fetcher.stats().fullSyncs());
  }

  /** Of clients' writes. */
  private Optional<WriteRejection> refusal() {
    return autoFailover
        .obstacle()
        .map(why -> new WriteRejection(ErrorCode.UNAVAILABLE, why, false))
        .or(this::leaderRefusal);
  }

  /** Ignores the sync quorum: an elected leader that lacks it needs no recovery. */
  private Optional<WriteRejection> leaderRefusal() {
    return membersToHold
        .obstacle()
        .map(why -> new WriteRejection(ErrorCode.UNAVAILABLE, why, false))
        .or(
            () ->
                fullDisks.refusal().map(why -> new WriteRejection(ErrorCode.DISK_FULL, why, true)));
  }

  private static String corrupt(io.quorate.store.CorruptStateException damage) {
    return damage.getMessage() + ". " + DivisionSupervisor.RESYNC;
  }

  /** Starts consensus and what its leader does by itself. Blocks while the state is opened. */
  void start() throws IOException {
    replicator.start();
    topology.start();
    resources.add(
        DiskWatchdog.of(
            config.node().dataDir(),
            config.disk().stallTimeout(),
            new SelfFencing(replicator, stalls, this::announce)));
    FormerLeaderReporter report =
        new FormerLeaderReporter(
            replicator,
            signals,
            topology.elections(),
            () -> replicator.fencedBecause().isEmpty(),
            this::report,
            System::nanoTime);
    resources.add(new PeriodicTask("quorate-report", REPORT_INTERVAL, report::look));
    resources.add(
        new StateFlusher(
            state, config.state().flushBytes(), config.state().flushInterval(), spareBytes));
    resources.add(ticker.each(commonLog));
    resources.add(ticker.each(reader::catchUp));
    OperationRetention surplus =
        new OperationRetention(
            config.replication().logSize(), () -> state.applied().index(), this::operations);
    resources.add(
        new LogPurger(
            replicator, state, PURGE_INTERVAL, durable -> log.purgeable(durable, surplus.upTo())));
    resources.add(ticker.each(progress));
    resources.add(ticker.each(replicas));
    resources.add(
        ticker.each(
            new ProgressRequester(replicator, tracker::awaitsApplied, links, System::nanoTime)));
    PeriodicTask registered =
        resources.add(new PeriodicTask("quorate-registry", REGISTRY_INTERVAL, roster::refresh));
    replicator.onLeadershipChange(registered::wake);
    if (witness) {
      resources.add(new WitnessLeadershipTransfer(replicator, roster::isWitness, this::announce));
    }
    resources.add(new ExpiryProposer(replicator, state, proposer, proposer::clusterTimeMs));
    resources.add(new NoOpProposer(replicator, proposer));
    digests.start();
    resources.add(ticker.each(copy));
    Command.Configure settings = SettingsPublisher.of(config);
    resources.add(
        new SettingsPublisher(
            replicator,
            state,
            proposer,
            () ->
                fullDisks.refusal().isEmpty()
                    ? settings
                    : SettingsPublisher.withoutChanges(settings)));
    resources.add(
        new PeriodicTask(
            "quorate-setting-warnings", SettingWarnings.LOG_INTERVAL, settingWarnings::logChanges));
    resources.add(new PeriodicTask("quorate-full-disks", FULL_DISKS_INTERVAL, fullDisks::look));
  }

  // ---- what it offers ----

  /** What clients' calls on keys come to. */
  public KvApi kv() {
    return new KvApi(writes, witness ? new WitnessReads(replicator) : reader);
  }

  /** The same, counted and timed. */
  public KvApi metered(KvApi ports) {
    return new KvApi(metrics.metered(ports.writes()), metrics.metered(ports.reads()));
  }

  public TopologySource topology() {
    return new GroupTopologySource(
        replicator, replicas, config.node().region(), config.reads().weight());
  }

  public ClusterApi calls() {
    return topology.calls();
  }

  /** For other nodes of the group. */
  public PeerRequestDispatcher links() {
    return answers;
  }

  /** For nodes that want to enter the group. */
  public JoinService joins() {
    return topology.joins();
  }

  /** As all members that answer see it. */
  public ClusterStatus clusterStatus() {
    return topology
        .calls()
        .status(StatusRequest.getDefaultInstance(), RequestContext.own(Duration.ofMillis(500)))
        .join();
  }

  private Proposals proposals() {
    return new MembershipProposals(
        command -> {
          if (command instanceof Command.RegisterNode node) {
            roster.proposed(node);
          }
          return proposer
              .propose(command, Deadline.after(PROPOSAL_PATIENCE))
              .thenApply(Proposer.Placed::applied);
        },
        () ->
            membersToHold.obstacle().isPresent()
                || (replicator.isBlocked() && autoFailover.obstacle().isPresent()),
        () -> replicator.leadership().term(),
        CompletableFuture.delayedExecutor(250, TimeUnit.MILLISECONDS));
  }

  /** Counter of the state's last operation; 0 while none is open. */
  private long operations() {
    return state.ask(Engine::operations).orElse(0L);
  }

  private long lastEntryTimeMs() {
    return state.ask(Engine::timeMs).orElse(0L);
  }

  // ---- links ----

  private CompletableFuture<NodeStatus> askStatus(String peer, Duration timeout) {
    LinkFrame question =
        LinkFrame.newBuilder().setStatusRequest(NodeStatusRequest.getDefaultInstance()).build();
    return links
        .ask(peer, question, Deadline.after(timeout))
        .thenApply(LinkFrame::getStatus)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(
                    failure.getCause() instanceof PeerConnectionException link && link.isStranger()
                        ? RequestException.of(
                            ErrorCode.WRONG_CLUSTER,
                            Outcome.NOT_APPLIED,
                            String.valueOf(link.getMessage()))
                        : failure));
  }

  private void announce(LeadershipIntent intent) {
    topology.intents().received(intent);
    LinkFrame frame = LinkFrame.newBuilder().setLeadershipIntent(intent).build();
    replicator.others().forEach(peer -> links.tell(peer, frame));
  }

  private CompletableFuture<Void> report(String leader, FormerLeader report) {
    return links
        .ask(
            leader,
            LinkFrame.newBuilder().setFormerLeader(report).build(),
            Deadline.after(Deadline.DEFAULT))
        .thenAccept(taken -> {});
  }

  private void resigned(LeadershipIntent intent) {
    topology.intents().received(intent);
    failover.resigned(intent);
  }

  private void progress(Progress progress) {
    tracker.applied(progress.getNodeId(), progress.getAppliedIndex());
    replicaWatch.progress(progress);
    digests.told(progress);
  }

  private void replicas(io.quorate.proto.internal.v1.Replicas word) {
    replicas.told(word.getReplicasList());
    digests.heard(word.getCopies());
    if (replicas.self().filter(self -> self.getLagMs() != 0).isPresent()) {
      progress.doubted();
    }
  }

  // ---- its data ----

  /** Tells the index of the entry. */
  private CompletableFuture<Long> logMark() {
    return proposer
        .propose(new Command.DigestMark(), Deadline.after(PROPOSAL_PATIENCE))
        .thenApply(Proposer.Placed::entryIndex);
  }

  private CompletableFuture<CompareReply> compare(String member, CompareRequest step) {
    return member.equals(replicator.self())
        ? copy.answer(step)
        : links
            .ask(
                member,
                LinkFrame.newBuilder().setCompare(step).build(),
                Deadline.after(COMPARE_PATIENCE))
            .thenApply(LinkFrame::getCompared);
  }

  /** See {@link ConsistencyChecker#isLeaderWrong}. */
  public boolean isLeaderWrong() {
    return digests.isLeaderWrong();
  }

  /**
   * Copies the data of another member, which takes the place of this node's when the group is
   * opened next. Blocks; meanwhile this node serves what it has.
   *
   * @param source host:port
   */
  public void copyFrom(String source) throws IOException, InterruptedException {
    StagedCheckpoint fetched;
    try {
      fetched = fetcher.fetch(List.of(source), replicator.groupId(), 0).get();
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
    if (leads()) { // the copy is older than what it has acknowledged since
      CheckpointInstaller.delete(fetched);
      throw new IOException("this node leads now, and keeps its data");
    }
    long copied = fetched.manifest().position().index();
    if (copied < replicator.log().startIndex() - 1) {
      CheckpointInstaller.delete(fetched);
      throw new IOException(
          "so much was written meanwhile that the log does not reach back to the copy; try again"
              + " when there is less");
    }
    opening.condemn(
        "its data is being replaced, which has not come to its end. " + DivisionSupervisor.RESYNC);
  }

  /** See {@link ConsistencyChecker}. */
  private boolean giveUp(String why) {
    if (!topology.handover().run("differs", config.election().handoverTimeout())) {
      return false;
    }
    state.halt(why + ". " + DivisionSupervisor.RESYNC);
    return true;
  }

  // ---- the log ----

  /** What other members that lack entries of the log are given. */
  CheckpointServer.Origin checkpoints() {
    return checkpoints;
  }

  /** For good: it answers nothing of the state any more, and says why. */
  public void retire(String why) {
    state.retire(why);
  }

  // ---- status ----

  /** Whether this node keeps the log and no data. */
  public boolean isWitness() {
    return witness;
  }

  public NodeStatus status() {
    return topology.localStatus().get();
  }

  public String metrics() {
    return metrics.scrape();
  }

  public Optional<String> notLiveReason() {
    return keeper.hopelessBecause();
  }

  public Optional<String> notReadyReason() {
    return health.notReadyReason();
  }

  public Optional<String> notWritableReason() {
    return health.notWritableReason();
  }

  /** Whether this node and others make up a working group. */
  public boolean isLedWithOthers() {
    return !replicator.leadership().leader().isEmpty()
        && replicator.membership().peers().size() > 1;
  }

  /** Returns this node's current role, as far as it matters to the operator's hooks. */
  public LeadershipHooks.Observation observeRole() {
    return state.haltedBecause() != null
        ? LeadershipHooks.Observation.DEMOTED
        : LeadershipHooks.Observation.of(
            replicator, membersToHold.hasPrimary(), membersToHold.obstacle().isEmpty());
  }

  public boolean leads() {
    return replicator.leadership().leads();
  }

  /** With the members that it has now. */
  public GroupSpec spec() {
    return replicator.origin().with(replicator.membership());
  }

  /** As a take-over sees it. */
  public PromotionParticipant.Standing standing() throws IOException {
    roster.refresh();
    // Before the end, which it never passes. A replica may apply later what it was told to.
    TermIndex applied = state.applied();
    TermIndex held = leads() ? applied : replicator.log().committed();
    TermIndex end = replicator.log().end();
    List<ReplicaSet> logged =
        replicator.log().replicas(replicator.replicas(), applied.index(), held.index());
    Membership membership = replicator.membership();
    List<Set<String>> voters =
        Stream.of(membership.previousVoters(), membership.voters())
            .filter(each -> !each.isEmpty())
            .toList();
    return new PromotionParticipant.Standing(
        spec(),
        end,
        held,
        Quorums.inDoubt(replicator.origin(), end, held, logged, voters),
        replicator.leadership().ready() && leaderRefusal().isEmpty(),
        Optional.of(WITNESS)
            .filter(_ -> witness)
            .or(replicator::fencedBecause)
            .or(() -> Optional.ofNullable(state.haltedBecause()))
            .or(
                () ->
                    diskIsFull.getAsBoolean() ? Optional.of("its disk is full") : Optional.empty())
            .orElse(""),
        roster.witnesses(),
        versions.usable());
  }

  /** See {@link PromotionParticipant#entriesAfter}. */
  public void entriesAfter(long index, Consumer<Entry> taker) throws IOException {
    replicator.log().entriesAfter(index, (entry, _) -> taker.accept(entry));
  }

  /** See {@link PromotionParticipant#yieldTo}. */
  public void yieldTo(String replica, Duration limit) {
    if (!leads()) {
      return;
    }
    replicator.withhold();
    Deadline deadline = Deadline.after(limit);
    while (!deadline.isPast() && !hasAll(replica, replicator.log().end().index())) {
      try {
        Thread.sleep(1);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /** Of what this node has logged, which it has applied itself. */
  private boolean hasAll(String replica, long end) {
    return (replica.equals(replicator.self()) || replicator.matchIndex(replica) >= end)
        && state.applied().index() >= end;
  }

  /** See {@link PromotionParticipant#seal}; false = the group must be closed for it. */
  public boolean seal() {
    return replicator.hasPrimary() && replicator.seal();
  }

  /** See {@link PromotionParticipant#hasLeader}. */
  public boolean hasLeader() {
    // A voter with a damaged log cannot campaign, so it tries a promotion without loss instead.
    boolean blocked =
        replicator.logDamage().isPresent()
            && replicator.membership().voters().contains(replicator.self());
    return !replicator.leadership().leader().isEmpty()
        || (!blocked && TermHistory.epochOf(state.applied().term()) == replicator.epoch());
  }

  public boolean isIn(GroupSpec epoch) {
    return replicator.origin().epochId().equals(epoch.epochId());
  }

  /** See {@link PromotionParticipant#canGoOn}. */
  public boolean canGoOn(GroupSpec next) {
    return replicator.canGoOn(next);
  }

  /** In a later epoch that {@link #canGoOn} has said yes to. */
  public void goOn(GroupSpec next) throws IOException {
    digests.forget();
    replicator.goOn(next);
  }

  /** To another voter, if there is one. */
  public void handOver(Duration limit) {
    if (leads() && replicator.membership().allVoters().count() > 1) {
      if (topology.handover().run("stop", limit)) {
        LOG.info("leadership was handed over");
      } else {
        SelfFencing.resign(replicator, this::announce, "stop", "it stops");
        LOG.info("leadership could not be handed over in time: the others elect");
      }
    }
  }

  @Override
  public void close() {
    resources.close();
  }
}
