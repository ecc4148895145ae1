package io.quorate.server.http.v1;

import static io.quorate.server.http.route.AdminCalls.NODE;
import static io.quorate.server.security.Rule.CLUSTER_READ;
import static io.quorate.server.security.Rule.UNCONFIRMED_ADMIN;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.AddNodeRequest;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MembershipReply;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeRequest;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.OkToStopReply;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.http.route.AdminCalls;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints under {@code /v1/nodes} that manage membership. Any member serves them. */
public record MemberRoutes(AdminCalls admin) {
  static final String PATH = "/v1/nodes/{node}";

  enum MemberRole {
    VOTER,
    LEARNER,
    STANDBY,
    WITNESS
  }

  record Add(
      @JsonPropertyDescription(
              "the gRPC address, host:port, of a running node with an empty data directory")
          String address,
      @JsonPropertyDescription("the role of the new member; default: voter")
          @Nullable MemberRole role) {}

  record Target(@JsonPropertyDescription(NODE) String node) {}

  record ForcedTarget(
      @JsonPropertyDescription(NODE) String node,
      @JsonPropertyDescription("if true, skips the checks that enough reachable voters remain")
          @Route.InQuery
          @Nullable Boolean force) {}

  public record NodeList(List<NodeStatus> nodes, List<MirrorStatus> mirrors) {
    public static NodeList of(ClusterStatus status) {
      return new NodeList(status.getNodesList(), status.getMirrorsList());
    }
  }

  public List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", "/v1/nodes", "listNodes", "lists the members and the mirrors")
            .other(
                CLUSTER_READ,
                Route.NoParameters.class,
                NodeList.class,
                (_, call) -> admin.status(call).thenApply(NodeList::of)),
        Route.v1("POST", "/v1/nodes", "addNode", "adds a node to the cluster")
            .other(UNCONFIRMED_ADMIN, Add.class, MembershipReply.class, this::add),
        forcible(
            Route.v1("DELETE", PATH, "removeNode", "removes a member permanently"),
            ClusterApi::removeNode),
        forcible(
            Route.v1("POST", PATH + "/demote", "demoteNode", "demotes a voter to a learner"),
            ClusterApi::demoteNode),
        change(
            Route.v1("POST", PATH + "/promote", "promoteNode", "promotes a learner to a voter"),
            ClusterApi::promoteNode),
        change(
            Route.v1("PUT", PATH + "/drain", "drainNode", "keeps leadership away from a node"),
            ClusterApi::drainNode),
        change(
            Route.v1("DELETE", PATH + "/drain", "undrainNode", "cancels a drain"),
            (api, request, context) ->
                api.drainNode(request.toBuilder().setUndo(true).build(), context)),
        Route.v1("GET", PATH + "/ok-to-stop", "okToStop", "checks whether a node can be stopped")
            .other(
                CLUSTER_READ,
                Target.class,
                OkToStopReply.class,
                (target, call) ->
                    admin.query(ClusterApi::okToStop, request(target.node, false, call), call)));
  }

  private Route<?, ?> change(
      Route.Builder route, AdminCalls.Method<NodeRequest, MembershipReply> method) {
    return route.other(
        UNCONFIRMED_ADMIN,
        Target.class,
        MembershipReply.class,
        (target, call) -> admin.change(method, request(target.node, false, call), call));
  }

  private Route<?, ?> forcible(
      Route.Builder route, AdminCalls.Method<NodeRequest, MembershipReply> method) {
    return route.other(
        UNCONFIRMED_ADMIN,
        ForcedTarget.class,
        MembershipReply.class,
        (target, call) ->
            admin.change(
                method, request(target.node, JsonFields.isTrue(target.force), call), call));
  }

  private NodeRequest request(String node, boolean force, ApiCall call) {
    return NodeRequest.newBuilder()
        .setNode(admin.resolve(node))
        .setForce(force)
        .setTimeoutMs(AdminCalls.changeTimeoutMs(call))
        .build();
  }

  private CompletableFuture<MembershipReply> add(Add request, ApiCall call) {
    MemberRole role = Objects.requireNonNullElse(request.role, MemberRole.VOTER);
    var add =
        AddNodeRequest.newBuilder()
            .setAddress(request.address)
            .setRole(role.name().toLowerCase(Locale.ROOT))
            .setTimeoutMs(AdminCalls.changeTimeoutMs(call));
    return admin.change(ClusterApi::addNode, add.build(), call);
  }
}
