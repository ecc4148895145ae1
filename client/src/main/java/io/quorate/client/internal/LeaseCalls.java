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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The operations on leases. The futures complete on the loop. */
record LeaseCalls(KvCalls kv) {
  CompletableFuture<Lease> grant(CallOptions view, long id, Duration ttl, CallScope scope) {
    var grant = LeaseGrant.newBuilder().setLeaseId(id).setTtlMs(ttl.toMillis());
    return write(view, Operation.newBuilder().setLeaseGrant(grant), scope);
  }

  CompletableFuture<Lease> keepAlive(CallOptions view, long id, CallScope scope) {
    var keepAlive = LeaseKeepAlive.newBuilder().setLeaseId(id);
    return write(view, Operation.newBuilder().setLeaseKeepAlive(keepAlive), scope);
  }

  private CompletableFuture<Lease> write(
      CallOptions view, Operation.Builder operation, CallScope scope) {
    var sent = System.nanoTime();
    return kv.write(view, operation.build(), scope)
        .thenApply(written -> Decode.lease(written.reply().getResult().getLease(), sent));
  }

  /** How many keys went in the first entry; the server deletes the rest by itself. */
  CompletableFuture<Long> revoke(CallOptions view, long id, CallScope scope) {
    var revoke = LeaseRevoke.newBuilder().setLeaseId(id);
    return kv.write(view, Operation.newBuilder().setLeaseRevoke(revoke).build(), scope)
        .thenApply(written -> written.reply().getResult().getLease().getKeysDeleted());
  }

  /** As many reads as it takes, in one scope. */
  CompletableFuture<List<LeaseInfo>> list(CallOptions view, CallScope scope) {
    return list(view, 0, new ArrayList<>(), scope);
  }

  private CompletableFuture<List<LeaseInfo>> list(
      CallOptions view, long from, List<LeaseInfo> found, CallScope scope) {
    var list = ReadRequest.newBuilder().setLeaseList(LeaseList.newBuilder().setFrom(from));
    var sent = System.nanoTime();
    return kv.read(view, list, scope)
        .thenCompose(
            reply -> {
              var leases = reply.getLeases();
              leases.getLeasesList().forEach(each -> found.add(Decode.leaseInfo(each, sent)));
              return leases.getNext() == 0
                  ? CompletableFuture.completedFuture(List.copyOf(found))
                  : list(view, leases.getNext(), found, scope);
            });
  }

  CompletableFuture<Optional<LeaseInfo>> get(CallOptions view, long id, CallScope scope) {
    var get = ReadRequest.newBuilder().setLeaseGet(LeaseGet.newBuilder().setLeaseId(id));
    var sent = System.nanoTime();
    return kv.read(view, get, scope)
        .thenApply(
            reply ->
                reply.getLease().getFound()
                    ? Optional.of(Decode.leaseInfo(reply.getLease(), sent))
                    : Optional.empty());
  }
}
