package io.quorate.server.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.cluster.TermHistory;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.Caller;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.ReadApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.api.WriteApi;
import io.quorate.server.cluster.StateMachineClusterRegistry;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.concurrent.PeriodicTask;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.grpc.AuthService;
import io.quorate.server.grpc.ClusterService;
import io.quorate.server.grpc.GrpcLockService;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.grpc.KvService;
import io.quorate.server.grpc.LogShippingService;
import io.quorate.server.grpc.SnapshotService;
import io.quorate.server.grpc.WatchService;
import io.quorate.server.http.HttpConfig;
import io.quorate.server.http.HttpServer;
import io.quorate.server.metrics.ActivityHistory;
import io.quorate.server.metrics.Metrics;
import io.quorate.server.node.NodeComponents;
import io.quorate.server.node.ServerNode;
import io.quorate.server.node.Version;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.request.embedding.Embedders;
import io.quorate.server.request.embedding.EmbeddingReads;
import io.quorate.server.request.lock.LockService;
import io.quorate.server.request.read.CursorLimits;
import io.quorate.server.request.read.ReadService;
import io.quorate.server.request.watch.WatchManager;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.NativeTransport;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.rpc.NodeHandlers;
import io.quorate.server.security.AuthorizedKv;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.CommandText;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.security.PolicyConfirmation;
import io.quorate.server.security.TransportSecurity;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.shipping.MirrorTracker;
import io.quorate.server.shipping.RetentionHolds;
import io.quorate.server.shipping.Upstream;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.server.storage.state.AuthPolicyStore;
import io.quorate.server.tracing.Tracing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A read-only node that is not a member of the cluster. It owns the data directory and the gRPC and
 * HTTP ports, and serves a {@link MirrorState} that a {@link MirrorSource} keeps current.
 */
public final class MirrorNode implements ServerNode {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorNode.class);
  private static final Duration REFRESH_INTERVAL = Duration.ofMillis(100);
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

  private final NodeConfig config;
  private final UnaryOperator<KvApi> kvDecorator;
  private final CloseableStack resources = new CloseableStack();
  private final FatalErrorHandler fatalErrors = new FatalErrorHandler(this::halt);
  private final TransportSecurity security;
  private final DataDirectory directory;
  private final MirrorState state;
  private final Authorizer authorizer;
  private final Tracing tracing;
  private final MirrorTracker descendants =
      new MirrorTracker(new RetentionHolds(System::nanoTime), System::nanoTime);
  private final MirrorStatusReporter reporter;
  private final MirrorSource source;
  private final ReadService reader;
  private final MirrorReads reads;
  private final WatchManager watches;
  private final MirrorAdmin admin;
  private final MirrorPromoter promoter;
  private final SnapshotServer snapshots;
  private final Metrics metrics;
  private final ActivityHistory activity;
  private final GrpcErrorMapper errors;
  private final GrpcServer grpc;
  private final HttpServer http;
  private volatile @Nullable LogShipper shipper;

  @GuardedBy("this")
  private boolean stopped;

  /**
   * Locks the data directory and creates the mirror's components without opening any port.
   *
   * @param kvDecorator a decorator for the API that serves client reads and writes
   * @throws StartupException if the mirror cannot start with this configuration or data directory
   */
  public MirrorNode(NodeConfig config, UnaryOperator<KvApi> kvDecorator) throws IOException {
    config.warnings().forEach(LOG::warn);
    try (var _ = fatalErrors.enter()) {
      this.config = config;
      this.kvDecorator = kvDecorator;
      String name = config.node().name();
      Path dataDir = config.node().dataDir();
      this.security = NodeComponents.loadCertificates(config);
      this.tracing = resources.add(Tracing.start(config, Version.TEXT));
      this.directory = resources.add(DataDirectory.open(dataDir, config.cluster(), name));
      directory.requireNoMemberData();
      DiskSpaceMonitor disk = resources.add(NodeComponents.diskMonitor(config));
      this.state =
          resources.add(new MirrorState(config, directory, disk, security.mode().acceptsTls()));
      AuthPolicyStore policies = state.policies();
      var confirmation = new PolicyConfirmation(config, security, this::admin, this::admin);
      this.authorizer = NodeComponents.authorizer(config, policies, confirmation, resources);
      // Otherwise anyone could bypass access control by posing as a node.
      security.refusePlaintextPeersWhile(
          () -> policies.current().filter(AuthPolicy::getEnabled).isPresent());
      this.reporter =
          new MirrorStatusReporter(config, directory.nodeId(), state, descendants, this::source);
      var rollbacks = new RollbackStore(dataDir.resolve("rollback"), name);
      this.source =
          newSource(
              new MirrorContext(
                  config,
                  directory,
                  state,
                  disk,
                  resources.add(new NodeChannels(Dialer.of(security))),
                  rollbacks,
                  reporter::mirror,
                  descendants::mirrors,
                  reporter::current));
      resources.add(source);
      this.promoter = resources.add(new MirrorPromoter(config, state, source, reporter, security));
      this.reader = resources.add(newReader());
      this.reads = new MirrorReads(state, reader);
      this.watches =
          resources.add(
              new WatchManager(
                  reader, state.local(), name, config.watch(), WatchManager.Tuning.DEFAULT));
      this.metrics = resources.add(new Metrics(config.cluster(), name, directory.nodeId()));
      this.activity = metrics.newActivityHistory();
      this.admin =
          new MirrorAdmin(
              name,
              source,
              reporter,
              new StateMachineClusterRegistry(state.local()::view),
              activity,
              this::status,
              call -> reads.serve(call, () -> reader.authPolicy(call)));
      this.snapshots =
          resources.add(new SnapshotServer(dataDir, state::snapshots, TransferConfig.of(config)));
      this.errors = new GrpcErrorMapper(name);
      this.grpc =
          NodeComponents.grpcServer(
              config, errors, reporter::notServingMessage, security, authorizer);
      grpc.add(resources.add(new SnapshotService(snapshots)));
      grpc.add(
          resources
              .add(new LogShippingService(this::shipper, snapshots, errors))
              .verifiedBy(new PeerVerifier(security, List::of, authorizer::deniedPeer)));
      var handlers =
          new NodeHandlers(
              _ -> {
                throw admin.refusal();
              },
              admin.refusing(),
              NodeComponents.rollbackHandler(rollbacks, authorizer),
              admin.refusing(),
              this::promote);
      grpc.add(new ClusterService(() -> admin, handlers, errors));
      this.http =
          new HttpServer(
              HttpConfig.of(config, security, authorizer),
              errors,
              reporter::notServingMessage,
              reporter,
              () -> metrics.scrape() + NodeComponents.nodeMetrics(config, reporter, disk, security),
              this::status,
              handlers);
    } catch (IOException | RuntimeException e) {
      // Release the data directory, so that an embedding application can try again.
      resources.close();
      throw e;
    }
  }

  private static MirrorSource newSource(MirrorContext context) throws IOException {
    return context.config().mirror().upstreams().isEmpty()
        ? new RepositorySource(context)
        : new UpstreamSource(context);
  }

  /** Runs a callback once this mirror has been promoted. It must not block. */
  void onPromoted(Runnable callback) {
    var _ =
        promoter.committed.thenAccept(
            groupId -> {
              // A client that connects now must not bind itself to the original cluster.
              grpc.suspend();
              http.suspend();
              grpc.setGroupIdentity(GroupIdentities.of(groupId, 1, config.cluster()));
              callback.run();
            });
  }

  private MirrorAdmin admin() {
    return admin;
  }

  private PromoteMirrorReply promote(PromoteMirrorRequest request, Caller caller) {
    if (!request.getDryRun()) {
      authorizer.confirm(
          caller,
          CommandText.of(
              "mirror",
              "promote",
              config.grpcAddress(),
              request.getAcceptLoss() ? "--accept-loss" : "",
              request.getForce() ? "--force" : ""));
    }
    return promoter.promote(request);
  }

  private MirrorSource source() {
    return source;
  }

  private ReadService newReader() {
    return new ReadService(
        new MirrorReadSource(directory.nodeId(), state, source),
        state.local(),
        config.node().name(),
        new CursorLimits(config.reads().maxCursors(), config.reads().cursorTimeout()),
        state::onCorruption,
        AsyncCalls.VIRTUAL_THREADS,
        System::nanoTime);
  }

  /** Returns the shipper for downstream mirrors, which is created for the first of them. */
  private LogShipper shipper() {
    Upstream upstream = source.asUpstream();
    synchronized (descendants) {
      if (reporter.closedReason().isPresent()) {
        throw RequestException.unavailable(reporter.notServingMessage());
      }
      LogShipper current = shipper;
      if (current == null) {
        try (var _ = fatalErrors.enter()) {
          current = new LogShipper(upstream, descendants);
        }
        shipper = current;
      }
      return current;
    }
  }

  private void closeShipper() {
    LogShipper current;
    synchronized (descendants) {
      current = shipper;
    }
    if (current != null) {
      current.close();
    }
  }

  @Override
  public void listen() throws IOException {
    try (var _ = fatalErrors.enter()) {
      NodeComponents.listen(grpc, config, security, resources);
    }
  }

  /** Opens the data and starts serving. Does not wait until the mirror has received any data. */
  @Override
  public synchronized void serve() throws IOException {
    if (stopped) {
      throw new StartupException("the node was stopped before it had started");
    }
    try (var _ = fatalErrors.enter()) {
      registerMetrics();
      http.start();
      resources.add(
          () -> {
            // Keep the HTTP port open after a fatal error, so that /livez can report the reason.
            if (!reporter.fatalError.isDone()) {
              http.close();
            }
          });
      state.onChange(this::updateIdentity);
      state.open();
      MirrorConversion.discard(state.directory());
      source.start();
      if (source instanceof RepositorySource repository) {
        http.enableReload(repository::reloadAsync);
      }
      resources.add(this::closeShipper);
      serveClients();
      reporter.markStarted();
      resources.add(new PeriodicTask("quorate-readiness", REFRESH_INTERVAL, this::refresh));
      LOG.info(
          "{} is up as a mirror: gRPC {}, HTTP {}",
          config.node().name(),
          config.grpcAddress(),
          config.httpAddress());
    }
  }

  private void registerMetrics() {
    metrics.state(state.local());
    metrics.contents(state.local());
    metrics.mirrors().mirror(reporter::mirror, source.confirmsReads());
    metrics.cursors(reader::pinnedScans);
    metrics.watches(
        watches::openWatches, watches::catchingUp, watches::eventsSent, watches.errors());
    metrics.openViews(() -> state.local().query(Engine::openViews).orElse(0));
    metrics
        .mirrors()
        .logShipping(
            this::bytesSent,
            () -> Optional.ofNullable(shipper).map(LogShipper::connectedMirrors).orElse(0),
            descendants::mirrors);
    metrics.accessControl(authorizer.denials(), authorizer.audit()::dropped);
  }

  private void serveClients() {
    WriteApi rejectWrites =
        (writes, _, _) ->
            Collections.nCopies(
                writes.size(), CompletableFuture.<WriteReply>failedFuture(source.readOnlyError()));
    var embedding = new EmbeddingReads(reads, resources.add(new Embedders(config.embedder())));
    KvApi decorated = kvDecorator.apply(new KvApi(rejectWrites, embedding, this::watch));
    ReadApi metered = metrics.metered(decorated.reads());
    var api =
        tracing.decorate(
            new KvApi(
                metrics.metered(decorated.writes()),
                source.confirmsReads() ? metered : new EventualByDefault(metered),
                decorated.watches()));
    var overGrpc = new AuthorizedKv(authorizer, api, true);
    var overHttp = new AuthorizedKv(authorizer, api, false);
    var service = new KvService(overGrpc, overGrpc, reporter, errors);
    grpc.add(service);
    grpc.add(new WatchService(overHttp, errors));
    var locks =
        new LockService(
            new KvApi(overHttp, overHttp, overHttp),
            api.watches(),
            config.limits().lockWaits(),
            _ -> 0);
    http.serveLocks(locks);
    grpc.add(new GrpcLockService(locks, errors));
    grpc.add(new AuthService(admin, authorizer, errors));
    http.serve(new KvApi(overHttp, overHttp, overHttp), admin, admin);
    resources.add(
        () -> {
          watches.close();
          locks.close();
          http.drain(DRAIN_TIMEOUT);
          service.drain(DRAIN_TIMEOUT);
        });
  }

  private CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext context) {
    if (!source.confirmsReads()) {
      return CompletableFuture.failedFuture(
          RequestException.refused(
              config.node().name()
                  + " is a file-based replica, which loads backups and does not follow changes;"
                  + " watch a member or a mirror"));
    }
    return reads.serve(context, () -> watches.watch(request, context));
  }

  private void updateIdentity() {
    if (state.hasData()) {
      long epoch = TermHistory.epochOf(state.applied().term());
      grpc.setGroupIdentity(GroupIdentities.of(state.groupId(), epoch, config.cluster()));
    }
  }

  private void refresh() {
    grpc.setServing(reporter.notReadyReason().isEmpty());
    reporter.announce();
    activity.poll();
  }

  private long bytesSent() {
    return Optional.ofNullable(shipper).map(LogShipper::bytesSent).orElse(0L);
  }

  @Override
  public TransportSecurity security() {
    return security;
  }

  @Override
  public NodeStatus status() {
    return reporter
        .node()
        .setMirrorBytesSent(bytesSent())
        .addAllSettingWarnings(security.warnings(Instant.now()))
        .addAllSettingWarnings(NativeTransport.warning().stream().toList())
        .setSecurity(security.status().setAuthEnforced(authorizer.isEnforced()))
        .build();
  }

  @Override
  public Optional<String> notReadyReason() {
    return reporter.notReadyReason();
  }

  @Override
  public Optional<String> retiredReason() {
    return reporter.notLiveReason();
  }

  @Override
  public boolean isStopping() {
    return reporter.isStopping();
  }

  @Override
  public void ownProcess(Runnable onFatalError) {
    Thread.setDefaultUncaughtExceptionHandler(fatalErrors);
    var _ = reporter.fatalError.thenRun(onFatalError);
  }

  /** Halts the node after a fatal error. Only the HTTP port stays open, to report the reason. */
  private void halt(String reason) {
    if (reporter.fatalError.complete(reason)) {
      grpc.suspend();
      http.suspend();
      NodeThreads.platform().name("quorate-halt").start(this::stop);
    }
  }

  @Override
  public void close() {
    reporter.markStopping();
    stop();
    if (reporter.fatalError.isDone()) {
      http.close();
    }
  }

  private synchronized void stop() {
    if (!stopped) {
      stopped = true;
      fatalErrors.close();
      resources.close();
      LOG.info("{} has stopped", config.node().name());
    }
  }
}
