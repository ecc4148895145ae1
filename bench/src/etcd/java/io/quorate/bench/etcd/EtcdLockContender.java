package io.quorate.bench.etcd;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.LockContender;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseRevokeRequest;
import io.quorate.etcd.proto.lock.LockGrpc;
import io.quorate.etcd.proto.lock.LockRequest;
import io.quorate.etcd.proto.lock.LockResponse;
import io.quorate.etcd.proto.lock.UnlockRequest;
import io.quorate.etcd.proto.lock.UnlockResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Contends for a lock through etcd's {@code Lock} service. */
record EtcdLockContender(ManagedChannel channel, long lease) implements LockContender {
  /** Creates one contender for each channel. Closing the pool also closes the channels. */
  static ClientPool open(List<ManagedChannel> channels) {
    var grant = LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
    var contenders =
        channels.stream()
            .map(each -> new EtcdLockContender(each, leases(each).leaseGrant(grant).getID()))
            .toList();
    return new ClientPool(contenders, () -> contenders.forEach(EtcdLockContender::close));
  }

  private static LeaseGrpc.LeaseBlockingStub leases(ManagedChannel channel) {
    return LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public CompletableFuture<?> acquire() {
    var reply = new ResponseFuture<LockResponse>();
    var name = ByteString.copyFromUtf8(LOCK);
    stub().lock(LockRequest.newBuilder().setName(name).setLease(lease).build(), reply);
    return reply;
  }

  @Override
  public CompletableFuture<?> release() {
    var reply = new ResponseFuture<UnlockResponse>();
    var key = ByteString.copyFromUtf8(LOCK + "/" + Long.toHexString(lease));
    stub().unlock(UnlockRequest.newBuilder().setKey(key).build(), reply);
    return reply;
  }

  private LockGrpc.LockStub stub() {
    return LockGrpc.newStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private void close() {
    try {
      var _ = leases(channel).leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    } finally {
      channel.shutdownNow();
    }
  }
}
