package io.quorate.bench.peers;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.bench.measurement.LockContender;
import io.quorate.client.QuorateClient;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ReleaseLockReply;
import io.quorate.proto.v1.ReleaseLockRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Contends for a lock through Quorate's gRPC {@code Lock} service, as the etcd adapter does through
 * etcd's. The Java client would also grant and revoke a lease for each acquisition.
 */
record QuorateLockContender(ManagedChannel channel, long lease) implements LockContender {
  static ClientPool open(String leader, int count) {
    var client = QuorateClient.builder().connectionString("quorate://" + leader).build();
    var leases = client.leases();
    var contenders =
        Stream.generate(() ->
                new QuorateLockContender(
                    Grpc.newChannelBuilder(leader, InsecureChannelCredentials.create())
                        .directExecutor()
                        .build(),
                    leases.grant(Duration.ofSeconds(LEASE_SECONDS)).id()))
            .limit(count)
            .toList();
    return new ClientPool(
        contenders,
        () -> {
          contenders.forEach(contender -> contender.channel.shutdownNow());
          contenders.forEach(contender -> leases.revoke(contender.lease));
          client.close();
        });
  }

  @Override
  public CompletableFuture<?> acquire() {
    // The wait exceeds the call's deadline, so every reply grants the lock.
    var request =
        AcquireLockRequest.newBuilder()
            .setName(LOCK)
            .setLeaseId(lease)
            .setWaitMs(2_000 * TIMEOUT_SECONDS);
    var reply = new Reply<AcquireLockReply>();
    stub().acquire(request.build(), reply);
    return reply.thenAccept(granted -> {
      if (!granted.getAcquired()) throw new IllegalStateException("the lock was not granted");
    });
  }

  @Override
  public CompletableFuture<?> release() {
    var reply = new Reply<ReleaseLockReply>();
    stub().release(ReleaseLockRequest.newBuilder().setName(LOCK).setLeaseId(lease).build(), reply);
    return reply;
  }

  private LockGrpc.LockStub stub() {
    return LockGrpc.newStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** The etcd adapter has a similar class, but loads its own copy of gRPC. */
  private static final class Reply<T> extends CompletableFuture<T> implements StreamObserver<T> {
    @Override
    public void onNext(T value) {
      complete(value);
    }

    @Override
    public void onError(Throwable failure) {
      completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {}
  }
}
