package io.quorate.client.internal;

import io.quorate.client.Lease;
import io.quorate.client.LeaseInfo;
import io.quorate.proto.v1.LeaseGet;
import io.quorate.proto.v1.LeaseGrant;
import io.quorate.proto.v1.LeaseKeepAlive;
import io.quorate.proto.v1.LeaseList;
import io.quorate.proto.v1.LeaseRevoke;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.ReadRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Implements the lease operations. The returned futures complete on the event loop. */
record LeaseCalls(KvCalls kv) {
  CompletableFuture<Lease> grant(CallOptions callOptions, long id, long ttlMs, CallScope scope) {
    var grant = LeaseGrant.newBuilder().setLeaseId(id).setTtlMs(ttlMs);
    return write(callOptions, Operation.newBuilder().setLeaseGrant(grant), scope);
  }

  CompletableFuture<Lease> keepAlive(CallOptions callOptions, long id, CallScope scope) {
    var keepAlive = LeaseKeepAlive.newBuilder().setLeaseId(id);
    return write(callOptions, Operation.newBuilder().setLeaseKeepAlive(keepAlive), scope);
  }

  private CompletableFuture<Lease> write(
      CallOptions callOptions, Operation.Builder operation, CallScope scope) {
    var sent = System.nanoTime();
    return kv.write(callOptions, operation.build(), scope)
        .thenApply(written -> ProtoDecoder.lease(written.reply().getResult().getLease(), sent));
  }

  /**
   * Revokes a lease and returns the number of attached keys that were deleted immediately. If the
   * lease has too many keys for one log entry, the server deletes the rest in the background.
   */
  CompletableFuture<Long> revoke(CallOptions callOptions, long id, CallScope scope) {
    var revoke = LeaseRevoke.newBuilder().setLeaseId(id);
    return kv.write(callOptions, Operation.newBuilder().setLeaseRevoke(revoke).build(), scope)
        .thenApply(written -> written.reply().getResult().getLease().getKeysDeleted());
  }

  /** Lists all leases, reading as many pages as needed within a single timeout. */
  CompletableFuture<List<LeaseInfo>> list(CallOptions callOptions, CallScope scope) {
    return list(callOptions, 0, new ArrayList<>(), scope);
  }

  private CompletableFuture<List<LeaseInfo>> list(
      CallOptions callOptions, long from, List<LeaseInfo> found, CallScope scope) {
    var list = ReadRequest.newBuilder().setLeaseList(LeaseList.newBuilder().setPage(from));
    var sent = System.nanoTime();
    return kv.read(callOptions, list, scope)
        .thenCompose(reply -> {
          var leases = reply.getLeases();
          leases.getLeasesList().forEach(lease -> found.add(ProtoDecoder.leaseInfo(lease, sent)));
          return leases.getNextPage() == 0
              ? CompletableFuture.completedFuture(List.copyOf(found))
              : list(callOptions, leases.getNextPage(), found, scope);
        });
  }

  CompletableFuture<Optional<LeaseInfo>> get(CallOptions callOptions, long id, CallScope scope) {
    var get = ReadRequest.newBuilder().setLeaseGet(LeaseGet.newBuilder().setLeaseId(id));
    var sent = System.nanoTime();
    return kv.read(callOptions, get, scope)
        .thenApply(reply ->
            reply.getLease().getFound()
                ? Optional.of(ProtoDecoder.leaseInfo(reply.getLease(), sent))
                : Optional.empty());
  }
}
