package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.ratis.QuorateStateMachine;
import io.quorate.ratis.StateMachineHost;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.ratis.workaround.FastEventLoopShutdown;
import io.quorate.server.ratis.workaround.RaftRecipientInterceptor;
import io.quorate.server.ratis.workaround.TcpUserTimeout;
import io.quorate.server.security.PeerVerifier;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.PeerConnections;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.CommitEventFilter;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;

/**
 * Owns this node's {@code RaftServer}, including its port and its connections to other nodes.
 * Groups are opened and closed individually, each with its own directory and timeouts. A group that
 * fails to open does not affect the others. Thread-safe.
 */
public final class RaftServerHost implements AutoCloseable {
  static {
    // Stop Ratis from exiting the JVM when its port is in use or an exception is uncaught. The
    // Ratis call that does this also installs a default handler that discards all uncaught
    // exceptions, so save the current handler first.
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    ExitUtils.setTerminateOnUncaughtException(false);
    Thread.setDefaultUncaughtExceptionHandler(handler);
  }

  private final RaftServer server;
  private final AppendRequestExecutor appends = new AppendRequestExecutor(this::canAppendInline);
  private final SlowTransferCounter slowTransfers = new SlowTransferCounter();
  private final PeerConnections connections;
  private final Map<RaftGroupId, HostedGroup> groups = new ConcurrentHashMap<>();
  private final Set<RaftGroupId> open = ConcurrentHashMap.newKeySet();

  /**
   * A future that completes when the most recently requested Raft group has opened or failed to
   * open. The next group waits for it, because groups must be opened one at a time.
   */
  @GuardedBy("this")
  private CompletableFuture<?> lastOpening = CompletableFuture.completedFuture(null);

  /**
   * The per-group objects that Ratis' threads need. They are registered before the Raft group is
   * opened and remain until {@link RaftServerHost#unregister} is called.
   *
   * @param memberName returns the name of a peer for log messages, or empty to log none about it
   * @param canAppendInline whether appends can be processed on the event loop; see {@link
   *     AppendRequestExecutor}
   * @param interceptors the interceptors for incoming calls to this group; the last in the list
   *     sees requests first and responses last
   */
  record HostedGroup(
      RaftSettings settings,
      StateMachineHost host,
      ReplicationTracker tracker,
      Function<String, Optional<String>> memberName,
      RaftFence fence,
      BooleanSupplier canAppendInline,
      List<ServerInterceptor> interceptors) {}

  /**
   * Creates a server that has no real clients, without opening its port.
   *
   * @param self this node's peer ID, which is the same in all groups
   * @param settings the settings for the port; each group supplies its own remaining settings
   * @param peers the verifier of incoming calls, whose TLS state also applies to outgoing calls
   */
  public RaftServerHost(String self, RaftSettings settings, PeerVerifier peers) throws IOException {
    this(self, settings, peers, FileDescriptorBudget.create(), List.of());
  }

  /** Creates a server whose calls first pass the node's {@link NodeConfig#interceptors}. */
  public RaftServerHost(
      String self,
      RaftSettings settings,
      PeerVerifier peers,
      FileDescriptorBudget files,
      NodeConfig config)
      throws IOException {
    this(self, settings, peers, files, config.interceptors(ServerInterceptor.class));
  }

  private RaftServerHost(
      String self,
      RaftSettings settings,
      PeerVerifier peers,
      FileDescriptorBudget files,
      List<ServerInterceptor> added)
      throws IOException {
    AppendReplyExecutor.install();
    TcpUserTimeout.install(settings.requestTimeout());
    Parameters parameters = new Parameters();
    parameters.put(QuorateRpcType.HOST, this, RaftServerHost.class);
    RaftRecipientInterceptor incoming = new RaftRecipientInterceptor(self, this::interceptors);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) -> {
          builder.intercept(incoming).intercept(new RaftAuthInterceptor(peers));
          added.forEach(builder::intercept);
          return builder
              .addStreamTracerFactory(slowTransfers)
              .protocolNegotiator(new RatisConnectionLimiter(files, peers.security()))
              // Use keepalives to close connections from peers that have disappeared and from
              // unrelated clients.
              .keepAliveTime(1, TimeUnit.MINUTES)
              .callExecutor(appends);
        });
    this.server =
        RaftServer.newBuilder()
            .setServerId(RaftPeerId.valueOf(self))
            .setStateMachineRegistry(id -> new QuorateStateMachine(hosted(id).host()))
            .setProperties(RatisProperties.ofServer(settings))
            .setParameters(parameters)
            .setThreadGroup(threadGroup(FatalErrorHandler.current()))
            .setOption(RaftStorage.StartupOption.RECOVER)
            .build();
    FastEventLoopShutdown.install(server);
    this.connections =
        new PeerConnections(server, settings.compress(), new RatisTls(peers.security())::channelTo);
  }

  private static ThreadGroup threadGroup(FatalErrorHandler handler) {
    return new ThreadGroup("quorate-ratis") {
      @Override
      public void uncaughtException(Thread thread, Throwable failure) {
        handler.uncaughtException(thread, failure);
      }
    };
  }

  /**
   * Returns the compressed size in bytes of the log entries sent to the peer since this node
   * started.
   */
  public long bytesSent(String peer) {
    return connections.bytesSent(peer);
  }

  /**
   * Returns the compressed size in bytes of the log entries sent to all peers since this node
   * started.
   */
  public long bytesSent() {
    return connections.bytesSent();
  }

  /** Starts to open the Raft connections to the peer, and returns whether they are already open. */
  public boolean connect(String peer) {
    return connections.connect(peer);
  }

  /** See {@link SlowTransferCounter}. */
  long slowBytesReceived() {
    return slowTransfers.bytes();
  }

  boolean isUnreachable(RaftPeerId peer) {
    return connections.isUnreachable(peer);
  }

  /** Opens the Raft port, unless it is already open. */
  public void start() throws IOException {
    if (server.getLifeCycleState() == LifeCycle.State.NEW) {
      server.start();
    }
  }

  /** Returns this node's peer ID. */
  String self() {
    return server.getId().toString();
  }

  static RaftGroupId id(GroupSpec group) {
    return RaftGroupId.valueOf(UUID.fromString(group.groupId()));
  }

  RaftServer server() {
    return server;
  }

  PeerConnections connections() {
    return connections;
  }

  /**
   * Registers a group. This must precede opening it; a registered group can be closed and reopened.
   */
  void register(RaftGroupId group, HostedGroup hosted) {
    groups.put(group, hosted);
  }

  /**
   * Returns the objects registered for a group.
   *
   * @throws IllegalStateException if the group is not registered
   */
  HostedGroup hosted(RaftGroupId group) {
    HostedGroup hosted = groups.get(group);
    if (hosted == null) {
      throw new IllegalStateException("group " + group + " is not registered on this node");
    }
    return hosted;
  }

  void unregister(RaftGroupId group) {
    groups.remove(group);
  }

  /**
   * Opens a group. Groups are opened sequentially, because Ratis reads the settings of every group
   * from the same properties object.
   *
   * @param isNew whether the group's directory may be created; if false, a missing directory is an
   *     error
   */
  synchronized CompletableFuture<RaftClientReply> open(GroupManagementRequest add, boolean isNew) {
    RaftSettings settings = hosted(add.getRaftGroupId()).settings();
    CompletableFuture<RaftClientReply> opening =
        lastOpening
            .handle((done, failure) -> null)
            .thenCompose(ignored -> {
              RatisProperties.setGroup(server.getProperties(), settings, isNew);
              return server.groupManagementAsync(add);
            });
    lastOpening = opening;
    return opening.thenApply(reply -> {
      if (reply.isSuccess()) {
        onOpened(add.getRaftGroupId());
      }
      return reply;
    });
  }

  private void onOpened(RaftGroupId group) {
    try {
      RaftServer.Division division = server.getDivision(group);
      appends.install(division);
      CommitEventFilter.install(division);
    } catch (IOException e) {
      throw new CompletionException(e);
    }
    open.add(group);
  }

  /**
   * Closes a group and keeps its directory. Runs on a dedicated thread, because Ratis blocks
   * without a timeout until all committed entries are applied.
   */
  CompletableFuture<RaftClientReply> close(GroupManagementRequest remove) {
    open.remove(remove.getRaftGroupId());
    return CompletableFuture.completedFuture(remove)
        .thenComposeAsync(
            server::groupManagementAsync,
            task -> NodeThreads.platform().name("quorate-close-group").start(task));
  }

  /** Returns the interceptors of a group, or empty if it is not open or is isolated. */
  private Optional<List<ServerInterceptor>> interceptors(ByteString group) {
    RaftGroupId id = RaftGroupId.valueOf(group);
    return Optional.ofNullable(open.contains(id) ? groups.get(id) : null)
        .filter(hosted -> !hosted.fence().isIsolated())
        .map(HostedGroup::interceptors);
  }

  private boolean canAppendInline() {
    for (HostedGroup group : groups.values()) {
      if (!group.canAppendInline().getAsBoolean()) {
        return false;
      }
    }
    return true;
  }

  /** Closes the server, including any groups that are still open. */
  @Override
  public void close() throws IOException {
    connections.closeAll();
    server.close();
  }
}
