package io.quorate.server.node.group;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.quorate.command.Entry;
import io.quorate.command.TermIndex;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.cluster.LogEntryVersions;
import io.quorate.server.cluster.MemberCache;
import io.quorate.server.cluster.failover.FastFailover;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.config.ReplicationSettings;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.config.TuningConstants;
import io.quorate.server.metrics.Metrics;
import io.quorate.server.peer.GrpcPeerStatusClient;
import io.quorate.server.peer.PeerConnectionListener;
import io.quorate.server.peer.PeerConnectionManager;
import io.quorate.server.peer.PeerRequestDispatcher;
import io.quorate.server.peer.SnapshotClient;
import io.quorate.server.peer.SnapshotRequester;
import io.quorate.server.raft.AutoFailoverCommitPolicy;
import io.quorate.server.raft.CommitPolicySelector;
import io.quorate.server.raft.ElectionPriority;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.Leadership;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.Replicator;
import io.quorate.server.raft.SuccessorRank;
import io.quorate.server.ratis.PeerAddressRegistry;
import io.quorate.server.ratis.RaftMemberSupervisor;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.request.write.EarlyAckPolicy;
import io.quorate.server.request.write.LargeWriteLimiter;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.request.write.ReplicaPacer;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.shipping.RetentionHolds;
import io.quorate.server.storage.datadir.GroupDirectory;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.server.storage.state.LocalState;
import io.quorate.server.storage.state.StateMachineResources;
import io.quorate.session.SessionCapacity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * The replicated state machine of a group: the local state, the Raft member, the peer connections
 * and the proposer. The other parts of a {@link Group} are built on these components, and register
 * their metrics, status fields and peer handlers here while the group is being constructed.
 */
final class GroupCoreComponents implements Proposer.Source {
  static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);

  final NodeContext node;
  final NodeConfig config;
  final GroupDirectory directory;

  /**
   * The resources that the group's components have opened or started. They are closed in reverse
   * order.
   */
  final CloseableStack resources;

  /** Whether this node is a witness, which stores the log but no data. */
  final boolean witness;

  final Metrics metrics;
  final LocalState state;
  final SnapshotFetcher fetcher;
  final ReplicationTracker tracker;
  final PeerAddressRegistry registry;
  final MemberCache memberCache;
  final StateMachineRecovery recovery;
  final Ticker ticker;
  final RatisGroup replicator;
  final RaftMemberSupervisor supervisor;
  final PeerConnectionManager peerConnections;
  final PeerRequestDispatcher dispatcher;
  final FastFailover failover;
  final LogEntryVersions versions;
  final Proposer proposer;

  /** The log entries that mirrors and the archive still need. */
  final RetentionHolds holds = new RetentionHolds(System::nanoTime);

  /**
   * The callbacks through which the group's components add their fields to this node's status. They
   * run in order.
   */
  final List<Consumer<NodeStatus.Builder>> statusFields = new ArrayList<>();

  /** See {@link SuccessorRank#recentStartMs}. */
  final LongSupplier recentStartMs = SuccessorRank.startingNow();

  private final long discardedRevision;
  private volatile Runnable emptyStateListener = () -> {};
  private volatile LongSupplier majoritySpace = () -> Long.MAX_VALUE;

  GroupCoreComponents(NodeContext node, GroupSpec group, CloseableStack resources)
      throws IOException {
    this.node = node;
    this.config = node.config();
    this.directory = node.directory().groupDirectory(group.groupId());
    this.resources = resources;
    String nodeId = node.directory().nodeId();
    this.metrics =
        resources.add(new Metrics(config.cluster(), node.profile().name(), nodeId, node.process()));
    this.state = new LocalState(newSingleThreadExecutor("quorate-apply-notifier"));
    state.observeWith(engine -> node.policies().onApplied(engine.applied(), engine.authPolicy()));
    this.witness = directory.isWitness(config.get(NodeSettings.ROLE) == IntendedRole.WITNESS);
    SnapshotClient client =
        new SnapshotClient(node.members(), SnapshotRequester.member(nodeId, witness));
    this.fetcher =
        resources.add(
            new SnapshotFetcher(
                directory.root(), client, node.transfer(), node.snapshotsReceived()));
    this.tracker = new ReplicationTracker(newSingleThreadExecutor("quorate-write-concern"));
    this.registry =
        new PeerAddressRegistry(group.peers().stream().map(GroupSpec.Member::address).toList());
    registry.onAnnouncement(node.profile().address(nodeId));
    this.memberCache = new MemberCache(state, registry);
    this.recovery =
        resources.add(StateMachineRecovery.prepare(config, node.directory(), group, fetcher));
    recovery.unusableReason().ifPresent(state::halt);
    state.recordHaltsWith(recovery::recordHalt);
    this.ticker = node.ticker();
    this.replicator =
        new RatisGroup(
            node.ratis(),
            RaftSettingsFactory.config(config, node.directory().groups()),
            group,
            new StateMachineResources(state, this::openState, recovery, witness),
            tracker,
            registry,
            ticker);
    resources.add(replicator);
    if (node.directory().isResuming(group)) {
      replicator.requireConfirmation();
    }
    DiskSpaceMonitor disk = node.disk();
    this.supervisor =
        resources.add(new RaftMemberSupervisor(replicator, state, disk::hasReserve, disk::release));
    this.peerConnections =
        resources.add(
            new PeerConnectionManager(
                replicator,
                Dialer.of(node.security(), config),
                ticker,
                config.get(ReplicationSettings.RECONNECT_DELAY),
                LoggerFactory.getLogger(PeerConnectionManager.class)));
    peerConnections.addListener(
        new PeerConnectionListener() {
          @Override
          public void onPeerUp(String peer, boolean restarted) {}

          @Override
          public void onPeerDown(String peer) {
            if (peer.equals(replicator.leadership().leader())) {
              replicator.expectElection();
            }
          }
        });
    this.dispatcher = new PeerRequestDispatcher(replicator, () -> state.haltReason() == null);
    replicator.useCommitPolicy(
        new CommitPolicySelector(
            replicator,
            config,
            new AutoFailoverCommitPolicy.Peers(
                memberCache::isWitness,
                memberCache::hasData,
                memberCache::isIntendedVoter,
                peerConnections::isUp)));
    this.failover =
        resources.add(
            new FastFailover(
                replicator,
                replicator.electionControl(),
                peerConnections,
                node.security().resolver(),
                config.get(ElectionSettings.FAST_FAILOVER),
                this::successorRank,
                LoggerFactory.getLogger(FastFailover.class)));
    this.versions =
        new LogEntryVersions(Entry.VERSION, () -> state.query(Engine::entryVersion).orElse(1));
    this.discardedRevision = directory.discardedRevision();
    this.proposer = resources.add(newProposer());

    metrics.raft(replicator, state);
    metrics.leadership(replicator, this::hasLeader);
    if (config.get(EtcdSettings.ENABLED)) {
      metrics.etcd(this::hasLeader, state);
    }
    metrics.selfCheckFailures(replicator.selfCheck()::failureCount);
    metrics.witness(witness);
    metrics.replication().peerConnections(replicator, peerConnections::roundTrip);
  }

  private ExecutorService newSingleThreadExecutor(String name) {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(NodeThreads.platform().name(name).factory());
    resources.add(thread::shutdown);
    return thread;
  }

  private SuccessorRank successorRank() {
    return new SuccessorRank(
        replicator.self(),
        witness ? ElectionPriority.WITNESS : config.get(ElectionSettings.PRIORITY),
        replicator.log().end().index() - state.applied().index() > SuccessorRank.BACKLOG_ENTRIES,
        recentStartMs.getAsLong());
  }

  private Proposer newProposer() {
    return new Proposer(
        replicator,
        new Proposer.Bounds(
            config.get(RequestSettings.MAX_QUEUE_OPERATIONS),
            config.get(RequestSettings.MAX_QUEUE_BYTES),
            config.get(ReplicationSettings.BATCH_SIZE),
            TuningConstants.ENTRY_BYTES,
            TuningConstants.ENTRIES_IN_FLIGHT),
        this,
        System::nanoTime,
        metrics::entryProposed,
        ticker,
        new EarlyAckPolicy(
            () -> replicator.commitPolicy().acknowledgesEarly(),
            (session, timeMs) ->
                state
                    .query(engine -> engine.sessionCapacity(session, timeMs))
                    .orElse(SessionCapacity.NONE)),
        ReplicaPacer.of(replicator),
        new LargeWriteLimiter(
            () -> Math.min(node.disk().usage().bytesAboveReserve(), majoritySpace.getAsLong()),
            () ->
                isLeader()
                    && state
                        .query(Engine::settings)
                        .filter(it -> it.etcdApi() && it.recordsPrevious())
                        .isPresent(),
            System::nanoTime));
  }

  @Override
  public int entryVersion() {
    return versions.usable();
  }

  @Override
  public long appliedTimeMs() {
    return state.query(Engine::timeMs).orElse(0L);
  }

  @Override
  public long revisionBase(long term, long wallMs) {
    return state.query(engine -> engine.revisionBase(term, wallMs, discardedRevision)).orElse(0L);
  }

  private Engine openState() {
    Engine engine = recovery.takeEngine();
    if (engine.applied().equals(TermIndex.NONE) || node.policies().isCatchingUp()) {
      emptyStateListener.run();
    }
    return engine;
  }

  /**
   * Sets the listener that runs whenever the state machine is opened and contains no data, or has
   * not caught up with the leader since it was empty.
   */
  void onEmptyState(Runnable listener) {
    emptyStateListener = listener;
  }

  /**
   * Returns the sequence number of the last applied operation, or 0 while the state machine is
   * closed.
   */
  long operations() {
    return state.query(Engine::operations).orElse(0L);
  }

  /** Returns whether this node has {@code auth.required}, but the policy is not enabled yet. */
  boolean isAccessControlPending() {
    return config.get(SecuritySettings.AUTH_REQUIRED)
        && !state.query(engine -> engine.authPolicy().getEnabled()).orElse(true);
  }

  /** Requests the status of another member. The result is empty if the request fails. */
  CompletableFuture<Optional<NodeStatus>> statusOf(String peer) {
    return new GrpcPeerStatusClient(peerConnections)
        .fetchStatus(peer, STATUS_TIMEOUT)
        .thenApply(Optional::of)
        .exceptionally(_ -> Optional.empty());
  }

  /** Sets the source of the space above the reserve that a majority of the voters has. */
  void measureMajoritySpaceWith(LongSupplier bytes) {
    majoritySpace = bytes;
  }

  /** Returns the local disk's state, with {@code LOW} for {@code OK} if a majority lacks space. */
  DiskSpace clusterSpace() {
    DiskSpace local = node.disk().space();
    return local == DiskSpace.OK && majoritySpace.getAsLong() < 0 ? DiskSpace.LOW : local;
  }

  boolean isDiskFull() {
    return node.disk().space() == DiskSpace.FULL;
  }

  /**
   * Returns whether this node is a ready leader or has recently heard from one. Knowing the
   * leader's name is not enough, because a replica remembers its primary after that has failed.
   */
  boolean hasLeader() {
    Leadership leadership = replicator.leadership();
    Duration timeout = replicator.unresponsiveAfter(Replicator.CONTACT_TIMEOUT).multipliedBy(2);
    return leadership.ready()
        || (leadership.isFollowing()
            && replicator.sinceLeaderContact().filter(it -> it.compareTo(timeout) < 0).isPresent());
  }

  boolean isLeader() {
    return replicator.leadership().isLeader();
  }

  /**
   * Stops serving this node's data because it is damaged, and advises the operator to replace it
   * with another member's copy (a resync).
   */
  void halt(String reason) {
    state.halt(reason + ". " + RaftMemberSupervisor.RESYNC_ADVICE);
  }

  /** Runs work periodically on the ticker thread until the group is closed. It must not block. */
  void every(Duration interval, BackgroundTask.Work work) {
    resources.add(ticker.newTask(work).every(interval));
  }

  /**
   * Runs work that may block on its own thread, whenever a periodic check finds that the condition
   * holds. The condition must not block.
   */
  @CanIgnoreReturnValue
  BackgroundTask when(
      Duration interval, BooleanSupplier condition, String threadName, BackgroundTask.Work work) {
    return resources.add(
        ticker.wakeWhen(interval, condition, new BackgroundTask(threadName, work)));
  }
}
