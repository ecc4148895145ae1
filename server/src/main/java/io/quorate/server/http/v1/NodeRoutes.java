package io.quorate.server.http.v1;

import static io.quorate.server.admin.AdminCallTable.COMPACT_DISK;
import static io.quorate.server.admin.AdminCallTable.CONFIGURE_REPLICATION;
import static io.quorate.server.admin.AdminCallTable.DISCARD_BACKUP;
import static io.quorate.server.admin.AdminCallTable.GET_RESYNC;
import static io.quorate.server.admin.AdminCallTable.LIST_ROLLBACKS;
import static io.quorate.server.admin.AdminCallTable.LOCAL_STATUS;
import static io.quorate.server.admin.AdminCallTable.MEASURE_DISK;
import static io.quorate.server.admin.AdminCallTable.PROMOTE_MIRROR;
import static io.quorate.server.admin.AdminCallTable.READ_ROLLBACK;
import static io.quorate.server.admin.AdminCallTable.STAGE_BACKUP;
import static io.quorate.server.admin.AdminCallTable.START_RESYNC;
import static io.quorate.server.http.route.AdminRequestExecutor.NODE;
import static io.quorate.server.http.v1.MemberRoutes.PATH;
import static io.quorate.server.security.Rule.CLUSTER_ADMIN;
import static io.quorate.server.security.Rule.CLUSTER_READ;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.google.protobuf.Message;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.ReadRollbackReply;
import io.quorate.proto.v1.ReadRollbackRequest;
import io.quorate.proto.v1.ReplicationConfigured;
import io.quorate.proto.v1.ReplicationSettings;
import io.quorate.proto.v1.RollbackList;
import io.quorate.proto.v1.RolledBackRecord;
import io.quorate.server.admin.AdminCall;
import io.quorate.server.api.InRange;
import io.quorate.server.config.LogLevel;
import io.quorate.server.http.route.AdminRequestExecutor;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.v1.DocumentReadRoutes.StoredDocument;
import io.quorate.server.http.v1.MemberRoutes.Target;
import io.quorate.server.logging.ProcessLogLevel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines the endpoints under {@code /v1/nodes} and {@code /v1/mirrors} that concern one node's own
 * files. Only that node serves them, and the others redirect or forward to it.
 */
public record NodeRoutes(AdminRequestExecutor admin) {
  record StageBackup(
      @JsonPropertyDescription(NODE) String node,
      @JsonPropertyDescription(
              "the backup repository: a directory on the node, or s3://BUCKET/PREFIX")
          String repository,
      @JsonPropertyDescription("the ID of the backup") String backup,
      @JsonPropertyDescription("the term of the last log entry to keep") @InRange Long term,
      @JsonPropertyDescription(
              "the index of the last log entry to keep; the archive supplies entries after the"
                  + " backup")
          @InRange
          Long index) {}

  record Settings(
      @JsonPropertyDescription(NODE) String node,
      @JsonPropertyDescription("the node's role: primary or replica") String role,
      @Nullable String bindAddress,
      @Nullable String primaryAddress,
      @JsonPropertyDescription("a multiple of 1000") @InRange(min = 1000)
          @Nullable Integer heartbeatIntervalMs,
      @JsonPropertyDescription("the number of operations to retain for lagging replicas") @InRange
          @Nullable Integer logSize,
      @JsonPropertyDescription("a multiple of 1000") @InRange(min = 1000)
          @Nullable Integer reconnectIntervalMs) {}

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
      @JsonPropertyDescription(AdminRequestExecutor.DRY_RUN) @Nullable Boolean dryRun) {}

  record RollbackName(
      @JsonPropertyDescription(NODE) String node,
      String name,
      @JsonPropertyDescription(DocumentFields.PAGE) @Nullable String page) {}

  /** The last value that the rolled-back writes gave to a key or a document. */
  record RolledBackValue(
      @JsonPropertyDescription("the document's collection; absent for a key")
          @Nullable String collection,
      @JsonPropertyDescription("the key, or the document's ID") @Nullable String key,
      @Nullable String keyBase64,
      @JsonPropertyDescription("whether the last rolled-back write was a delete") boolean deleted,
      @Nullable String value,
      @Nullable String valueBase64,
      @Nullable String leaseId,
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
    static RollbackPage of(ReadRollbackReply reply) {
      return new RollbackPage(
          reply.getRecordsList().stream().map(RolledBackValue::of).toList(),
          JsonFields.unsignedUnlessZero(reply.getNextPage()));
    }
  }

  public List<Route<?, ?>> all() {
    return List.of(
        Route.v1("GET", PATH, "getNode", "returns the status that a node reports for itself")
            .other(LOCAL_STATUS.rule(), Target.class, NodeStatus.class, this::status),
        onNode(
            Route.v1("POST", PATH + "/resync", "startResync", "starts copying the leader's data"),
            START_RESYNC,
            Target.class,
            Target::node),
        onNode(
            Route.v1("GET", PATH + "/resync", "getResync", "reports a resync or a staged backup"),
            GET_RESYNC,
            Target.class,
            Target::node),
        onNode(
            Route.v1("PUT", PATH + "/staged-backup", "stageBackup", "starts copying a backup"),
            STAGE_BACKUP,
            StageBackup.class,
            StageBackup::node),
        onNode(
            Route.v1("DELETE", PATH + "/staged-backup", "discardBackup", "deletes a staged backup"),
            DISCARD_BACKUP,
            Target.class,
            Target::node),
        onNode(
            Route.v1(
                "GET", PATH + "/disk", "getDiskUsage", "measures the parts of a data directory"),
            MEASURE_DISK,
            Target.class,
            Target::node),
        onNode(
            Route.v1(
                "POST", PATH + "/compact", "compactDisk", "frees the space of deleted records"),
            COMPACT_DISK,
            Target.class,
            Target::node),
        Route.v1("GET", PATH + "/rollbacks", "listRollbacks", "lists sets of rolled-back writes")
            .other(LIST_ROLLBACKS.rule(), Target.class, RollbackList.class, this::rollbacks),
        Route.v1("GET", PATH + "/rollbacks/{name}", "getRollback", "returns rolled-back values")
            .other(READ_ROLLBACK.rule(), RollbackName.class, RollbackPage.class, this::rollback),
        Route.v1(
                "PUT",
                PATH + "/replication-settings",
                "configureReplication",
                "saves replication settings, which take effect at the next start")
            .other(
                CONFIGURE_REPLICATION.rule(),
                Settings.class,
                ReplicationConfigured.class,
                this::configure),
        Route.v1("GET", PATH + "/log-level", "getLogLevel", "returns a node's log level")
            .other(CLUSTER_READ, Target.class, NodeLogLevel.class, this::logLevel),
        Route.v1(
                "PUT",
                PATH + "/log-level",
                "setLogLevel",
                "sets a node's log level until a restart or SIGHUP")
            .other(CLUSTER_ADMIN, SetLogLevel.class, NodeLogLevel.class, this::setLogLevel),
        onNode(
            Route.v1(
                "POST",
                "/v1/mirrors/{node}/promote",
                "promoteMirror",
                "turns a mirror into the only voter of a new cluster"),
            PROMOTE_MIRROR,
            PromoteMirror.class,
            PromoteMirror::node));
  }

  private <F extends Record, Q extends Message, A extends Message> Route<F, A> onNode(
      Route.Builder route, AdminCall<Q, A> entry, Class<F> fields, Function<F, String> node) {
    return route.other(
        entry.rule(),
        fields,
        entry.replyType(),
        (it, call) -> admin.onNode(node.apply(it), entry, admin.toRequest(entry, it), call));
  }

  /** Unlike the gRPC call, this reports the contacted node even while it is not serving. */
  private CompletableFuture<NodeStatus> status(Target target, ApiCall call) {
    return admin.isLocal(target.node())
        ? completedFuture(admin.self().get())
        : admin.onNodeOrForward(target.node(), LOCAL_STATUS, LOCAL_STATUS.emptyRequest(), call);
  }

  private CompletableFuture<RollbackList> rollbacks(Target target, ApiCall call) {

    return admin.onNodeOrForward(
        target.node(), LIST_ROLLBACKS, LIST_ROLLBACKS.emptyRequest(), call);
  }

  private CompletableFuture<RollbackPage> rollback(RollbackName request, ApiCall call) {
    long from = request.page == null ? 0 : JsonFields.parseUnsigned("page", request.page);
    var read = ReadRollbackRequest.newBuilder().setName(request.name).setPage(from);
    return admin
        .onNodeOrForward(request.node, READ_ROLLBACK, read.build(), call)
        .thenApply(RollbackPage::of);
  }

  private CompletableFuture<ReplicationConfigured> configure(Settings request, ApiCall call) {
    var settings =
        ReplicationSettings.newBuilder()
            .setRole(request.role)
            .setBindAddress(JsonFields.orEmpty(request.bindAddress))
            .setPrimaryAddress(JsonFields.orEmpty(request.primaryAddress))
            .setHeartbeatIntervalS(seconds("heartbeat_interval_ms", request.heartbeatIntervalMs))
            .setLogSize(JsonFields.orZero(request.logSize))
            .setReconnectIntervalS(seconds("reconnect_interval_ms", request.reconnectIntervalMs));
    return admin.onNode(request.node, CONFIGURE_REPLICATION, settings.build(), call);
  }

  private CompletableFuture<NodeLogLevel> logLevel(Target target, ApiCall call) {
    return admin.onNode(target.node(), call, () -> completedFuture(NodeLogLevel.current()));
  }

  private CompletableFuture<NodeLogLevel> setLogLevel(SetLogLevel request, ApiCall call) {
    return admin.onNode(
        request.node,
        call,
        () -> {
          ProcessLogLevel.set(request.level);
          return completedFuture(NodeLogLevel.current());
        });
  }

  private static int seconds(String name, @Nullable Integer given) {
    int millis = JsonFields.orZero(given);
    if (millis % 1000 != 0) {
      throw HttpException.invalid("\"" + name + "\" must be a multiple of 1000; found " + millis);
    }
    return millis / 1000;
  }
}
