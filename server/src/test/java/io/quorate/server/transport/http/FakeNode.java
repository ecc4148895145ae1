package io.quorate.server.transport.http;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.ReplicationConfigurator;
import io.quorate.server.transport.rpc.StatusMapper;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What the HTTP port of a node n1 needs of the rest of it. */
final class FakeNode implements NodeHealth {
  static final Duration PATIENCE = Duration.ofSeconds(2);
  static final AccessControl EVERYBODY = new AccessControl("", true, false, "n1.test");

  volatile Optional<String> notLive = Optional.empty();
  volatile boolean broken;
  volatile Optional<String> notReady = Optional.empty();
  volatile Optional<String> notWritable = Optional.empty();

  static HttpConfig config(int port, AccessControl access) {
    return config(port, access, PATIENCE);
  }

  static HttpConfig config(int port, AccessControl access, Duration patience) {
    return new HttpConfig("127.0.0.1", port, access, patience, 1 << 20, "0.0.0.0:7400", 1_000_000);
  }

  /** A started one of a healthy node. */
  static HttpServer edge(AccessControl access, NodeStatus status) {
    return edge(config(0, access), status);
  }

  static HttpServer edge(HttpConfig config, NodeStatus status) {
    HttpServer edge =
        new HttpServer(
            config,
            new StatusMapper("n1"),
            () -> "n1 waits for others",
            new FakeNode(),
            () -> "quorate_raft_term 3\n",
            () -> status,
            FakeNode::configure,
            FakeNode::promote);
    edge.start();
    return edge;
  }

  /** Takes over from n1. */
  static PromotionReply promote(PromotionRequest request) {
    if (request.getNode().equals("n9")) {
      throw RequestException.refused("n9 does not answer");
    }
    return PromotionReply.newBuilder()
        .setFrom("n1")
        .setTo(request.getNode())
        .setDone(!request.getPlan())
        .build();
  }

  /** Takes whoever wants to be a master. */
  static ReplicationConfigurator.Reply configure(String json) {
    if (!json.contains("\"role\":\"master\"")) {
      throw new ConfigException(List.of("role: this node stays a master"));
    }
    return new ReplicationConfigurator.Reply(true, "Master", json);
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
}
