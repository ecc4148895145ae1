package io.quorate.server.http.v1;

import static io.quorate.server.admin.AdminCallTable.ELECTIONS;
import static io.quorate.server.admin.AdminCallTable.GET_SCRUB;
import static io.quorate.server.admin.AdminCallTable.ISOLATE_LEADER;
import static io.quorate.server.admin.AdminCallTable.PROMOTE_REPLICA;
import static io.quorate.server.admin.AdminCallTable.RECOVER_CLUSTER;
import static io.quorate.server.admin.AdminCallTable.RESTORE_CLUSTER;
import static io.quorate.server.admin.AdminCallTable.SET_AUTO_FAILOVER;
import static io.quorate.server.admin.AdminCallTable.SET_REPLICATION_MODE;
import static io.quorate.server.admin.AdminCallTable.START_SCRUB;
import static io.quorate.server.admin.AdminCallTable.STATUS;
import static io.quorate.server.admin.AdminCallTable.STEP_DOWN;
import static io.quorate.server.admin.AdminCallTable.TRANSFER_LEADERSHIP;
import static io.quorate.server.http.route.AdminRequestExecutor.ACCEPT_LOSS;
import static io.quorate.server.http.route.AdminRequestExecutor.DRY_RUN;
import static io.quorate.server.security.Rule.CLUSTER_READ;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.proto.v1.ReplicationSummary;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.InRange;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.NoParameters;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines the endpoints under {@code /v1/cluster} and {@code /v1/replication}, which concern the
 * cluster as a whole. Any member serves them.
 */
public record ClusterRoutes(AdminRequestExecutor admin) {
  record Elections(
      @JsonPropertyDescription("the maximum number of leader changes, up to 1,000; default: 20")
          @InRange
          @Nullable Integer limit) {}

  record Activity(
      @JsonPropertyDescription("the maximum age of the samples; default and limit: 15 minutes")
          @Nullable Long windowMs) {}

  record Transfer(@JsonPropertyDescription("the name or ID of the next leader") String node) {}

  record Isolate(
      @JsonPropertyDescription(
              "the length of the isolation, up to 60,000; default: five times"
                  + " raft.election_timeout_limit, and at least 5,000")
          @InRange(max = 60_000)
          @Nullable Long durationMs,
      @JsonPropertyDescription(
              "the term that must be current, so that a retry cannot isolate the next leader")
          @InRange
          @Nullable Long term) {}

  record Recover(
      @JsonPropertyDescription(ACCEPT_LOSS) @Nullable Boolean acceptLoss,
      @JsonPropertyDescription(DRY_RUN) @Nullable Boolean dryRun) {}

  record Restore(
      @JsonPropertyDescription("the term of the last log entry to keep") @InRange Long term,
      @JsonPropertyDescription("the index of the last log entry to keep") @InRange Long index,
      @JsonPropertyDescription("confirms that later writes are lost") @Nullable Boolean acceptLoss,
      @JsonPropertyDescription(DRY_RUN) @Nullable Boolean dryRun) {}

  record Scrub(
      @JsonPropertyDescription("the node to compare with the leader; default: all members")
          @Nullable String node) {}

  record Promote(
      @JsonPropertyDescription(
              "the name, ID or address of the replica; default: the most up-to-date replica")
          @Nullable String node,
      @JsonPropertyDescription(ACCEPT_LOSS) @Nullable Boolean acceptLoss,
      @JsonPropertyDescription(DRY_RUN) @Nullable Boolean dryRun) {}

  public record SetMode(
      @JsonPropertyDescription("the new replication mode: async, semi-sync or sync") String mode,
      @JsonPropertyDescription("the number of replicas that must store each write in mode sync")
          @InRange(max = 30)
          @Nullable Integer syncQuorum,
      @JsonPropertyDescription(
              "if true, the change proceeds even though an unreachable replica may have been"
                  + " promoted")
          @Nullable Boolean acceptLoss) {}

  record AutoFailover(
      @JsonPropertyDescription("whether the members elect the primary") Boolean enabled,
      @JsonPropertyDescription(DRY_RUN) @Nullable Boolean dryRun) {}

  public record ReplicationOverview(
      @JsonPropertyDescription("consensus, async, semi-sync or sync") String mode,
      @JsonPropertyDescription("the name of the primary or leader; absent if none is known")
          @Nullable String primary,
      @Nullable ReplicationModeStatus writeQuorum,
      ReplicationSummary summary,
      List<NodeStatus> replicas) {
    public static ReplicationOverview of(ClusterStatus status) {
      List<String> replicaIds = status.getSummary().getReplicaIdsList();
      return new ReplicationOverview(
          status.hasReplication() ? status.getReplication().getMode() : status.getMode(),
          JsonFields.emptyToNull(status.getLeader()),
          status.hasReplication() ? status.getReplication() : null,
          status.getSummary(),
          status.getNodesList().stream()
              .filter(node -> replicaIds.contains(node.getNodeId()))
              .toList());
    }
  }

  public List<Route<?, ?>> all() {
    return List.of(
        admin.route(
            Route.v1("GET", "/v1/cluster", "getCluster", "returns the status of the cluster"),
            STATUS,
            NoParameters.class),
        admin.route(
            Route.v1(
                "GET", "/v1/cluster/elections", "listElections", "lists recent leader changes"),
            ELECTIONS,
            Elections.class),
        Route.v1(
                "GET",
                "/v1/cluster/activity",
                "getActivity",
                "returns recent throughput and latency")
            .other(CLUSTER_READ, Activity.class, ClusterActivity.class, this::activity),
        admin.route(
            Route.v1("PUT", "/v1/cluster/leader", "transferLeadership", "makes a node the leader"),
            TRANSFER_LEADERSHIP,
            Transfer.class),
        admin.route(
            Route.v1("POST", "/v1/cluster/step-down", "stepDown", "makes the leader step down"),
            STEP_DOWN,
            NoParameters.class),
        admin.route(
            Route.v1(
                "POST",
                "/v1/cluster/isolate-leader",
                "isolateLeader",
                "makes the leader ignore its peers, to test an election"),
            ISOLATE_LEADER,
            Isolate.class),
        admin.route(
            Route.v1(
                "POST", "/v1/cluster/recover", "recoverCluster", "recovers from a lost quorum"),
            RECOVER_CLUSTER,
            Recover.class),
        Route.v1("POST", "/v1/cluster/restore", "restoreCluster", "switches to a staged backup")
            .other(RESTORE_CLUSTER.rule(), Restore.class, PromotionReply.class, this::restore),
        admin.route(
            Route.v1(
                "POST", "/v1/cluster/scrub", "startScrub", "starts comparing the members' data"),
            START_SCRUB,
            Scrub.class),
        admin.route(
            Route.v1("GET", "/v1/cluster/scrub", "getScrub", "reports the current or last scrub"),
            GET_SCRUB,
            NoParameters.class),
        Route.v1("GET", "/v1/replication", "getReplication", "returns the mode, replicas and lag")
            .other(
                STATUS.rule(),
                NoParameters.class,
                ReplicationOverview.class,
                (_, call) -> admin.status(call).thenApply(ReplicationOverview::of)),
        admin.route(
            Route.v1("POST", "/v1/replication/promote", "promoteReplica", "promotes a replica"),
            PROMOTE_REPLICA,
            Promote.class),
        admin.route(
            Route.v1("PUT", "/v1/replication/mode", "setReplicationMode", "changes the mode"),
            SET_REPLICATION_MODE,
            SetMode.class),
        admin.route(
            Route.v1(
                "PUT",
                "/v1/replication/auto-failover",
                "setAutoFailover",
                "turns automatic failover on or off"),
            SET_AUTO_FAILOVER,
            AutoFailover.class));
  }

  private CompletableFuture<ClusterActivity> activity(Activity request, ApiCall call) {
    long limit = ClusterActivity.RETENTION.toMillis();
    long windowMs =
        request.windowMs == null
            ? limit
            : RequestException.checkRange("window_ms", request.windowMs, 1, limit);
    admin.requireServing().run();
    return admin.services().activity(Duration.ofMillis(windowMs), call.context().deadline());
  }

  private CompletableFuture<PromotionReply> restore(Restore request, ApiCall call) {
    var restore = admin.toRequest(RESTORE_CLUSTER, request);
    if (!restore.getDryRun() && !restore.getAcceptLoss()) {
      throw RequestException.refused(
          "a restore discards all later writes; to confirm, set \"accept_loss\": true");
    }
    return admin.call(RESTORE_CLUSTER, restore, call);
  }
}
