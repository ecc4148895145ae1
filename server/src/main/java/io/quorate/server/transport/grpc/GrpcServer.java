package io.quorate.server.transport.grpc;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.quorate.proto.v1.GroupIdentity;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.storage.disk.OpenFiles;
import io.quorate.server.transport.rpc.GroupHeader;
import io.quorate.server.transport.rpc.StatusMapper;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's gRPC port, with health (grpc.health.v1) and reflection. Services are added before or
 * after {@link #start}. Health is SERVING, for the server and for each service, only between {@code
 * serving(true)} and {@code serving(false)}.
 */
public final class GrpcServer {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcServer.class);

  /** What a message may be larger than its payload. */
  private static final int MESSAGE_SLACK_BYTES = 64 << 10;

  private static final int MAX_CALLS_PER_CONNECTION = 10_000;

  private final String host;
  private final int port;
  private final Server server;
  private final ServiceRegistry registry;
  private final GroupHeader group;

  /**
   * Of what may block. Not virtual threads: reads of a cold disk keep the processors of all of
   * those, and other nodes, probes and operators must be answered meanwhile.
   */
  private final ExecutorService blocking =
      Executors.newCachedThreadPool(NodeThreads.platform().name("quorate-call-", 0).factory());

  private final HealthStatusManager health = new HealthStatusManager();

  /**
   * Opens nothing yet.
   *
   * @param port 0 = any free one, for tests
   * @param messageBytes the largest message that a client may send
   */
  public GrpcServer(String host, int port, int messageBytes, StatusMapper errors) {
    this(host, port, messageBytes, errors, () -> "this node is starting");
  }

  /** {@code waitsFor}: what callers are told while the node does not serve. */
  public GrpcServer(
      String host, int port, int messageBytes, StatusMapper errors, Supplier<String> waitsFor) {
    this.host = host;
    this.port = port;
    this.registry = new ServiceRegistry(errors, waitsFor);
    this.group = new GroupHeader(errors);
    this.server =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, port))
            .protocolNegotiator(new ConnectionLimiter(OpenFiles.ofThisProcess()))
            .fallbackHandlerRegistry(registry)
            .addStreamTracerFactory(InboundLimit.FACTORY)
            .intercept(new RemoteAddressInterceptor())
            .intercept(group)
            .addService(health.getHealthService())
            .addService(ProtoReflectionServiceV1.newInstance())
            .executor(Runnable::run)
            .callExecutor(new ByService())
            .maxInboundMessageSize(messageBytes + MESSAGE_SLACK_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
            // Clients may ask often whether we are alive, also while idle; we ask them, so that a
            // vanished one frees its stream.
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .keepAliveTime(10, TimeUnit.SECONDS)
            .keepAliveTimeout(5, TimeUnit.SECONDS)
            .build();
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
  }

  /** Until a service of ours is added its calls are answered UNAVAILABLE. */
  public void add(BindableService service) {
    registry.add(service);
  }

  /** From now on callers are told so, and those that belong to another group are refused. */
  public void belongsTo(GroupIdentity identity) {
    group.own(identity);
  }

  /** Throws StartupException when the address cannot be had. */
  public void start() {
    try {
      server.start();
    } catch (IOException e) {
      throw StartupException.port("gRPC", host, port, "listen.grpc_port", e);
    }
  }

  /** The node serves nobody any more but other nodes' questions; callers are told why. */
  public void withdraw() {
    registry.withdraw();
    serving(false);
  }

  /** Undoes {@link #withdraw}. */
  public void restore() {
    registry.restore();
  }

  public int port() {
    return server.getPort();
  }

  /** What health checks are told from now on. */
  public void serving(boolean serving) {
    ServingStatus status = serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    registry
        .getServices()
        .forEach(service -> health.setStatus(service.getServiceDescriptor().getName(), status));
  }

  /**
   * Tells clients to go elsewhere, lets calls under way finish until the deadline, then cuts them
   * off. Streams that never end by themselves must have been told to (see {@link KvService#close}).
   * Blocks for up to the grace.
   */
  public void stop(Duration grace) {
    if (server.isShutdown()) {
      return;
    }
    health.enterTerminalState();
    server.shutdown();
    try {
      if (!server.awaitTermination(grace.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.debug("calls were still under way after {} ms and are cut off", grace.toMillis());
        server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    blocking.shutdown();
  }

  private final class ByService implements ServerCallExecutorSupplier {
    @Override
    public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
      return registry.isNonBlocking(call.getMethodDescriptor().getServiceName()) ? null : blocking;
    }
  }
}
