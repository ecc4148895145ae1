package io.quorate.server.mirror;

import io.quorate.cluster.TermHistory;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.StartupException;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.api.WriteApi;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.metrics.ActivityHistory;
import io.quorate.server.metrics.Metrics;
import io.quorate.server.node.AbstractNode;
import io.quorate.server.node.NodeServers;
import io.quorate.server.node.group.ReadPipeline;
import io.quorate.server.replication.rollback.RollbackStore;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.replication.snapshot.TransferConfig;
import io.quorate.server.request.embedding.Embedders;
import io.quorate.server.request.embedding.EmbeddingReads;
import io.quorate.server.request.watch.WatchManager;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.rpc.NativeTransport;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.shipping.LogShipper;
import io.quorate.server.shipping.MirrorTracker;
import io.quorate.server.shipping.RetentionHolds;
import io.quorate.server.shipping.Upstream;
import io.quorate.server.storage.disk.DiskSpaceMonitor;
import io.quorate.server.storage.state.AuthPolicyStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A read-only node that is not a member of the cluster. It owns the data directory and the gRPC and
 * HTTP ports, and serves a {@link MirrorState} that a {@link MirrorSource} keeps current.
 */
public final class MirrorNode extends AbstractNode {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorNode.class);
  private static final Duration REFRESH_INTERVAL = Duration.ofMillis(100);

  private final DiskSpaceMonitor disk;
  private final MirrorState state;
  private final Authorizer authorizer;
  private final MirrorTracker descendants =
      new MirrorTracker(new RetentionHolds(System::nanoTime), System::nanoTime);
  private final MirrorStatusReporter reporter;
  private final MirrorSource source;
  private final MirrorReads reads;
  private final WatchManager watches;
  private final MirrorPromoter promoter;
  private final Metrics metrics;
  private final ActivityHistory activity;
  private final NodeServers servers;
  private volatile @Nullable LogShipper shipper;

  /**
   * Locks the data directory and creates the mirror's components without opening any port.
   *
   * @throws StartupException if the mirror cannot start with this configuration or data directory
   */
  public MirrorNode(NodeConfig config) throws IOException {
    super(config);
    try (var _ = fatalErrors.enter()) {
      String name = config.nodeName();
      Path dataDir = config.dataDir();
      directory.requireNoMemberData();
      this.disk = resources.add(DiskSpaceMonitor.start(config));
      this.state =
          resources.add(
              new MirrorState(
                  config, directory, disk, process.files(), security.mode().acceptsTls()));
      AuthPolicyStore policies = state.policies();
      this.authorizer = startAuthorizer(policies);
      // Otherwise anyone could bypass access control by posing as a node.
      security.refusePlaintextPeersWhile(
          () -> policies.current().filter(AuthPolicy::getEnabled).isPresent());
      this.reporter =
          new MirrorStatusReporter(config, directory.nodeId(), state, descendants, this);
      var channels = resources.add(new NodeChannels(Dialer.of(security, config)));
      var rollbacks = new RollbackStore(dataDir.resolve("rollback"), name);
      var context =
          new MirrorContext(
              config, directory, state, disk, channels, rollbacks, reporter, descendants);
      this.source =
          config.upstreams().isEmpty()
              ? new RepositorySource(context)
              : new UpstreamSource(context);
      resources.add(source);
      this.promoter = resources.add(new MirrorPromoter(config, state, source, reporter, security));
      this.metrics =
          resources.add(new Metrics(config.cluster(), name, directory.nodeId(), process));
      var readSource = new MirrorReads.Source(directory.nodeId(), state, source);
      var pipeline =
          ReadPipeline.open(
              config,
              readSource,
              state.local(),
              state.indexes(),
              state::onCorruption,
              metrics,
              resources);
      this.reads = new MirrorReads(state, pipeline.reader());
      this.watches = pipeline.watches();
      this.activity = metrics.newActivityHistory();
      var admin = new MirrorAdmin(context, source, reads, promoter, activity, load, authorizer);
      SnapshotServer snapshots =
          resources.add(new SnapshotServer(dataDir, state::snapshots, TransferConfig.of(config)));
      this.servers = new NodeServers(this, authorizer, reporter, admin);
      servers.serveCopies(
          snapshots,
          this::shipper,
          false,
          new PeerVerifier(security, List::of, authorizer::deniedPeer));
    } catch (IOException | RuntimeException e) {
      resources.close();
      throw e;
    }
  }

  /** Runs a callback once this mirror has been promoted. It must not block. */
  void onPromoted(Runnable callback) {
    var _ =
        promoter.committed.thenAccept(groupId -> {
          // A client that connects now must not bind itself to the original cluster.
          servers.suspend();
          servers.setIdentity(groupId, 1);
          callback.run();
        });
  }

  @Override
  protected NodeServers servers() {
    return servers;
  }

  MirrorSource source() {
    return source;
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
      servers.startGrpc();
    }
  }

  /** Opens the data and starts serving. Does not wait until the mirror has received any data. */
  @Override
  public synchronized void serve() throws IOException {
    if (isStopped()) {
      throw new StartupException("the node was stopped before it had started");
    }
    try (var _ = fatalErrors.enter()) {
      registerMetrics();
      servers.startHttp();
      state.onChange(this::updateIdentity);
      state.open();
      MirrorConversion.discard(state.directory());
      source.start();
      if (source instanceof RepositorySource repository) {
        servers.http.enableReload(repository::reloadAsync);
      }
      resources.add(this::closeShipper);
      serveClients();
      reporter.markStarted();
      resources.add(ticker.newTask(this::refresh).every(REFRESH_INTERVAL));
      LOG.info(
          "{} is up as a mirror: gRPC {}, HTTP {}",
          config.nodeName(),
          config.grpcAddress(),
          config.httpAddress());
    }
  }

  private void registerMetrics() {
    metrics.state(state.local());
    metrics.mirrors().mirror(reporter::mirror, source.confirmsReads());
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
    var embedding =
        new EmbeddingReads(reads, resources.add(new Embedders(config, process.requests())));
    KvApi api = metrics.metered(new KvApi(rejectWrites, embedding, this::watch));
    if (!source.confirmsReads()) {
      api = new KvApi(api.writes(), new MirrorReads.EventualByDefault(api.reads()), api.watches());
    }
    servers.serveClients(api, reporter, _ -> 0, state.local()::alias);
    resources.add(() -> {
      watches.close();
      servers.drain();
    });
  }

  private CompletableFuture<WatchStream> watch(WatchRequest request, RequestContext context) {
    if (!source.confirmsReads()) {
      return CompletableFuture.failedFuture(
          RequestException.refused(
              config.nodeName()
                  + " is a file-based replica, which loads backups and does not follow changes;"
                  + " watch a member or a mirror"));
    }
    return reads.serve(context, () -> watches.watch(request, context));
  }

  private void updateIdentity() {
    if (state.hasData()) {
      long epoch = TermHistory.epochOf(state.applied().term());
      servers.setIdentity(state.groupId(), epoch);
    }
  }

  private void refresh() {
    servers.refreshHealth();
    reporter.announce();
    activity.poll();
  }

  private long bytesSent() {
    return Optional.ofNullable(shipper).map(LogShipper::bytesSent).orElse(0L);
  }

  /** Completes a status with the fields of the transport and of log shipping. */
  NodeStatus completeStatus(NodeStatus.Builder status) {
    return status
        .setMirrorBytesSent(bytesSent())
        .addAllSettingWarnings(security.warnings(Instant.now()))
        .addAllSettingWarnings(NativeTransport.warning().stream().toList())
        .setSecurity(security.status().setAuthEnforced(authorizer.isEnforced()))
        .build();
  }

  String metrics() {
    return metrics.scrape() + nodeMetrics(disk);
  }

  @Override
  public Optional<String> retiredReason() {
    return fatalError();
  }
}
