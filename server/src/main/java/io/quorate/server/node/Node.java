package io.quorate.server.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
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
 * One node, from its data directory to its open ports. It starts in two steps: first what answers
 * other nodes' Hello, so that the group can be found; then, with the group known, the {@link
 * Group}.
 */
public final class Node implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);
  private static final Duration READINESS_INTERVAL = Duration.ofMillis(250);
  private static final Duration MODE_CHANGE_WAIT = Duration.ofSeconds(1);
  private static final Duration DIRECTORY_CHECK_INTERVAL = Duration.ofSeconds(2);

  private final NodeConfig config;
  private final UnaryOperator<KvApi> kv;
  private final Resources resources = new Resources();
  private final CompletableFuture<String> fatalError = new CompletableFuture<>();
  private final FatalErrorHandler fatalErrors = new FatalErrorHandler(this::halt);
  private final NodeProfile profile;
  private final DataDirectory directory;
  private final BootstrapState standing;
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
  private volatile @Nullable GroupLifecycle stage;
  private volatile @Nullable PromotionAcceptor seat;
  private volatile @Nullable PromotionCoordinator takeOver;
  private volatile @Nullable EpochWatcher looksOut;
  private volatile @Nullable FailoverWarmup warmUp;

  private volatile boolean stopping;

  @GuardedBy("this")
  private boolean stopped;

  /** Why this node serves nothing any more; null = it does, or will. */
  private volatile @Nullable String retired;

  /**
   * Takes the data directory's lock and prepares everything; opens no port. Throws
   * StartupException.
   */
  public Node(NodeConfig config) throws IOException {
    this(config, UnaryOperator.identity());
  }

  /** The same with something between clients' calls on keys and what answers them. */
  public Node(NodeConfig config, UnaryOperator<KvApi> kv) throws IOException {
    try (var _ = fatalErrors.enter()) {
      this.config = config;
      this.kv = kv;
      this.directory =
          resources.add(
              DataDirectory.open(config.node().dataDir(), config.cluster(), config.node().name()));
      this.profile = NodeProfile.of(config, intended(config, directory), Version.TEXT);
      this.retired = directory.halted().orElse(null);
      this.rollbacks = new RollbackStore(directory.directory().resolve("rollback"), profile.name());
      this.standing = new BootstrapState(profile, directory);
      this.hello = new HelloService(profile, directory, standing);
      this.channels = resources.add(new NodeChannels());
      this.members = new GroupChannels(channels, () -> directory.formed().map(this::identity));
      this.helloClient = new GrpcHelloClient(channels::to);
      this.disk = resources.add(new DiskGuard(dataDir(), diskConfig(config), Node::logSpace));
      this.checkpoints =
          resources.add(
              new CheckpointServer(dataDir(), groups::checkpoints, transferConfig(config)));
      CheckpointEndpoints checkpointCalls = resources.add(new CheckpointEndpoints(checkpoints));
      this.nodes =
          new NodeService(
              hello,
              checkpointCalls,
              group -> groups.find(group).map(Group::links),
              this::takeOver,
              standing::dialledBy);
      this.errors = new StatusMapper(profile.name());
      this.grpc =
          new GrpcServer(
              config.listen().host(),
              config.listen().grpcPort(),
              config.limits().messageBytes(),
              errors,
              this::notServing);
      grpc.add(nodes);
      this.configurator = new ReplicationConfigurator(config, this::role);
      this.http =
          new HttpServer(
              httpConfig(config),
              errors,
              this::notServing,
              new NodeHealthProbes(this),
              this::metrics,
              this::status,
              configurator::configure,
              this::promote);
      this.bootstrap = new Bootstrap(profile, directory, standing, helloClient);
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
    return retired != null || directory.removed().isPresent()
        ? Observation.DEMOTED
        : open().map(Group::observeRole).orElse(Observation.UNDECIDED);
  }

  private static HttpConfig httpConfig(NodeConfig config) {
    return new HttpConfig(
        config.listen().host(),
        config.listen().httpPort(),
        new AccessControl(
            config.http().token(), config.isLocal(), config.insecure(), config.advertiseHost()),
        HttpConfig.PATIENCE,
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
        config.transfer().rateBytesPerSecond(),
        defaults.checkpoints(),
        defaults.unusedTimeout(),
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
   * Opens the ports, finds the group, and serves. Blocks until this node is a running member.
   *
   * @throws io.quorate.server.api.StartupException see {@link Bootstrap#run}
   */
  public void start() throws IOException, InterruptedException {
    listen();
    serve();
  }

  /** The first half of {@link #start}: from then on this node says who it is, and no more. */
  public void listen() throws IOException {
    PortCheck.check(config.listen());
    grpc.start();
    // What clients asked for is answered by then; links between nodes never end by themselves.
    resources.add(() -> grpc.stop(Duration.ofMillis(100)));
  }

  /** The second half of {@link #start}. */
  public void serve() throws IOException, InterruptedException {
    try (var _ = fatalErrors.enter()) {
      joinAndServe();
    }
  }

  private void joinAndServe() throws IOException, InterruptedException {
    bootstrap.listening(config.membership().foundAfter());
    http.start();
    resources.add(
        () -> {
          if (!fatalError.isDone()) { // a halted node still answers /livez
            http.close();
          }
        });
    hooks.start();
    String halted = retired;
    if (halted != null) {
      LOG.error("this node is halted: {}", halted);
      throw StartupException.retired(halted);
    }
    new DuplicateIdentityCheck(profile, directory, helloClient).run();
    directory.refresh(profile.address(directory.nodeId()));
    RatisHost ratis = // while others may dial this node
        resources.add(
            new RatisHost(
                directory.nodeId(), RaftSettingsFactory.config(config, directory.groups())));
    DurableFiles.deleteTree(directory.warmUp()); // of a process that was killed in the middle
    GroupManager.recoverLog(directory, bootstrap.run());
    GroupLifecycle mine =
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
            kv,
            (own, mapper) -> operators(own.calls(), mapper));
    Resources lookout = resources.add(new Resources()); // may wait for what the groups do
    resources.add(groups);
    resources.add(mine);
    stage = mine;
    grpc.add(operators(noGroup(), errors));
    open(mine, lookout);
    LOG.info("{} is up: gRPC {}, HTTP {}", profile.name(), profile.grpc(), profile.http());
    resources.add(
        new PeriodicTask(
            "quorate-readiness",
            READINESS_INTERVAL,
            () -> grpc.serving(notReadyReason().isEmpty())));
    resources.add(
        new PeriodicTask(
            "quorate-directory-check",
            DIRECTORY_CHECK_INTERVAL,
            () ->
                bootstrap
                    .refuted()
                    .filter(why -> retired == null)
                    .filter(why -> member().filter(Group::isLedWithOthers).isEmpty())
                    .ifPresent(this::refute)));
    resources.add(backups).start();
    if (config.election().warmUp()) {
      warmUp = resources.add(FailoverWarmup.begin(directory.warmUp(), this::mayRehearse));
    }
  }

  /** What it says of itself: whether it has data is settled once it is in a group. */
  private static IntendedRole intended(NodeConfig config, DataDirectory directory)
      throws IOException {
    IntendedRole configured = config.node().intended();
    Optional<GroupSpec> formed = directory.formed();
    if (formed.isEmpty()) {
      return configured;
    }
    boolean witness = configured == IntendedRole.WITNESS;
    return directory.folder(formed.get().groupId()).isWitness(witness)
        ? IntendedRole.WITNESS
        : witness ? IntendedRole.VOTER : configured;
  }

  /** Empty while this node has nothing to give away. */
  private Optional<BackupScheduler.Turn> backupTurn() {
    return member()
        .filter(group -> group.notReadyReason().isEmpty() && !group.isWitness())
        .map(
            group -> {
              NodeStatus status = group.status();
              return new BackupScheduler.Turn(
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

  /** In the latest epoch; blocks while a take-over that this node is sealed for is under way. */
  private void open(GroupLifecycle mine, Resources lookout)
      throws IOException, InterruptedException {
    PromotionAcceptor own = new PromotionAcceptor(profile.name(), directory, mine);
    PromotionCoordinator promotions =
        new PromotionCoordinator(
            own,
            profile.address(directory.nodeId()),
            new PromotionClient(channels),
            bootstrap::rejoin);
    seat = own;
    takeOver = promotions;
    try {
      if (!promotions.followLatest()) {
        own.open();
      }
    } catch (RequestException trouble) {
      if (trouble.error().getCode() == ErrorCode.REFUSED) {
        throw StartupException.retired(
            directory.removed().orElseGet(() -> refute(trouble.error().getMessage())));
      }
      LOG.warn("the latest epoch cannot be entered yet: {}", trouble.error().getMessage());
    } catch (IOException trouble) {
      if (directory.former().isEmpty()) {
        throw trouble;
      }
      LOG.warn("the latest epoch cannot be entered yet", trouble);
    }
    looksOut =
        lookout.add(
            new EpochWatcher(own, promotions, this::refute, () -> stopping || retired != null));
    while (mine.current().isEmpty() && retired == null && !stopping) {
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  /** While none is open nothing can be asked for but a new primary. */
  private ClusterApi noGroup() {
    return (ClusterApi)
        Proxy.newProxyInstance(
            ClusterApi.class.getClassLoader(),
            new Class<?>[] {ClusterApi.class},
            (proxy, method, arguments) -> {
              throw RequestException.unavailable(notServing());
            });
  }

  private ClusterService operators(ClusterApi calls, StatusMapper mapper) {
    return new ClusterService(
        calls,
        new ClusterService.OfNode(
            configurator::configure, this::promote, rollbacks::answer, this::resync),
        mapper);
  }

  private PromotionReply promote(PromotionRequest request) {
    PromotionCoordinator promotions = takeOver;
    String why = retired;
    if (promotions == null || why != null) { // then another node may answer
      throw RequestException.unavailable(why == null ? waitingFor() : why);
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
                  .filter(rule -> rule.getMembers() >= rule.getWanted())
                  .isPresent(),
          Deadline.after(MODE_CHANGE_WAIT));
    }
    return reply;
  }

  private ResyncReply resync(ResyncRequest request) {
    PromotionAcceptor own = seat;
    if (own == null || retired != null) {
      throw RequestException.unavailable(waitingFor());
    }
    return resync.answer(request, own);
  }

  private TakeOverReply takeOver(TakeOverRequest request) {
    if (request.getLook().getRejoined()) {
      hooks.repeatPromotion();
    }
    PromotionAcceptor own = seat;
    return own == null
        ? PromotionAcceptor.busy(directory, profile.name() + " is starting")
        : own.answer(request);
  }

  /** Halts the node until an operator clears the halt. Returns the reason as it was recorded. */
  private String refute(String why) {
    String reason = directory.markHalted(why);
    LOG.error("this node serves nothing any more: {}", reason);
    retire(reason);
    return reason;
  }

  /** For good: what is left of this node answers who it is, and why it does not serve. */
  private void retire(String why) {
    retired = why;
    grpc.withdraw();
    http.withdraw();
    open().ifPresent(running -> running.retire(why));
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

  private boolean mayRehearse() {
    return disk.space() == DiskSpace.OK
        && notReadyReason().isEmpty()
        && member().filter(Group::leads).isEmpty();
  }

  // ---- what the first step needs of the second, once it is there ----

  private GroupIdentity identity(GroupSpec group) {
    return GroupIdentities.of(group.groupId(), group.epoch(), config.cluster());
  }

  private String metrics() {
    return open().map(Group::metrics).orElse("");
  }

  /** As this node describes itself, from its start on. Any thread. */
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

  /** What its data makes it; empty while it belongs to no cluster. */
  private Optional<ReplicationRole> role() {
    return member()
        .map(
            group ->
                group.isWitness()
                    ? ReplicationRole.WITNESS
                    : isPrimary(group.spec(), group.leads())
                        ? ReplicationRole.PRIMARY
                        : ReplicationRole.REPLICA)
        .or(
            () ->
                directory
                    .formed()
                    .map(
                        group ->
                            isPrimary(group, false)
                                ? ReplicationRole.PRIMARY
                                : ReplicationRole.REPLICA));
  }

  /** With automatic failover replicas vote too, so only the leader or a sole voter is a primary. */
  private boolean isPrimary(GroupSpec group, boolean leads) {
    return leads
        || group.voters().stream()
            .map(PeerAddress::id)
            .toList()
            .equals(List.of(directory.nodeId()));
  }

  private String state() {
    if (directory.removed().isPresent()) {
      return "removed";
    }
    return retired == null ? "joining" : "halted";
  }

  /** Empty while it is not a running member, and for good when it is none any more. */
  Optional<Group> member() {
    return retired == null ? open() : Optional.empty();
  }

  private Optional<Group> open() {
    GroupLifecycle mine = stage;
    return mine == null || fatalError.isDone() ? Optional.empty() : mine.current();
  }

  /** Why it does not serve clients; empty = it does. Any thread. */
  public Optional<String> notReadyReason() {
    return member().map(Group::notReadyReason).orElseGet(() -> Optional.of(waitingFor()));
  }

  /** Why it will never serve clients again; empty = it does, or may. Any thread. */
  public Optional<String> retiredBecause() {
    return Optional.ofNullable(retired);
  }

  /** Why there is no {@link #member}. */
  String waitingFor() {
    EpochWatcher lookout = looksOut;
    return Stream.of(retired, lookout == null ? bootstrap.reason() : lookout.obstacle())
        .filter(why -> why != null && !why.isEmpty())
        .findFirst()
        .orElse("starting");
  }

  private String notServing() {
    return profile.name() + " does not serve: " + (stopping ? "it stops" : waitingFor());
  }

  private Path dataDir() {
    return config.node().dataDir();
  }

  public boolean isStopping() {
    return stopping;
  }

  /** Hands leadership over, then closes everything in reverse. */
  @Override
  public void close() {
    stopping = true;
    stop();
    if (fatalError.isDone()) {
      http.close();
    }
  }

  /** Runs once, for a halt or for close, and makes the other caller wait. */
  private synchronized void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    fatalErrors.close();
    FailoverWarmup rehearsal = warmUp;
    if (rehearsal != null) {
      rehearsal.cancel();
    }
    try {
      Optional.ofNullable(stage)
          .flatMap(GroupLifecycle::current)
          .ifPresent(
              running -> {
                running.handOver(config.election().handoverTimeout());
                grpc.serving(false);
              });
    } finally {
      resources.close();
    }
    LOG.info("{} has stopped", profile.name());
  }
}
