package io.quorate.server.http;

import com.google.protobuf.ByteString;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.proto.v1.ChangePolicyReply;
import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.server.api.AuthApi;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.ReplicationSettingsStore;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.rpc.NodeHandlers;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.TransportSecurity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Provides fakes for everything that the HTTP server needs from a node named n1. */
final class FakeNode implements NodeHealth, NodeHandlers {
  static final int MAX_CONNECTIONS = 500;
  static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(2);
  static final AccessControl LOCAL_ACCESS =
      new AccessControl(Authorizer.DISABLED, true, false, List.of("n1.test"));

  /** An access control API with an empty policy, which accepts every change. */
  static final AuthApi AUTH =
      new AuthApi() {
        @Override
        public CompletableFuture<AuthPolicy> policy(RequestContext call) {
          return CompletableFuture.completedFuture(AuthPolicy.getDefaultInstance());
        }

        @Override
        public CompletableFuture<ChangePolicyReply> change(AuthChange change, RequestContext call) {
          return CompletableFuture.completedFuture(ChangePolicyReply.getDefaultInstance());
        }
      };

  volatile Optional<String> notLive = Optional.empty();
  volatile boolean broken;
  volatile NodeStatus status = NodeStatus.getDefaultInstance();
  volatile String notServing = "n1 is waiting for its peers";
  volatile Optional<String> notReady = Optional.empty();
  volatile Optional<String> notWritable = Optional.empty();

  static HttpConfig config(int port, AccessControl access) {
    return config(port, access, CLIENT_TIMEOUT);
  }

  static HttpConfig config(int port, AccessControl access, Duration clientTimeout) {
    return new HttpConfig(
        "127.0.0.1",
        port,
        TransportSecurity.DISABLED,
        access,
        clientTimeout,
        1 << 20,
        new ClientLimits(MAX_CONNECTIONS, MAX_CONNECTIONS),
        "0.0.0.0:7400",
        1_000_000,
        true,
        List.of());
  }

  /** Starts an HTTP server for a healthy node. */
  static HttpServer startServer(AccessControl access, NodeStatus status) {
    return startServer(config(0, access), status);
  }

  static HttpServer startServer(HttpConfig config, NodeStatus status) {
    var node = new FakeNode();
    node.status = status;
    var server = new HttpServer(config, new GrpcErrorMapper("n1"), node, node);
    server.start();
    return server;
  }

  /**
   * Simulates a request to promote another node to primary in place of n1. A request to promote the
   * node n9 is rejected.
   */
  @Override
  public PromotionReply promote(PromotionRequest request, Caller caller) {
    if (request.getNode().equals("n9")) {
      throw RequestException.refused("n9 is unreachable");
    }
    return PromotionReply.newBuilder()
        .setFrom("n1")
        .setTo(request.getNode())
        .setDone(!request.getDryRun())
        .build();
  }

  /** Simulates a set of rolled-back writes named r1, which has one key with a time to live. */
  @Override
  public RollbackReply rollbacks(RollbackRequest request, Caller caller) {
    RollbackReply.Builder reply = RollbackReply.newBuilder();
    if (request.getName().isEmpty()) {
      reply.addRollbacksBuilder().setName("r1");
    } else {
      reply
          .addRecordsBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setValue(ByteString.copyFromUtf8("v"))
          .setTtlMs(5_000);
    }
    return reply.build();
  }

  /**
   * Simulates the handler of /replication/configure. It accepts only the role "master", and echoes
   * the request's JSON.
   */
  @Override
  public ReplicationSettingsStore.Reply configure(String json) {
    if (!json.contains("\"role\":\"master\"")) {
      throw new ConfigException(List.of("role: this node stays a master"));
    }
    return new ReplicationSettingsStore.Reply(true, "Master", json);
  }

  @Override
  public Optional<String> notLiveReason() {
    return notLive;
  }

  @Override
  public Optional<String> notReadyReason() {
    return notReady;
  }

  @Override
  public Optional<String> notWritableReason() {
    return notWritable;
  }

  @Override
  public DirectoryUsage compactDisk() {
    return measureDisk();
  }

  @Override
  public DirectoryUsage measureDisk() {
    return DirectoryUsage.getDefaultInstance();
  }

  @Override
  public ResyncReply resync(ResyncRequest request, Caller caller) {
    return ResyncReply.getDefaultInstance();
  }

  @Override
  public PromoteMirrorReply promoteMirror(PromoteMirrorRequest request, Caller caller) {
    return PromoteMirrorReply.getDefaultInstance();
  }

  @Override
  public String notServingMessage() {
    return notServing;
  }

  @Override
  public NodeStatus status() {
    if (broken) {
      throw new IllegalStateException("a test's bug");
    }
    return status;
  }

  @Override
  public String metrics() {
    return "quorate_raft_term 3\n";
  }
}
