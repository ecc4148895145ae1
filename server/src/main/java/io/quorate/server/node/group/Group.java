package io.quorate.server.node.group;

import io.quorate.command.Command;
import io.quorate.document.Alias;
import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.Principal;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.TopologySource;
import io.quorate.server.backup.archive.ArchiveSource;
import io.quorate.server.cluster.election.LeadershipHooks;
import io.quorate.server.cluster.election.WitnessLeadershipTransfer;
import io.quorate.server.cluster.membership.JoinService;
import io.quorate.server.cluster.settings.OverriddenSettingWarnings;
import io.quorate.server.cluster.settings.SettingsPublisher;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.config.SharedSettings;
import io.quorate.server.config.WatchSettings;
import io.quorate.server.etcd.EtcdMember;
import io.quorate.server.health.MemberHealth;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.peer.PeerRequestDispatcher;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.MajorityCommitPolicy;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.ratis.RatisGroup;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.request.write.ExpiryProposer;
import io.quorate.server.request.write.KeyExpiryProposer;
import io.quorate.server.request.write.NoOpProposer;
import io.quorate.server.request.write.Proposer;
import io.quorate.server.rpc.NativeTransport;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.server.storage.state.StateCompactor;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One replication group on this node. This class creates the group's parts in dependency order,
 * starts their background tasks in {@link #start}, and closes everything in reverse order.
 *
 * <p>A group opens no client port itself. It serves clients through {@link #kv} and {@link #admin},
 * and other nodes through {@link #peerDispatcher} and {@link #joinService}.
 */
public final class Group implements AutoCloseable {
  private static final Duration CATCH_UP_RETRY_INTERVAL = Duration.ofMillis(100);
  private static final Duration LEADER_AUTH_INTERVAL = Duration.ofMillis(200);
  private static final Duration FULL_DISKS_INTERVAL = Duration.ofMillis(200);

  final GroupCoreComponents core;
  final RequestPipeline requests;
  final GroupStorage storage;

  private final LeaderStepDownHandler leadership;
  private final ConsistencyChecks checks;
  private final ReplicationMonitor monitor;
  private final ClusterManager cluster;
  private final GroupShipping shipping;
  private final GroupArchiveSource archive;
  private final GroupHealth health;
  private final OverriddenSettingWarnings settingWarnings;

  /**
   * Opens the local state. The node does not participate in the group until {@link #start} is
   * called.
   *
   * @param resources takes ownership of everything opened here, even if the constructor fails
   *     partway
   */
  Group(NodeContext node, GroupSpec group, CloseableStack resources) throws IOException {
    this.core = new GroupCoreComponents(node, group, resources);
    this.leadership = new LeaderStepDownHandler(core);
    this.checks = new ConsistencyChecks(core, leadership);
    this.monitor = new ReplicationMonitor(core, checks);
    this.requests = new RequestPipeline(core, monitor.lagMonitor);
    this.storage = new GroupStorage(core, requests.indexes);
    this.health = new GroupHealth(core, requests, leadership);
    this.cluster =
        resources.add(
            new ClusterManager(
                core, leadership, requests, checks, health, () -> topology().current()));
    this.archive = new GroupArchiveSource(core, requests.reader);
    this.shipping =
        new GroupShipping(
            core,
            requests.reader,
            cluster.admin.cluster().status(),
            monitor.replicas,
            health.member);
    this.settingWarnings =
        new OverriddenSettingWarnings(
            core.config, core.replicator, core.witness, requests::writeQuorumStatus);
    List<String> shared = SharedSettings.of(core.config, core.witness);
    core.statusFields.add(status -> {
      status.setSettings(node.settings().get().toBuilder().addAllShared(shared));
      status.addAllSettingWarnings(settingWarnings.current());
      node.security().mirrorCertificateWarning().ifPresent(status::addSettingWarnings);
      node.security()
          .nodeNames()
          .distinct()
          .filter(node.authorizer()::hasUser)
          .map(name ->
              "user "
                  + name
                  + " has the name of a node, so its certificate may act as that node;"
                  + " replace it with a user of another name")
          .forEach(status::addSettingWarnings);
      NativeTransport.warning().ifPresent(status::addSettingWarnings);
      status.addAllSettingWarnings(node.security().warnings(Instant.now()));
      status.setSecurity(node.security().status().setAuthEnforced(node.authorizer().isEnforced()));
      node.backups().status().ifPresent(status::setBackup);
    });
    core.metrics.backups().schedule(node.backups()::status);
    core.metrics.accessControl(node.authorizer().denials(), node.authorizer().audit()::dropped);
    // Add the peer request dispatcher last, so that it is closed before the components that handle
    // its requests.
    resources.add(core.dispatcher);
  }

  /**
   * Starts the local Raft member and the background tasks. Blocks while the state machine's data is
   * being opened.
   */
  void start() throws IOException {
    core.replicator.start();
    cluster.start();
    storage.startFlusher();
    AuthPolicyStore policies = core.node.policies();
    BackgroundTask catchUp =
        core.resources.add(
            core.ticker.newTask(() -> requests.reader.catchUp(policies::onCaughtUp)));
    core.replicator.onLeadershipChange(catchUp.every(CATCH_UP_RETRY_INTERVAL)::wake);
    core.when(
        LEADER_AUTH_INTERVAL, policies::isCatchingUp, "quorate-leader-auth", this::pollLeaderAuth);
    archive.start();
    storage.startPurger();
    monitor.start();
    shipping.start();
    var registryRefresh =
        core.resources.add(new BackgroundTask("quorate-member-cache", core.memberCache::refresh));
    core.state.onChange(() -> {
      if (core.memberCache.isOutdated()) {
        registryRefresh.wake();
      }
    });
    startLeaderTasks();
    health.start(cluster.statusDetails);
  }

  /**
   * Starts the background tasks that only act on the leader, such as proposing key expiry. They are
   * started on every member, since any member may become the leader.
   */
  private void startLeaderTasks() {
    CloseableStack resources = core.resources;
    RatisGroup replicator = core.replicator;
    Proposer proposer = core.proposer;
    if (core.witness) {
      resources.add(
          new WitnessLeadershipTransfer(
              replicator, core.memberCache::isWitness, health.monitor::isHealthy, leadership));
    }
    resources.add(
        new ExpiryProposer(
            replicator,
            core.state,
            proposer,
            proposer::clusterTimeMs,
            () -> requests.diskFullPolicy.rejectionReason().isPresent()));
    resources.add(new KeyExpiryProposer(replicator, core.state, proposer));
    resources.add(new NoOpProposer(replicator, proposer, core.ticker));
    if (core.config.get(SecuritySettings.AUTH_REQUIRED)) {
      BackgroundTask task =
          core.when(
              LEADER_AUTH_INTERVAL,
              () -> core.isLeader() && core.isAccessControlPending(),
              "quorate-auth-required",
              this::enableAccessControl);
      replicator.onLeadershipChange(task::wake);
    }
    checks.start();
    Command.Configure settings = SettingsPublisher.of(core.config);
    resources.add(
        new SettingsPublisher(
            replicator,
            core.state,
            proposer,
            () ->
                settings.withFlags(
                    requests.diskFullPolicy.rejectionReason().isPresent(),
                    core.config.get(WatchSettings.PREVIOUS_VALUES),
                    core.config.get(EtcdSettings.ENABLED)
                        && replicator.commitPolicy() instanceof MajorityCommitPolicy),
            core.ticker));
    core.every(OverriddenSettingWarnings.LOG_INTERVAL, settingWarnings::logChanges);
    core.when(
        FULL_DISKS_INTERVAL,
        requests.diskFullPolicy::needsPoll,
        "quorate-disk-full-policy",
        this::checkDisks);
  }

  private void checkDisks() {
    if (requests.diskFullPolicy.poll(this::clusterStatus)) {
      leadership.transfer.tryStepDown(
          "disk_full", core.config.get(ElectionSettings.TRANSFER_TIMEOUT));
    }
  }

  /**
   * Records {@code auth.required} in the policy, so that mirrors, backups and nodes without the
   * setting enforce access control too. Blocks. After a failure, the next call tries again.
   */
  private void enableAccessControl() {
    if (core.replicator.leadership().ready() && core.isAccessControlPending()) {
      var enable = new Command.ChangeAuth(AuthChange.newBuilder().setSetEnabled(true).build());
      Duration timeout = Duration.ofSeconds(1);
      requests
          .writes
          .changeAuth(enable, Principal.NONE, Deadline.after(timeout))
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
          .exceptionally(_ -> 0L)
          .join();
    }
  }

  /** Asks the leader whether it enforces access control, until this node has caught up. Blocks. */
  private void pollLeaderAuth() {
    AuthPolicyStore policies = core.node.policies();
    String leader = core.replicator.leadership().leader();
    if (policies.isCatchingUp() && !leader.isEmpty() && !core.isLeader()) {
      core.statusOf(leader)
          .join()
          .filter(NodeStatus::getLeaderReady)
          .map(status -> status.getSecurity().getAuthEnforced())
          .ifPresent(policies::onLeaderStatus);
    }
  }

  /** Returns whether an operator has drained this node. */
  boolean isDrained() {
    return cluster.drain.isDraining();
  }

  /** Reads the access control policy, with the token hashes. The read is linearizable. */
  public CompletableFuture<AuthPolicy> policy(RequestContext call) {
    return requests.reader.authPolicy(call);
  }

  /** Returns the API that serves client reads and writes. */
  public KvApi kv() {
    return requests.api();
  }

  /** Ends all watches, so that their clients resume them on other nodes. */
  public void closeWatches() {
    requests.watches.close();
  }

  /** Wraps the given API so that its requests are counted and timed. */
  public KvApi metered(KvApi api) {
    return core.metrics.metered(api);
  }

  /** Returns the epoch in which a revision was assigned, or 0 unless that is the latest epoch. */
  public long epochOfRevision(long revision) {
    return core.state.query(engine -> engine.epochOfRevision(revision)).orElse(0L);
  }

  public Optional<Alias> alias(String name) {
    return core.state.alias(name);
  }

  public EtcdMember etcdMember() {
    return new EtcdMember(
        spec().groupId(),
        core.replicator,
        core.state,
        health.member,
        health.links::lastKnown,
        core.config,
        core.memberCache::isWitness,
        core::hasLeader,
        NodeHealth.recent(this::status),
        storage::startCompaction,
        core.metrics.etcdCalls());
  }

  public TopologySource topology() {
    return shipping.topology;
  }

  /** Returns the component that ships the log to mirrors. */
  public LogShipper shipper() {
    return shipping.shipper;
  }

  public ArchiveSource archiveSource() {
    return archive;
  }

  public GroupAdmin admin() {
    return cluster.admin;
  }

  /** Returns the names and current addresses of the nodes that this group knows. Never blocks. */
  public Collection<PeerAddress> knownPeers() {
    return core.registry.peers().values();
  }

  /** Returns the dispatcher for requests from the other members of the group. */
  public PeerRequestDispatcher peerDispatcher() {
    return core.dispatcher;
  }

  /** Returns the service that handles requests from new nodes to join the group. */
  public JoinService joinService() {
    return cluster.joinService;
  }

  /** Returns the cluster status, collected from all members that respond in time. Blocks. */
  public ClusterStatus clusterStatus() {
    return clusterStatus(Duration.ofMillis(500));
  }

  private ClusterStatus clusterStatus(Duration timeout) {
    return admin().cluster().status().cluster(Deadline.after(timeout)).join();
  }

  /**
   * Asks the other members for their leader. A halted node needs this if the leader has joined
   * since the halt. Blocks for up to a second for each member.
   */
  public Optional<PeerAddress> askForLeader() {
    return core.replicator.membership().peers().stream()
        .flatMap(peer -> hello(peer.grpc()).stream())
        .map(HelloReply::getLeaderGrpc)
        .filter(address -> !address.isEmpty())
        .flatMap(address -> hello(address).stream())
        .filter(reply -> reply.getLeaderGrpc().equals(reply.getSelf().getGrpc()))
        .map(reply -> PeerAddress.of(reply.getSelf()))
        .findFirst();
  }

  /** Returns the reply of a node, or empty unless it responds and belongs to this cluster. */
  private Optional<HelloReply> hello(String address) {
    return core.node
        .helloClient()
        .hello(address, HelloRequest.getDefaultInstance(), Duration.ofMillis(500))
        .handle((reply, _) -> Optional.ofNullable(reply))
        .join()
        .filter(reply -> reply.getSelf().getGroup().getGroupId().equals(spec().groupId()));
  }

  /**
   * Returns whether the consistency check, which compares the members' data, has found that the
   * leader's copy is incorrect.
   */
  public boolean isLeaderWrong() {
    return checks.checker.isLeaderWrong();
  }

  /**
   * Downloads a snapshot from another member. The snapshot replaces this node's data the next time
   * the Raft group is opened. Blocks; the node keeps serving its existing data in the meantime.
   *
   * @param source the member's gRPC address, as host:port
   */
  public void copyFrom(String source) throws IOException, InterruptedException {
    storage.copyFrom(source);
  }

  /** Returns the progress of the snapshot download, or empty if none is running. */
  public Optional<SnapshotFetcher.TransferStats> download() {
    return Optional.of(core.fetcher.stats()).filter(_ -> core.fetcher.isFetching());
  }

  /** Permanently stops serving this node's data. Later requests fail with the given reason. */
  public void retire(String reason) {
    core.state.retire(reason);
  }

  /** Returns whether this node is a witness, which stores the log but no data. */
  public boolean isWitness() {
    return core.witness;
  }

  /** See {@link StateCompactor#compact}. */
  public void compact() {
    StateCompactor.compact(core.state, core.node.disk()::usage);
  }

  public NodeStatus status() {
    return cluster.localStatus.get();
  }

  public String metrics() {
    return core.metrics.scrape();
  }

  public MemberHealth health() {
    return health.member;
  }

  /** See {@link MemberHealth#notWritableReason}. */
  public Optional<String> notWritableReason() {
    return health.member.notWritableReason(() -> clusterStatus(Duration.ofSeconds(1)));
  }

  /** Returns whether the group has a known leader and at least one member besides this node. */
  public boolean hasLeaderAndPeers() {
    return !core.replicator.leadership().leader().isEmpty()
        && core.replicator.membership().peers().size() > 1;
  }

  /**
   * Returns whether every member is known to be in contact with this node's leader. Members reject
   * the appends of another epoch, so none of them is then in a later one.
   */
  public boolean allMembersFollowLeader() {
    return core.isLeader()
        ? core.replicator.leadsAllMembers()
        : core.hasLeader() && monitor.replicas.areAllConnected();
  }

  /**
   * Returns this node's current role, which determines when the configured {@code on_promotion} and
   * {@code on_demotion} commands run.
   */
  public LeadershipHooks.Observation observeRole() {
    return core.state.haltReason() != null
        ? LeadershipHooks.Observation.DEMOTED
        : LeadershipHooks.Observation.of(core.replicator);
  }

  public boolean isLeader() {
    return core.isLeader();
  }

  /** Returns the description of this Raft group, updated with its current members. */
  public GroupSpec spec() {
    return core.replicator.origin().with(core.replicator.membership());
  }

  public boolean isInEpoch(GroupSpec epoch) {
    return core.replicator.origin().epochId().equals(epoch.epochId());
  }

  /**
   * Switches to the epoch of a newly promoted primary without reopening the Raft group. {@link
   * GroupPromotionParticipant#canContinueIn} must have returned true for that epoch.
   */
  public void continueIn(GroupSpec next) throws IOException {
    checks.checker.reset();
    core.replicator.epochs().continueIn(next);
  }

  /**
   * Transfers leadership to another voter before shutdown. Does nothing if this node is not the
   * leader or is the only voter.
   */
  public void transferLeadership(Duration timeout) {
    leadership.transferBeforeShutdown(timeout);
  }

  @Override
  public void close() {
    core.resources.close();
  }
}
