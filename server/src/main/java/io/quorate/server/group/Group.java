package io.quorate.server.group;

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
import io.quorate.server.ailment.Ailments;
import io.quorate.server.ailment.DiskStalls;
import io.quorate.server.ailment.PauseMonitor;
import io.quorate.server.api.Call;
import io.quorate.server.api.ClusterCalls;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvPorts;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.TopologySource;
import io.quorate.server.config.Intended;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.Tuning;
import io.quorate.server.consensus.GroupSpec;
import io.quorate.server.consensus.Holding;
import io.quorate.server.consensus.LeaderWatch;
import io.quorate.server.consensus.Membership;
import io.quorate.server.consensus.ReplicationTracker;
import io.quorate.server.consensus.Succession;
import io.quorate.server.consensus.UnreachablePrimary;
import io.quorate.server.copies.DigestWatch;
import io.quorate.server.copies.HeldCopy;
import io.quorate.server.copies.Scrub;
import io.quorate.server.disk.DiskGuard;
import io.quorate.server.disk.DiskSpace;
import io.quorate.server.disk.DiskWatchdog;
import io.quorate.server.failover.FastFailover;
import io.quorate.server.link.CheckpointClient;
import io.quorate.server.link.LinkAnswers;
import io.quorate.server.link.LinkException;
import io.quorate.server.link.LinkHandler;
import io.quorate.server.link.PeerLinks;
import io.quorate.server.link.RemoteClusterClient;
import io.quorate.server.metrics.Metrics;
import io.quorate.server.ratis.DivisionKeeper;
import io.quorate.server.ratis.LogPurger;
import io.quorate.server.ratis.NodeRegistry;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.ratis.log.LocalLog;
import io.quorate.server.ratis.log.LogRetention;
import io.quorate.server.ratis.log.SurplusOperations;
import io.quorate.server.read.PinBounds;
import io.quorate.server.read.ReadIndex;
import io.quorate.server.read.Reader;
import io.quorate.server.read.WitnessReads;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.Futures;
import io.quorate.server.search.SearchIndexes;
import io.quorate.server.state.LocalCopy;
import io.quorate.server.state.LocalState;
import io.quorate.server.state.StateFlusher;
import io.quorate.server.takeover.Place;
import io.quorate.server.threads.BlockingTasks;
import io.quorate.server.threads.NodeThreads;
import io.quorate.server.threads.Periodic;
import io.quorate.server.threads.Resources;
import io.quorate.server.threads.Ticker;
import io.quorate.server.topology.EntryVersions;
import io.quorate.server.topology.NodeProfile;
import io.quorate.server.topology.Proposals;
import io.quorate.server.topology.ReplicaRegistry;
import io.quorate.server.topology.identity.DataDirectory;
import io.quorate.server.topology.leadership.LeadershipHooks;
import io.quorate.server.topology.leadership.Report;
import io.quorate.server.topology.membership.JoinService;
import io.quorate.server.topology.operation.Topology;
import io.quorate.server.topology.status.FullDisks;
import io.quorate.server.transfer.CheckpointFetcher;
import io.quorate.server.transfer.CheckpointInstaller;
import io.quorate.server.transfer.CheckpointServer;
import io.quorate.server.transfer.Staged;
import io.quorate.server.write.Concerns;
import io.quorate.server.write.Forecast;
import io.quorate.server.write.Forwarder;
import io.quorate.server.write.Proposer;
import io.quorate.server.write.Refusal;
import io.quorate.server.write.WriteChecks;
import io.quorate.server.write.WriteReplies;
import io.quorate.server.write.WriteService;
import io.quorate.session.SessionRoom;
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
  private final StateOpening opening;
  private final RatisGroup replicator;
  private final DivisionKeeper keeper;
  private final Ticker ticker;
  private final PeerLinks links;
  private final FastFailover failover;
  private final EntryVersions versions;
  private final Proposer proposer;
  private final ReplicaKeeper membersToHold;
  private final AutoFailoverMode autoFailover;
  private final SettingWarnings settingWarnings;
  private final WriteService writes;
  private final ReadIndex readIndex;
  private final Reader reader;
  private final DiskStalls stalls = new DiskStalls();
  private final HistorySignals signals;
  private final VotersTestimonies testimonies;
  private final Topology topology;
  private final ReplicationTracker tracker;
  private final CommonLog commonLog;
  private final LocalLog log;
  private final LongSupplier spareBytes;
  private final FullDisks fullDisks;
  private final MemberDetails details;
  private final MemberHealth health;
  private final Replicas replicas;
  private final ReplicaWatch replicaWatch;
  private final NodeRegistry registry;
  private final Metrics metrics;
  private final LinkHandler answers;
  private final ProgressReport progress;
  private final DigestWatch digests;
  private final HeldCopy copy;
  private final Scrub scrub;
  private final CheckpointServer.Origin checkpoints;

  private final Roster roster;

  /** This node keeps the log and no data. */
  private final boolean witness;

  private final BooleanSupplier diskIsFull;

  /**
   * Opens its state; takes no part in the group before {@link #start}.
   *
   * @param resources takes what is opened, also when this fails half-way
   */
  Group(NodeParts node, GroupSpec group, Resources resources) throws IOException {
    this.resources = resources;
    this.config = node.config();
    NodeProfile profile = node.profile();
    DataDirectory directory = node.directory();
    DiskGuard disk = node.disk();
    this.metrics = resources.add(new Metrics(config.cluster(), profile.name(), directory.nodeId()));
    this.state = new LocalState(thread("quorate-applied"));
    boolean intended = config.node().intended() == Intended.WITNESS;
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
    this.roster = new Roster(state, registry);
    this.opening = resources.add(StateOpening.prepare(config, directory, group, fetcher));
    opening.condemned().ifPresent(state::halt);
    state.recordHaltsWith(opening::recordHalt);
    this.ticker = resources.add(new Ticker());
    this.replicator =
        new RatisGroup(
            node.ratis(),
            RaftSettingsOf.config(config, directory.groups()),
            group,
            new LocalCopy(state, () -> opened(opening.get()), opening, witness),
            tracker,
            registry::peers,
            ticker);
    resources.add(replicator);
    if (directory.isResuming(group)) {
      replicator.requireConfirmation();
    }
    this.diskIsFull = () -> disk.space() == DiskSpace.FULL;
    this.spareBytes = disk::spareBytes;
    this.fullDisks = new FullDisks(replicator, disk::space, this::clusterStatus);
    this.keeper =
        resources.add(new DivisionKeeper(replicator, state, disk::hasReserve, disk::release));
    this.links =
        resources.add(
            new PeerLinks(
                replicator,
                Dialer.plaintext(),
                ticker,
                config.replication().reconnectDelay(),
                LoggerFactory.getLogger(PeerLinks.class)));
    this.autoFailover = new AutoFailoverMode(replicator, links, roster, config.replication());
    replicator.require(autoFailover);
    this.commonLog =
        new CommonLog(replicator, replicator.log()::commonMatchIndex, links, System::nanoTime);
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
    ReplicaRules rules = ReplicaRules.of(config.replication());
    this.replicaWatch =
        new ReplicaWatch(
            replicator,
            rules,
            new ReplicaWatch.Front(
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
                witness ? Succession.WITNESS : config.election().succession(),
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
                new Forecast(
                    autoFailover::answersTentatively,
                    (session, timeMs) ->
                        state
                            .ask(engine -> engine.sessionRoom(session, timeMs))
                            .orElse(SessionRoom.NONE))));
    this.digests =
        resources.add(
            new DigestWatch(
                replicator,
                state,
                this::logMark,
                this::giveUp,
                config.replication().compareInterval(),
                System::nanoTime));
    this.copy = resources.add(new HeldCopy(state, this::giveUp));
    this.scrub =
        resources.add(
            new Scrub(
                replicator,
                state,
                this::compare,
                this::logMark,
                digests,
                config.scrub().interval(),
                copy,
                roster::isWitness));
    this.replicas =
        new Replicas(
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
            new ReplicaKeeper(
                replicator,
                config.replication(),
                versions::usable,
                proposer,
                state,
                Futures.VIRTUAL_THREADS));
    this.settingWarnings =
        new SettingWarnings(
            config, replicator, witness, this::replicationRule, () -> state.ask(Engine::settings));
    LeaderWatch watch = new LeaderWatch(replicator);
    this.writes =
        new WriteService(
            replicator,
            proposer,
            new Concerns(
                replicator,
                tracker,
                id -> replicator.replicas().isEmpty() && roster.isToVote(id),
                roster::isWitness,
                autoFailover),
            new Forwarder(
                replicator,
                links,
                watch,
                () -> replicator.replicas().isPresent() && !config.replication().forwardWrites(),
                () -> UnreachablePrimary.check(replicator, links::isBroken)),
            new WriteChecks(config.limits().valueBytes()),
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
            new Reader(
                replicator,
                state,
                links,
                readIndex,
                watch,
                profile.name(),
                new PinBounds(config.reads().maxPinnedPages(), config.reads().pinnedRest()),
                damage -> state.halt(corrupt(damage)),
                Futures.VIRTUAL_THREADS));
    this.signals =
        new HistorySignals(
            replicator,
            new Ailments(
                resources.add(new PauseMonitor(config.raft().electionTimeoutMin().dividedBy(2))),
                stalls),
            config.raft().electionTimeoutMax().multipliedBy(2));
    this.testimonies =
        new VotersTestimonies(
            replicator, failover, links, resources.add(new BlockingTasks("quorate-election-")));
    this.topology =
        new Topology(
            profile,
            directory,
            node.hello(),
            new Topology.Ports(
                replicator,
                membersToHold::hasPrimary,
                state,
                new ReplicaRegistry(state::view),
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
        new ProgressReport(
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
            new LinkHandler(
                replicator,
                new LinkAnswers(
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
    OfferedState offered = new OfferedState(state, indexes, witness);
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

  private void bindMetrics(NodeParts node) {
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
  private Optional<Refusal> refusal() {
    return autoFailover
        .obstacle()
        .map(why -> new Refusal(ErrorCode.UNAVAILABLE, why, false))
        .or(this::leaderRefusal);
  }

  /** Ignores the sync quorum: an elected leader that lacks it needs no recovery. */
  private Optional<Refusal> leaderRefusal() {
    return membersToHold
        .obstacle()
        .map(why -> new Refusal(ErrorCode.UNAVAILABLE, why, false))
        .or(() -> fullDisks.refusal().map(why -> new Refusal(ErrorCode.DISK_FULL, why, true)));
  }

  private static String corrupt(io.quorate.store.CorruptStateException damage) {
    return damage.getMessage() + ". " + DivisionKeeper.RESYNC;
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
    Report report =
        new Report(
            replicator,
            signals,
            topology.elections(),
            () -> replicator.fencedBecause().isEmpty(),
            this::report,
            System::nanoTime);
    resources.add(new Periodic("quorate-report", REPORT_INTERVAL, report::look));
    resources.add(
        new StateFlusher(
            state, config.state().flushBytes(), config.state().flushInterval(), spareBytes));
    resources.add(ticker.each(commonLog));
    resources.add(ticker.each(reader::catchUp));
    SurplusOperations surplus =
        new SurplusOperations(
            config.replication().logSize(), () -> state.applied().index(), this::operations);
    resources.add(
        new LogPurger(
            replicator, state, PURGE_INTERVAL, durable -> log.purgeable(durable, surplus.upTo())));
    resources.add(ticker.each(progress));
    resources.add(ticker.each(replicas));
    resources.add(
        ticker.each(new ProgressWish(replicator, tracker::awaitsApplied, links, System::nanoTime)));
    Periodic registered =
        resources.add(new Periodic("quorate-registry", REGISTRY_INTERVAL, roster::refresh));
    replicator.onLeadershipChange(registered::wake);
    if (witness) {
      resources.add(new LeadingWitness(replicator, roster::isWitness, this::announce));
    }
    resources.add(new Expirer(replicator, state, proposer, proposer::clusterTimeMs));
    resources.add(new Nudge(replicator, proposer));
    digests.start();
    resources.add(ticker.each(copy));
    Command.Configure settings = SettingsKeeper.of(config);
    resources.add(
        new SettingsKeeper(
            replicator,
            state,
            proposer,
            () ->
                fullDisks.refusal().isEmpty()
                    ? settings
                    : SettingsKeeper.withoutChanges(settings)));
    resources.add(
        new Periodic(
            "quorate-setting-warnings", SettingWarnings.LOG_INTERVAL, settingWarnings::logChanges));
    resources.add(new Periodic("quorate-full-disks", FULL_DISKS_INTERVAL, fullDisks::look));
  }

  // ---- what it offers ----

  /** What clients' calls on keys come to. */
  public KvPorts kv() {
    return new KvPorts(writes, witness ? new WitnessReads(replicator) : reader);
  }

  /** The same, counted and timed. */
  public KvPorts metered(KvPorts ports) {
    return new KvPorts(metrics.metered(ports.writes()), metrics.metered(ports.reads()));
  }

  public TopologySource topology() {
    return new TopologyOfCluster(
        replicator, replicas, config.node().region(), config.reads().weight());
  }

  public ClusterCalls calls() {
    return topology.calls();
  }

  /** For other nodes of the group. */
  public LinkHandler links() {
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
        .status(StatusRequest.getDefaultInstance(), Call.own(Duration.ofMillis(500)))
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
                    failure.getCause() instanceof LinkException link && link.isStranger()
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

  /** See {@link DigestWatch#isLeaderWrong}. */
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
    Staged fetched;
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
        "its data is being replaced, which has not come to its end. " + DivisionKeeper.RESYNC);
  }

  /** See {@link DigestWatch}. */
  private boolean giveUp(String why) {
    if (!topology.handover().run("differs", config.election().handoverTimeout())) {
      return false;
    }
    state.halt(why + ". " + DivisionKeeper.RESYNC);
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
  public Place.Standing standing() throws IOException {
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
    return new Place.Standing(
        spec(),
        end,
        held,
        Holding.inDoubt(replicator.origin(), end, held, logged, voters),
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

  /** See {@link Place#entriesAfter}. */
  public void entriesAfter(long index, Consumer<Entry> taker) throws IOException {
    replicator.log().entriesAfter(index, (entry, _) -> taker.accept(entry));
  }

  /** See {@link Place#yieldTo}. */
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

  /** See {@link Place#seal}; false = the group must be closed for it. */
  public boolean seal() {
    return replicator.hasPrimary() && replicator.seal();
  }

  /** See {@link Place#hasLeader}. */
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

  /** See {@link Place#canGoOn}. */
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
