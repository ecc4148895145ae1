package io.quorate.server.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupScheduler;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import io.quorate.server.cluster.bootstrap.BootstrapState;
import io.quorate.server.cluster.bootstrap.DuplicateIdentityCheck;
import io.quorate.server.cluster.bootstrap.HelloService;
import io.quorate.server.cluster.election.LeadershipHooks;
import io.quorate.server.cluster.election.LeadershipHooks.Observation;
import io.quorate.server.cluster.warmup.FailoverWarmup;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.concurrent.Resources;
import io.quorate.server.concurrent.Waits;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ReplicationConfigurator;
import io.quorate.server.config.ReplicationRole;
import io.quorate.server.node.group.Group;
import io.quorate.server.node.group.GroupManager;
import io.quorate.server.node.group.NodeContext;
import io.quorate.server.node.group.RaftSettingsFactory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.PeerAddress;
import io.quorate.server.raft.ratis.RatisHost;
import io.quorate.server.replication.promotion.EpochWatcher;
import io.quorate.server.replication.promotion.PromotionAcceptor;
import io.quorate.server.replication.promotion.PromotionCoordinator;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.replication.snapshot.CheckpointServer;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskGuard;
import io.quorate.server.storage.disk.DiskSpace;
import io.quorate.server.storage.disk.DiskSpaceConfig;
import io.quorate.server.transport.grpc.ClusterService;
import io.quorate.server.transport.grpc.GrpcServer;
import io.quorate.server.transport.http.AccessControl;
import io.quorate.server.transport.http.HttpConfig;
import io.quorate.server.transport.http.HttpServer;
import io.quorate.server.transport.peer.CheckpointEndpoints;
import io.quorate.server.transport.peer.GrpcHelloClient;
import io.quorate.server.transport.peer.NodeService;
import io.quorate.server.transport.peer.PromotionClient;
import io.quorate.server.transport.rpc.GroupChannels;
import io.quorate.server.transport.rpc.NodeChannels;
import io.quorate.server.transport.rpc.StatusMapper;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Quorate node, which owns the data directory, the network ports and the replication group.
 *
 * <p>A node starts in two steps. It first opens the gRPC port and responds to Hello requests, so
 * that the members can discover each other. Once its group is known, it opens the {@link Group}.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final Duration READINESS_INTERVAL = Duration.ofMillis(250);
  private static final Duration MODE_CHANGE_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration DIRECTORY_CHECK_INTERVAL = Duration.ofSeconds(2);

  private final NodeConfig config;
  private final UnaryOperator<KvApi> kvDecorator;
  private final Resources resources = new Resources();
  private final CompletableFuture<String> fatalError = new CompletableFuture<>();
  private final FatalErrorHandler fatalErrors = new FatalErrorHandler(this::halt);
  private final NodeProfile profile;
  private final DataDirectory directory;
  private final BootstrapState bootstrapState;
  private final HelloService hello;
  private final NodeService nodes;
  private final NodeChannels channels;
  private final GroupChannels members;
  private final GrpcHelloClient helloClient;
  private final GroupManager groups = new GroupManager();
  private final RollbackStore rollbacks;
  private final CheckpointServer checkpoints;
  private final DiskGuard disk;
  private final StatusMapper errors;
  private final GrpcServer grpc;
  private final ReplicationConfigurator configurator;
  private final HttpServer http;
  private final Bootstrap bootstrap;
  private final ResyncTask resync;
  private final BackupScheduler backups;
  private final LeadershipHooks hooks;
  private volatile @Nullable GroupLifecycle lifecycle;
  private volatile @Nullable PromotionAcceptor promotionAcceptor;
  private volatile @Nullable PromotionCoordinator promotionCoordinator;
  private volatile @Nullable EpochWatcher epochWatcher;
  private volatile @Nullable FailoverWarmup warmUp;

  private volatile boolean stopping;

  @GuardedBy("this")
  private boolean stopped;

  /** The reason why this node has permanently stopped serving, or null if it has not. */
  private volatile @Nullable String retiredReason;

  /**
   * Locks the data directory and creates the node's components without opening any port.
   *
   * @throws StartupException if the node cannot start with this configuration or data directory
   */
  public Node(NodeConfig config) throws IOException {
    this(config, UnaryOperator.identity());
  }

  /**
   * Creates a node like {@link #Node(NodeConfig)}, with a decorator around the API that serves
   * client reads and writes.
   */
  public Node(NodeConfig config, UnaryOperator<KvApi> kvDecorator) throws IOException {
    config.warnings().forEach(LOG::warn);
    try (var _ = fatalErrors.enter()) {
      this.config = config;
      this.kvDecorator = kvDecorator;
      this.directory =
          resources.add(
              DataDirectory.open(config.node().dataDir(), config.cluster(), config.node().name()));
      this.profile = NodeProfile.of(config, intendedRole(config, directory), Version.TEXT);
      this.retiredReason = directory.haltReason().orElse(null);
      this.rollbacks = new RollbackStore(directory.directory().resolve("rollback"), profile.name());
      this.bootstrapState = new BootstrapState(profile, directory);
      this.hello = new HelloService(profile, directory, bootstrapState);
      this.channels = resources.add(new NodeChannels());
      this.members =
          new GroupChannels(channels, () -> directory.enteredGroup().map(this::identity));
      this.helloClient = new GrpcHelloClient(channels::to);
      this.disk = resources.add(new DiskGuard(dataDir(), diskConfig(config), Node::logSpace));
      this.checkpoints =
          resources.add(
              new CheckpointServer(dataDir(), groups::checkpoints, transferConfig(config)));
      CheckpointEndpoints checkpointEndpoints = resources.add(new CheckpointEndpoints(checkpoints));
      this.nodes =
          new NodeService(
              hello,
              checkpointEndpoints,
              group -> groups.find(group).map(Group::peerDispatcher),
              this::onPromotionRequest,
              bootstrapState::onPeerConnected);
      this.errors = new StatusMapper(profile.name());
      this.grpc =
          new GrpcServer(
              config.listen().host(),
              config.listen().grpcPort(),
              config.limits().messageBytes(),
              errors,
              this::notServingMessage);
      grpc.add(nodes);
      this.configurator = new ReplicationConfigurator(config, this::role);
      this.http =
          new HttpServer(
              httpConfig(config),
              errors,
              this::notServingMessage,
              new NodeHealthProbes(this),
              this::metrics,
              this::status,
              configurator::configure,
              this::promote);
      this.bootstrap = new Bootstrap(profile, directory, bootstrapState, helloClient);
      this.resync = resources.add(new ResyncTask(this::member, directory, config));
      this.backups = new BackupScheduler(config.backup(), this::backupTurn);
      this.hooks =
          resources.add(
              new LeadershipHooks(
                  config.replication().onPromotion(),
                  config.replication().onDemotion(),
                  profile,
                  directory.promotedMarker(),
                  this::observeRole));
    }
  }

  private Observation observeRole() {
    return retiredReason != null || directory.removalReason().isPresent()
        ? Observation.DEMOTED
        : open().map(Group::observeRole).orElse(Observation.UNDECIDED);
  }

  private static HttpConfig httpConfig(NodeConfig config) {
    return new HttpConfig(
        config.listen().host(),
        config.listen().httpPort(),
        new AccessControl(
            config.http().token(), config.isLocal(), config.insecure(), config.advertiseHost()),
        HttpConfig.DEFAULT_CLIENT_TIMEOUT,
        config.limits().messageBytes(),
        config.bindAddress(),
        config.replication().logSize());
  }

  private static DiskSpaceConfig diskConfig(NodeConfig config) {
    long free = config.disk().minFreeBytes();
    return new DiskSpaceConfig(
        config.disk().ballastBytes(),
        Math.max(4 * free, free + 1),
        free,
        Math.max(free / 2, 1 << 20),
        Duration.ofMillis(200));
  }

  private static TransferConfig transferConfig(NodeConfig config) {
    TransferConfig defaults = TransferConfig.DEFAULT;
    return new TransferConfig(
        defaults.chunkBytes(),
        config.snapshot().rateBytesPerSecond(),
        defaults.checkpoints(),
        defaults.idleTimeout(),
        defaults.attempts(),
        defaults.minBackoff(),
        defaults.maxBackoff(),
        config.disk().minFreeBytes(),
        defaults.memoryBytes());
  }

  private static void logSpace(DiskSpace space, long usableBytes) {
    LOG.warn("disk space is {}: {} bytes usable", space, usableBytes);
  }

  /**
   * Opens the ports, discovers the group and starts serving. Blocks until this node is a running
   * member.
   *
   * @throws io.quorate.server.api.StartupException if the node cannot start; see {@link
   *     Bootstrap#run}
   */
  public void start() throws IOException, InterruptedException {
    listen();
    serve();
  }

  /**
   * Runs the first step of {@link #start}: opens the gRPC port. The node then reports its identity
   * to peers, but serves no other requests yet.
   */
  public void listen() throws IOException {
    PortCheck.check(config.listen());
    grpc.start();
    // Client requests have completed by the time this runs. Peer connections never close on their
    // own, so a longer grace period would not help.
    resources.add(() -> grpc.stop(Duration.ofMillis(100)));
  }

  /** Runs the second step of {@link #start}: discovers the group, opens it and starts serving. */
  public void serve() throws IOException, InterruptedException {
    try (var _ = fatalErrors.enter()) {
      joinAndServe();
    }
  }

  private void joinAndServe() throws IOException, InterruptedException {
    bootstrap.onListening(config.membership().bootstrapDelay());
    http.start();
    resources.add(
        () -> {
          if (!fatalError.isDone()) { // a halted node still serves /livez
            http.close();
          }
        });
    hooks.start();
    String halted = retiredReason;
    if (halted != null) {
      LOG.error("this node is halted: {}", halted);
      throw StartupException.retired(halted);
    }
    new DuplicateIdentityCheck(profile, directory, helloClient).run();
    directory.updateOwnAddress(profile.address(directory.nodeId()));
    RatisHost ratis = // overlaps with discovery by peers
        resources.add(
            new RatisHost(
                directory.nodeId(), RaftSettingsFactory.config(config, directory.groups())));
    DurableFiles.deleteTree(directory.warmUpDirectory()); // left over if killed during a warm-up
    GroupManager.recoverLog(directory, bootstrap.run());
    GroupLifecycle groupLifecycle =
        new GroupLifecycle(
            new NodeContext(
                config,
                profile,
                directory,
                disk,
                ratis,
                members,
                helloClient,
                hello,
                transferConfig(config),
                rollbacks,
                checkpoints::bytesSent,
                backups::status,
                new LongAdder(),
                this::retire),
            groups,
            grpc,
            http,
            nodes,
            errors,
            kvDecorator,
            (group, mapper) -> clusterService(group.clusterApi(), mapper));
    Resources watcherResources =
        resources.add(new Resources()); // closed after the groups it waits for
    resources.add(groups);
    resources.add(groupLifecycle);
    lifecycle = groupLifecycle;
    grpc.add(clusterService(unavailableClusterApi(), errors));
    open(groupLifecycle, watcherResources);
    LOG.info("{} is up: gRPC {}, HTTP {}", profile.name(), profile.grpc(), profile.http());
    resources.add(
        new PeriodicTask(
            "quorate-readiness",
            READINESS_INTERVAL,
            () -> grpc.setServing(notReadyReason().isEmpty())));
    resources.add(
        new PeriodicTask(
            "quorate-directory-check",
            DIRECTORY_CHECK_INTERVAL,
            () ->
                bootstrap
                    .clusterMismatch()
                    .filter(cause -> retiredReason == null)
                    .filter(cause -> member().filter(Group::hasLeaderAndPeers).isEmpty())
                    .ifPresent(this::haltPersistently)));
    resources.add(backups).start();
    if (config.election().warmUp()) {
      warmUp = resources.add(FailoverWarmup.start(directory.warmUpDirectory(), this::canWarmUp));
    }
  }

  /**
   * Returns the role that this node advertises to peers. Once the node belongs to a group, its data
   * directory decides whether it is a witness, regardless of the configuration.
   */
  private static IntendedRole intendedRole(NodeConfig config, DataDirectory directory)
      throws IOException {
    IntendedRole configured = config.node().role();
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
   * Returns this node's backup source and its rank in the backup schedule, or empty if the node is
   * not ready or is a witness.
   */
  private Optional<BackupScheduler.NodeState> backupTurn() {
    return member()
        .filter(group -> group.notReadyReason().isEmpty() && !group.isWitness())
        .map(
            group -> {
              NodeStatus status = group.status();
              return new BackupScheduler.NodeState(
                  new BackupJob.Source(
                      config.cluster(),
                      group.spec().groupId(),
                      profile.name(),
                      profile.grpc(),
                      status.getAppliedIndex()),
                  group.spec(),
                  BackupScheduler.rank(
                      profile.name(),
                      status.getLeader(),
                      group.spec().peers().stream().map(GroupSpec.Member::name).toList()));
            });
  }

  /**
   * Opens the group in the latest epoch. Blocks while this node is sealed for a promotion that is
   * still in progress.
   */
  private void open(GroupLifecycle groupLifecycle, Resources watcherResources)
      throws IOException, InterruptedException {
    PromotionAcceptor acceptor = new PromotionAcceptor(profile.name(), directory, groupLifecycle);
    PromotionCoordinator promotions =
        new PromotionCoordinator(
            acceptor,
            profile.address(directory.nodeId()),
            new PromotionClient(channels),
            bootstrap::rejoin);
    promotionAcceptor = acceptor;
    promotionCoordinator = promotions;
    try {
      if (!promotions.followLatest()) {
        acceptor.open();
      }
    } catch (RequestException e) {
      if (e.error().getCode() == ErrorCode.REFUSED) {
        throw StartupException.retired(
            directory.removalReason().orElseGet(() -> haltPersistently(e.error().getMessage())));
      }
      LOG.warn("cannot enter the latest epoch yet: {}", e.error().getMessage());
    } catch (IOException e) {
      if (directory.formerGroup().isEmpty()) {
        throw e;
      }
      LOG.warn("cannot enter the latest epoch yet", e);
    }
    epochWatcher =
        watcherResources.add(
            new EpochWatcher(
                acceptor,
                promotions,
                this::haltPersistently,
                () -> stopping || retiredReason != null));
    while (groupLifecycle.current().isEmpty() && retiredReason == null && !stopping) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  /**
   * Returns the cluster API to use while no group is open. Every call fails as unavailable.
   * Promotion requests still work, because they do not go through this API.
   */
  private ClusterApi unavailableClusterApi() {
    return (ClusterApi)
        Proxy.newProxyInstance(
            ClusterApi.class.getClassLoader(),
            new Class<?>[] {ClusterApi.class},
            (proxy, method, arguments) -> {
              throw RequestException.unavailable(notServingMessage());
            });
  }

  private ClusterService clusterService(ClusterApi calls, StatusMapper mapper) {
    return new ClusterService(
        calls,
        new ClusterService.NodeHandlers(
            configurator::configure, this::promote, rollbacks::handle, this::resync),
        mapper);
  }

  private PromotionReply promote(PromotionRequest request) {
    PromotionCoordinator promotions = promotionCoordinator;
    String cause = retiredReason;
    if (promotions == null || cause != null) { // the client can retry on another node
      throw RequestException.unavailable(cause == null ? waitingFor() : cause);
    }
    PromotionReply reply = promotions.promote(request);
    if (!request.getMode().isEmpty()) {
      // The leader is ready before all replicas that the new mode needs have entered the epoch.
      Waits.until(
          () ->
              member()
                  .map(Group::clusterStatus)
                  .filter(ClusterStatus::getWritable)
                  .map(ClusterStatus::getReplication)
                  .filter(quorum -> quorum.getMembers() >= quorum.getDesiredMembers())
                  .isPresent(),
          Deadline.after(MODE_CHANGE_TIMEOUT));
    }
    return reply;
  }

  private ResyncReply resync(ResyncRequest request) {
    PromotionAcceptor acceptor = promotionAcceptor;
    if (acceptor == null || retiredReason != null) {
      throw RequestException.unavailable(waitingFor());
    }
    return resync.handle(request, acceptor);
  }

  private PromotionStepReply onPromotionRequest(PromotionStepRequest request) {
    if (request.getQuery().getRejoined()) {
      hooks.repeatPromotion();
    }
    PromotionAcceptor acceptor = promotionAcceptor;
    return acceptor == null
        ? PromotionAcceptor.busy(directory, profile.name() + " is starting")
        : acceptor.handle(request);
  }

  /** Halts the node until an operator clears the halt. Returns the reason as it was recorded. */
  private String haltPersistently(String cause) {
    String reason = directory.markHalted(cause);
    LOG.error("this node has stopped serving: {}", reason);
    retire(reason);
    return reason;
  }

  /**
   * Stops serving permanently. The node still reports its identity and the reason why it stopped.
   */
  private void retire(String cause) {
    retiredReason = cause;
    grpc.suspend();
    http.suspend();
    open().ifPresent(running -> running.retire(cause));
  }

  /** Stops everything except the HTTP port, which reports the reason until the node is closed. */
  private void halt(String reason) {
    if (fatalError.complete(reason)) {
      retire(reason);
      // The failing thread may hold locks, or be one that closing waits for.
      NodeThreads.platform().name("quorate-halt").start(this::stop);
    }
  }

  /** Returns the error that halted this node, if any. */
  Optional<String> fatalError() {
    return fatalError.isDone() ? Optional.of(fatalError.join()) : Optional.empty();
  }

  /** Makes this node responsible for errors on all threads of the JVM, for a standalone server. */
  public void ownProcess(Runnable onFatalError) {
    Thread.setDefaultUncaughtExceptionHandler(fatalErrors);
    var _ = fatalError.thenRun(onFatalError);
  }

  private boolean canWarmUp() {
    return disk.space() == DiskSpace.OK
        && notReadyReason().isEmpty()
        && member().filter(Group::isLeader).isEmpty();
  }

  // ---- accessors for components that are created before the group is open ----

  private GroupIdentity identity(GroupSpec group) {
    return GroupIdentities.of(group.groupId(), group.epoch(), config.cluster());
  }

  private String metrics() {
    return open().map(Group::metrics).orElse("");
  }

  /**
   * Returns this node's own status, which is available even before the group is open. Thread-safe.
   */
  public NodeStatus status() {
    Group running = member().orElse(null);
    return running == null
        ? NodeStatus.newBuilder()
            .setId(profile.name())
            .setNodeId(directory.nodeId())
            .setAddress(profile.grpc())
            .setRole("none")
            .setState(state())
            .setReason(waitingFor())
            .setVersion(profile.version())
            .build()
        : running.status();
  }

  /**
   * Returns the replication role according to this node's data rather than its configuration, or
   * empty if the node does not belong to a cluster yet.
   */
  private Optional<ReplicationRole> role() {
    return member()
        .map(
            group ->
                group.isWitness()
                    ? ReplicationRole.WITNESS
                    : isPrimary(group.spec(), group.isLeader())
                        ? ReplicationRole.PRIMARY
                        : ReplicationRole.REPLICA)
        .or(
            () ->
                directory
                    .enteredGroup()
                    .map(
                        group ->
                            isPrimary(group, false)
                                ? ReplicationRole.PRIMARY
                                : ReplicationRole.REPLICA));
  }

  /** With automatic failover replicas vote too, so only the leader or a sole voter is a primary. */
  private boolean isPrimary(GroupSpec group, boolean isLeader) {
    return isLeader
        || group.voters().stream()
            .map(PeerAddress::id)
            .toList()
            .equals(List.of(directory.nodeId()));
  }

  private String state() {
    if (directory.removalReason().isPresent()) {
      return "removed";
    }
    return retiredReason == null ? "joining" : "halted";
  }

  /**
   * Returns the open group, or empty if this node is not a running member yet or has permanently
   * stopped serving.
   */
  Optional<Group> member() {
    return retiredReason == null ? open() : Optional.empty();
  }

  private Optional<Group> open() {
    GroupLifecycle groupLifecycle = lifecycle;
    return groupLifecycle == null || fatalError.isDone()
        ? Optional.empty()
        : groupLifecycle.current();
  }

  /** Returns why this node cannot serve clients, or empty if it is ready. Thread-safe. */
  public Optional<String> notReadyReason() {
    return member().map(Group::notReadyReason).orElseGet(() -> Optional.of(waitingFor()));
  }

  /**
   * Returns why this node has permanently stopped serving clients, or empty if it has not.
   * Thread-safe.
   */
  public Optional<String> retiredReason() {
    return Optional.ofNullable(retiredReason);
  }

  /** Returns a description of what the node is waiting for while {@link #member} is empty. */
  String waitingFor() {
    EpochWatcher watcher = epochWatcher;
    return Stream.of(retiredReason, watcher == null ? bootstrap.reason() : watcher.failureReason())
        .filter(cause -> cause != null && !cause.isEmpty())
        .findFirst()
        .orElse("starting");
  }

  private String notServingMessage() {
    return profile.name() + " is not serving: " + (stopping ? "shutting down" : waitingFor());
  }

  private Path dataDir() {
    return config.node().dataDir();
  }

  public boolean isStopping() {
    return stopping;
  }

  /**
   * Transfers leadership if this node is the leader, then closes all components in reverse order of
   * creation.
   */
  @Override
  public void close() {
    stopping = true;
    stop();
    if (fatalError.isDone()) {
      http.close();
    }
  }

  /**
   * Stops the node exactly once, on a halt or on close. A concurrent caller blocks until the node
   * has stopped.
   */
  private synchronized void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    fatalErrors.close();
    FailoverWarmup runningWarmUp = warmUp;
    if (runningWarmUp != null) {
      runningWarmUp.cancel();
    }
    try {
      Optional.ofNullable(lifecycle)
          .flatMap(GroupLifecycle::current)
          .ifPresent(
              running -> {
                running.transferLeadership(config.election().transferTimeout());
                grpc.setServing(false);
              });
    } finally {
      resources.close();
    }
    LOG.info("{} has stopped", profile.name());
  }
}
