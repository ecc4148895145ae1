package io.quorate.server.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.ratis.QuorateStateMachine;
import io.quorate.ratis.StateMachineHost;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.raft.ReplicationTracker;
import io.quorate.server.raft.ratis.workaround.EventLoopShutdown;
import io.quorate.server.raft.ratis.workaround.LogWriterShutdown;
import io.quorate.server.raft.ratis.workaround.RecipientCheck;
import io.quorate.server.raft.ratis.workaround.TcpUserTimeout;
import io.quorate.server.storage.disk.OpenFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.PeerConnections;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;

/**
 * A node's part in Ratis: one RaftServer with its port and its connections to other nodes, in which
 * groups are opened and closed one by one, each with a folder and time-outs of its own. One that
 * cannot be opened does not keep the others from it. Any thread.
 */
public final class RatisHost implements AutoCloseable {
  static {
    // Ratis would exit the JVM when its port is taken and on any uncaught exception. Turning that
    // off also replaces the JVM's default handler with one that discards every uncaught exception.
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    ExitUtils.setTerminateOnUncaughtException(false);
    Thread.setDefaultUncaughtExceptionHandler(handler);
  }

  private final RaftServer server;
  private final PeerConnections connections;
  private final Map<RaftGroupId, Hosted> groups = new ConcurrentHashMap<>();
  private final Set<RaftGroupId> open = ConcurrentHashMap.newKeySet();

  /** Done when the last group that was to be opened is open, or could not be. */
  @GuardedBy("this")
  private CompletableFuture<?> lastOpening = CompletableFuture.completedFuture(null);

  /**
   * What Ratis' threads need of a group, from before it is opened until it is forgotten.
   *
   * @param quick see {@link AppendThreads}
   * @param filters see the calls of other servers that are for this group, the last one first, and
   *     their answers last
   */
  record Hosted(
      RaftSettings settings,
      StateMachineHost host,
      ReplicationTracker tracker,
      DiskFence fence,
      BooleanSupplier quick,
      List<ServerInterceptor> filters) {}

  /**
   * Opens no port yet.
   *
   * @param self this node's peer id, in all groups
   * @param settings of the port; what is of a group comes with each
   */
  public RatisHost(String self, RaftSettings settings) throws IOException {
    AcknowledgementThreads.install();
    TcpUserTimeout.install(settings.requestTimeout());
    Parameters parameters = new Parameters();
    parameters.put(QuorateRpcType.HOST, this, RatisHost.class);
    RecipientCheck incoming = new RecipientCheck(self, this::filters);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) ->
            builder
                .intercept(incoming)
                .protocolNegotiator(new RatisConnectionLimiter(OpenFiles.ofThisProcess()))
                // Ends the connections of peers that have vanished and of strangers.
                .keepAliveTime(1, TimeUnit.MINUTES)
                .callExecutor(new AppendThreads(this::isQuick)));
    this.server =
        RaftServer.newBuilder()
            .setServerId(RaftPeerId.valueOf(self))
            .setStateMachineRegistry(id -> new QuorateStateMachine(hosted(id).host()))
            .setProperties(RatisProperties.ofServer(settings))
            .setParameters(parameters)
            .setThreadGroup(threadGroup(FatalErrorHandler.current()))
            .setOption(RaftStorage.StartupOption.RECOVER)
            .build();
    EventLoopShutdown.install(server);
    this.connections = new PeerConnections(server, settings.compress());
  }

  private static ThreadGroup threadGroup(FatalErrorHandler handler) {
    return new ThreadGroup("quorate-ratis") {
      @Override
      public void uncaughtException(Thread thread, Throwable failure) {
        handler.uncaughtException(thread, failure);
      }
    };
  }

  /** Returns the bytes of log entries sent to the peer since the start, after compression. */
  public long bytesSent(String peer) {
    return connections.bytesSent(peer);
  }

  /** Returns the bytes of log entries sent to all peers since the start, after compression. */
  public long bytesSent() {
    return connections.bytesSent();
  }

  /** Opens the port, unless it is open. */
  public void start() throws IOException {
    if (server.getLifeCycleState() == LifeCycle.State.NEW) {
      server.start();
    }
  }

  /** This node's peer id. */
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

  /** Must come before the group is opened, which it can be again after it was closed. */
  void host(RaftGroupId group, Hosted hosted) {
    groups.put(group, hosted);
  }

  /** Throws IllegalStateException for a group that was never hosted, or is forgotten. */
  Hosted hosted(RaftGroupId group) {
    Hosted hosted = groups.get(group);
    if (hosted == null) {
      throw new IllegalStateException("no group " + group);
    }
    return hosted;
  }

  void forget(RaftGroupId group) {
    groups.remove(group);
  }

  /**
   * Groups are opened one after the other, because Ratis reads the settings of each from the same
   * properties.
   *
   * @param isNew whether it may make the group's folder; otherwise a folder that is not found is an
   *     error
   */
  synchronized CompletableFuture<RaftClientReply> open(GroupManagementRequest add, boolean isNew) {
    RaftSettings settings = hosted(add.getRaftGroupId()).settings();
    CompletableFuture<RaftClientReply> opening =
        lastOpening
            .handle((done, failure) -> null)
            .thenCompose(
                free -> {
                  RatisProperties.setGroup(
                      server.getProperties(), settings, isNew, isAlone(add, settings));
                  return server.groupManagementAsync(add);
                });
    lastOpening = opening;
    return opening.thenApply(
        reply -> {
          if (reply.isSuccess()) {
            open.add(add.getRaftGroupId());
          }
          return reply;
        });
  }

  /**
   * Whether nobody else has a vote: as the group's folder says, which may know of later members.
   */
  private boolean isAlone(GroupManagementRequest add, RaftSettings settings) {
    Path stored =
        settings
            .storage()
            .resolve(add.getRaftGroupId().getUuid().toString())
            .resolve("current/raft-meta.conf");
    if (Files.notExists(stored)) {
      return add.getAdd().getGroup().getPeers().stream()
          .filter(peer -> peer.getStartupRole() != RaftPeerRole.LISTENER)
          .allMatch(peer -> peer.getId().equals(server.getId()));
    }
    try {
      var configuration =
          LogEntryProto.parseFrom(Files.readAllBytes(stored)).getConfigurationEntry();
      return configuration.getOldPeersCount() == 0
          && configuration.getPeersList().stream()
              .allMatch(peer -> peer.getId().equals(server.getId().toByteString()));
    } catch (IOException unreadable) { // Ratis will say so
      return false;
    }
  }

  /**
   * The group's folder stays. On a thread of its own: Ratis waits there for what is committed to be
   * applied, for as long as that takes.
   */
  CompletableFuture<RaftClientReply> close(GroupManagementRequest remove) {
    open.remove(remove.getRaftGroupId());
    try {
      LogWriterShutdown.expect(server.getDivision(remove.getRaftGroupId()));
    } catch (IOException notOpen) {
      // Ratis will say so
    }
    return CompletableFuture.completedFuture(remove)
        .thenComposeAsync(
            server::groupManagementAsync,
            task -> NodeThreads.platform().name("quorate-close-group").start(task));
  }

  /** Empty for a group that is not open here. */
  private Optional<List<ServerInterceptor>> filters(ByteString group) {
    RaftGroupId id = RaftGroupId.valueOf(group);
    return Optional.ofNullable(open.contains(id) ? groups.get(id) : null).map(Hosted::filters);
  }

  private boolean isQuick() {
    for (Hosted group : groups.values()) {
      if (!group.quick().getAsBoolean()) {
        return false;
      }
    }
    return true;
  }

  /** With the groups that are still open. */
  @Override
  public void close() throws IOException {
    connections.end();
    server.close();
  }
}
