package io.quorate.server.http.v1;

import static io.quorate.server.http.route.AdminCalls.NODE;
import static io.quorate.server.http.route.JsonFields.inRange;
import static io.quorate.server.http.route.JsonFields.isTrue;
import static io.quorate.server.http.v1.MemberRoutes.PATH;
import static io.quorate.server.security.Rule.CLUSTER_ADMIN;
import static io.quorate.server.security.Rule.CLUSTER_READ;
import static io.quorate.server.security.Rule.UNCONFIRMED_ADMIN;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.PromoteMirrorReply;
import io.quorate.proto.v1.PromoteMirrorRequest;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ResyncReply;
import io.quorate.proto.v1.ResyncRequest;
import io.quorate.proto.v1.Rollback;
import io.quorate.proto.v1.RollbackReply;
import io.quorate.proto.v1.RollbackRequest;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.server.api.ClusterApi;
import io.quorate.server.config.LogLevel;
import io.quorate.server.http.route.AdminCalls;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.v1.DocumentReadRoutes.StoredDocument;
import io.quorate.server.http.v1.MemberRoutes.Target;
import io.quorate.server.logging.ProcessLogLevel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines the endpoints under {@code /v1/nodes} and {@code /v1/mirrors} that concern one node's own
 * files. Only that node serves them, and the others redirect or forward to it.
 */
public record NodeRoutes(AdminCalls admin) {
  record StageBackup(
      @JsonPropertyDescription(NODE) String node,
      @JsonPropertyDescription(
              "the backup repository: a directory on the node, or s3://BUCKET/PREFIX")
          String repository,
      @JsonPropertyDescription("the ID of the backup") String backup,
      @JsonPropertyDescription("the term of the last log entry to keep") Long term,
      @JsonPropertyDescription(
              "the index of the last log entry to keep; the archive supplies entries after the"
                  + " backup")
          Long index) {}

  record Settings(
      @JsonPropertyDescription(NODE) String node,
      @JsonPropertyDescription("the node's role: primary or replica") String role,
      @Nullable String bindAddress,
      @Nullable String primaryAddress,
      @JsonPropertyDescription("a multiple of 1000") @Nullable Long heartbeatIntervalMs,
      @JsonPropertyDescription("the number of operations to retain for lagging replicas")
          @Nullable Long logSize,
      @JsonPropertyDescription("a multiple of 1000") @Nullable Long reconnectIntervalMs) {}

  record SetLogLevel(@JsonPropertyDescription(NODE) String node, LogLevel level) {}

  record NodeLogLevel(LogLevel level) {
    static NodeLogLevel current() {
      return new NodeLogLevel(ProcessLogLevel.get().orElseThrow(DebugRoutes::embeddedNode));
    }
  }

  record PromoteMirror(
      @JsonPropertyDescription(NODE) String node,
      @JsonPropertyDescription("confirms that the writes after the recovery point are lost")
          @Nullable Boolean acceptLoss,
      @JsonPropertyDescription("if true, proceeds even if the original cluster has a leader")
          @Nullable Boolean force,
      @JsonPropertyDescription(AdminCalls.DRY_RUN) @Nullable Boolean dryRun) {}

  record RollbackName(
      @JsonPropertyDescription(NODE) String node,
      String name,
      @JsonPropertyDescription(DocumentFields.PAGE) @Nullable String page) {}

  public record RollbackList(List<Rollback> rollbacks) {}

  /** The last value that the rolled-back writes gave to a key or a document. */
  record RolledBackValue(
      @JsonPropertyDescription("the document's collection; absent for a key")
          @Nullable String collection,
      @JsonPropertyDescription("the key, or the document's ID") @Nullable String key,
      @Nullable String keyBase64,
      @JsonPropertyDescription("whether the last rolled-back write was a delete") boolean deleted,
      @Nullable String value,
      @Nullable String valueBase64,
      @Nullable String lease,
      @JsonPropertyDescription("the time to live that remained when the key was rolled back")
          @Nullable Long ttlMs,
      @Nullable StoredDocument document,
      @JsonPropertyDescription("true if the write is known never to have been committed")
          boolean uncommitted) {
    static RolledBackValue of(RolledBackRecord record) {
      return new RolledBackValue(
          JsonFields.emptyToNull(record.getCollection()),
          JsonFields.text(record.getKey()),
          JsonFields.base64(record.getKey()),
          !record.hasValue() && !record.hasDocument(),
          record.hasValue() ? JsonFields.text(record.getValue()) : null,
          JsonFields.base64(record.getValue()),
          JsonFields.unsignedUnlessZero(record.getLeaseId()),
          record.getTtlMs() == 0 ? null : record.getTtlMs(),
          record.hasDocument() ? StoredDocument.of(record.getDocument()) : null,
          record.getOrigin().getUncommitted());
    }
  }

  record RollbackPage(
      List<RolledBackValue> items,
      @JsonPropertyDescription(DocumentFields.NEXT_PAGE) @Nullable String nextPage) {
    static RollbackPage of(RollbackReply reply) {
      return new RollbackPage(
          reply.getRecordsList().stream().map(RolledBackValue::of).toList(),
          JsonFields.unsignedUnlessZero(reply.getNext()));
    }
  }

  public List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", PATH, "getNode", "returns the status that a node reports for itself")
            .other(
                CLUSTER_READ,
                Target.class,
                NodeStatus.class,
                (target, call) ->
                    admin.onNodeOrForward(
                        target.node(), call, admin.self(), ClusterApi::memberStatus)),
        resyncRoute(
            Route.v1("POST", PATH + "/resync", "startResync", "starts copying the leader's data"),
            ResyncRequest.newBuilder().setStart(true).build()),
        resyncRoute(
            Route.v1("GET", PATH + "/resync", "getResync", "reports a resync or a staged backup"),
            ResyncRequest.getDefaultInstance()),
        Route.v1("PUT", PATH + "/staged-backup", "stageBackup", "starts copying a backup")
            .other(UNCONFIRMED_ADMIN, StageBackup.class, ResyncReply.class, this::stageBackup),
        resyncRoute(
            Route.v1("DELETE", PATH + "/staged-backup", "discardBackup", "deletes a staged backup"),
            ResyncRequest.newBuilder().setDiscard(true).build()),
        Route.v1("GET", PATH + "/disk", "getDiskUsage", "measures the parts of a data directory")
            .other(
                CLUSTER_READ,
                Target.class,
                DirectoryUsage.class,
                (target, call) -> admin.onNode(target.node(), call, admin.handlers()::measureDisk)),
        Route.v1("POST", PATH + "/compact", "compactDisk", "frees the space of deleted records")
            .other(
                CLUSTER_ADMIN,
                Target.class,
                DirectoryUsage.class,
                (target, call) -> admin.onNode(target.node(), call, admin.handlers()::compactDisk)),
        Route.v1("GET", PATH + "/rollbacks", "listRollbacks", "lists sets of rolled-back writes")
            .other(
                UNCONFIRMED_ADMIN,
                Target.class,
                RollbackList.class,
                (target, call) ->
                    rollbacks(target.node(), RollbackRequest.getDefaultInstance(), call)
                        .thenApply(reply -> new RollbackList(reply.getRollbacksList()))),
        Route.v1("GET", PATH + "/rollbacks/{name}", "getRollback", "returns rolled-back values")
            .other(UNCONFIRMED_ADMIN, RollbackName.class, RollbackPage.class, this::rollback),
        Route.v1(
                "PUT",
                PATH + "/replication-settings",
                "configureReplication",
                "saves replication settings, which take effect at the next start")
            .other(CLUSTER_ADMIN, Settings.class, ReplicationConfigured.class, this::configure),
        Route.v1("GET", PATH + "/log-level", "getLogLevel", "returns a node's log level")
            .other(
                CLUSTER_READ,
                Target.class,
                NodeLogLevel.class,
                (target, call) -> admin.onNode(target.node(), call, NodeLogLevel::current)),
        Route.v1(
                "PUT",
                PATH + "/log-level",
                "setLogLevel",
                "sets a node's log level until a restart or SIGHUP")
            .other(CLUSTER_ADMIN, SetLogLevel.class, NodeLogLevel.class, this::setLogLevel),
        Route.v1(
                "POST",
                "/v1/mirrors/{node}/promote",
                "promoteMirror",
                "turns a mirror into the only voter of a new cluster")
            .other(
                UNCONFIRMED_ADMIN,
                PromoteMirror.class,
                PromoteMirrorReply.class,
                this::promoteMirror));
  }

  private Route<?, ?> resyncRoute(Route.Builder route, ResyncRequest request) {
    return route.other(
        UNCONFIRMED_ADMIN,
        Target.class,
        ResyncReply.class,
        (target, call) -> resync(target.node(), request, call));
  }

  private CompletableFuture<ResyncReply> resync(String node, ResyncRequest request, ApiCall call) {
    return admin.onNode(
        node, call, () -> admin.handlers().resync(request, call.context().caller()));
  }

  private CompletableFuture<ResyncReply> stageBackup(StageBackup request, ApiCall call) {
    var copy =
        ResyncRequest.newBuilder()
            .setStart(true)
            .setRepository(request.repository)
            .setBackup(request.backup)
            .setTargetTerm(inRange("term", request.term, 1, Long.MAX_VALUE))
            .setTargetIndex(inRange("index", request.index, 1, Long.MAX_VALUE));
    return resync(request.node, copy.build(), call);
  }

  private CompletableFuture<RollbackReply> rollbacks(
      String node, RollbackRequest request, ApiCall call) {
    return admin.onNodeOrForward(
        node,
        call,
        () -> admin.handlers().rollbacks(request, call.context().caller()),
        (api, member, context) -> api.memberRollbacks(member, request, context));
  }

  private CompletableFuture<RollbackPage> rollback(RollbackName request, ApiCall call) {
    long from = request.page == null ? 0 : JsonFields.parseUnsigned("page", request.page);
    var read =
        RollbackRequest.newBuilder()
            .setName(request.name)
            .setFrom(inRange("page", from, 0, Long.MAX_VALUE));
    return rollbacks(request.node, read.build(), call).thenApply(RollbackPage::of);
  }

  private CompletableFuture<ReplicationConfigured> configure(Settings request, ApiCall call) {
    var settings =
        new AdminCalls.Configure(
            request.role,
            request.bindAddress,
            request.primaryAddress,
            seconds("heartbeat_interval_ms", request.heartbeatIntervalMs),
            request.logSize,
            seconds("reconnect_interval_ms", request.reconnectIntervalMs));
    return admin.onNode(
        request.node,
        call,
        () ->
            ReplicationConfigured.newBuilder()
                .setMessage(settings.save(admin.handlers()).message())
                .build());
  }

  private CompletableFuture<NodeLogLevel> setLogLevel(SetLogLevel request, ApiCall call) {
    return admin.onNode(
        request.node,
        call,
        () -> {
          ProcessLogLevel.set(request.level);
          return NodeLogLevel.current();
        });
  }

  private static @Nullable Long seconds(String name, @Nullable Long millis) {
    if (millis != null && millis % 1000 != 0) {
      throw HttpException.invalid("\"" + name + "\" must be a multiple of 1000; found " + millis);
    }
    return millis == null ? null : millis / 1000;
  }

  private CompletableFuture<PromoteMirrorReply> promoteMirror(PromoteMirror request, ApiCall call) {
    PromoteMirrorRequest promotion =
        PromoteMirrorRequest.newBuilder()
            .setAcceptLoss(isTrue(request.acceptLoss))
            .setForce(isTrue(request.force))
            .setDryRun(isTrue(request.dryRun))
            .build();
    return admin.onNode(
        request.node,
        call,
        () -> admin.handlers().promoteMirror(promotion, call.context().caller()));
  }
}
