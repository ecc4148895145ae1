package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.quorate.command.Limits;
import io.quorate.proto.v1.LeaseGet;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.LeaseInfo;
import io.quorate.proto.v1.LeaseKeepAlive;
import io.quorate.proto.v1.LeaseList;
import io.quorate.proto.v1.LeaseResult;
import io.quorate.proto.v1.LeaseRevoke;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.InRange;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the endpoints for leases. */
public final class LeaseRoutes {
  private LeaseRoutes() {}

  record GrantLease(
      @JsonPropertyDescription("the time to live, from 1 second to 31 days")
          @InRange(min = Limits.LEASE_TTL_MIN_MS, max = Limits.LEASE_TTL_MAX_MS)
          Long ttlMs,
      @JsonPropertyDescription("the ID of the new lease; default: a random ID")
          @Nullable String leaseId) {}

  record LeaseId(String leaseId) {
    long value() {
      return JsonFields.parseUnsigned("lease_id", leaseId);
    }
  }

  public record LeaseState(String leaseId, long ttlMs, long remainingMs) {
    public static LeaseState of(LeaseResult lease) {
      return new LeaseState(
          JsonFields.unsigned(lease.getLeaseId()), lease.getTtlMs(), lease.getRemainingMs());
    }
  }

  record LeaseResponse(@JsonUnwrapped LeaseState lease, @JsonUnwrapped WriteReceipt receipt) {
    static LeaseResponse of(WriteReply reply) {
      return new LeaseResponse(LeaseState.of(reply.getResult().getLease()), WriteReceipt.of(reply));
    }
  }

  record RevokeLeaseResponse(
      String leaseId,
      long keysDeleted,
      @JsonPropertyDescription("whether the cluster is still deleting the lease's remaining keys")
          boolean more,
      @JsonUnwrapped WriteReceipt receipt) {}

  public record Lease(
      @JsonUnwrapped LeaseState state,
      @JsonPropertyDescription("the number of keys that are attached to the lease") long keys,
      @JsonPropertyDescription("the user who was granted the lease; absent if it has no owner")
          @Nullable String owner) {
    public static Lease of(LeaseInfo lease) {
      String leaseId = JsonFields.unsigned(lease.getLeaseId());
      return new Lease(
          new LeaseState(leaseId, lease.getTtlMs(), lease.getRemainingMs()),
          lease.getKeys(),
          JsonFields.emptyToNull(lease.getOwner()));
    }
  }

  record GetLease(
      String leaseId,
      @JsonPropertyDescription("whether to return attached_keys") @Nullable Boolean keys) {}

  public record AttachedKey(@Nullable String key, @Nullable String keyBase64) {}

  public record GetLeaseResponse(
      @JsonUnwrapped Lease lease,
      @JsonPropertyDescription("those of the first 500 keys that the caller may read")
          @Nullable List<AttachedKey> attachedKeys,
      ReadHeader header) {
    public static GetLeaseResponse of(ReadReply reply, boolean withKeys) {
      List<AttachedKey> keys =
          reply.getLease().getAttachedKeysList().stream()
              .map(key -> new AttachedKey(JsonFields.text(key), JsonFields.base64(key)))
              .toList();
      return new GetLeaseResponse(
          Lease.of(reply.getLease()), withKeys ? keys : null, ReadHeader.of(reply));
    }
  }

  record ListLeases(
      @JsonPropertyDescription("the maximum number of leases; a page ends after 1000") @InRange
          @Nullable Integer limit,
      @JsonPropertyDescription("next_page from the previous response") @Nullable String page) {}

  record ListLeasesResponse(
      List<Lease> items,
      @JsonPropertyDescription("absent on the last page") @Nullable String nextPage,
      ReadHeader header) {}

  public static List<Route<?, ?>> all() {
    return List.of(
        Route.v1("POST", "/v1/leases", "grantLease", "grants a lease")
            .withStatuses(201)
            .write(GrantLease.class, LeaseResponse.class, LeaseRoutes::grant)
            .with(Route.Trait.URGENT),
        Route.v1("GET", "/v1/leases", "listLeases", "lists leases")
            .read(ListLeases.class, ListLeasesResponse.class, LeaseRoutes::list),
        Route.v1("GET", "/v1/leases/{lease_id}", "getLease", "returns a lease without renewing it")
            .read(GetLease.class, GetLeaseResponse.class, LeaseRoutes::get),
        Route.v1("POST", "/v1/leases/{lease_id}/keep-alive", "keepLeaseAlive", "renews a lease")
            .write(LeaseId.class, LeaseResponse.class, LeaseRoutes::keepAlive)
            .with(Route.Trait.URGENT),
        Route.v1(
                "DELETE",
                "/v1/leases/{lease_id}",
                "revokeLease",
                "revokes a lease and deletes its keys")
            .write(LeaseId.class, RevokeLeaseResponse.class, LeaseRoutes::revoke));
  }

  private static CompletableFuture<LeaseResponse> grant(GrantLease request, ApiCall call) {
    LeaseGrant.Builder grant =
        LeaseGrant.newBuilder()
            .setTtlMs(request.ttlMs)
            .setLeaseId(
                request.leaseId == null
                    ? 0
                    : JsonFields.parseUnsigned("lease_id", request.leaseId));
    return call.write(Operation.newBuilder().setLeaseGrant(grant))
        .thenApply(reply -> {
          LeaseResponse response = LeaseResponse.of(reply);
          call.setResponseHeader("Location", "/v1/leases/" + response.lease.leaseId);
          return response;
        });
  }

  private static CompletableFuture<LeaseResponse> keepAlive(LeaseId id, ApiCall call) {
    LeaseKeepAlive.Builder keepAlive = LeaseKeepAlive.newBuilder().setLeaseId(id.value());
    return call.write(Operation.newBuilder().setLeaseKeepAlive(keepAlive))
        .thenApply(LeaseResponse::of);
  }

  private static CompletableFuture<RevokeLeaseResponse> revoke(LeaseId id, ApiCall call) {
    LeaseRevoke.Builder revoke = LeaseRevoke.newBuilder().setLeaseId(id.value());
    return call.write(Operation.newBuilder().setLeaseRevoke(revoke))
        .thenApply(reply -> {
          LeaseResult lease = reply.getResult().getLease();
          return new RevokeLeaseResponse(
              id.leaseId, lease.getKeysDeleted(), lease.getMore(), WriteReceipt.of(reply));
        });
  }

  private static CompletableFuture<GetLeaseResponse> get(GetLease request, ApiCall call) {
    LeaseGet.Builder get =
        LeaseGet.newBuilder()
            .setLeaseId(JsonFields.parseUnsigned("lease_id", request.leaseId))
            .setKeys(JsonFields.isTrue(request.keys));
    return call.read(ReadRequest.newBuilder().setLeaseGet(get))
        .thenApply(reply -> {
          if (!reply.getLease().getFound()) {
            throw RequestException.notFound("lease " + request.leaseId + " does not exist");
          }
          return GetLeaseResponse.of(reply, get.getKeys());
        });
  }

  private static CompletableFuture<ListLeasesResponse> list(ListLeases request, ApiCall call) {
    LeaseList.Builder list = LeaseList.newBuilder().setLimit(JsonFields.orZero(request.limit));
    if (request.page != null) {
      list.setPage(JsonFields.parseUnsigned("page", request.page));
    }
    return call.read(ReadRequest.newBuilder().setLeaseList(list))
        .thenApply(reply ->
            new ListLeasesResponse(
                reply.getLeases().getLeasesList().stream().map(Lease::of).toList(),
                JsonFields.unsignedUnlessZero(reply.getLeases().getNextPage()),
                ReadHeader.of(reply)));
  }
}
