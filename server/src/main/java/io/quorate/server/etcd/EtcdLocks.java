package io.quorate.server.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.rpc.Code;
import io.quorate.command.Bytes;
import io.quorate.etcd.proto.CampaignRequest;
import io.quorate.etcd.proto.CampaignResponse;
import io.quorate.etcd.proto.LeaderKey;
import io.quorate.etcd.proto.LeaderRequest;
import io.quorate.etcd.proto.LeaderResponse;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.ProclaimRequest;
import io.quorate.etcd.proto.ProclaimResponse;
import io.quorate.etcd.proto.ResignRequest;
import io.quorate.etcd.proto.ResignResponse;
import io.quorate.etcd.proto.lock.LockRequest;
import io.quorate.etcd.proto.lock.LockResponse;
import io.quorate.etcd.proto.lock.UnlockRequest;
import io.quorate.etcd.proto.lock.UnlockResponse;
import io.quorate.lease.LockKeyFormat;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.config.ClientLimits;
import io.quorate.server.rpc.RpcException;
import io.quorate.server.security.ClientLimiter;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Serves etcd's Lock and Election services, which share the queue of {@link Contender}. */
final class EtcdLocks {
  /** The lease that etcd grants for a request that names none. Nothing renews it. */
  private static final LeaseGrantRequest DEFAULT_LEASE =
      LeaseGrantRequest.newBuilder().setTTL(60).build();

  private final ClientLimiter waits;

  EtcdLocks(ClientLimits limits) {
    waits =
        new ClientLimiter(
            "waiting lock and election requests",
            limits.withinHeap(Waiter.BYTES),
            "lock.max_waits_per_client",
            "lock.max_waits_per_node and memory.budget");
  }

  void register(EtcdRouter router) {
    router.waiting("Lock", LockRequest.getDefaultInstance(), this::lock);
    router.unary("Unlock", UnlockRequest.getDefaultInstance(), EtcdLocks::unlock);
    router.waiting("Campaign", CampaignRequest.getDefaultInstance(), this::campaign);
    router.unary("Proclaim", ProclaimRequest.getDefaultInstance(), EtcdLocks::proclaim);
    router.unary("Resign", ResignRequest.getDefaultInstance(), EtcdLocks::resign);
    router.unary("Leader", LeaderRequest.getDefaultInstance(), EtcdLocks::leader);
    router.stream(
        "Observe",
        LeaderRequest.getDefaultInstance(),
        call -> new LeaderObserver(call, new Waiter(call, waits)));
  }

  private CompletableFuture<LockResponse> lock(LockRequest request, EtcdCall call) {
    return acquire(request, request.getName(), request.getLease(), null, call)
        .thenApply(owner ->
            LockResponse.newBuilder()
                .setHeader(call.header(owner.wonRevision()))
                .setKey(owner.record().getKey())
                .build());
  }

  private CompletableFuture<CampaignResponse> campaign(CampaignRequest request, EtcdCall call) {
    return acquire(request, request.getName(), request.getLease(), request.getValue(), call)
        .thenApply(owner -> {
          var response =
              CampaignResponse.newBuilder().setHeader(call.header(owner.joinedRevision()));
          response
              .getLeaderBuilder()
              .setName(request.getName())
              .setKey(owner.record().getKey())
              .setRev(owner.record().getCreateRevision())
              .setLease(owner.record().getLeaseId());
          return response.build();
        });
  }

  private CompletableFuture<Contender.Ownership> acquire(
      Message request, ByteString name, long lease, @Nullable ByteString value, EtcdCall call) {
    checkKey(Contender.prefix(name));
    var waiter = new Waiter(call, waits);
    return withLeaseId(
        lease,
        call,
        id -> waiter.start(request, () -> new Contender(call, waiter, name, id).acquire(value)));
  }

  private static CompletableFuture<UnlockResponse> unlock(UnlockRequest request, EtcdCall call) {
    checkKey(request.getKey());
    return call.write(Contender.delete(request.getKey()))
        .thenApply(result -> UnlockResponse.newBuilder().setHeader(call.header(result)).build());
  }

  private static CompletableFuture<ProclaimResponse> proclaim(
      ProclaimRequest request, EtcdCall call) {
    LeaderKey leader = checkLeader(request.hasLeader(), request.getLeader());
    return withLeaseId(
            leader.getLease(),
            call,
            id ->
                call.write(
                    ifLeader(leader, Contender.put(leader.getKey(), request.getValue(), id))))
        .thenApply(result -> {
          require(result.getTransaction().getSucceeded(), "election: not leader");
          return ProclaimResponse.newBuilder().setHeader(call.header(result)).build();
        });
  }

  private static CompletableFuture<ResignResponse> resign(ResignRequest request, EtcdCall call) {
    LeaderKey leader = checkLeader(request.hasLeader(), request.getLeader());
    return call.writeIdempotent(ifLeader(leader, Contender.delete(leader.getKey())))
        .thenApply(result -> ResignResponse.newBuilder().setHeader(call.header(result)).build());
  }

  private static CompletableFuture<LeaderResponse> leader(LeaderRequest request, EtcdCall call) {
    var read = ReadRequest.newBuilder().setGetRange(Contender.oldest(request.getName()));
    return call.read(read.build())
        .thenApply(reply -> {
          require(reply.getGetRange().getKvsCount() > 0, "election: no leader");
          return LeaderResponse.newBuilder()
              .setHeader(call.header(reply))
              .setKv(KvResponses.keyValue(reply.getGetRange().getKvs(0)))
              .build();
        });
  }

  private static Operation ifLeader(LeaderKey leader, Operation step) {
    return Contender.ifCreatedAt(leader.getKey(), leader.getRev(), step).build();
  }

  private static <T> CompletableFuture<T> withLeaseId(
      long lease, EtcdCall call, LongFunction<CompletableFuture<T>> action) {
    CompletableFuture<T> result =
        lease != 0
            ? action.apply(lease)
            : EtcdLeases.grant(DEFAULT_LEASE, call)
                .thenCompose(granted -> action.apply(granted.getID()));
    return result.exceptionallyCompose(failure -> {
      require(!EtcdError.hasCode(failure, ErrorCode.NOT_FOUND), EtcdError.LEASE_NOT_FOUND.text());
      return CompletableFuture.failedFuture(failure);
    });
  }

  private static LeaderKey checkLeader(boolean present, LeaderKey leader) {
    require(present, "\"leader\" field must be provided");
    checkKey(leader.getKey());
    return leader;
  }

  private static void checkKey(ByteString key) {
    require(!key.isEmpty(), EtcdError.EMPTY_KEY.text());
    if (LockKeyFormat.matches(Bytes.copyOf(key))) {
      throw EtcdError.unsupported(
          "this key belongs to a native lock; choose another name, or use `quorate lock run`");
    }
  }

  /** In these two services, etcd's errors have the code UNKNOWN. */
  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new RpcException(Code.UNKNOWN, message);
    }
  }
}
