package io.quorate.server.http;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.api.BackupApi;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.LockApi;
import io.quorate.server.api.ReloadResult;
import io.quorate.server.api.RequestException;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.http.compat.KvRoutes;
import io.quorate.server.http.compat.ReplicationRoutes;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.KvRequestExecutor;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.v1.AuthRoutes;
import io.quorate.server.http.v1.BackupRoutes;
import io.quorate.server.http.v1.ClusterRoutes;
import io.quorate.server.http.v1.CollectionRoutes;
import io.quorate.server.http.v1.DebugRoutes;
import io.quorate.server.http.v1.DocumentReadRoutes;
import io.quorate.server.http.v1.DocumentWriteRoutes;
import io.quorate.server.http.v1.KeyRoutes;
import io.quorate.server.http.v1.LeaseRoutes;
import io.quorate.server.http.v1.LoadRoutes;
import io.quorate.server.http.v1.LockRoutes;
import io.quorate.server.http.v1.MemberRoutes;
import io.quorate.server.http.v1.NodeRoutes;
import io.quorate.server.http.v1.TransactionRoutes;
import io.quorate.server.http.v1.UsageRoutes;
import io.quorate.server.http.v1.WatchRoutes;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.RpcService;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.Rule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The node's HTTP server. Besides the API endpoints, it serves a list of them at {@code /}, their
 * OpenAPI description at {@code /openapi.json}, and the web console at {@code /console/}.
 */
public final class HttpServer implements AutoCloseable {
  private final HttpConfig config;
  private final ClientApiHolder group;
  private final List<Route<?, ?>> routes = new ArrayList<>();
  private final WatchRoutes watches = new WatchRoutes();
  private final BiFunction<HttpConfig, KvRequestExecutor, ExchangeHandler> newHandler;
  private final ExchangeHandler exchanges;
  private final KvRequestExecutor requests;
  private @Nullable JettyListener listener;
  private volatile @Nullable Supplier<CompletableFuture<ReloadResult>> reloader;
  private volatile @Nullable BackupApi backups;

  /** Creates the server without binding its port. */
  public HttpServer(
      HttpConfig config, GrpcErrorMapper errors, NodeHealth health, AdminServices node) {
    this.config = config;
    this.group = new ClientApiHolder(health::notServingMessage);
    Supplier<NodeStatus> status = health::status;
    var roles = new RoleProbes(health);
    routes.addAll(
        List.of(
            Route.simpleGet(
                Rule.CLUSTER_READ,
                "/metrics",
                "returns metrics in the Prometheus text format",
                String.class,
                health::metrics),
            probe(
                "/livez",
                "liveness probe: returns 200 unless the process needs a restart",
                ProbeReply.Live.class,
                health::notLiveReason,
                ProbeReply.Live::of),
            probe(
                "/readyz",
                "readiness probe: returns 200 if a linearizable read on this node would succeed"
                    + " soon",
                ProbeReply.Ready.class,
                health::notReadyReason,
                ProbeReply.Ready::of),
            probe(
                "/health",
                "the readiness probe under the name that many tools expect",
                ProbeReply.Health.class,
                health::notReadyReason,
                ProbeReply.Health::of),
            probe(
                "/writable",
                "writability probe: returns 200 if this node is ready and the cluster is writable",
                ProbeReply.Writable.class,
                health::notWritableReason,
                ProbeReply.Writable::of),
            probe(
                "/leader",
                "returns 200 if this node is the leader or primary, and has its write quorum",
                ProbeReply.Leader.class,
                roles::notLeaderReason,
                ProbeReply.Leader::of),
            probe(
                "/primary",
                "the same probe as /leader",
                ProbeReply.Leader.class,
                roles::notLeaderReason,
                ProbeReply.Leader::of),
            probe(
                "/replica",
                "returns 200 if this node is a follower, replica or mirror that should receive"
                    + " reads",
                RoleProbes.ReplicaQuery.class,
                ProbeReply.ReadReplica.class,
                roles::notReplicaReason,
                ProbeReply.ReadReplica::of),
            Route.simpleGet(
                Rule.CLUSTER_READ,
                "/status",
                "returns the status of this node",
                NodeStatus.class,
                status)));
    this.requests = new KvRequestExecutor(group::keys, () -> status.get().getVoter());
    routes.addAll(KeyRoutes.all());
    routes.addAll(TransactionRoutes.all());
    routes.addAll(LeaseRoutes.all());
    routes.addAll(UsageRoutes.all());
    routes.addAll(watches.all());
    routes.addAll(new LockRoutes(group::locks).all());
    routes.addAll(new KvRoutes(requests).all());
    routes.addAll(CollectionRoutes.all());
    routes.addAll(DocumentWriteRoutes.all());
    routes.addAll(DocumentReadRoutes.all());
    var admin = new AdminRequestExecutor(node, group::requireServing, status);
    routes.addAll(new ClusterRoutes(admin).all());
    routes.addAll(new LoadRoutes(admin).all());
    routes.addAll(new MemberRoutes(admin).all());
    routes.addAll(new NodeRoutes(admin).all());
    routes.addAll(new BackupRoutes(() -> backups, config.admission().authorizer()).all());
    routes.addAll(new AuthRoutes(admin).all());
    routes.addAll(new DebugRoutes(config.settings()).all());
    routes.addAll(
        new ReplicationRoutes(admin, config.replicationAddress(), config.replicationLogSize())
            .all());
    routes.add(
        new Route<>(
            Rule.UNCONFIRMED_ADMIN,
            "POST",
            "/reload",
            "switches a file-based replica to the newest complete copy in its repository",
            Route.NoParameters.class,
            ReloadResult.class,
            (_, _) -> reload()));
    routes.add(
        Route.simpleGet(
            Rule.AUTHENTICATED,
            "/openapi.json",
            "returns the OpenAPI description of all endpoints",
            ObjectNode.class,
            () -> OpenApi.of(routes, status.get().getVersion())));
    Router router = Router.withIndex(routes);
    var redirects = new LeaderRedirects(admin);
    this.newHandler =
        (own, executor) ->
            new ExchangeHandler(router, own, new HttpErrors(errors), executor, redirects);
    this.exchanges = newHandler.apply(config, requests);
  }

  /**
   * Loads and compiles the code of a put, without effect on the node. Blocks until done or
   * canceled, or until real requests keep the server busy.
   */
  public void warmUp(BooleanSupplier canceled) {
    try {
      HttpWarmup.run(config, newHandler::apply, () -> canceled.getAsBoolean() || isBusy());
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns whether so many requests are in flight that a warm-up would compete with them. */
  public boolean isBusy() {
    return requestsInFlight() >= HttpWarmup.BUSY_REQUESTS;
  }

  private long requestsInFlight() {
    return (long) exchanges.inFlight() - (listener == null ? 0 : listener.watches());
  }

  /**
   * Creates the route of a health probe. It needs no credentials, but the reason for a failure can
   * name members and files, so only authenticated callers see it.
   */
  private <A> Route<Route.NoParameters, A> probe(
      String path,
      String summary,
      Class<A> responseType,
      Supplier<Optional<String>> failureReason,
      Function<Optional<String>, A> reply) {
    return probe(
        path, summary, Route.NoParameters.class, responseType, _ -> failureReason.get(), reply);
  }

  private <Q, A> Route<Q, A> probe(
      String path,
      String summary,
      Class<Q> requestType,
      Class<A> responseType,
      Function<Q, Optional<String>> failureReason,
      Function<Optional<String>, A> reply) {
    Authorizer authorizer = config.admission().authorizer();
    return new Route<>(
        Rule.PUBLIC,
        "GET",
        path,
        summary,
        requestType,
        responseType,
        (request, context) ->
            CompletableFuture.completedFuture(
                reply.apply(
                    failureReason
                        .apply(request)
                        .map(reason ->
                            authorizer.maySeeProbeReason(context.caller())
                                ? reason
                                : "authenticate to see the reason"))));
  }

  private CompletableFuture<ReloadResult> reload() {
    Supplier<CompletableFuture<ReloadResult>> handler = reloader;
    if (handler == null) {
      throw RequestException.refused(
          "this node is not a file-based replica (mirror.repository is not set), so there is"
              + " nothing to reload; members and mirrors receive changes automatically");
    }
    return handler.get();
  }

  /**
   * Enables {@code POST /reload}.
   *
   * @param handler reloads the repository of this file-based replica; must not block
   */
  public void enableReload(Supplier<CompletableFuture<ReloadResult>> handler) {
    reloader = handler;
  }

  /** Enables the endpoints under {@code /v1/backups}, which do not need a running Raft group. */
  public void enableBackups(BackupApi api) {
    backups = api;
  }

  /**
   * Binds the port and starts accepting connections.
   *
   * @throws io.quorate.server.api.StartupException if the address cannot be bound
   */
  public void start() {
    listener = JettyListener.open(config, exchanges, exchanges::handleError);
  }

  /** Enables the key-value and cluster endpoints. Called once the node's Raft group is running. */
  public void serve(KvApi keys) {
    group.set(keys);
  }

  /** Starts another server, which has only the endpoints of a service. The caller must close it. */
  public GatewayServer startGateway(RpcService service) {
    ExchangeHandler handler = newHandler.apply(config, requests);
    handler.gateway = service;
    return new GatewayServer(config, handler);
  }

  /** Enables the lock endpoints until the next call of {@link #suspend}. */
  public void serveLocks(LockApi locks) {
    group.setLocks(locks);
  }

  /**
   * Disables the key-value and cluster endpoints, which need a running Raft group. They return 503
   * until {@link #serve} is called again.
   */
  public void suspend() {
    group.clear();
    watches.endStreams("this node has stopped serving; resume the watch from its last cursor");
  }

  /**
   * Disables the key-value and cluster endpoints, and blocks for up to {@code timeout} until
   * in-flight requests have completed. Does not wait for event streams, whose clients may have
   * stopped reading.
   */
  public void drain(Duration timeout) throws InterruptedException {
    suspend();
    Deadline deadline = Deadline.after(timeout);
    while (requestsInFlight() > 0 && !deadline.isPast()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  List<Route<?, ?>> routes() {
    return List.copyOf(routes);
  }

  /** Returns the bound port. The server must have been started. */
  public int port() {
    return Objects.requireNonNull(listener).port();
  }

  @Override
  public void close() {
    if (listener != null) {
      listener.close();
    }
  }

  /**
   * The response to a health probe: status 200 if the probe passes, or 503 with the reason if it
   * fails.
   */
  sealed interface ProbeReply extends HttpReply.WithStatus {
    @Nullable String reason();

    @Override
    default int status() {
      return reason() == null ? 200 : 503;
    }

    record Live(boolean live, @Nullable String reason) implements ProbeReply {
      static Live of(Optional<String> failureReason) {
        return new Live(failureReason.isEmpty(), failureReason.orElse(null));
      }
    }

    record Ready(boolean ready, @Nullable String reason) implements ProbeReply {
      static Ready of(Optional<String> failureReason) {
        return new Ready(failureReason.isEmpty(), failureReason.orElse(null));
      }
    }

    /** The field {@code health} is the string that etcd's tools look for. */
    record Health(@JsonProperty("status") String state, String health, @Nullable String reason)
        implements ProbeReply {
      static Health of(Optional<String> failureReason) {
        return new Health(
            failureReason.isEmpty() ? "healthy" : "unhealthy",
            String.valueOf(failureReason.isEmpty()),
            failureReason.orElse(null));
      }
    }

    record Leader(boolean leader, @Nullable String reason) implements ProbeReply {
      static Leader of(Optional<String> failureReason) {
        return new Leader(failureReason.isEmpty(), failureReason.orElse(null));
      }
    }

    record ReadReplica(boolean replica, @Nullable String reason) implements ProbeReply {
      static ReadReplica of(Optional<String> failureReason) {
        return new ReadReplica(failureReason.isEmpty(), failureReason.orElse(null));
      }
    }

    record Writable(boolean writable, @Nullable String reason) implements ProbeReply {
      static Writable of(Optional<String> failureReason) {
        return new Writable(failureReason.isEmpty(), failureReason.orElse(null));
      }
    }
  }
}
