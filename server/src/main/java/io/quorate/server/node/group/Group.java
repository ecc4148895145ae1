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
import io.quorate.proto.internal.v1.NodeStatusRequest;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.Progress;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.ReplicationModeStatus;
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
 * One replication group on this node. This class wires together consensus, proposals, reads and
 * membership, starts them in {@link #start}, and closes them in reverse order.
 *
 * <p>A group opens no client port itself. It serves clients through {@link #kv} and {@link
 * #clusterApi}, and other nodes through {@link #peerConnections} and {@link #joinService}.
 */
public final class Group implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Group.class);

  /** The reason reported for why a witness cannot become the primary. */
  static final String WITNESS_INELIGIBLE_REASON = "it is a witness and has no data";

  private static final Duration REGISTRY_INTERVAL = Duration.ofMillis(200);
  private static final Duration PURGE_INTERVAL = Duration.ofSeconds(2);
  private static final Duration FULL_DISKS_INTERVAL = Duration.ofMillis(200);
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(200);
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration COMPARE_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CHECKPOINT_TIMEOUT = Duration.ofSeconds(10);

  private final Resources resources;
  private final NodeConfig config;
  private final LocalState state;
  private final CheckpointFetcher fetcher;
  private final StateRecovery recovery;
  private final RatisGroup replicator;
  private final DivisionSupervisor supervisor;
  private final Ticker ticker;
  private final PeerConnectionManager peerConnections;
  private final FastFailover failover;
  private final EntryVersions versions;
  private final Proposer proposer;
  private final InSyncSetManager inSyncSet;
  private final AutoFailoverMode autoFailover;
  private final SettingWarnings settingWarnings;
  private final WriteService writes;
  private final ReadIndex readIndex;
  private final ReadService reader;
  private final DiskStalls stalls = new DiskStalls();
  private final LocalElectionSignals signals;
  private final PeerFailureReports failureReports;
  private final ClusterManager topology;
  private final ReplicationTracker tracker;
  private final MinMatchIndex minMatchIndex;
  private final LocalLog log;
  private final LongSupplier spareBytes;
  private final DiskFullPolicy diskFullPolicy;
  private final MemberDetails details;
  private final MemberHealth health;
  private final ReplicaStatusPublisher replicas;
  private final ReplicaLagMonitor lagMonitor;
  private final NodeRegistry registry;
  private final Metrics metrics;
  private final PeerRequestDispatcher dispatcher;
  private final ProgressReporter progress;
  private final ConsistencyChecker consistencyChecker;
  private final ScrubSnapshot scrubSnapshot;
  private final ScrubCoordinator scrub;
  private final CheckpointServer.Origin checkpoints;

  private final MemberCache memberCache;

  /** Whether this node is a witness, which stores the log but no data. */
  private final boolean witness;

  private final BooleanSupplier diskIsFull;

  /**
   * Opens the local state. The node does not participate in the group until {@link #start} is
   * called.
   *
   * @param resources takes ownership of everything opened here, even if the constructor fails
   *     partway
   */
  Group(NodeContext node, GroupSpec group, Resources resources) throws IOException {
    this.resources = resources;
    this.config = node.config();
    NodeProfile profile = node.profile();
    DataDirectory directory = node.directory();
    DiskGuard disk = node.disk();
    this.metrics = resources.add(new Metrics(config.cluster(), profile.name(), directory.nodeId()));
    this.state = new LocalState(newSingleThreadExecutor("quorate-applied"));
    boolean configuredAsWitness = config.node().role() == IntendedRole.WITNESS;
    this.witness = directory.groupDirectory(group.groupId()).isWitness(configuredAsWitness);
    this.fetcher =
        resources.add(
            new CheckpointFetcher(
                directory.groupDirectory(group.groupId()).root(),
                new CheckpointClient(
                    node.members(),
                    () -> CheckpointServer.readerId(directory.nodeId(), witness),
                    CHECKPOINT_TIMEOUT),
                node.transfer(),
                node.checkpointBytesReceived()));
    this.tracker = new ReplicationTracker(newSingleThreadExecutor("quorate-concerns"));
    this.registry =
        new NodeRegistry(group.peers().stream().map(GroupSpec.Member::address).toList());
    registry.onAnnouncement(profile.address(directory.nodeId()));
    this.memberCache = new MemberCache(state, registry);
    this.recovery = resources.add(StateRecovery.prepare(config, directory, group, fetcher));
    recovery.unusableReason().ifPresent(state::halt);
    state.recordHaltsWith(recovery::recordHalt);
    this.ticker = resources.add(new Ticker());
    this.replicator =
        new RatisGroup(
            node.ratis(),
            RaftSettingsFactory.config(config, directory.groups()),
            group,
            new LocalStateHost(state, () -> onStateOpened(recovery.get()), recovery, witness),
            tracker,
            registry::peers,
            ticker);
    resources.add(replicator);
    if (directory.isResuming(group)) {
      replicator.requireConfirmation();
    }
    this.diskIsFull = () -> disk.space() == DiskSpace.FULL;
    this.spareBytes = disk::spareBytes;
    this.diskFullPolicy = new DiskFullPolicy(replicator, disk::space, this::clusterStatus);
    this.supervisor =
        resources.add(new DivisionSupervisor(replicator, state, disk::hasReserve, disk::release));
    this.peerConnections =
        resources.add(
            new PeerConnectionManager(
                replicator,
                Dialer.plaintext(),
                ticker,
                config.replication().reconnectDelay(),
                LoggerFactory.getLogger(PeerConnectionManager.class)));
    this.autoFailover =
        new AutoFailoverMode(replicator, peerConnections, memberCache, config.replication());
    replicator.require(autoFailover);
    this.minMatchIndex =
        new MinMatchIndex(
            replicator, replicator.log()::commonMatchIndex, peerConnections, System::nanoTime);
    LogRetention retention =
        LogRetention.of(
            config.raft().logRetentionBytes(),
            config.raft().logRetentionTime(),
            config.raft().logSegmentSize());
    this.log =
        new LocalLog(
            directory.groupDirectory(group.groupId()).log(),
            () -> diskIsFull.getAsBoolean() ? retention.forFullDisk() : retention,
            minMatchIndex::index);
    ReplicaClassifier classifier = ReplicaClassifier.of(config.replication());
    this.lagMonitor =
        new ReplicaLagMonitor(
            replicator,
            classifier,
            new ReplicaLagMonitor.LeaderPosition(
                () -> state.applied().index(),
                this::operations,
                replicator.log()::sinceNextCommitAfter,
                replicator.log()::bytesAfter,
                node.ratis()::bytesSent),
            memberCache::isWitness,
            System::nanoTime);
    this.failover =
        resources.add(
            new FastFailover(
                replicator,
                replicator.electionControl(),
                peerConnections,
                config.election().fastFailover(),
                witness ? ElectionPriority.WITNESS : config.election().priority(),
                LoggerFactory.getLogger(FastFailover.class)));
    // Every node that takes part in a promotion supports the entry version that was introduced
    // with promotions.
    this.versions =
        new EntryVersions(
            () ->
                Math.max(
                    state.query(Engine::entryVersion).orElse(1),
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
                            .query(engine -> engine.sessionCapacity(session, timeMs))
                            .orElse(SessionCapacity.NONE))));
    this.consistencyChecker =
        resources.add(
            new ConsistencyChecker(
                replicator,
                state,
                this::proposeDigestMark,
                this::haltForWrongData,
                config.replication().corruptCheckInterval(),
                System::nanoTime));
    this.scrubSnapshot = resources.add(new ScrubSnapshot(state, this::haltForWrongData));
    this.scrub =
        resources.add(
            new ScrubCoordinator(
                replicator,
                state,
                this::compare,
                this::proposeDigestMark,
                consistencyChecker,
                config.scrub().interval(),
                scrubSnapshot,
                memberCache::isWitness));
    this.replicas =
        new ReplicaStatusPublisher(
            replicator,
            classifier,
            lagMonitor,
            peerConnections,
            consistencyChecker::result,
            memberCache::isWitness,
            System::nanoTime);
    this.details =
        new MemberDetails(
            replicator,
            state,
            supervisor,
            fetcher,
            log,
            replicas,
            peerConnections,
            config,
            consistencyChecker::dispute,
            diskIsFull,
            witness);
    this.inSyncSet =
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
            config,
            replicator,
            witness,
            this::writeQuorumStatus,
            () -> state.query(Engine::settings));
    LeaderChangeNotifier leaderChanges = new LeaderChangeNotifier(replicator);
    this.writes =
        new WriteService(
            replicator,
            proposer,
            new WriteConcerns(
                replicator,
                tracker,
                id -> replicator.replicas().isEmpty() && memberCache.isIntendedVoter(id),
                memberCache::isWitness,
                autoFailover),
            new WriteForwarder(
                replicator,
                peerConnections,
                leaderChanges,
                () -> replicator.replicas().isPresent() && !config.replication().forwardWrites(),
                () -> UnreachablePrimary.check(replicator, peerConnections::isBroken)),
            new WriteValidator(config.limits().valueBytes()),
            new WriteReplies(group.groupId(), profile.name()),
            versions::negotiated,
            this::writeRejection);
    this.readIndex = resources.add(new ReadIndex(replicator, peerConnections));
    replicator.aroundTransfer(readIndex.lease()::suspend, readIndex.lease()::resume);
    SearchIndexes indexes =
        resources.add(
            new SearchIndexes(
                directory.groupDirectory(group.groupId()).root(),
                state,
                diskIsFull,
                corruption -> state.halt(corruptionMessage(corruption))));
    state.indexes(indexes::of);
    this.reader =
        resources.add(
            new ReadService(
                replicator,
                state,
                peerConnections,
                readIndex,
                leaderChanges,
                profile.name(),
                new CursorLimits(config.reads().maxCursors(), config.reads().cursorTimeout()),
                corruption -> state.halt(corruptionMessage(corruption)),
                Futures.VIRTUAL_THREADS));
    this.signals =
        new LocalElectionSignals(
            replicator,
            new StallDiagnosis(
                resources.add(new PauseMonitor(config.raft().electionTimeoutMin().dividedBy(2))),
                stalls),
            config.raft().electionTimeoutMax().multipliedBy(2));
    this.failureReports =
        new PeerFailureReports(
            replicator,
            failover,
            peerConnections,
            resources.add(new BlockingTasks("quorate-election-")));
    this.topology =
        new ClusterManager(
            profile,
            directory,
            node.hello(),
            new ClusterManager.Ports(
                replicator,
                inSyncSet::hasPrimary,
                state,
                new StateClusterRegistry(state::view),
                proposals(),
                versions,
                node.helloClient(),
                this::requestStatus,
                new RemoteClusterClient(node.members()),
                this::announce,
                signals,
                failureReports,
                registry::onAnnouncement,
                scrub::handle,
                status -> {
                  status.setReplicationLogSize(config.replication().logSize());
                  writeQuorumStatus().ifPresent(status::setReplication);
                  status.addAllSettingWarnings(settingWarnings.current());
                  details.addTo(status);
                  node.backups().get().ifPresent(status::setBackup);
                  status.setAnswersTentatively(autoFailover.answersTentatively());
                },
                config.membership().replaceAfter(),
                reason -> {
                  retire(reason);
                  node.onRemoved().accept(reason);
                }));
    resources.add(topology);
    this.health =
        new MemberHealth(
            replicator,
            state,
            supervisor,
            replicator::fenceReason,
            this::incompleteReason,
            topology.api());
    this.progress =
        new ProgressReporter(
            replicator,
            state::applied,
            state::durable,
            this::operations,
            fetcher::isFetching,
            consistencyChecker::mark,
            peerConnections,
            config.replication().heartbeatInterval(),
            System::nanoTime);
    this.dispatcher =
        resources.add(
            new PeerRequestDispatcher(
                replicator,
                new PeerRequestHandlers(
                    writes,
                    readIndex::handle,
                    () -> state.haltReason() == null,
                    topology.localStatus(),
                    this::onProgress,
                    this::onReplicaStatuses,
                    () -> {
                      state.suspendApplyPauses();
                      progress.onProgressRequested();
                    },
                    minMatchIndex::onLeaderUpdate,
                    failover::onLeaderLostReport,
                    this::onResigned,
                    failureReports::handleQuery,
                    topology.elections()::amend,
                    scrubSnapshot::handle)));
    SnapshotSource snapshots = new SnapshotSource(state, indexes, witness);
    this.checkpoints =
        new CheckpointServer.Origin(
            snapshots.factory(Engine::checkpoint),
            snapshots.factory(Engine::compactedCheckpoint),
            () -> replicator.log().startIndex() - 1);
    metrics.backups(node.backups());
    bindMetrics(node);
  }

  /** Returns the replication mode in effect, or empty in consensus mode. */
  private Optional<ReplicationModeStatus> writeQuorumStatus() {
    return inSyncSet.status().or(autoFailover::status);
  }

  private ExecutorService newSingleThreadExecutor(String name) {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(NodeThreads.platform().name(name).factory());
    resources.add(thread::shutdown);
    return thread;
  }

  /**
   * Suspends reads if the newly opened state is empty, until a full sync or the log has filled it.
   */
  private Engine onStateOpened(Engine engine) {
    if (engine.applied().equals(TermIndex.NONE)) {
      reader.blockReads();
    }
    return engine;
  }

  private Optional<String> incompleteReason() {
    Optional<String> appendObstacle = replicator.appendBlockedReason();
    if (appendObstacle.isPresent()) {
      return appendObstacle;
    }
    if (replicator.log().isReplaying()) {
      return Optional.of(replicator.log().toString());
    }
    return reader.areReadsBlocked()
        ? Optional.of("this node has not received its state yet")
        : Optional.empty();
  }

  private void bindMetrics(NodeContext node) {
    metrics.raft(replicator, state);
    metrics.witness(witness);
    metrics.peerConnections(replicator, peerConnections::roundTrip);
    metrics.replication(
        replicas::measured,
        this::operations,
        node.ratis()::bytesSent,
        replicator.log()::bytesReceived);
    metrics.heartbeats(progress::heartbeats);
    metrics.unreplicatedWrites(replicas::atRisk);
    metrics.divergence(
        () -> consistencyChecker.dispute().isPresent() || state.haltReason() != null);
    metrics.proposals(
        proposer::queued, () -> replicator.leadership().ready() && writeRejection().isEmpty());
    metrics.cursors(reader::pinnedScans);
    metrics.openViews(() -> state.query(Engine::openViews).orElse(0));
    metrics.snapshots(
        node.checkpointBytesSent(), fetcher::downloadedBytes, () -> fetcher.stats().fullSyncs());
  }

  /** Returns why client writes are currently rejected, or empty if they are accepted. */
  private Optional<WriteRejection> writeRejection() {
    return autoFailover
        .obstacle()
        .map(reason -> new WriteRejection(ErrorCode.UNAVAILABLE, reason, false))
        .or(this::leaderWriteRejection);
  }

  /**
   * Returns why the leader rejects writes, ignoring the sync quorum of automatic failover. An
   * elected leader that lacks that quorum needs no recovery.
   */
  private Optional<WriteRejection> leaderWriteRejection() {
    return inSyncSet
        .obstacle()
        .map(reason -> new WriteRejection(ErrorCode.UNAVAILABLE, reason, false))
        .or(
            () ->
                diskFullPolicy
                    .rejectionReason()
                    .map(reason -> new WriteRejection(ErrorCode.DISK_FULL, reason, true)));
  }

  private static String corruptionMessage(io.quorate.store.CorruptStateException corruption) {
    return corruption.getMessage() + ". " + DivisionSupervisor.RESYNC_ADVICE;
  }

  /** Starts consensus and the group's background tasks. Blocks while the state is being opened. */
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
            () -> replicator.fenceReason().isEmpty(),
            this::report,
            System::nanoTime);
    resources.add(new PeriodicTask("quorate-report", REPORT_INTERVAL, report::poll));
    resources.add(
        new StateFlusher(
            state, config.state().flushBytes(), config.state().flushInterval(), spareBytes));
    resources.add(ticker.register(minMatchIndex));
    resources.add(ticker.register(reader::catchUp));
    OperationRetention retention =
        new OperationRetention(
            config.replication().logSize(), () -> state.applied().index(), this::operations);
    resources.add(
        new LogPurger(
            replicator,
            state,
            PURGE_INTERVAL,
            durable -> log.purgeableIndex(durable, retention.purgeableUpTo())));
    resources.add(ticker.register(progress));
    resources.add(ticker.register(replicas));
    resources.add(
        ticker.register(
            new ProgressRequester(
                replicator, tracker::hasApplyWaiters, peerConnections, System::nanoTime)));
    PeriodicTask registryRefresh =
        resources.add(
            new PeriodicTask("quorate-registry", REGISTRY_INTERVAL, memberCache::refresh));
    replicator.onLeadershipChange(registryRefresh::wake);
    if (witness) {
      resources.add(
          new WitnessLeadershipTransfer(replicator, memberCache::isWitness, this::announce));
    }
    resources.add(new ExpiryProposer(replicator, state, proposer, proposer::clusterTimeMs));
    resources.add(new NoOpProposer(replicator, proposer));
    consistencyChecker.start();
    resources.add(ticker.register(scrubSnapshot));
    Command.Configure settings = SettingsPublisher.of(config);
    resources.add(
        new SettingsPublisher(
            replicator,
            state,
            proposer,
            () ->
                diskFullPolicy.rejectionReason().isEmpty()
                    ? settings
                    : SettingsPublisher.withMinimalChangeLog(settings)));
    resources.add(
        new PeriodicTask(
            "quorate-setting-warnings", SettingWarnings.LOG_INTERVAL, settingWarnings::logChanges));
    resources.add(
        new PeriodicTask("quorate-full-disks", FULL_DISKS_INTERVAL, diskFullPolicy::poll));
  }

  // ---- services ----

  /** Returns the API that serves client reads and writes. */
  public KvApi kv() {
    return new KvApi(writes, witness ? new WitnessReads(replicator) : reader);
  }

  /** Wraps the given API so that its requests are counted and timed. */
  public KvApi metered(KvApi api) {
    return new KvApi(metrics.metered(api.writes()), metrics.metered(api.reads()));
  }

  public TopologySource topology() {
    return new GroupTopologySource(
        replicator, replicas, config.node().region(), config.reads().weight());
  }

  public ClusterApi clusterApi() {
    return topology.api();
  }

  /** Returns the dispatcher for requests from the other members of the group. */
  public PeerRequestDispatcher peerDispatcher() {
    return dispatcher;
  }

  /** Returns the service that handles requests from new nodes to join the group. */
  public JoinService joinService() {
    return topology.joinService();
  }

  /** Returns the cluster status, collected from all members that respond in time. Blocks. */
  public ClusterStatus clusterStatus() {
    return topology
        .api()
        .status(StatusRequest.getDefaultInstance(), RequestContext.internal(Duration.ofMillis(500)))
        .join();
  }

  private Proposals proposals() {
    return new MembershipProposals(
        command -> {
          if (command instanceof Command.RegisterNode node) {
            memberCache.onRegistrationProposed(node);
          }
          return proposer
              .propose(command, Deadline.after(PROPOSAL_TIMEOUT))
              .thenApply(Proposer.ProposalResult::applied);
        },
        () ->
            inSyncSet.obstacle().isPresent()
                || (replicator.isBlocked() && autoFailover.obstacle().isPresent()),
        () -> replicator.leadership().term(),
        CompletableFuture.delayedExecutor(250, TimeUnit.MILLISECONDS));
  }

  /** Returns the sequence number of the last applied operation, or 0 while the state is closed. */
  private long operations() {
    return state.query(Engine::operations).orElse(0L);
  }

  private long lastEntryTimeMs() {
    return state.query(Engine::timeMs).orElse(0L);
  }

  // ---- peer messages ----

  private CompletableFuture<NodeStatus> requestStatus(String peer, Duration timeout) {
    PeerFrame request =
        PeerFrame.newBuilder().setStatusRequest(NodeStatusRequest.getDefaultInstance()).build();
    return peerConnections
        .request(peer, request, Deadline.after(timeout))
        .thenApply(PeerFrame::getStatus)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(
                    failure.getCause() instanceof PeerConnectionException e && e.isWrongPeer()
                        ? RequestException.of(
                            ErrorCode.WRONG_CLUSTER,
                            Outcome.NOT_APPLIED,
                            String.valueOf(e.getMessage()))
                        : failure));
  }

  private void announce(LeadershipIntent intent) {
    topology.intents().add(intent);
    PeerFrame frame = PeerFrame.newBuilder().setLeadershipIntent(intent).build();
    replicator.otherMemberIds().forEach(peer -> peerConnections.sendNotification(peer, frame));
  }

  private CompletableFuture<Void> report(String leader, FormerLeader report) {
    return peerConnections
        .request(
            leader,
            PeerFrame.newBuilder().setFormerLeader(report).build(),
            Deadline.after(Deadline.DEFAULT))
        .thenAccept(reply -> {});
  }

  private void onResigned(LeadershipIntent intent) {
    topology.intents().add(intent);
    failover.onLeadershipIntent(intent);
  }

  private void onProgress(Progress progress) {
    tracker.onApplied(progress.getNodeId(), progress.getAppliedIndex());
    lagMonitor.onProgress(progress);
    consistencyChecker.onProgress(progress);
  }

  private void onReplicaStatuses(io.quorate.proto.internal.v1.Replicas message) {
    replicas.onBroadcast(message.getReplicasList());
    consistencyChecker.onLeaderResult(message.getConsistency());
    if (replicas.self().filter(self -> self.getLagMs() != 0).isPresent()) {
      progress.requestResend();
    }
  }

  // ---- consistency checks and resync ----

  /**
   * Proposes a digest mark, at which every member records its state digest. The future completes
   * with the index of the entry.
   */
  private CompletableFuture<Long> proposeDigestMark() {
    return proposer
        .propose(new Command.DigestMark(), Deadline.after(PROPOSAL_TIMEOUT))
        .thenApply(Proposer.ProposalResult::entryIndex);
  }

  private CompletableFuture<CompareReply> compare(String member, CompareRequest step) {
    return member.equals(replicator.self())
        ? scrubSnapshot.handle(step)
        : peerConnections
            .request(
                member,
                PeerFrame.newBuilder().setCompare(step).build(),
                Deadline.after(COMPARE_TIMEOUT))
            .thenApply(PeerFrame::getCompareReply);
  }

  /** Returns whether the consistency check has found the leader's data to be wrong. */
  public boolean isLeaderWrong() {
    return consistencyChecker.isLeaderWrong();
  }

  /**
   * Downloads a checkpoint from another member. The checkpoint replaces this node's data the next
   * time the group is opened. Blocks; the node keeps serving its existing data in the meantime.
   *
   * @param source the member's gRPC address, as host:port
   */
  public void copyFrom(String source) throws IOException, InterruptedException {
    StagedCheckpoint fetched;
    try {
      fetched = fetcher.fetch(List.of(source), replicator.groupId(), 0).get();
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
    if (isLeader()) { // the copy lacks writes acknowledged since
      CheckpointInstaller.delete(fetched);
      throw new IOException("this node has become the leader and keeps its data");
    }
    long copied = fetched.manifest().position().index();
    if (copied < replicator.log().startIndex() - 1) {
      CheckpointInstaller.delete(fetched);
      throw new IOException(
          "the log no longer reaches back to the copy because of heavy writes during the resync;"
              + " retry when the write load is lower");
    }
    recovery.markUnusable(
        "the replacement of this node's data has not finished. "
            + DivisionSupervisor.RESYNC_ADVICE);
  }

  /**
   * Halts this node because its data is wrong, after transferring leadership if it is the leader.
   * Returns false without halting if the transfer fails.
   */
  private boolean haltForWrongData(String reason) {
    if (!topology
        .leadershipTransfer()
        .tryStepDown("differs", config.election().transferTimeout())) {
      return false;
    }
    state.halt(reason + ". " + DivisionSupervisor.RESYNC_ADVICE);
    return true;
  }

  // ---- checkpoints and retirement ----

  /**
   * Returns the source of checkpoints for members that need entries which the log no longer has.
   */
  CheckpointServer.Origin checkpoints() {
    return checkpoints;
  }

  /** Permanently stops serving the local state. Later requests fail with the given reason. */
  public void retire(String reason) {
    state.retire(reason);
  }

  // ---- status ----

  /** Returns whether this node is a witness, which stores the log but no data. */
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
    return supervisor.unrecoverableReason();
  }

  public Optional<String> notReadyReason() {
    return health.notReadyReason();
  }

  public Optional<String> notWritableReason() {
    return health.notWritableReason();
  }

  /** Returns whether the group has a known leader and at least one member besides this node. */
  public boolean hasLeaderAndPeers() {
    return !replicator.leadership().leader().isEmpty()
        && replicator.membership().peers().size() > 1;
  }

  /** Returns this node's current role, as far as it matters to the operator's hooks. */
  public LeadershipHooks.Observation observeRole() {
    return state.haltReason() != null
        ? LeadershipHooks.Observation.DEMOTED
        : LeadershipHooks.Observation.of(
            replicator, inSyncSet.hasPrimary(), inSyncSet.obstacle().isEmpty());
  }

  public boolean isLeader() {
    return replicator.leadership().isLeader();
  }

  /** Returns the group specification with the current members. */
  public GroupSpec spec() {
    return replicator.origin().with(replicator.membership());
  }

  /**
   * Returns this node's log position, in-sync sets and eligibility, as needed to plan a promotion.
   */
  public PromotionParticipant.ParticipantState standing() throws IOException {
    memberCache.refresh();
    // Read the applied position before the log end, so that it is never beyond that end. A replica
    // may not have applied all committed entries yet.
    TermIndex applied = state.applied();
    TermIndex highWatermark = isLeader() ? applied : replicator.log().committed();
    TermIndex end = replicator.log().end();
    List<ReplicaSet> logged =
        replicator.log().replicas(replicator.replicas(), applied.index(), highWatermark.index());
    Membership membership = replicator.membership();
    List<Set<String>> voters =
        Stream.of(membership.previousVoters(), membership.voters())
            .filter(voterSet -> !voterSet.isEmpty())
            .toList();
    return new PromotionParticipant.ParticipantState(
        spec(),
        end,
        highWatermark,
        Quorums.inDoubt(replicator.origin(), end, highWatermark, logged, voters),
        replicator.leadership().ready() && leaderWriteRejection().isEmpty(),
        Optional.of(WITNESS_INELIGIBLE_REASON)
            .filter(_ -> witness)
            .or(replicator::fenceReason)
            .or(() -> Optional.ofNullable(state.haltReason()))
            .or(
                () ->
                    diskIsFull.getAsBoolean() ? Optional.of("its disk is full") : Optional.empty())
            .orElse(""),
        memberCache.witnesses(),
        versions.usable());
  }

  /** Passes the log entries after the given index to the consumer, in order. */
  public void entriesAfter(long index, Consumer<Entry> consumer) throws IOException {
    replicator.log().entriesAfter(index, (entry, _) -> consumer.accept(entry));
  }

  /**
   * Stops accepting writes if this node is the leader, then waits until the given replica has the
   * entire log or the timeout expires.
   */
  public void yieldTo(String replica, Duration timeout) {
    if (!isLeader()) {
      return;
    }
    replicator.blockLocalAppends();
    Deadline deadline = Deadline.after(timeout);
    while (!deadline.isPast() && !isCaughtUp(replica, replicator.log().end().index())) {
      try {
        Thread.sleep(1);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /**
   * Returns whether the replica has stored, and this node has applied, all entries up to index
   * {@code end}.
   */
  private boolean isCaughtUp(String replica, long end) {
    return (replica.equals(replicator.self()) || replicator.matchIndex(replica) >= end)
        && state.applied().index() >= end;
  }

  /**
   * Seals the running group for a promotion. Returns false if the group must be closed instead; see
   * {@link PromotionParticipant#seal}.
   */
  public boolean seal() {
    return replicator.hasPrimary() && replicator.seal();
  }

  /**
   * Returns whether a leader is known or this node can wait for one because it has already applied
   * an entry of the current epoch. See {@link PromotionParticipant#hasLeader}.
   */
  public boolean hasLeader() {
    // A voter with a damaged log cannot campaign, so it tries a promotion without loss instead.
    boolean blocked =
        replicator.logDamage().isPresent()
            && replicator.membership().voters().contains(replicator.self());
    return !replicator.leadership().leader().isEmpty()
        || (!blocked && TermHistory.epochOf(state.applied().term()) == replicator.epoch());
  }

  public boolean isInEpoch(GroupSpec epoch) {
    return replicator.origin().epochId().equals(epoch.epochId());
  }

  /** Returns whether the running group can enter the given epoch without being reopened. */
  public boolean canContinueIn(GroupSpec next) {
    return replicator.canContinueIn(next);
  }

  /**
   * Enters a later epoch without reopening the group. {@link #canContinueIn} must have returned
   * true for that epoch.
   */
  public void continueIn(GroupSpec next) throws IOException {
    consistencyChecker.reset();
    replicator.continueIn(next);
  }

  /**
   * Transfers leadership to another voter before shutdown. Does nothing if this node is not the
   * leader or is the only voter.
   */
  public void transferLeadership(Duration timeout) {
    if (isLeader() && replicator.membership().allVoters().count() > 1) {
      if (topology.leadershipTransfer().tryStepDown("stop", timeout)) {
        LOG.info("transferred leadership");
      } else {
        SelfFencing.resign(replicator, this::announce, "stop", "shutting down");
        LOG.info("leadership transfer timed out; the other members will hold an election");
      }
    }
  }

  @Override
  public void close() {
    resources.close();
  }
}
