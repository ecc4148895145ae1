package io.quorate.server.node;

import com.google.common.base.Stopwatch;
import com.google.common.base.Throwables;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.backup.BackupScheduler;
import io.quorate.server.backup.ManualBackups;
import io.quorate.server.backup.archive.Archiver;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import io.quorate.server.cluster.bootstrap.BootstrapState;
import io.quorate.server.cluster.bootstrap.DiscoveryService;
import io.quorate.server.cluster.bootstrap.DuplicateIdentityCheck;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.ElectionSettings;
import io.quorate.server.config.EtcdSettings;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.NodeSettings;
import io.quorate.server.grpc.NodeService;
import io.quorate.server.node.group.Group;
import io.quorate.server.node.group.GroupManager;
import io.quorate.server.node.group.GroupPromotionParticipant;
import io.quorate.server.node.group.NodeContext;
import io.quorate.server.node.group.RaftSettingsFactory;
import io.quorate.server.node.group.StateMachineRecovery;
import io.quorate.server.peer.GrpcHelloClient;
import io.quorate.server.peer.PromotionClient;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.ratis.RaftServerHost;
import io.quorate.server.ratis.RaftSettings;
import io.quorate.server.replication.promotion.EpochWatcher;
import io.quorate.server.replication.promotion.PromotionAcceptor;
import io.quorate.server.replication.snapshot.SnapshotFetcher;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GroupScopedChannels;
import io.quorate.server.rpc.NativeTransport;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.server.warmup.FailoverJitWarmup;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a cluster, which owns the data directory, the ports and the replication group.
 *
 * <p>A node starts in two steps. It first opens the gRPC port and responds to Hello requests, so
 * that the members can discover each other. Once its group is known, it opens the {@link Group}.
 */
public final class Node extends AbstractNode {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final Duration READINESS_INTERVAL = Duration.ofMillis(200);
  private static final Duration DIRECTORY_CHECK_INTERVAL = Duration.ofSeconds(2);

  private final Authorizer authorizer;
  private final NodeProfile profile;
  private final AuthPolicyStore policies;
  private final DiscoveryService hello;
  private final NodeService nodes;
  private final PeerVerifier peers;
  private final NodeChannels channels;
  private final GrpcHelloClient helloClient;
  private final GroupManager groups = new GroupManager();
  private final SnapshotServer snapshots;
  private final DiskSpaceMonitor disk;
  private final NodeServers servers;
  private final Bootstrap bootstrap;
  private final NodeServingState serving;
  private final NodeAdmin admin;
  private final BackupScheduler backups;
  private final Archiver archiver;
  private volatile @Nullable FailoverJitWarmup warmUp;

  /**
   * Locks the data directory and creates the node's components without opening any port.
   *
   * @throws StartupException if the node cannot start with this configuration or data directory
   */
  public Node(NodeConfig config) throws IOException {
    super(config);
    try (var _ = fatalErrors.enter()) {
      directory.requireNoMirrorData();
      this.policies = new AuthPolicyStore(directory::authPolicyFile, security.mode().acceptsTls());
      this.profile = NodeProfile.of(config, intendedRole(config, directory), Version.TEXT);
      BootstrapState bootstrapState = new BootstrapState(profile, directory);
      this.hello = new DiscoveryService(profile, directory, bootstrapState);
      this.channels = resources.add(new NodeChannels(Dialer.of(security, config)));
      this.helloClient = new GrpcHelloClient(channels::to);
      this.bootstrap = new Bootstrap(profile, directory, bootstrapState, helloClient);
      this.authorizer = startAuthorizer(policies);
      this.disk = resources.add(DiskSpaceMonitor.start(config));
      this.serving = new NodeServingState(this, profile, bootstrap, authorizer, disk);
      this.peers = new PeerVerifier(security, serving::knownMembers, authorizer::deniedPeer);
      Path dataDir = config.dataDir();
      this.snapshots =
          resources.add(new SnapshotServer(dataDir, groups::snapshots, TransferConfig.of(config)));
      this.admin = new NodeAdmin(config, profile, directory, serving, authorizer, resources);
      this.servers = new NodeServers(this, authorizer, serving, admin);
      this.nodes =
          new NodeService(
              hello,
              group -> groups.find(group).map(Group::peerDispatcher),
              admin::onPromotionRequest,
              bootstrapState::onPeerConnected,
              servers.grpc.blockingExecutor());
      servers.grpc.addForPeers(nodes, peers);
      servers.serveCopies(snapshots, this::shipper, true, peers);
      this.backups = new BackupScheduler(config, snapshots, serving::backupTurn);
      servers.http.enableBackups(new ManualBackups(backups, serving::status));
      this.archiver =
          new Archiver(
              config,
              profile.name(),
              () -> serving.member().map(Group::archiveSource),
              backups,
              InstantSource.system());
    } catch (IOException | RuntimeException e) {
      resources.close();
      throw e;
    }
  }

  @Override
  protected NodeServers servers() {
    return servers;
  }

  /**
   * Runs the first step of {@link #start}: opens the gRPC port. The node then reports its identity
   * to peers, but serves no other requests yet.
   */
  @Override
  public void listen() throws IOException {
    NativeTransport.warning().ifPresent(LOG::warn);
    PortCheck.check(config);
    servers.startGrpc();
  }

  /**
   * Runs the second step of {@link #start}: discovers the cluster, opens the local Raft group and
   * starts serving requests. Blocks until this node is a running member of the cluster.
   *
   * @throws StartupException if the node cannot start; see {@link Bootstrap#run}
   */
  @Override
  public void serve() throws IOException, InterruptedException {
    try (var _ = fatalErrors.enter()) {
      joinAndServe();
    }
  }

  private void joinAndServe() throws IOException, InterruptedException {
    Stopwatch startup = Stopwatch.createStarted();
    boolean restarted = directory.enteredGroup().isPresent();
    bootstrap.onListening(config.get(NodeSettings.BOOTSTRAP_DELAY));
    CloseableStack ratisResources = resources.add(new CloseableStack());
    RaftServerHost ratis;
    GroupSpec group;
    // These steps use different libraries, and spend most of their time loading them.
    try (var threads =
        Executors.newThreadPerTaskExecutor(
            NodeThreads.platform().name("quorate-startup").factory())) {
      RaftSettings settings = RaftSettingsFactory.config(config, directory.groups());
      Future<RaftServerHost> host =
          threads.submit(() ->
              ratisResources.add(
                  new RaftServerHost(
                      directory.nodeId(), settings, peers, process.files(), config)));
      Future<?> libraries =
          threads.submit(() -> {
            StateMachineRecovery.loadLibrary(directory);
            // Ratis registers each group there.
            return ManagementFactory.getPlatformMBeanServer();
          });
      group = findGroup();
      libraries.get();
      ratis = host.get();
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause());
      Throwables.throwIfInstanceOf(cause, IOException.class);
      Throwables.throwIfUnchecked(cause);
      throw new IOException(e);
    }
    // Delete the temporary files that remain if the process was killed during a warm-up.
    DurableFiles.deleteTree(directory.warmUpDirectory());
    StateMachineRecovery.recoverLog(directory, group);
    openGroup(ratis);
    LOG.info("{} is up: gRPC {}, HTTP {}", profile.name(), profile.grpc(), profile.http());
    resources.add(ticker.newTask(servers::refreshHealth).every(READINESS_INTERVAL));
    resources.add(
        ticker.wakeWhen(
            DIRECTORY_CHECK_INTERVAL,
            bootstrap::mayHaveMismatch,
            new BackgroundTask(
                "quorate-directory-check",
                () ->
                    bootstrap
                        .clusterMismatch()
                        .filter(cause -> serving.retiredReason().isEmpty())
                        .filter(
                            cause -> serving.member().filter(Group::hasLeaderAndPeers).isEmpty())
                        .ifPresent(this::haltPersistently))));
    resources.add(backups).start();
    resources.add(archiver).start();
    startWarmUp(restarted, startup.elapsed());
  }

  private void startWarmUp(boolean restarted, Duration startup) {
    if (config.get(ElectionSettings.WARM_UP)) {
      warmUp =
          resources.add(
              FailoverJitWarmup.start(
                  directory.warmUpDirectory(),
                  security,
                  restarted,
                  startup,
                  servers.http::warmUp,
                  () -> notReadyReason().isEmpty(),
                  this::canWarmUp,
                  servers.http::isBusy));
    }
  }

  /** Opens the HTTP port, and blocks until this node's group is known. */
  private GroupSpec findGroup() throws IOException, InterruptedException {
    servers.startHttp();
    if (config.get(EtcdSettings.ENABLED)) {
      if (profile.intended().equals(IntendedRole.WITNESS.configName())) {
        LOG.info("the etcd port stays closed, because a witness stores no data");
      } else {
        servers.startEtcd();
      }
    }
    admin.hooks.start(ticker);
    String halted = serving.retiredReason().orElse(null);
    if (halted != null) {
      LOG.error("this node is halted: {}", halted);
      throw StartupException.retired(halted);
    }
    new DuplicateIdentityCheck(profile, directory, helloClient).run();
    directory.updateOwnAddress(profile.address(directory.nodeId()));
    return bootstrap.run();
  }

  /**
   * Opens the Raft group in the latest epoch. If this node is taking part in an unfinished
   * promotion, blocks until that promotion is over.
   */
  private void openGroup(RaftServerHost ratis) throws IOException, InterruptedException {
    NodeContext context =
        new NodeContext(
            config,
            this::settingsStatus,
            security,
            authorizer,
            process,
            tracing,
            load,
            profile,
            directory,
            policies,
            disk,
            ticker,
            ratis,
            new GroupScopedChannels(channels, () -> directory.enteredGroup().map(this::identity)),
            helloClient,
            hello,
            TransferConfig.of(config),
            admin.rollbacks(),
            snapshots,
            backups,
            archiver,
            new LongAdder(),
            new SnapshotFetcher.Totals(),
            this::isWarmingUp,
            this::exitProcess,
            this::retire);
    GroupLifecycle lifecycle = new GroupLifecycle(context, groups, servers, nodes);
    // Close the watcher that follows promotions only after the Raft groups are closed, because its
    // thread may be blocked waiting for a group to open.
    CloseableStack watcherResources = resources.add(new CloseableStack());
    // The same applies to a promotion step that another member has requested.
    resources.add(() -> admin.promotionAcceptor().ifPresent(PromotionAcceptor::awaitStopped));
    resources.add(groups);
    resources.add(lifecycle);
    resources.add(() -> admin.promotionAcceptor().ifPresent(PromotionAcceptor::stop));
    serving.track(lifecycle);
    EpochWatcher watcher =
        admin.enterLatestEpoch(
            new GroupPromotionParticipant(
                directory, groups, lifecycle, config.get(EtcdSettings.ENABLED)),
            new PromotionClient(channels),
            bootstrap,
            this::haltPersistently);
    serving.track(watcherResources.add(watcher));
    while (lifecycle.current().isEmpty() && !serving.isFinished()) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  /**
   * Returns the role that this node advertises to peers. Once the node has joined a cluster, its
   * data directory determines whether it is a witness, regardless of the configuration.
   */
  private static IntendedRole intendedRole(NodeConfig config, DataDirectory directory)
      throws IOException {
    IntendedRole configured = config.get(NodeSettings.ROLE);
    Optional<GroupSpec> formed = directory.enteredGroup();
    if (formed.isEmpty()) {
      return configured;
    }
    boolean witness = configured == IntendedRole.WITNESS;
    return directory.groupDirectory(formed.get().groupId()).isWitness(witness)
        ? IntendedRole.WITNESS
        : witness ? IntendedRole.VOTER : configured;
  }

  /**
   * Stops serving requests and records the halt on disk, so that it lasts until an operator clears
   * it. Returns the recorded reason.
   */
  private String haltPersistently(String cause) {
    String reason = directory.markHalted(cause);
    LOG.error("this node has stopped serving: {}", reason);
    retire(reason);
    return reason;
  }

  @Override
  protected void retire(String cause) {
    serving.markRetired(cause);
    super.retire(cause);
    serving.open().ifPresent(running -> running.retire(cause));
  }

  /** Returns the open group, for tests that inspect the Raft member of a running node. */
  Optional<Group> group() {
    return serving.group();
  }

  private LogShipper shipper() {
    return serving
        .open()
        .map(Group::shipper)
        .orElseThrow(() -> RequestException.unavailable(serving.notServingMessage()));
  }

  private boolean isWarmingUp() {
    FailoverJitWarmup current = warmUp;
    return current != null && current.isRunning();
  }

  private boolean canWarmUp() {
    return disk.space() == DiskSpace.OK
        && notReadyReason().isEmpty()
        && serving.member().filter(Group::isLeader).isEmpty();
  }

  private GroupIdentity identity(GroupSpec group) {
    return GroupIdentities.of(group.groupId(), group.epoch(), config.cluster());
  }

  @Override
  public Optional<String> retiredReason() {
    return serving.retiredReason();
  }

  /** Transfers leadership if this node is the leader. */
  @Override
  protected void beforeStop() {
    FailoverJitWarmup runningWarmUp = warmUp;
    if (runningWarmUp != null) {
      runningWarmUp.cancel();
    }
    serving
        .group()
        .ifPresent(running -> {
          running.transferLeadership(config.get(ElectionSettings.TRANSFER_TIMEOUT));
          servers.grpc.setServing(false);
        });
  }
}
