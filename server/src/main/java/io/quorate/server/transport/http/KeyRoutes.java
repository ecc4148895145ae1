package io.quorate.server.transport.http;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.LeaseRevoke;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.security.Rule;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the HTTP endpoints for setting, getting and deleting keys. */
final class KeyRoutes {
  private static final String ENCODING =
      "base64 if the value is binary; absent if the value is UTF-8 text";

  private final KvRequestExecutor requests;

  KeyRoutes(KvRequestExecutor requests) {
    this.requests = requests;
  }

  enum Encoding {
    BASE64
  }

  record SetRequest(
      String key,
      String value,
      @JsonPropertyDescription(ENCODING) @Nullable Encoding encoding,
      @JsonPropertyDescription(
              "the time to live in seconds, after which the key is deleted; default: no expiry")
          @Nullable Long ttl,
      @JsonPropertyDescription(KvRequestExecutor.CONCERN)
          @JsonDeserialize(using = JsonFields.StringOrInteger.class)
          @Nullable String concern) {}

  record SetReply(
      boolean success,
      String key,
      @JsonPropertyDescription(
              "the key's version, which starts at 1 and increases by 1 with each write; absent if"
                  + " the write is tentative")
          @Nullable Long version,
      @JsonPropertyDescription(
              "true if the write was acknowledged before reaching a majority, so a failover can"
                  + " lose it (mode async); otherwise absent")
          @Nullable Boolean tentative,
      @JsonPropertyDescription("the names of the nodes that are known to have stored the write")
          List<String> acknowledgedBy) {}

  record GetRequest(
      String key,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {}

  record GetReply(
      boolean found,
      String key,
      String value,
      @JsonPropertyDescription(ENCODING) @Nullable Encoding encoding,
      long version,
      @JsonPropertyDescription("the name of the node that served the read") String node) {}

  record DeleteRequest(
      String key, @JsonPropertyDescription(KvRequestExecutor.CONCERN) @Nullable String concern) {}

  record DeleteReply(
      @JsonPropertyDescription("false if the key did not exist") boolean deleted, String key) {}

  List<Route<?, ?>> all() {
    return List.of(
        new Route<>(
            Rule.AUTHENTICATED,
            "POST",
            "/kv/set",
            "sets a key",
            SetRequest.class,
            SetReply.class,
            this::set),
        new Route<>(
            Rule.AUTHENTICATED,
            "GET",
            "/kv/get/{key}",
            "returns the value of a key, or 404 if the key does not exist",
            GetRequest.class,
            GetReply.class,
            this::get),
        new Route<>(
            Rule.AUTHENTICATED,
            "DELETE",
            "/kv/del/{key}",
            "deletes a key",
            DeleteRequest.class,
            DeleteReply.class,
            this::delete));
  }

  private CompletableFuture<SetReply> set(SetRequest request, RequestContext context) {
    Put.Builder put =
        Put.newBuilder().setKey(ByteString.copyFromUtf8(request.key)).setValue(value(request));
    // Validate the write concern first, so that an invalid request does not leave an unused lease
    // behind.
    KvRequestExecutor.checkConcern(request.concern);
    return grantLease(request.ttl, context)
        .thenCompose(
            lease ->
                requests
                    .write(
                        Operation.newBuilder().setPut(put.setLeaseId(lease)),
                        request.concern,
                        context)
                    .exceptionallyCompose(failure -> revokeLeaseAndFail(lease, failure, context)))
        .thenApply(
            reply ->
                new SetReply(
                    true,
                    request.key,
                    reply.getTentative() ? null : reply.getResult().getPut().getVersion(),
                    reply.getTentative() ? true : null,
                    List.copyOf(reply.getAcknowledgedByList())));
  }

  /**
   * Grants a lease with the given TTL and returns its ID. Returns 0, meaning no lease, if {@code
   * seconds} is null.
   */
  private CompletableFuture<Long> grantLease(@Nullable Long seconds, RequestContext context) {
    if (seconds == null) {
      return CompletableFuture.completedFuture(0L);
    }
    if (seconds <= 0 || seconds > Integer.MAX_VALUE) {
      throw HttpException.invalid("\"ttl\" must be a positive number of seconds; found " + seconds);
    }
    LeaseGrant grant = LeaseGrant.newBuilder().setTtlMs(seconds * 1000).build();
    return requests
        .write(Operation.newBuilder().setLeaseGrant(grant), null, context)
        .thenApply(reply -> reply.getResult().getLease().getLeaseId())
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(leaseGrantFailure(failure)));
  }

  /**
   * Returns the error for a set request with a TTL whose lease could not be granted. The error has
   * the outcome NOT_APPLIED, because the key was not written even if the lease was in fact created.
   */
  private static Throwable leaseGrantFailure(Throwable failure) {
    return isNotApplied(failure)
        ? failure
        : RequestException.unavailable(
            "the key was not set because the lease for its ttl could not be confirmed: "
                + ExceptionCauses.of(failure).getMessage());
  }

  private static boolean isNotApplied(Throwable failure) {
    return ExceptionCauses.of(failure) instanceof RequestException rejection
        && rejection.error().getOutcome() == Outcome.NOT_APPLIED;
  }

  /**
   * Handles a failed write of a key with a TTL, and returns a future that fails with the same
   * error. If the write was definitely not applied, first revokes the lease that was granted for
   * the TTL.
   */
  private CompletableFuture<WriteReply> revokeLeaseAndFail(
      long lease, Throwable failure, RequestContext context) {
    CompletableFuture<WriteReply> failed = CompletableFuture.failedFuture(failure);
    if (lease == 0 || !isNotApplied(failure)) {
      return failed;
    }
    LeaseRevoke revoke = LeaseRevoke.newBuilder().setLeaseId(lease).build();
    return requests
        .write(Operation.newBuilder().setLeaseRevoke(revoke), null, context)
        .thenCompose(_ -> failed)
        .exceptionallyCompose(_ -> failed);
  }

  private CompletableFuture<GetReply> get(GetRequest request, RequestContext context) {
    ReadRequest.Builder read =
        ReadRequest.newBuilder()
            .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8(request.key)));
    return requests
        .read(read, request.consistency, context)
        .thenApply(
            reply -> {
              if (!reply.getGet().getFound()) {
                throw RequestException.notFound("key " + request.key + " does not exist");
              }
              KeyValue kv = reply.getGet().getKv();
              boolean isText = kv.getValue().isValidUtf8();
              return new GetReply(
                  true,
                  request.key,
                  isText
                      ? kv.getValue().toStringUtf8()
                      : Base64.getEncoder().encodeToString(kv.getValue().toByteArray()),
                  isText ? null : Encoding.BASE64,
                  kv.getVersion(),
                  reply.getHeader().getNode());
            });
  }

  private CompletableFuture<DeleteReply> delete(DeleteRequest request, RequestContext context) {
    Delete delete = Delete.newBuilder().setKey(ByteString.copyFromUtf8(request.key)).build();
    return requests
        .write(Operation.newBuilder().setDelete(delete), request.concern, context)
        .thenApply(
            reply -> new DeleteReply(reply.getResult().getDelete().getDeleted(), request.key));
  }

  private static ByteString value(SetRequest request) {
    if (request.encoding == null) {
      return ByteString.copyFromUtf8(request.value);
    }
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(request.value));
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid(
          "\"value\" must be base64 when \"encoding\" is base64: " + e.getMessage());
    }
  }
}
