package io.quorate.server.etcd;

import static io.quorate.server.etcd.KvValidator.require;

import com.google.common.base.Stopwatch;
import io.quorate.command.Limits;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrantResponse;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.LeaseKeepAliveResponse;
import io.quorate.etcd.proto.LeaseLeasesRequest;
import io.quorate.etcd.proto.LeaseLeasesResponse;
import io.quorate.etcd.proto.LeaseRevokeRequest;
import io.quorate.etcd.proto.LeaseRevokeResponse;
import io.quorate.etcd.proto.LeaseStatus;
import io.quorate.etcd.proto.LeaseTimeToLiveRequest;
import io.quorate.etcd.proto.LeaseTimeToLiveResponse;
import io.quorate.etcd.proto.ResponseHeader;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.LeaseGet;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.LeaseInfo;
import io.quorate.proto.v1.LeaseKeepAlive;
import io.quorate.proto.v1.LeaseList;
import io.quorate.proto.v1.LeaseRevoke;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.RpcStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serves etcd's Lease service with native leases, whose IDs are positive 64-bit integers. */
final class EtcdLeases {
  /** The minimum that etcd derives from its default election timeout. */
  private static final long MIN_TTL_SECONDS = 2;

  /**
   * The time that is added to each lease, so that a reply can report the full TTL if its commit has
   * taken no longer. etcd's leases last up to as much longer, because it checks them every 500 ms.
   */
  private static final long COMMIT_ALLOWANCE_MS = 500;

  /** The estimated heap for one lease in a list. */
  private static final long LISTED_LEASE_BYTES = 200;

  /**
   * A grant or renewal. Its time counts from its log entry, whereas etcd's clients count the TTL
   * from the reply, which may therefore report only the time that is certain to remain.
   *
   * @param ttlMs the lease's full time, or 0 if it does not exist
   * @param sinceRequest started before the log entry was created
   */
  private record Renewal(long id, long ttlMs, Stopwatch sinceRequest) {
    long remainingSeconds() {
      return (ttlMs - 1 - sinceRequest.elapsed().toMillis()) / 1000;
    }

    /** Returns the TTL for a reply. It is 0 only if the lease is gone, as clients assume. */
    long reportedTtl() {
      long seconds = remainingSeconds();
      require(seconds > 0 || ttlMs == 0, EtcdError.TIMEOUT);
      return Math.max(0, seconds);
    }
  }

  private EtcdLeases() {}

  static void register(EtcdRouter router) {
    router.unary("LeaseGrant", LeaseGrantRequest.getDefaultInstance(), EtcdLeases::grant);
    router.unary("LeaseRevoke", LeaseRevokeRequest.getDefaultInstance(), EtcdLeases::revoke);
    router.unary(
        "LeaseTimeToLive", LeaseTimeToLiveRequest.getDefaultInstance(), EtcdLeases::timeToLive);
    router.unary("LeaseLeases", LeaseLeasesRequest.getDefaultInstance(), (_, call) -> list(call));
    router.stream("LeaseKeepAlive", LeaseKeepAliveRequest.getDefaultInstance(), KeepAlives::new);
  }

  static ReadRequest get(long id, boolean keys) {
    return ReadRequest.newBuilder()
        .setLeaseGet(LeaseGet.newBuilder().setLeaseId(id).setAllKeys(keys))
        .build();
  }

  static CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request, EtcdCall call) {
    long seconds = Math.max(MIN_TTL_SECONDS, request.getTTL());
    require(seconds <= Limits.LOGGED_LEASE_TTL_MAX_MS / 1000, EtcdError.LEASE_TTL_TOO_LARGE);
    long ttlMs = Math.min(seconds * 1000 + COMMIT_ALLOWANCE_MS, Limits.LOGGED_LEASE_TTL_MAX_MS);
    var grant = LeaseGrant.newBuilder().setLeaseId(request.getID()).setTtlMs(ttlMs);
    var sinceRequest = Stopwatch.createStarted();
    return call.write(Operation.newBuilder().setLeaseGrant(grant).build())
        .thenCompose(result -> {
          var granted = new Renewal(result.getLease().getLeaseId(), ttlMs, sinceRequest);
          // After an election or a pause, a renewal restores the TTL that the client asked for.
          return granted.remainingSeconds() >= seconds
              ? CompletableFuture.completedFuture(granted)
              : renew(granted.id, call)
                  .handle((again, _) -> again == null || again.ttlMs == 0 ? granted : again);
        })
        .thenApply(lease ->
            LeaseGrantResponse.newBuilder()
                .setHeader(call.member().header())
                .setID(lease.id)
                .setTTL(lease.reportedTtl())
                .build());
  }

  /** Does not wait until this member has applied the renewal, so that its lag ends no lease. */
  private static CompletableFuture<Renewal> renew(long id, EtcdCall call) {
    var sinceRequest = Stopwatch.createStarted();
    var renewal =
        Operation.newBuilder().setLeaseKeepAlive(LeaseKeepAlive.newBuilder().setLeaseId(id));
    return call.commit(renewal.build(), () -> {})
        .thenApply(result -> result.getLease().getTtlMs())
        .exceptionallyCompose(failure ->
            EtcdError.hasCode(failure, ErrorCode.NOT_FOUND)
                ? CompletableFuture.completedFuture(0L)
                : CompletableFuture.failedFuture(failure))
        .thenApply(ttlMs -> new Renewal(id, ttlMs, sinceRequest));
  }

  private static CompletableFuture<LeaseRevokeResponse> revoke(
      LeaseRevokeRequest request, EtcdCall call) {
    var revoke = LeaseRevoke.newBuilder().setLeaseId(request.getID());
    return call.write(Operation.newBuilder().setLeaseRevoke(revoke).build())
        .thenCompose(result -> {
          if (!result.getLease().getMore()) {
            return CompletableFuture.completedFuture(call.header(result));
          }
          var removed = new CompletableFuture<ResponseHeader>();
          awaitRemoval(request.getID(), call, removed);
          return removed;
        })
        .thenApply(header -> LeaseRevokeResponse.newBuilder().setHeader(header).build());
  }

  /** Polls until the leader has deleted the last key of a revoked lease. */
  private static void awaitRemoval(
      long id, EtcdCall call, CompletableFuture<ResponseHeader> removed) {
    NodeThreads.whenDone(
        call.read(get(id, false)),
        (reply, failure) -> {
          if (failure != null || call.ended().isDone()) {
            // The read's own error could suggest that the lease was not revoked.
            removed.completeExceptionally(EtcdError.TIMEOUT.exception());
          } else if (!reply.getLease().getFound() || reply.getLease().getRemainingMs() > 0) {
            // A lease with time left has been granted again.
            removed.complete(call.header(reply));
          } else {
            RetriedWrite.AFTER_PAUSE.execute(() -> awaitRemoval(id, call, removed));
          }
        });
  }

  private static CompletableFuture<LeaseTimeToLiveResponse> timeToLive(
      LeaseTimeToLiveRequest request, EtcdCall call) {
    return call.read(get(request.getID(), request.getKeys()))
        .thenApply(reply -> {
          LeaseInfo lease = reply.getLease();
          // The native reply omits the keys that the caller may not read.
          require(
              !request.getKeys() || lease.getAttachedKeysCount() == lease.getKeys(),
              EtcdError.PERMISSION_DENIED);
          return LeaseTimeToLiveResponse.newBuilder()
              .setHeader(call.header(reply))
              .setID(request.getID())
              // etcd rounds down, and never reports a lease's full TTL.
              .setTTL(
                  lease.getFound() ? (lease.getRemainingMs() - COMMIT_ALLOWANCE_MS - 1) / 1000 : -1)
              .setGrantedTTL(lease.getTtlMs() / 1000)
              .addAllKeys(lease.getAttachedKeysList())
              .build();
        });
  }

  /** Lists the leases in the order of their expiry. */
  private static CompletableFuture<LeaseLeasesResponse> list(EtcdCall call) {
    var leases = new ArrayList<LeaseInfo>();
    var memory = call.openMemory();
    return readPages(
            0,
            call,
            page -> {
              memory.grow(LISTED_LEASE_BYTES * page.size());
              leases.addAll(page);
            })
        .thenApply(last -> {
          var response = LeaseLeasesResponse.newBuilder().setHeader(call.header(last));
          leases.sort(Comparator.comparingLong(LeaseInfo::getRemainingMs));
          leases.forEach(
              lease -> response.addLeases(LeaseStatus.newBuilder().setID(lease.getLeaseId())));
          return response.build();
        })
        .whenComplete((_, _) -> memory.close());
  }

  private static CompletableFuture<ReadReply> readPages(
      long from, EtcdCall call, Consumer<List<LeaseInfo>> pages) {
    var list = ReadRequest.newBuilder().setLeaseList(LeaseList.newBuilder().setPage(from));
    return call.read(list.build())
        .thenCompose(reply -> {
          pages.accept(reply.getLeases().getLeasesList());
          long next = reply.getLeases().getNextPage();
          return next == 0
              ? CompletableFuture.completedFuture(reply)
              : readPages(next, call, pages);
        });
  }

  /** Renews leases concurrently, so that they share log entries, and replies in request order. */
  private static final class KeepAlives
      implements RpcStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
    private static final int MAX_PENDING = 128;

    private final EtcdCall call;
    private final Queue<CompletableFuture<Renewal>> pending = new ArrayDeque<>();
    private boolean halfClosed;

    KeepAlives(EtcdCall call) {
      this.call = call;
    }

    @Override
    public CompletableFuture<?> receive(LeaseKeepAliveRequest request) {
      CompletableFuture<Renewal> response = renew(request.getID(), call);
      pending.add(response);
      NodeThreads.whenDone(response, (_, _) -> call.wake());
      return pending.size() < MAX_PENDING
          ? CompletableFuture.completedFuture(null)
          : pending.element();
    }

    @Override
    public @Nullable LeaseKeepAliveResponse poll(int maxBytes) {
      if (pending.isEmpty() || !pending.element().isDone()) {
        return null;
      }
      Renewal renewal = pending.remove().join();
      return LeaseKeepAliveResponse.newBuilder()
          .setHeader(call.member().header())
          .setID(renewal.id)
          .setTTL(renewal.reportedTtl())
          .build();
    }

    @Override
    public void endOfRequests() {
      halfClosed = true;
    }

    @Override
    public boolean isFinished() {
      return halfClosed && pending.isEmpty();
    }
  }
}
