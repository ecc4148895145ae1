package io.quorate.server.http.compat;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.google.protobuf.ByteString;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Consistency;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Get;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.InRange;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.KvRequestExecutor;
import io.quorate.server.http.route.Route;
import io.quorate.server.request.read.ReadIndexResolver;
import io.quorate.server.security.Rule;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the HTTP endpoints for setting, getting and deleting keys. */
public final class KvRoutes {
  private static final String ENCODING =
      "base64 if the value is binary; absent if the value is UTF-8 text";

  private final KvRequestExecutor requests;

  public KvRoutes(KvRequestExecutor requests) {
    this.requests = requests;
  }

  enum ReadConsistency {
    LINEARIZABLE,
    LEASE,
    EVENTUAL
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
          @InRange(max = Limits.KEY_TTL_MAX_MS / 1000)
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
      @JsonPropertyDescription(
              "the read consistency: linearizable (default), lease or eventual; any node serves"
                  + " eventual reads locally, even without a primary, and they are the default on a"
                  + " file-based replica")
          @Nullable ReadConsistency consistency) {}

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

  public List<Route<?, ?>> all() {
    return List.of(
        new Route<>(
                Rule.AUTHENTICATED,
                "POST",
                "/kv/set",
                "sets a key",
                SetRequest.class,
                SetReply.class,
                this::set)
            .asNonBlocking(),
        new Route<>(
                Rule.AUTHENTICATED,
                "GET",
                "/kv/get/{key}",
                "returns the value of a key, or 404 if the key does not exist",
                GetRequest.class,
                GetReply.class,
                this::get)
            .asNonBlocking(),
        new Route<>(
                Rule.AUTHENTICATED,
                "DELETE",
                "/kv/del/{key}",
                "deletes a key",
                DeleteRequest.class,
                DeleteReply.class,
                this::delete)
            .asNonBlocking());
  }

  private CompletableFuture<SetReply> set(SetRequest request, RequestContext context) {
    Put.Builder put =
        Put.newBuilder().setKey(ByteString.copyFromUtf8(request.key)).setValue(value(request));
    if (request.ttl != null) {
      put.setTtlMs(request.ttl * 1000);
    }
    return requests
        .write(Operation.newBuilder().setPut(put), request.concern, context)
        .thenApply(reply ->
            new SetReply(
                true,
                request.key,
                reply.getTentative() ? null : reply.getResult().getPut().getVersion(),
                reply.getTentative() ? true : null,
                List.copyOf(reply.getAcknowledgedByList())));
  }

  private CompletableFuture<GetReply> get(GetRequest request, RequestContext context) {
    ReadRequest.Builder read =
        ReadRequest.newBuilder()
            .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8(request.key)));
    // A read without options gets the node's default consistency level.
    if (request.consistency != null) {
      read.getOptionsBuilder().setConsistency(Consistency.valueOf(request.consistency.name()));
    }
    return requests
        .api()
        .get()
        .reads()
        .read(read.build(), context)
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(withAdvice(request, failure)))
        .thenApply(reply -> {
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

  /** Adds the option that avoids the wait to the error of a read that waited for the leader. */
  private static Throwable withAdvice(GetRequest request, Throwable failure) {
    if (request.consistency != ReadConsistency.EVENTUAL
        && ExceptionCauses.of(failure) instanceof RequestException rejection) {
      var error = rejection.error();
      if (error.getCode() == ErrorCode.TIMEOUT
          || error.getMessage().startsWith(ReadIndexResolver.NO_LEADER)) {
        String advice = ". To read this node's data, which may be stale, add ?consistency=eventual";
        return new RequestException(
            error.toBuilder().setMessage(error.getMessage() + advice).build());
      }
    }
    return failure;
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
