package io.quorate.server.grpc;

import com.google.common.collect.Multimaps;
import io.grpc.BindableService;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.server.admin.AdminCall;
import io.quorate.server.admin.AdminServices;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.RequestSettings;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GroupIdentityInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.HttpSocket;
import io.quorate.server.rpc.RpcMethod;
import io.quorate.server.rpc.RpcService;
import io.quorate.server.security.PeerVerifier;
import io.quorate.server.security.TransportSecurity;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's gRPC server, including the health (grpc.health.v1) and reflection services.
 *
 * <p>Services can be added before or after {@link #start}. Health checks report SERVING, for the
 * server and for each service, only between {@code setServing(true)} and {@code setServing(false)}.
 */
public final class GrpcServer {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcServer.class);

  /** The allowance for encoding overhead that is added to the configured message size limit. */
  private static final int MESSAGE_SLACK_BYTES = 64 << 10;

  private static final int MAX_CALLS_PER_CONNECTION = 10_000;

  private final String host;
  private final int port;
  private final GrpcErrorMapper errors;
  private final Server server;
  private final ConnectionLimiter limiter;
  private final ConnectionSlots slots;
  private final TransportSecurity security;

  /** Returns a builder with the settings that all ports share. */
  private final IntFunction<NettyServerBuilder> builders;

  private final ServiceRegistry registry;
  private final GroupIdentityInterceptor groupHeader;

  /**
   * Runs service methods that may block. Uses platform threads because reads from a cold disk can
   * occupy every carrier of the virtual threads, and requests from peers, probes and operators must
   * still be served.
   */
  private final ExecutorService blockingExecutor =
      Executors.newCachedThreadPool(NodeThreads.platform().name("quorate-call-", 0).factory());

  private final HealthStatusManager health = new HealthStatusManager();

  /** Creates the server of a node, whose {@link NodeConfig#interceptors} see each call first. */
  public GrpcServer(
      NodeConfig config,
      GrpcErrorMapper errors,
      Supplier<String> unavailableReason,
      TransportSecurity security,
      Admission admission) {
    this(
        config.get(NetworkSettings.LISTEN_HOST),
        config.get(NetworkSettings.GRPC_PORT),
        config.get(RequestSettings.MESSAGE_BYTES),
        errors,
        unavailableReason,
        security,
        admission,
        config.interceptors(ServerInterceptor.class));
  }

  /**
   * Creates the server without binding its port. While a service is unavailable, its calls fail
   * with the message that {@code unavailableReason} supplies.
   *
   * @param port the port to listen on; 0 picks a free port, for tests
   * @param messageBytes the maximum size of a client message, in bytes
   */
  public GrpcServer(
      String host,
      int port,
      int messageBytes,
      GrpcErrorMapper errors,
      Supplier<String> unavailableReason,
      TransportSecurity security,
      Admission admission,
      List<ServerInterceptor> interceptors) {
    this.host = host;
    this.port = port;
    this.errors = errors;
    this.registry = new ServiceRegistry(errors, unavailableReason);
    this.groupHeader = new GroupIdentityInterceptor(errors);
    ProcessResources process = admission.process();
    this.limiter =
        new ConnectionLimiter(process.files(), security, admission.grpcConnections().total());
    this.security = security;
    this.slots = new ConnectionSlots(admission);
    this.builders = number -> newBuilder(number, messageBytes, admission, interceptors);
    this.server =
        builders
            .apply(port)
            .protocolNegotiator(limiter)
            .fallbackHandlerRegistry(registry)
            .addService(ProtoReflectionServiceV1.newInstance())
            .build();
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
  }

  private NettyServerBuilder newBuilder(
      int number, int messageBytes, Admission admission, List<ServerInterceptor> interceptors) {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, number))
            .addTransportFilter(slots)
            .addStreamTracerFactory(InboundMemoryLimit.factory(admission.process().grpcBuffers()))
            // The interceptor that is added last sees a call first.
            .intercept(groupHeader)
            .intercept(new AuthorizationInterceptor(admission, errors, registry::adminRule))
            .intercept(new CallerInterceptor(security))
            .intercept(new InboundMemoryLimit.ReleaseOnDelivery())
            .addService(health.getHealthService())
            .executor(Runnable::run)
            .callExecutor(new ExecutorByService())
            .maxInboundMessageSize(messageBytes + MESSAGE_SLACK_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
            // Allow frequent keepalive pings from clients, even on idle connections. The server
            // pings too, so that the streams of a dead client are released.
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .keepAliveTime(10, TimeUnit.SECONDS)
            .keepAliveTimeout(5, TimeUnit.SECONDS);
    interceptors.forEach(builder::intercept);
    return builder;
  }

  /**
   * Registers a service. Calls to a Quorate service fail with UNAVAILABLE until it is registered.
   */
  public void add(BindableService service) {
    registry.add(service);
  }

  /** Registers the services that consist of the given administrative calls. */
  public void addAdmin(List<AdminCall<?, ?>> calls, AdminServices node) {
    registry.declare(calls);
    Multimaps.index(calls, call -> Objects.requireNonNull(call.method().getServiceName()))
        .asMap()
        .values()
        .forEach(all -> add(new AdminService(List.copyOf(all), node, new UnaryReplies(errors))));
  }

  /** Registers a service behind the check of node certificates, which every call must pass. */
  public void addForPeers(BindableService service, PeerVerifier verifier) {
    registry.add(service, new PeerAuthInterceptor(verifier, errors));
  }

  /**
   * Sets the identity of this node's cluster. From then on, every response carries the identity in
   * a header, and calls that are addressed to another cluster are rejected.
   */
  public void setGroupIdentity(GroupIdentity identity) {
    groupHeader.setIdentity(identity);
  }

  /**
   * Binds the port and starts accepting connections.
   *
   * @throws StartupException if the address cannot be bound
   */
  public void start() {
    try {
      server.start();
    } catch (IOException e) {
      throw StartupException.port("gRPC", host, port, "listen.grpc_port", e);
    }
  }

  /**
   * Rejects new client calls with UNAVAILABLE, and makes health checks report NOT_SERVING. Calls
   * from other nodes and the administrative calls needed for recovery are still served.
   */
  public void suspend() {
    registry.suspend();
    setServing(false);
  }

  /**
   * Accepts client calls again after {@link #suspend}. Health checks keep reporting NOT_SERVING
   * until {@link #setServing} is called.
   */
  public void resume() {
    registry.resume();
  }

  public Executor blockingExecutor() {
    return blockingExecutor;
  }

  public int port() {
    return server.getPort();
  }

  /** Sets the status that health checks report. */
  public void setServing(boolean serving) {
    ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    registry
        .getServices()
        .forEach(service -> health.setStatus(service.getServiceDescriptor().getName(), status));
  }

  /**
   * Shuts the server down gracefully: rejects new calls, blocks for up to {@code grace} while
   * in-flight calls finish, and then cancels the rest. Long-lived streams must be closed beforehand
   * (see {@link KvService#close}).
   */
  public void stop(Duration grace) {
    if (blockingExecutor.isShutdown()) {
      return;
    }
    health.enterTerminalState();
    stop(server.shutdown(), limiter, grace);
    blockingExecutor.shutdown();
  }

  private static void stop(Server server, ConnectionLimiter limiter, Duration grace) {
    try {
      if (!server.awaitTermination(grace.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.debug(
            "canceling calls that are still in flight after the grace period of {} ms",
            grace.toMillis());
        // gRPC would reset the streams. Clients see that as CANCELLED, after which etcd's clients
        // abandon their watches, whereas a closed socket makes them resume on another node.
        limiter.closeConnections();
        if (!server.awaitTermination(1, TimeUnit.SECONDS)) {
          server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        }
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }

  /**
   * A further port, which serves an {@link RpcService} and hands HTTP/1.1 connections to another
   * server. It shares the limits of the gRPC port, and can be reopened. Not thread-safe.
   */
  public final class SharedPort {
    /** How long clients have to read the responses that are complete when the port closes. */
    private static final Duration GRACE = Duration.ofSeconds(1);

    private final ConnectionLimiter connections;
    private final NettyServerBuilder builder;
    private @Nullable Server current;

    private SharedPort(String name, int number, RpcService service, Consumer<HttpSocket> http) {
      this.connections =
          new ConnectionLimiter(limiter, name, security, new ConnectionLimiter.Http(http, slots));
      this.builder =
          builders
              .apply(number)
              .protocolNegotiator(connections)
              // HTTP/1.1 connections never complete gRPC's handshake. The limiter has a timeout.
              .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
              .fallbackHandlerRegistry(
                  new HandlerRegistry() {
                    @Override
                    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
                        String method, @Nullable String authority) {
                      RpcMethod found = method.startsWith("/") ? null : service.find(method);
                      return found == null ? null : GrpcRpcCall.bind(method, found);
                    }
                  });
    }

    public void open() throws IOException {
      current = builder.build().start();
    }

    /** Closes the listener, and tells the clients to start new calls elsewhere. */
    public void stopAccepting() {
      Objects.requireNonNull(current).shutdown();
    }

    /** Closes the remaining connections after {@link #stopAccepting}. Blocks briefly. */
    public void close() {
      connections.closeIdleConnections();
      stop(Objects.requireNonNull(current), connections, GRACE);
    }
  }

  /** Creates a port that log messages call {@code name}, without opening it. */
  public SharedPort share(String name, int number, RpcService service, Consumer<HttpSocket> http) {
    return new SharedPort(name, number, service, http);
  }

  private final class ExecutorByService implements ServerCallExecutorSupplier {
    @Override
    public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
      return GrpcRpcCall.serves(call.getMethodDescriptor())
              || call.getMethodDescriptor().equals(NodeGrpc.getPeerStreamMethod())
              || registry.isNonBlocking(call.getMethodDescriptor().getServiceName())
          ? null
          : blockingExecutor;
    }
  }
}
