package io.quorate.server.http.v1;

import static io.quorate.server.admin.AdminCallTable.ADD_NODE;
import static io.quorate.server.admin.AdminCallTable.DEMOTE_NODE;
import static io.quorate.server.admin.AdminCallTable.DRAIN_NODE;
import static io.quorate.server.admin.AdminCallTable.OK_TO_STOP;
import static io.quorate.server.admin.AdminCallTable.PROMOTE_NODE;
import static io.quorate.server.admin.AdminCallTable.REMOVE_NODE;
import static io.quorate.server.admin.AdminCallTable.STATUS;
import static io.quorate.server.admin.AdminCallTable.UNDRAIN_NODE;
import static io.quorate.server.http.route.AdminRequestExecutor.NODE;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MirrorStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.Route;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints under {@code /v1/nodes} that manage membership. Any member serves them. */
public record MemberRoutes(AdminRequestExecutor admin) {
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
                STATUS.rule(),
                Route.NoParameters.class,
                NodeList.class,
                (_, call) -> admin.status(call).thenApply(NodeList::of)),
        admin.route(
            Route.v1("POST", "/v1/nodes", "addNode", "adds a node to the cluster"),
            ADD_NODE,
            Add.class),
        admin.route(
            Route.v1("DELETE", PATH, "removeNode", "removes a member permanently"),
            REMOVE_NODE,
            ForcedTarget.class),
        admin.route(
            Route.v1("POST", PATH + "/demote", "demoteNode", "demotes a voter to a learner"),
            DEMOTE_NODE,
            ForcedTarget.class),
        admin.route(
            Route.v1("POST", PATH + "/promote", "promoteNode", "promotes a learner to a voter"),
            PROMOTE_NODE,
            Target.class),
        admin.route(
            Route.v1("PUT", PATH + "/drain", "drainNode", "keeps leadership away from a node"),
            DRAIN_NODE,
            Target.class),
        admin.route(
            Route.v1("DELETE", PATH + "/drain", "undrainNode", "cancels a drain"),
            UNDRAIN_NODE,
            Target.class),
        admin.route(
            Route.v1(
                "GET", PATH + "/ok-to-stop", "okToStop", "checks whether a node can be stopped"),
            OK_TO_STOP,
            Target.class));
  }
}
