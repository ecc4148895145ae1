package io.quorate.server.transport.http;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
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
import io.quorate.server.api.Causes;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Keys and values for curl. */
final class KeyRoutes {
  private static final String ENCODING =
      "base64 when the value is not text; without it the value is UTF-8";

  private final KvRequests requests;

  KeyRoutes(KvRequests requests) {
    this.requests = requests;
  }

  enum Encoding {
    BASE64
  }

  record SetRequest(
      String key,
      String value,
      @JsonPropertyDescription(ENCODING) @Nullable Encoding encoding,
      @JsonPropertyDescription("seconds after which the key is deleted; default: never")
          @Nullable Long ttl,
      @JsonPropertyDescription(KvRequests.CONCERN) @Nullable String concern) {}

  record SetReply(
      boolean success,
      String key,
      @JsonPropertyDescription(
              "1 when the key was created, and one more with each write; absent when tentative")
          @Nullable Long version,
      @JsonPropertyDescription(
              "true when no majority is known to have the write yet, and a fail-over can lose it"
                  + " (mode async); else absent")
          @Nullable Boolean tentative,
      @JsonPropertyDescription("names of the nodes that are known to hold the write")
          List<String> acknowledgedBy) {}

  record GetRequest(
      String key,
      @JsonPropertyDescription(KvRequests.CONSISTENCY)
          KvRequests.@Nullable Freshness consistency) {}

  record GetReply(
      boolean found,
      String key,
      String value,
      @JsonPropertyDescription(ENCODING) @Nullable Encoding encoding,
      long version,
      @JsonPropertyDescription("name of the node that served the read") String node) {}

  record DeleteRequest(
      String key, @JsonPropertyDescription(KvRequests.CONCERN) @Nullable String concern) {}

  record DeleteReply(
      @JsonPropertyDescription("false when there was no such key") boolean deleted, String key) {}

  List<Route<?, ?>> all() {
    return List.of(
        new Route<>("POST", "/kv/set", "sets a key", SetRequest.class, SetReply.class, this::set),
        new Route<>(
            "GET",
            "/kv/get/{key}",
            "the value of a key; 404 when there is none",
            GetRequest.class,
            GetReply.class,
            this::get),
        new Route<>(
            "DELETE",
            "/kv/del/{key}",
            "deletes a key",
            DeleteRequest.class,
            DeleteReply.class,
            this::delete));
  }

  private CompletableFuture<SetReply> set(SetRequest request, RequestContext call) {
    Put.Builder put =
        Put.newBuilder().setKey(ByteString.copyFromUtf8(request.key)).setValue(value(request));
    KvRequests.checkConcern(request.concern); // before there is a lease
    return lease(request.ttl, call)
        .thenCompose(
            lease ->
                requests
                    .write(
                        Operation.newBuilder().setPut(put.setLeaseId(lease)), request.concern, call)
                    .exceptionallyCompose(failure -> withoutLease(lease, failure, call)))
        .thenApply(
            reply ->
                new SetReply(
                    true,
                    request.key,
                    reply.getTentative() ? null : reply.getResult().getPut().getVersion(),
                    reply.getTentative() ? true : null,
                    List.copyOf(reply.getAcknowledgedByList())));
  }

  /** The id of one that ends after these seconds; 0 = none. */
  private CompletableFuture<Long> lease(@Nullable Long seconds, RequestContext call) {
    if (seconds == null) {
      return CompletableFuture.completedFuture(0L);
    }
    if (seconds <= 0 || seconds > Integer.MAX_VALUE) {
      throw HttpException.invalid("\"ttl\" must be a number of seconds above 0; found " + seconds);
    }
    LeaseGrant grant = LeaseGrant.newBuilder().setTtlMs(seconds * 1000).build();
    return requests
        .write(Operation.newBuilder().setLeaseGrant(grant), null, call)
        .thenApply(reply -> reply.getResult().getLease().getLeaseId())
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(notSet(failure)));
  }

  /** Whatever became of the lease, the key has no new value. */
  private static Throwable notSet(Throwable failure) {
    return isNotApplied(failure)
        ? failure
        : RequestException.unavailable(
            "the key was not set, as nobody knows whether it would be deleted in time: "
                + Causes.of(failure).getMessage());
  }

  private static boolean isNotApplied(Throwable failure) {
    return Causes.of(failure) instanceof RequestException refusal
        && refusal.error().getOutcome() == Outcome.NOT_APPLIED;
  }

  /** Fails as the write did; nobody needs its lease if the key was surely not set. */
  private CompletableFuture<WriteReply> withoutLease(
      long lease, Throwable failure, RequestContext call) {
    CompletableFuture<WriteReply> failed = CompletableFuture.failedFuture(failure);
    if (lease == 0 || !isNotApplied(failure)) {
      return failed;
    }
    LeaseRevoke revoke = LeaseRevoke.newBuilder().setLeaseId(lease).build();
    return requests
        .write(Operation.newBuilder().setLeaseRevoke(revoke), null, call)
        .thenCompose(_ -> failed)
        .exceptionallyCompose(_ -> failed);
  }

  private CompletableFuture<GetReply> get(GetRequest request, RequestContext call) {
    ReadRequest.Builder read =
        ReadRequest.newBuilder()
            .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8(request.key)));
    return requests
        .read(read, request.consistency, call)
        .thenApply(
            reply -> {
              if (!reply.getGet().getFound()) {
                throw RequestException.notFound("there is no key " + request.key);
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
                  reply.getEvidence().getNode());
            });
  }

  private CompletableFuture<DeleteReply> delete(DeleteRequest request, RequestContext call) {
    Delete delete = Delete.newBuilder().setKey(ByteString.copyFromUtf8(request.key)).build();
    return requests
        .write(Operation.newBuilder().setDelete(delete), request.concern, call)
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
          "\"value\" must be base64, as \"encoding\" says: " + e.getMessage());
    }
  }
}
