package io.quorate.server.node;

import io.quorate.document.Alias;
import io.quorate.server.admin.AdminCallTable;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.admission.Admission;
import io.quorate.server.api.GroupIdentities;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.TopologySource;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.etcd.EtcdServer;
import io.quorate.server.grpc.GrpcLockService;
import io.quorate.server.grpc.GrpcServer;
import io.quorate.server.grpc.KvService;
import io.quorate.server.grpc.LogShippingService;
import io.quorate.server.grpc.SnapshotService;
import io.quorate.server.grpc.WatchService;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.http.HttpConfig;
import io.quorate.server.http.HttpServer;
import io.quorate.server.node.group.Group;
import io.quorate.server.replication.snapshot.SnapshotServer;
import io.quorate.server.request.alias.AliasResolver;
import io.quorate.server.request.lock.LockService;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.AuthorizedKv;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.shipping.LogShipper;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The gRPC and HTTP servers of a member or a mirror, and the services that both kinds offer. */
public final class NodeServers {
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

  public final GrpcServer grpc;
  public final HttpServer http;
  final NodeHealth health;
  final AdminServices admin;

  private final AbstractNode node;
  private final GrpcErrorMapper errors;
  private final NodeConfig config;
  private final Authorizer authorizer;
  private final Admission admission;
  private volatile @Nullable EtcdPort etcd;
  private volatile @Nullable ClientServices clients;

  /** The services that have requests in flight, which must end when the node stops serving. */
  private record ClientServices(KvService kv, LockService locks, KvApi authorized) {}

  /** Creates the servers without opening their ports. */
  public NodeServers(
      AbstractNode node, Authorizer authorizer, NodeHealth health, AdminServices admin) {
    this.node = node;
    this.config = node.config;
    this.authorizer = authorizer;
    this.admission = new Admission(authorizer, node.process, config.connectionLimits());
    this.health = health;
    this.admin = admin;
    this.errors = new GrpcErrorMapper(config.nodeName());
    this.grpc = new GrpcServer(config, errors, health::notServingMessage, node.security, admission);
    this.http =
        new HttpServer(HttpConfig.of(config, node.security, admission), errors, health, admin);
    grpc.addAdmin(AdminCallTable.all(), admin);
  }

  /** Opens the gRPC port, and starts to reload the TLS files when they change. */
  public void startGrpc() {
    grpc.start();
    if (node.security.mode().acceptsTls()) {
      node.resources.add(
          new BackgroundTask("quorate-tls-reload", node.security::poll)
              .every(config.get(SecuritySettings.TLS_RELOAD_INTERVAL)));
    }
    // Client requests have completed by the time this runs. Peer connections never close on their
    // own, so a longer grace period would not help.
    node.resources.add(() -> grpc.stop(Duration.ofMillis(100)));
  }

  public void startHttp() {
    http.start();
    node.resources.add(() -> {
      // Keep the HTTP port open after a fatal error, so that /livez can report the reason.
      if (node.fatalError().isEmpty()) {
        http.close();
      }
    });
  }

  /** Prepares the port of etcd's API, which opens once {@link #serveEtcd} has been called. */
  void startEtcd() {
    var server = new EtcdServer(config, admission, errors, health);
    etcd = node.resources.add(new EtcdPort(config, server, this));
  }

  Optional<EtcdPort> etcd() {
    return Optional.ofNullable(etcd);
  }

  /** Lets other nodes and backups download this node's snapshots, and mirrors follow its log. */
  public void serveCopies(
      SnapshotServer snapshots,
      Supplier<LogShipper> shipper,
      boolean isMember,
      PeerVerifier peers) {
    grpc.add(node.resources.add(new SnapshotService(snapshots, shipper, isMember, peers, errors)));
    grpc.addForPeers(new LogShippingService(shipper, errors), peers);
  }

  /**
   * Serves client requests on both ports, with load accounting, tracing and authorization.
   *
   * @param epochOfRevision returns the epoch in which a revision was assigned, or 0 if it is
   *     unknown
   * @param aliases looks up an alias without blocking
   */
  public void serveClients(
      KvApi kv,
      TopologySource topology,
      LongUnaryOperator epochOfRevision,
      Function<String, Optional<Alias>> aliases) {
    KvApi intercepted = kv;
    for (var interceptor : config.interceptors(KvApi.Interceptor.class)) {
      intercepted = interceptor.intercept(intercepted);
    }
    KvApi api = node.tracing.decorate(node.load.decorate(intercepted));
    var checks = new AliasResolver(new AuthorizedKv(authorizer, api), aliases);
    var authorized = new KvApi(checks, checks, checks);
    var service = new KvService(checks, checks, topology, errors);
    var locks =
        new LockService(
            authorized,
            api.watches(),
            config.lockWaitLimits(),
            node.process.requests(),
            epochOfRevision);
    clients = new ClientServices(service, locks, authorized);
    node.load.setStreams(() ->
        Stream.concat(
                service.callers().stream(), etcd().stream().flatMap(port -> port.server.callers()))
            .toList());
    grpc.add(service);
    grpc.add(new WatchService(checks, errors));
    grpc.add(new GrpcLockService(locks, errors));
    http.serveLocks(locks);
    http.serve(authorized);
  }

  /** Serves etcd's API, if it is on, through the request path of {@link #serveClients}. */
  void serveEtcd(Group group) {
    KvApi api = Objects.requireNonNull(clients).authorized();
    etcd().ifPresent(port -> port.server.serve(api, group.etcdMember()));
  }

  /** Tells clients which cluster and epoch this node belongs to, and rejects those of others. */
  public void setIdentity(String groupId, long epoch) {
    grpc.setGroupIdentity(GroupIdentities.of(groupId, epoch, config.cluster()));
  }

  /** Makes the gRPC health service report the node's readiness. */
  public void refreshHealth() {
    grpc.setServing(health.notReadyReason().isEmpty());
  }

  /** Rejects further client requests, while the gRPC and HTTP ports stay open. */
  public void suspend() {
    grpc.suspend();
    http.suspend();
    etcd().ifPresent(port -> port.server.suspend());
  }

  /** Ends the lock requests and the clients' streams, without waiting for them. */
  void disconnectClients() {
    ClientServices current = clients;
    if (current != null) {
      current.locks().close();
      current.kv().close();
    }
  }

  /** Ends the lock requests, and waits briefly for the other client requests to complete. */
  public void drain() {
    ClientServices current = clients;
    if (current != null) {
      current.locks().close();
    }
    try {
      http.drain(DRAIN_TIMEOUT);
      if (current != null) {
        current.kv().drain(DRAIN_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
