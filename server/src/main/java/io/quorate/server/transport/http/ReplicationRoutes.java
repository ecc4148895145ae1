package io.quorate.server.transport.http;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.ReplicaStates;
import io.quorate.server.api.RequestContext;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.config.ConfigException;
import io.quorate.server.config.ReplicationConfigurator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The pages of the replication guides of Nexus, Vectorizer and the platform, in their words: who
 * leads is the master, all others are replicas. Any node answers for the whole cluster.
 */
final class ReplicationRoutes {
  private final HttpConfig config;
  private final Supplier<ClusterApi> cluster;
  private final Supplier<NodeStatus> self;
  private final Function<String, ReplicationConfigurator.Reply> configurator;
  private final Function<PromotionRequest, PromotionReply> promotions;

  /**
   * @param cluster throws RequestException while there is none
   * @param configurator throws ConfigException
   * @param promotions may block
   */
  ReplicationRoutes(
      HttpConfig config,
      Supplier<ClusterApi> cluster,
      Supplier<NodeStatus> self,
      Function<String, ReplicationConfigurator.Reply> configurator,
      Function<PromotionRequest, PromotionReply> promotions) {
    this.config = config;
    this.cluster = cluster;
    this.self = self;
    this.configurator = configurator;
    this.promotions = promotions;
  }

  record Status(
      boolean enabled,
      @JsonPropertyDescription("of this node: master or replica") String role,
      @JsonPropertyDescription("where this node listens for others") String bindAddress,
      int connectedReplicas,
      @JsonPropertyDescription("operations kept for replicas that are away or behind")
          long replicationLogSize,
      @JsonPropertyDescription("operations that this node has applied") long currentOffset,
      @JsonPropertyDescription("of the replica that is furthest behind; on a replica, its own")
          @Nullable Long replicationLagMs) {}

  record Stats(
      String role,
      @JsonPropertyDescription("log bytes sent to all replicas since the start, after compression")
          long bytesSent,
      @JsonPropertyDescription("of the log and of checkpoints, since this node started")
          long bytesReceived,
      @JsonPropertyDescription("epoch seconds of the last write that this node has applied")
          @Nullable Long lastSync,
      @JsonPropertyDescription(
              "that the furthest replica lacks; on a replica, that it lacks itself")
          @Nullable Long operationsPending,
      @JsonPropertyDescription(
              "bytes of the largest checkpoint that a replica began with; 0 = none")
          long snapshotSize,
      int connectedReplicas,
      long currentOffset,
      long replicationLogSize) {}

  record Replicas(List<Replica> replicas, int count) {}

  record Replica(
      String id,
      String host,
      int port,
      @JsonPropertyDescription("Connected, Syncing, Lagging or Disconnected")
          @Nullable String status,
      @Nullable Long lagMs,
      @JsonPropertyDescription("epoch seconds at which the master last heard of it")
          @Nullable Long lastHeartbeat,
      @Nullable Long operationsSynced,
      String address,
      @Nullable Long offset,
      @Nullable Long lagOperations) {}

  record AdminStatus(@Nullable String primary, List<AdminReplica> replicas) {}

  record AdminReplica(
      String host,
      @Nullable Long lagBytes,
      @JsonPropertyDescription("until it has caught up at its present pace")
          @Nullable Double lagSeconds,
      @JsonPropertyDescription("streaming, catching_up or disconnected") @Nullable String status) {}

  /** Its names are those that the configurator knows. */
  record Configure(
      @JsonPropertyDescription("master or replica") String role,
      @Nullable String bindAddress,
      @Nullable String masterAddress,
      @JsonPropertyDescription("seconds") @Nullable Long heartbeatInterval,
      @JsonPropertyDescription("operations") @Nullable Long logSize,
      @JsonPropertyDescription("seconds") @Nullable Long reconnectInterval) {}

  record Promote(
      @JsonPropertyDescription("name, id or address of the replica; this node unless given")
          @Nullable String node,
      @JsonPropertyDescription("go on where acknowledged writes are lost, or may be")
          @Nullable Boolean acceptLoss,
      @JsonPropertyDescription("only say what would happen") @Nullable Boolean plan) {}

  record SetMode(
      @JsonPropertyDescription("async, semi-sync or sync") String mode,
      @JsonPropertyDescription("replicas that must store each write in mode sync")
          @Nullable Integer syncQuorum,
      @JsonPropertyDescription("proceed although an unreachable replica may have been promoted")
          @Nullable Boolean acceptLoss) {}

  record Promoted(
      String from,
      String to,
      @JsonPropertyDescription("false: it was only planned") boolean done,
      long epoch,
      @JsonPropertyDescription("nobody took writes for so long, from the request on")
          long unavailableMs,
      String message) {}

  List<Route<?, ?>> all() {
    return List.of(
        view(
            "/replication/status", "replication, as this node sees it", Status.class, this::status),
        view("/replication/stats", "what replication has moved", Stats.class, this::stats),
        view("/replication/replicas", "all replicas", Replicas.class, this::replicas),
        view(
            "/admin/replication/status",
            "how far each replica is behind",
            AdminStatus.class,
            this::adminStatus),
        new Route<>(
            "POST",
            "/replication/configure",
            "settings for the next start",
            Configure.class,
            ReplicationConfigurator.Reply.class,
            this::configure),
        new Route<>(
            "POST",
            "/replication/promote",
            "makes a replica the primary: this node, unless another is named",
            Promote.class,
            Promoted.class,
            this::promote),
        new Route<>(
            "POST",
            "/replication/mode",
            "changes the replication mode of the running cluster",
            SetMode.class,
            Promoted.class,
            this::setMode));
  }

  private <A> Route<Route.Nothing, A> view(
      String path, String summary, Class<A> answers, Function<View, A> page) {
    return new Route<>(
        "GET",
        path,
        summary,
        Route.Nothing.class,
        answers,
        (nothing, call) -> look(call).thenApply(page));
  }

  private CompletableFuture<View> look(RequestContext call) {
    String id = self.get().getNodeId();
    return cluster
        .get()
        .status(StatusRequest.getDefaultInstance(), call)
        .thenApply(status -> View.of(status, id));
  }

  private CompletableFuture<Promoted> promote(Promote fields, RequestContext call) {
    PromotionRequest request =
        PromotionRequest.newBuilder()
            .setNode(Objects.requireNonNullElse(fields.node, self.get().getNodeId()))
            .setAcceptLoss(Boolean.TRUE.equals(fields.acceptLoss))
            .setPlan(Boolean.TRUE.equals(fields.plan))
            .build();
    return run(request);
  }

  private CompletableFuture<Promoted> setMode(SetMode fields, RequestContext call) {
    if (fields.mode.isEmpty()) {
      throw HttpException.invalid("mode must be async, semi-sync or sync");
    }
    if (fields.syncQuorum != null && fields.syncQuorum < 1) {
      throw HttpException.invalid("sync_quorum must be at least 1; found " + fields.syncQuorum);
    }
    return run(
        PromotionRequest.newBuilder()
            .setMode(fields.mode)
            .setSyncQuorum(Objects.requireNonNullElse(fields.syncQuorum, 0))
            .setAcceptLoss(Boolean.TRUE.equals(fields.acceptLoss))
            .build());
  }

  private CompletableFuture<Promoted> run(PromotionRequest request) {
    return CompletableFuture.supplyAsync(
            () -> promotions.apply(request),
            task -> NodeThreads.platform().name("quorate-promotion").start(task))
        .thenApply(
            reply ->
                new Promoted(
                    reply.getFrom(),
                    reply.getTo(),
                    reply.getDone(),
                    reply.getEpoch(),
                    reply.getUnavailableMs(),
                    reply.getMessage()));
  }

  private CompletableFuture<ReplicationConfigurator.Reply> configure(
      Configure fields, RequestContext call) {
    try {
      return CompletableFuture.completedFuture(configurator.apply(Json.text(fields)));
    } catch (ConfigException e) {
      throw HttpException.invalid(String.valueOf(e.getMessage()));
    }
  }

  /** The cluster as one node sees it. */
  private record View(ClusterStatus cluster, NodeStatus self, List<NodeStatus> others) {
    static View of(ClusterStatus cluster, String id) {
      return new View(
          cluster,
          cluster.getNodesList().stream()
              .filter(node -> node.getNodeId().equals(id))
              .findFirst()
              .orElse(NodeStatus.getDefaultInstance()),
          cluster.getNodesList().stream()
              .filter(node -> !node.getId().equals(cluster.getLeader()))
              .filter(node -> !node.getId().equals(cluster.getReplication().getPrimary()))
              .filter(node -> !node.getRole().equals("witness")) // which has no data
              .toList());
    }

    boolean leads() {
      return !cluster.getLeader().isEmpty() && self.getId().equals(cluster.getLeader());
    }

    String role() {
      return leads() ? "master" : "replica";
    }

    int connected() {
      return cluster.getLeader().isEmpty()
          ? 0
          : (int)
              others.stream()
                  .map(NodeStatus::getReplicaState)
                  .filter(ReplicaStates::isConnected)
                  .count();
    }

    /** The largest of all replicas; on a replica, its own. Null = not known. */
    @Nullable Long most(Function<NodeStatus, @Nullable Long> figure) {
      return (leads() ? others.stream() : Stream.of(self))
          .map(figure)
          .filter(Objects::nonNull)
          .max(Long::compare)
          .orElse(null);
    }
  }

  private Status status(View view) {
    return new Status(
        true,
        view.role(),
        config.replicationAddress(),
        view.connected(),
        config.replicationLogSize(),
        view.self.getOperations(),
        view.most(ReplicationRoutes::lagMs));
  }

  private Stats stats(View view) {
    NodeStatus self = view.self;
    return new Stats(
        view.role(),
        view.leads() ? view.others.stream().mapToLong(NodeStatus::getLogBytesSent).sum() : 0,
        self.getBytesReceived() + (view.leads() ? 0 : self.getLogBytesReceived()),
        self.getTimeMs() == 0 ? null : self.getTimeMs() / 1000,
        view.most(ReplicationRoutes::lagOperations),
        Objects.requireNonNullElse(view.most(NodeStatus::getCheckpointBytes), 0L),
        view.connected(),
        self.getOperations(),
        config.replicationLogSize());
  }

  private Replicas replicas(View view) {
    List<Replica> replicas = view.others.stream().map(ReplicationRoutes::replica).toList();
    return new Replicas(replicas, replicas.size());
  }

  private static Replica replica(NodeStatus node) {
    int colon = node.getAddress().lastIndexOf(':');
    Long operations = node.getReachable() ? node.getOperations() : null;
    return new Replica(
        node.getNodeId(),
        node.getAddress().substring(0, colon),
        Integer.parseInt(node.getAddress().substring(colon + 1)),
        switch (node.getReplicaState()) {
          case "connected" -> "Connected";
          case "syncing" -> "Syncing";
          case "lagging" -> "Lagging";
          case "disconnected" -> "Disconnected";
          default -> null; // nobody has said
        },
        lagMs(node),
        node.hasLastHeardMs() ? node.getLastHeardMs() / 1000 : null,
        operations,
        node.getAddress(),
        operations,
        lagOperations(node));
  }

  private AdminStatus adminStatus(View view) {
    return new AdminStatus(
        view.cluster.getNodesList().stream()
            .filter(node -> node.getId().equals(view.cluster.getLeader()))
            .map(NodeStatus::getAddress)
            .findFirst()
            .orElse(null),
        view.others.stream().map(ReplicationRoutes::adminReplica).toList());
  }

  private static AdminReplica adminReplica(NodeStatus node) {
    return new AdminReplica(
        node.getAddress().substring(0, node.getAddress().lastIndexOf(':')),
        node.hasLagBytes() ? node.getLagBytes() : null,
        node.hasCatchUpMs() && node.getCatchUpMs() >= 0 ? node.getCatchUpMs() / 1000.0 : null,
        switch (node.getReplicaState()) {
          case "connected" -> "streaming";
          case "syncing", "lagging" -> "catching_up";
          case "disconnected" -> "disconnected";
          default -> null;
        });
  }

  private static @Nullable Long lagMs(NodeStatus node) {
    return node.hasLagMs() && node.getLagMs() >= 0 ? node.getLagMs() : null;
  }

  private static @Nullable Long lagOperations(NodeStatus node) {
    return node.hasLagOperations() ? node.getLagOperations() : null;
  }
}
