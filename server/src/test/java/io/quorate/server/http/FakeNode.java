package io.quorate.server.http;

import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.SetReplicationModeRequest;
import io.quorate.server.admin.FakeMember;
import io.quorate.server.admission.Admission;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.health.NodeHealth;
import io.quorate.server.replication.promotion.Promotion;
import io.quorate.server.rpc.GrpcErrorMapper;
import io.quorate.server.security.Authorizer;
import io.quorate.server.security.TransportSecurity;
import io.quorate.status.ClusterStatusSummarizer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Provides fakes for everything that the HTTP server needs from a node named n1. */
class FakeNode extends FakeMember implements NodeHealth {
  static final int MAX_CONNECTIONS = 500;
  static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(2);
  static final ProcessResources PROCESS = ProcessResources.unshared();
  static final HttpGuard LOCAL_ACCESS = new HttpGuard(true, false, List.of("n1.test"));

  volatile ClusterStatus cluster = ClusterStatus.getDefaultInstance();
  volatile Optional<String> notLive = Optional.empty();
  volatile boolean broken;
  volatile NodeStatus status = NodeStatus.getDefaultInstance();
  volatile String notServing = "n1 is waiting for its peers";
  volatile Optional<String> notReady = Optional.empty();
  volatile Optional<String> notWritable = Optional.empty();

  static HttpConfig config(int port, HttpGuard access) {
    return config(port, access, CLIENT_TIMEOUT);
  }

  static HttpConfig config(int port, HttpGuard access, Duration clientTimeout) {
    return new HttpConfig(
        "127.0.0.1",
        port,
        TransportSecurity.DISABLED,
        new Admission(Authorizer.DISABLED, PROCESS, NetworkSettings.DEFAULT_CONNECTIONS),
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
  static HttpServer startServer(HttpGuard access, NodeStatus status) {
    return startServer(config(0, access), status);
  }

  static HttpServer startServer(HttpConfig config, NodeStatus status) {
    var node = new FakeNode();
    node.status = status;
    return node.startServer(config);
  }

  HttpServer startServer(HttpConfig config) {
    var server = new HttpServer(config, new GrpcErrorMapper("n1"), this, this);
    server.start();
    return server;
  }

  /**
   * Simulates a request to promote another node to primary in place of n1. A request to promote the
   * node n9 is rejected.
   */
  @Override
  public PromotionReply promote(Promotion request, RequestContext context) {
    if (request.node().equals("n9")) {
      throw RequestException.refused("n9 is unreachable");
    }
    return PromotionReply.newBuilder()
        .setFrom("n1")
        .setTo(request.node())
        .setDone(!request.dryRun())
        .build();
  }

  @Override
  public PromotionReply setMode(SetReplicationModeRequest request, Deadline deadline) {
    return PromotionReply.newBuilder().setFrom("n1").setTo("n1").setDone(true).build();
  }

  @Override
  public CompletableFuture<ClusterStatus> status(Deadline deadline) {
    return CompletableFuture.completedFuture(
        ClusterStatusSummarizer.addTo(cluster.toBuilder()).build());
  }

  /** Accepts only the role "master", and echoes the settings. */
  @Override
  public ReplicationConfigured configure(ReplicationSettings settings) {
    if (!settings.getRole().equals("master")) {
      throw RequestException.invalid("role: this node stays a master");
    }
    String text = TextFormat.printer().emittingSingleLine(true).printToString(settings).strip();
    return ReplicationConfigured.newBuilder().setRole("primary").setMessage(text).build();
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
