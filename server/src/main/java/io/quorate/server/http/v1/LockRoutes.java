package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReleaseLockRequest;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.api.LockApi;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.CallOptions;
import io.quorate.server.http.route.HttpConnectionLimit;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import io.quorate.server.http.route.Route.InQuery;
import io.quorate.server.security.Rule;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Defines the endpoints for locks.
 *
 * @param locks the supplier of the lock API; throws RequestException while it is unavailable
 */
public record LockRoutes(Supplier<LockApi> locks) {
  record AcquireLock(
      @InQuery String name,
      @JsonPropertyDescription("the ID of the lease whose end releases the lock") String lease,
      @JsonPropertyDescription("a value that others can read while the lease holds the lock")
          @Nullable String value,
      @Nullable String valueBase64,
      @JsonPropertyDescription(
              "how long to wait, at most 60000; the lease then keeps its place in the queue;"
                  + " default: 0, which does not join the queue")
          @Nullable Long waitMs) {}

  record LockHolder(
      @JsonPropertyDescription("the key that exists while the lock is held") String key,
      String lease,
      @Nullable String value,
      @Nullable String valueBase64,
      @JsonPropertyDescription("the create revision of the key, which increases with each holder")
          String fencingToken) {
    static LockHolder of(KeyValue holder) {
      return new LockHolder(
          holder.getKey().toStringUtf8(),
          JsonFields.unsigned(holder.getLeaseId()),
          JsonFields.text(holder.getValue()),
          JsonFields.base64(holder.getValue()),
          JsonFields.unsigned(holder.getCreateRevision()));
    }
  }

  record AcquireLockResponse(
      boolean acquired,
      @JsonPropertyDescription("absent unless the lock was acquired") @Nullable String fencingToken,
      @Nullable LockHolder holder,
      @JsonPropertyDescription("watch the holder's key after this token to detect the lock's loss")
          String token) {
    static AcquireLockResponse of(AcquireLockReply reply) {
      return new AcquireLockResponse(
          reply.getAcquired(),
          reply.getAcquired() ? JsonFields.unsigned(reply.getHolder().getCreateRevision()) : null,
          reply.hasHolder() ? LockHolder.of(reply.getHolder()) : null,
          CallOptions.formatToken(reply.getToken()));
    }
  }

  record GetLock(String name) {}

  record GetLockResponse(LockHolder holder, ReadHeader header) {}

  record ReleaseLock(String name, String lease) {}

  record ReleaseLockResponse(
      @JsonPropertyDescription("whether the lease held the lock") boolean released) {}

  public List<Route<?, ?>> all() {
    String path = "/v1/locks/{name}";
    return Route.withQueryVariants(
        "/locks/{name}",
        "/lock",
        Route.v1("PUT", path, "acquireLock", "acquires a lock, or waits for it")
            .other(Rule.AUTHENTICATED, AcquireLock.class, AcquireLockResponse.class, this::acquire),
        Route.v1("GET", path, "getLock", "returns the holder of a lock, or 404 if it has none")
            .read(GetLock.class, GetLockResponse.class, this::get),
        Route.v1("DELETE", path, "releaseLock", "releases a lock, or leaves its queue")
            .other(
                Rule.AUTHENTICATED, ReleaseLock.class, ReleaseLockResponse.class, this::release));
  }

  private CompletableFuture<AcquireLockResponse> acquire(AcquireLock fields, ApiCall call) {
    ByteString value = JsonFields.optionalBytes("value", fields.value, fields.valueBase64);
    long waitMs = Objects.requireNonNullElse(fields.waitMs, 0L);
    AcquireLockRequest request =
        AcquireLockRequest.newBuilder()
            .setName(fields.name)
            .setLeaseId(JsonFields.parseUnsigned("lease", fields.lease))
            .setValue(Objects.requireNonNullElse(value, ByteString.EMPTY))
            .setWaitMs((int) JsonFields.inRange("wait_ms", waitMs, 0, Integer.MAX_VALUE))
            .build();
    if (waitMs == 0) {
      return locks.get().acquire(request, call.context()).thenApply(AcquireLockResponse::of);
    }
    try {
      call.beginLongRequest(HttpConnectionLimit.LongRequest.LOCK_WAIT);
    } catch (LimitExceededException e) {
      return locks
          .get()
          .acquireIfFree(request, call.context(), e)
          .thenApply(AcquireLockResponse::of);
    }
    return call.cancelOnDisconnect(locks.get().acquire(request, call.context()))
        .thenApply(AcquireLockResponse::of);
  }

  private CompletableFuture<GetLockResponse> get(GetLock fields, ApiCall call) {
    ReadOptions options =
        Objects.requireNonNullElse(call.options().read(), ReadOptions.getDefaultInstance());
    return locks
        .get()
        .holder(fields.name, options, call.context())
        .thenApply(
            reply -> {
              if (!reply.getGet().getFound()) {
                throw RequestException.notFound("lock " + fields.name + " is not held");
              }
              return new GetLockResponse(
                  LockHolder.of(reply.getGet().getKv()), ReadHeader.of(reply));
            });
  }

  private CompletableFuture<ReleaseLockResponse> release(ReleaseLock fields, ApiCall call) {
    ReleaseLockRequest request =
        ReleaseLockRequest.newBuilder()
            .setName(fields.name)
            .setLeaseId(JsonFields.parseUnsigned("lease", fields.lease))
            .build();
    return locks
        .get()
        .release(request, call.context())
        .thenApply(reply -> new ReleaseLockResponse(reply.getReleased()));
  }
}
