package io.quorate.server.http.compat;

import static io.quorate.server.admin.AdminCallTable.CONFIGURE_REPLICATION;
import static io.quorate.server.admin.AdminCallTable.PROMOTE_REPLICA;
import static io.quorate.server.admin.AdminCallTable.SET_REPLICATION_MODE;
import static io.quorate.server.admin.AdminCallTable.STATUS;
import static io.quorate.server.http.route.JsonFields.orZero;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteReplicaRequest;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.ReplicationSummary;
import io.quorate.server.api.InRange;
import io.quorate.server.api.RequestContext;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.v1.ClusterRoutes;
import io.quorate.status.NodeState;
import io.quorate.status.ReplicaState;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines the {@code /replication} HTTP endpoints, which report and configure replication. For
 * compatibility with the replication APIs of other products, such as Nexus and Vectorizer, they
 * call the leader the "master" and all other nodes "replicas". Any node can report on the whole
 * cluster.
 *
 * @param bindAddress the address (host:port) on which this node listens for other nodes
 * @param logSize the number of operations retained for disconnected or lagging members
 */
public record ReplicationRoutes(AdminRequestExecutor admin, String bindAddress, long logSize) {
  private static final String HALT_REASON = "why the replica has halted; null unless it has";

  record Status(
      boolean enabled,
      @JsonPropertyDescription("the role of this node: master or replica") String role,
      @JsonPropertyDescription("the address on which this node listens for other nodes")
          String bindAddress,
      int connectedReplicas,
      @JsonPropertyDescription(
              "the number of operations retained for disconnected or lagging replicas")
          long replicationLogSize,
      @JsonPropertyDescription("the number of operations that this node has applied")
          @Nullable Long currentOffset,
      @JsonPropertyDescription(
              "the largest replica lag in milliseconds; a replica reports its own lag")
          @Nullable Long replicationLagMs) {}

  record Stats(
      String role,
      @JsonPropertyDescription(
              "the log and snapshot bytes sent to replicas since this node started, after"
                  + " compression")
          long bytesSent,
      @JsonPropertyDescription("the log and snapshot bytes received since this node started")
          long bytesReceived,
      @JsonPropertyDescription(
              "the Unix time, in seconds, of the master's last contact with any replica;"
                  + " a replica reports its own, while it can reach the master")
          @Nullable Long lastSync,
      @JsonPropertyDescription(
              "the largest replica lag in operations; a replica reports its own lag")
          @Nullable Long operationsPending,
      @JsonPropertyDescription(
              "the size in bytes of the largest snapshot that a replica was initialized from; 0"
                  + " if there was none")
          long snapshotSize,
      int connectedReplicas,
      @Nullable Long currentOffset,
      long replicationLogSize) {}

  record Replicas(List<Replica> replicas, int count) {}

  /** Unknown values are null rather than absent, because scripts index these fields. */
  @JsonInclude(JsonInclude.Include.ALWAYS)
  record Replica(
      String id,
      String host,
      int port,
      @JsonPropertyDescription("the replica's state: Connected, Syncing, Lagging or Disconnected")
          @Nullable String status,
      @Nullable Long lagMs,
      @JsonPropertyDescription(
              "the Unix time, in seconds, of the master's last contact with the replica")
          @Nullable Long lastHeartbeat,
      @JsonPropertyDescription(
              "the number of operations that the replica has applied; the last known number if it"
                  + " is unreachable")
          @Nullable Long operationsSynced,
      String address,
      @Nullable Long offset,
      @Nullable Long lagOperations,
      @JsonPropertyDescription(HALT_REASON) @Nullable String haltReason) {}

  record AdminStatus(@Nullable String primary, List<AdminReplica> replicas) {}

  @JsonInclude(JsonInclude.Include.ALWAYS)
  record AdminReplica(
      String host,
      @Nullable Long lagBytes,
      @JsonPropertyDescription(
              "the estimated seconds until the replica catches up at its current rate")
          @Nullable Double lagSeconds,
      @JsonPropertyDescription("the replica's state: streaming, catching_up or disconnected")
          @Nullable String status,
      @JsonPropertyDescription(HALT_REASON) @Nullable String haltReason) {}

  record Configure(
      @JsonPropertyDescription("the role of this node: master or replica") String role,
      @Nullable String bindAddress,
      @Nullable String masterAddress,
      @JsonPropertyDescription("the heartbeat interval in seconds") @InRange
          @Nullable Integer heartbeatInterval,
      @JsonPropertyDescription("the number of operations to retain in the replication log") @InRange
          @Nullable Integer logSize,
      @JsonPropertyDescription("the reconnect interval in seconds") @InRange
          @Nullable Integer reconnectInterval) {}

  record Reply(boolean success, String role, String message) {}

  record Promote(
      @JsonPropertyDescription(
              "the name, ID or address of the replica to promote; default: this node")
          @Nullable String node,
      @JsonPropertyDescription(
              "if true, the promotion proceeds even if acknowledged writes will or may be lost")
          @Nullable Boolean acceptLoss,
      @JsonPropertyDescription("if true, performs a dry run that only reports what would happen")
          @Nullable Boolean plan) {}

  record Promoted(
      String from,
      String to,
      @JsonPropertyDescription("whether the change was made; false for a dry run") boolean done,
      long epoch,
      @JsonPropertyDescription(
              "how long writes were unavailable, in milliseconds, counted from the request")
          long unavailableMs,
      @JsonPropertyDescription("whether acknowledged writes may be lost; requires accept_loss")
          boolean dataLossPossible,
      String message) {}

  public List<Route<?, ?>> all() {
    return List.of(
        viewRoute(
            "/replication/status",
            "returns this node's view of the replication status",
            Status.class,
            this::status),
        viewRoute(
            "/replication/stats",
            "returns replication traffic statistics",
            Stats.class,
            this::stats),
        viewRoute("/replication/replicas", "lists the replicas", Replicas.class, this::replicas),
        viewRoute(
            "/admin/replication/status",
            "returns the lag of each replica",
            AdminStatus.class,
            this::adminStatus),
        new Route<>(
            CONFIGURE_REPLICATION.rule(),
            "POST",
            "/replication/configure",
            "saves replication settings, which take effect at the next start",
            Configure.class,
            Reply.class,
            this::configure),
        new Route<>(
            PROMOTE_REPLICA.rule(),
            "POST",
            "/replication/promote",
            "promotes a replica to primary; by default, this node",
            Promote.class,
            Promoted.class,
            this::promote),
        new Route<>(
            SET_REPLICATION_MODE.rule(),
            "POST",
            "/replication/mode",
            "changes the replication mode of the running cluster",
            ClusterRoutes.SetMode.class,
            Promoted.class,
            this::setMode));
  }

  private CompletableFuture<Promoted> setMode(
      ClusterRoutes.SetMode fields, RequestContext context) {
    return admin
        .call(SET_REPLICATION_MODE, admin.toRequest(SET_REPLICATION_MODE, fields), context.caller())
        .thenApply(ReplicationRoutes::promoted);
  }

  private <A> Route<Route.NoParameters, A> viewRoute(
      String path, String summary, Class<A> responseType, Function<View, A> render) {
    return new Route<>(
        STATUS.rule(),
        "GET",
        path,
        summary,
        Route.NoParameters.class,
        responseType,
        (noParameters, context) -> fetchView(context).thenApply(render));
  }

  private CompletableFuture<View> fetchView(RequestContext context) {
    NodeStatus local = admin.self().get();
    return admin.status(context.deadline()).thenApply(status -> View.of(status, local));
  }

  private CompletableFuture<Reply> configure(Configure fields, RequestContext context) {
    var settings =
        ReplicationSettings.newBuilder()
            .setRole(fields.role)
            .setBindAddress(JsonFields.orEmpty(fields.bindAddress))
            .setPrimaryAddress(JsonFields.orEmpty(fields.masterAddress))
            .setHeartbeatIntervalS(orZero(fields.heartbeatInterval))
            .setLogSize(orZero(fields.logSize))
            .setReconnectIntervalS(orZero(fields.reconnectInterval));
    return admin
        .call(CONFIGURE_REPLICATION, settings.build(), context.caller())
        .thenApply(it ->
            new Reply(
                true, it.getRole().equals("primary") ? "Master" : "Replica", it.getMessage()));
  }

  private CompletableFuture<Promoted> promote(Promote fields, RequestContext context) {
    var request =
        PromoteReplicaRequest.newBuilder()
            .setNode(Objects.requireNonNullElse(fields.node, admin.self().get().getNodeId()))
            .setAcceptLoss(JsonFields.isTrue(fields.acceptLoss))
            .setDryRun(JsonFields.isTrue(fields.plan));
    return admin
        .call(PROMOTE_REPLICA, request.build(), context.caller())
        .thenApply(ReplicationRoutes::promoted);
  }

  private static Promoted promoted(PromotionReply reply) {
    return new Promoted(
        reply.getFrom(),
        reply.getTo(),
        reply.getDone(),
        reply.getEpoch(),
        reply.getUnavailableMs(),
        reply.getDataLossPossible(),
        reply.getMessage());
  }

  /**
   * The cluster status from one node's point of view. The leader reports replication statistics for
   * all replicas, whereas a replica reports only its own.
   */
  private record View(ClusterStatus cluster, NodeStatus self) {
    static View of(ClusterStatus cluster, NodeStatus local) {
      // A mirror is not listed among the members.
      return new View(cluster, find(cluster, local.getNodeId()).orElse(local));
    }

    static Optional<NodeStatus> find(ClusterStatus cluster, String id) {
      return cluster.getNodesList().stream().filter(node -> node.getNodeId().equals(id)).findAny();
    }

    ReplicationSummary summary() {
      return cluster.getSummary();
    }

    Stream<NodeStatus> replicas() {
      return summary().getReplicaIdsList().stream().flatMap(id -> find(cluster, id).stream());
    }

    boolean isLeader() {
      return !self.getNodeId().isEmpty() && self.getNodeId().equals(summary().getPrimaryId());
    }
  }

  private Status status(View view) {
    ReplicationSummary summary = view.summary();
    Long maxLagMs = summary.hasMaxLagMs() ? summary.getMaxLagMs() : null;
    return new Status(
        true,
        view.isLeader() ? "master" : "replica",
        bindAddress,
        summary.getConnectedReplicas(),
        logSize,
        operations(view.self),
        view.isLeader() ? maxLagMs : lagMs(view.self));
  }

  private Stats stats(View view) {
    NodeStatus self = view.self;
    ReplicationSummary summary = view.summary();
    boolean leader = view.isLeader();
    Long maxLag = summary.hasMaxLagOperations() ? summary.getMaxLagOperations() : null;
    long contactMs = leader ? summary.getLastContactMs() : self.getLastContactMs();
    return new Stats(
        leader ? "master" : "replica",
        self.getBytesSent(),
        self.getBytesReceived() + self.getLogBytesReceived(),
        contactMs == 0 ? null : contactMs / 1000,
        leader ? maxLag : lagOperations(self),
        leader ? summary.getMaxSnapshotBytes() : self.getSnapshotBytes(),
        summary.getConnectedReplicas(),
        operations(self),
        logSize);
  }

  private Replicas replicas(View view) {
    List<Replica> replicas = view.replicas().map(ReplicationRoutes::replica).toList();
    return new Replicas(replicas, replicas.size());
  }

  private static Replica replica(NodeStatus node) {
    int colon = node.getAddress().lastIndexOf(':');
    Long operations = operations(node);
    return new Replica(
        node.getNodeId(),
        node.getAddress().substring(0, colon),
        Integer.parseInt(node.getAddress().substring(colon + 1)),
        switch (ReplicaState.of(node.getReplicaState())) {
          case CONNECTED -> "Connected";
          case SYNCING -> "Syncing";
          case LAGGING -> "Lagging";
          case DISCONNECTED, HALTED -> "Disconnected";
          case UNKNOWN -> null;
        },
        lagMs(node),
        node.hasLastContactMs() ? node.getLastContactMs() / 1000 : null,
        operations,
        node.getAddress(),
        operations,
        lagOperations(node),
        haltReason(node));
  }

  private AdminStatus adminStatus(View view) {
    return new AdminStatus(
        View.find(view.cluster, view.summary().getPrimaryId())
            .map(NodeStatus::getAddress)
            .orElse(null),
        view.replicas().map(ReplicationRoutes::adminReplica).toList());
  }

  private static AdminReplica adminReplica(NodeStatus node) {
    return new AdminReplica(
        node.getAddress().substring(0, node.getAddress().lastIndexOf(':')),
        node.hasLagBytes() ? node.getLagBytes() : null,
        node.hasCatchUpMs() && node.getCatchUpMs() >= 0 ? node.getCatchUpMs() / 1000.0 : null,
        switch (ReplicaState.of(node.getReplicaState())) {
          case CONNECTED -> "streaming";
          case SYNCING, LAGGING -> "catching_up";
          case DISCONNECTED, HALTED -> "disconnected";
          case UNKNOWN -> null;
        },
        haltReason(node));
  }

  private static @Nullable String haltReason(NodeStatus node) {
    return NodeState.of(node) == NodeState.HALTED ? node.getReason() : null;
  }

  private static @Nullable Long operations(NodeStatus node) {
    return node.hasOperations() ? node.getOperations() : null;
  }

  private static @Nullable Long lagMs(NodeStatus node) {
    return node.hasLagMs() && node.getLagMs() >= 0 ? node.getLagMs() : null;
  }

  private static @Nullable Long lagOperations(NodeStatus node) {
    return node.hasLagOperations() ? node.getLagOperations() : null;
  }
}
