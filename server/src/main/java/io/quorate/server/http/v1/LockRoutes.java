package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.google.protobuf.ByteString;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.ListLocks;
import io.quorate.proto.v1.LockContender;
import io.quorate.proto.v1.LockInfo;
import io.quorate.proto.v1.ReadOptions;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ReleaseLockRequest;
import io.quorate.server.api.InRange;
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
      @JsonPropertyDescription("the ID of the lease whose end releases the lock") String leaseId,
      @JsonPropertyDescription("a value that others can read while the lease holds the lock")
          @Nullable String value,
      @Nullable String valueBase64,
      @JsonPropertyDescription(
              "how long to wait, at most 60000; the lease then keeps its place in the queue;"
                  + " default: 0, which does not join the queue")
          @InRange(min = 0, max = LockApi.MAX_WAIT_MS)
          @Nullable Integer waitMs) {}

  record LockHolder(
      @JsonPropertyDescription("the key that exists while the lock is held") String key,
      String leaseId,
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

  record ReleaseLock(String name, String leaseId) {}

  record ReleaseLockResponse(
      @JsonPropertyDescription("whether the lease held the lock") boolean released) {}

  record LockFilter(
      @JsonPropertyDescription("selects the locks whose names start with it")
          @Nullable String prefix,
      @JsonPropertyDescription("the maximum number of locks; a page ends after 1000") @InRange
          @Nullable Integer limit,
      @JsonPropertyDescription("next_page from the previous response") @Nullable String page) {}

  public record Contender(
      String leaseId,
      @JsonPropertyDescription("the lease's owner; absent unless the caller may see the lease")
          @Nullable String owner,
      @JsonPropertyDescription("absent unless the caller may see the lease")
          @Nullable Long remainingMs,
      @Nullable String value,
      @Nullable String valueBase64) {
    static Contender of(LockContender contender) {
      return new Contender(
          JsonFields.unsigned(contender.getKv().getLeaseId()),
          JsonFields.emptyToNull(contender.getLease().getOwner()),
          contender.hasLease() ? contender.getLease().getRemainingMs() : null,
          JsonFields.text(contender.getKv().getValue()),
          JsonFields.base64(contender.getKv().getValue()));
    }
  }

  public record LockState(
      String name,
      @JsonPropertyDescription("absent while the lock passes to a waiter")
          @Nullable Contender holder,
      @Nullable String fencingToken,
      @JsonPropertyDescription("the first 100 waiters, in order") List<Contender> waiters,
      long waiterCount) {
    public static LockState of(LockInfo lock) {
      return new LockState(
          lock.getName(),
          lock.hasHolder() ? Contender.of(lock.getHolder()) : null,
          JsonFields.unsignedUnlessZero(lock.getHolder().getKv().getCreateRevision()),
          lock.getWaitersList().stream().map(Contender::of).toList(),
          lock.getWaiterCount());
    }
  }

  record ListLocksResponse(
      List<LockState> items,
      @JsonPropertyDescription("absent on the last page") @Nullable String nextPage,
      ReadHeader header) {}

  public List<Route<?, ?>> all() {
    String path = "/v1/locks/{name}";
    return Route.withQueryVariants(
        "/locks/{name}",
        "/lock",
        Route.v1("GET", "/v1/locks", "listLocks", "lists locks with their holders and waiters")
            .read(LockFilter.class, ListLocksResponse.class, LockRoutes::list),
        Route.v1("PUT", path, "acquireLock", "acquires a lock, or waits for it")
            .other(Rule.AUTHENTICATED, AcquireLock.class, AcquireLockResponse.class, this::acquire)
            .with(Route.Trait.URGENT, Route.Trait.WAITING),
        Route.v1("GET", path, "getLock", "returns the holder of a lock, or 404 if it has none")
            .read(GetLock.class, GetLockResponse.class, this::get),
        Route.v1("DELETE", path, "releaseLock", "releases a lock, or leaves its queue")
            .other(Rule.AUTHENTICATED, ReleaseLock.class, ReleaseLockResponse.class, this::release)
            .with(Route.Trait.URGENT));
  }

  private CompletableFuture<AcquireLockResponse> acquire(AcquireLock fields, ApiCall call) {
    ByteString value = JsonFields.optionalBytes("value", fields.value, fields.valueBase64);
    AcquireLockRequest request =
        AcquireLockRequest.newBuilder()
            .setName(fields.name)
            .setLeaseId(JsonFields.parseUnsigned("lease_id", fields.leaseId))
            .setValue(Objects.requireNonNullElse(value, ByteString.EMPTY))
            .setWaitMs(JsonFields.orZero(fields.waitMs))
            .build();
    if (request.getWaitMs() == 0) {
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
        .thenApply(reply -> {
          if (!reply.getGet().getFound()) {
            throw RequestException.notFound("lock " + fields.name + " is not held");
          }
          return new GetLockResponse(LockHolder.of(reply.getGet().getKv()), ReadHeader.of(reply));
        });
  }

  private CompletableFuture<ReleaseLockResponse> release(ReleaseLock fields, ApiCall call) {
    ReleaseLockRequest request =
        ReleaseLockRequest.newBuilder()
            .setName(fields.name)
            .setLeaseId(JsonFields.parseUnsigned("lease_id", fields.leaseId))
            .build();
    return locks
        .get()
        .release(request, call.context())
        .thenApply(reply -> new ReleaseLockResponse(reply.getReleased()));
  }

  private static CompletableFuture<ListLocksResponse> list(LockFilter fields, ApiCall call) {
    var list =
        ListLocks.newBuilder()
            .setPrefix(JsonFields.orEmpty(fields.prefix))
            .setLimit(JsonFields.orZero(fields.limit))
            .setPage(
                JsonFields.decodeBase64("page", JsonFields.orEmpty(fields.page)).toStringUtf8());
    return call.read(ReadRequest.newBuilder().setListLocks(list))
        .thenApply(reply ->
            new ListLocksResponse(
                reply.getLocks().getLocksList().stream().map(LockState::of).toList(),
                JsonFields.pageToken(reply.getLocks().getNextPageBytes()),
                ReadHeader.of(reply)));
  }
}
