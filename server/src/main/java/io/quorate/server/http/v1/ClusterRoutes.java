package io.quorate.server.http.v1;

import static io.quorate.server.http.route.AdminCalls.ACCEPT_LOSS;
import static io.quorate.server.http.route.AdminCalls.DRY_RUN;
import static io.quorate.server.http.route.JsonFields.inRange;
import static io.quorate.server.http.route.JsonFields.isTrue;
import static io.quorate.server.http.route.JsonFields.orEmpty;
import static io.quorate.server.security.Rule.CLUSTER_READ;
import static io.quorate.server.security.Rule.UNCONFIRMED_ADMIN;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.ElectionList;
import io.quorate.proto.v1.ElectionsRequest;
import io.quorate.proto.v1.IsolateLeaderReply;
import io.quorate.proto.v1.IsolateLeaderRequest;
import io.quorate.proto.v1.LeaderChange;
import io.quorate.proto.v1.LeaderSelection;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromotionReply;
import io.quorate.proto.v1.PromotionRequest;
import io.quorate.proto.v1.ReplicationModeStatus;
import io.quorate.proto.v1.ReplicationSummary;
import io.quorate.proto.v1.ScrubReport;
import io.quorate.proto.v1.ScrubRequest;
import io.quorate.proto.v1.StepDownRequest;
import io.quorate.proto.v1.TransferRequest;
import io.quorate.server.api.ClusterActivity;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.AdminCalls;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.NoParameters;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines the endpoints under {@code /v1/cluster} and {@code /v1/replication}, which concern the
 * cluster as a whole. Any member serves them.
 */
public record ClusterRoutes(AdminCalls admin) {
  record Elections(
      @JsonPropertyDescription("the maximum number of leader changes, up to 1,000; default: 20")
          @Nullable Long limit) {}

  record Activity(
      @JsonPropertyDescription("the maximum age of the samples; default and limit: 15 minutes")
          @Nullable Long windowMs) {}

  record Transfer(@JsonPropertyDescription("the name or ID of the next leader") String node) {}

  record Isolate(
      @JsonPropertyDescription(
              "the length of the isolation, up to 60,000; default: five times"
                  + " raft.election_timeout_limit, and at least 5,000")
          @Nullable Long durationMs,
      @JsonPropertyDescription(
              "the term that must be current, so that a retry cannot isolate the next leader")
          @Nullable Long term) {}

  record Recover(
      @JsonPropertyDescription(ACCEPT_LOSS) @Nullable Boolean acceptLoss,
      @JsonPropertyDescription(DRY_RUN) @Nullable Boolean dryRun) {}

  record Restore(
      @JsonPropertyDescription("the term of the last log entry to keep") Long term,
      @JsonPropertyDescription("the index of the last log entry to keep") Long index,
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
          @Nullable Integer syncQuorum,
      @JsonPropertyDescription(
              "if true, the change proceeds even though an unreachable replica may have been"
                  + " promoted")
          @Nullable Boolean acceptLoss) {
    public PromotionRequest.Builder toRequest() {
      if (mode.isEmpty()) {
        throw HttpException.invalid("mode must be async, semi-sync or sync");
      }
      if (syncQuorum != null && syncQuorum < 1) {
        throw HttpException.invalid("sync_quorum must be at least 1; found " + syncQuorum);
      }
      return PromotionRequest.newBuilder()
          .setMode(mode)
          .setSyncQuorum(Objects.requireNonNullElse(syncQuorum, 0))
          .setAcceptLoss(isTrue(acceptLoss));
    }
  }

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
        Route.v1("GET", "/v1/cluster", "getCluster", "returns the status of the cluster")
            .other(
                CLUSTER_READ,
                NoParameters.class,
                ClusterStatus.class,
                (_, call) -> admin.status(call)),
        Route.v1("GET", "/v1/cluster/elections", "listElections", "lists recent leader changes")
            .other(CLUSTER_READ, Elections.class, ElectionList.class, this::elections),
        Route.v1(
                "GET",
                "/v1/cluster/activity",
                "getActivity",
                "returns recent throughput and latency")
            .other(CLUSTER_READ, Activity.class, ClusterActivity.class, this::activity),
        Route.v1("PUT", "/v1/cluster/leader", "transferLeadership", "makes a node the leader")
            .other(UNCONFIRMED_ADMIN, Transfer.class, LeaderChange.class, this::transfer),
        Route.v1("POST", "/v1/cluster/step-down", "stepDown", "makes the leader step down")
            .other(UNCONFIRMED_ADMIN, NoParameters.class, LeaderChange.class, this::stepDown),
        Route.v1(
                "POST",
                "/v1/cluster/isolate-leader",
                "isolateLeader",
                "makes the leader ignore its peers, to test an election")
            .other(UNCONFIRMED_ADMIN, Isolate.class, IsolateLeaderReply.class, this::isolate),
        Route.v1("POST", "/v1/cluster/recover", "recoverCluster", "recovers from a lost quorum")
            .other(UNCONFIRMED_ADMIN, Recover.class, PromotionReply.class, this::recover),
        Route.v1("POST", "/v1/cluster/restore", "restoreCluster", "switches to a staged backup")
            .other(UNCONFIRMED_ADMIN, Restore.class, PromotionReply.class, this::restore),
        Route.v1("POST", "/v1/cluster/scrub", "startScrub", "starts comparing the members' data")
            .other(
                UNCONFIRMED_ADMIN,
                Scrub.class,
                ScrubReport.class,
                (request, call) -> scrub(true, orEmpty(request.node), call)),
        Route.v1("GET", "/v1/cluster/scrub", "getScrub", "reports the current or last scrub")
            .other(
                UNCONFIRMED_ADMIN,
                NoParameters.class,
                ScrubReport.class,
                (_, call) -> scrub(false, "", call)),
        Route.v1("GET", "/v1/replication", "getReplication", "returns the mode, replicas and lag")
            .other(
                CLUSTER_READ,
                NoParameters.class,
                ReplicationOverview.class,
                (_, call) -> admin.status(call).thenApply(ReplicationOverview::of)),
        Route.v1("POST", "/v1/replication/promote", "promoteReplica", "promotes a replica")
            .other(UNCONFIRMED_ADMIN, Promote.class, PromotionReply.class, this::promote),
        Route.v1("PUT", "/v1/replication/mode", "setReplicationMode", "changes the mode")
            .other(
                UNCONFIRMED_ADMIN,
                SetMode.class,
                PromotionReply.class,
                (request, call) ->
                    admin.promote(
                        request.toRequest().setTimeoutMs(call.options().timeoutMs()),
                        call.context())),
        Route.v1(
                "PUT",
                "/v1/replication/auto-failover",
                "setAutoFailover",
                "turns automatic failover on or off")
            .other(
                UNCONFIRMED_ADMIN, AutoFailover.class, PromotionReply.class, this::autoFailover));
  }

  private CompletableFuture<ElectionList> elections(Elections request, ApiCall call) {
    long limit = request.limit == null ? 0 : inRange("limit", request.limit, 1, Integer.MAX_VALUE);
    var elections = ElectionsRequest.newBuilder().setLimit((int) limit);
    return admin.query(ClusterApi::elections, elections.build(), call);
  }

  private CompletableFuture<ClusterActivity> activity(Activity request, ApiCall call) {
    long limit = ClusterActivity.RETENTION.toMillis();
    long windowMs =
        request.windowMs == null ? limit : inRange("window_ms", request.windowMs, 1, limit);
    return admin.query(ClusterApi::activity, Duration.ofMillis(windowMs), call);
  }

  private CompletableFuture<LeaderChange> transfer(Transfer request, ApiCall call) {
    var transfer =
        TransferRequest.newBuilder()
            .setTarget(admin.resolve(request.node))
            .setTimeoutMs(AdminCalls.changeTimeoutMs(call));
    return admin.change(ClusterApi::transferLeadership, transfer.build(), call);
  }

  private CompletableFuture<LeaderChange> stepDown(NoParameters request, ApiCall call) {
    var stepDown = StepDownRequest.newBuilder().setTimeoutMs(AdminCalls.changeTimeoutMs(call));
    return admin.change(ClusterApi::stepDown, stepDown.build(), call);
  }

  private CompletableFuture<IsolateLeaderReply> isolate(Isolate request, ApiCall call) {
    var isolate = IsolateLeaderRequest.newBuilder().setTimeoutMs(AdminCalls.changeTimeoutMs(call));
    if (request.durationMs != null) {
      isolate.setDurationMs(request.durationMs);
    }
    if (request.term != null) {
      isolate.setTerm(inRange("term", request.term, 1, Long.MAX_VALUE));
    }
    return admin.change(ClusterApi::isolateLeader, isolate.build(), call);
  }

  private CompletableFuture<ScrubReport> scrub(boolean start, String node, ApiCall call) {
    var scrub =
        ScrubRequest.newBuilder()
            .setStart(start)
            .setNode(admin.resolve(node))
            .setTimeoutMs(call.options().timeoutMs());
    return admin.query(ClusterApi::scrub, scrub.build(), call);
  }

  private static PromotionRequest.Builder promotion(
      @Nullable Boolean acceptLoss, @Nullable Boolean dryRun, ApiCall call) {
    return PromotionRequest.newBuilder()
        .setAcceptLoss(isTrue(acceptLoss))
        .setDryRun(isTrue(dryRun))
        .setTimeoutMs(call.options().timeoutMs());
  }

  private CompletableFuture<PromotionReply> recover(Recover request, ApiCall call) {
    return admin.promote(
        promotion(request.acceptLoss, request.dryRun, call)
            .setLeaderSelection(LeaderSelection.ELECTED)
            .setRecovery(true),
        call.context());
  }

  private CompletableFuture<PromotionReply> restore(Restore request, ApiCall call) {
    // A term of 0 would turn the request into an ordinary promotion.
    PromotionRequest.Builder restore =
        promotion(request.acceptLoss, request.dryRun, call)
            .setBackupTerm(inRange("term", request.term, 1, Long.MAX_VALUE))
            .setBackupIndex(inRange("index", request.index, 1, Long.MAX_VALUE));
    if (!restore.getDryRun() && !restore.getAcceptLoss()) {
      throw RequestException.refused(
          "a restore discards all later writes; to confirm, set \"accept_loss\": true");
    }
    return admin.promote(restore, call.context());
  }

  private CompletableFuture<PromotionReply> promote(Promote request, ApiCall call) {
    return admin.promote(
        promotion(request.acceptLoss, request.dryRun, call)
            .setNode(admin.resolve(orEmpty(request.node))),
        call.context());
  }

  private CompletableFuture<PromotionReply> autoFailover(AutoFailover request, ApiCall call) {
    return admin.promote(
        promotion(false, request.dryRun, call)
            .setLeaderSelection(
                request.enabled ? LeaderSelection.ELECTED : LeaderSelection.APPOINTED),
        call.context());
  }
}
