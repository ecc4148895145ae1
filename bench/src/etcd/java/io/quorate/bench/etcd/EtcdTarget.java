package io.quorate.bench.etcd;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.quorate.etcd.proto.KVGrpc.KVStub;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.PutResponse;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RangeResponse;
import io.quorate.harness.load.LoadTarget;
import io.quorate.harness.load.OperationFailure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends load over one etcd connection, with one RPC per operation and without copying keys or
 * values.
 */
record EtcdTarget(KVStub calls, boolean serializable) implements LoadTarget {
  private static final long DEADLINE_SECONDS = 5;

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    var future = new ResponseFuture<PutResponse>();
    stub()
        .put(
            PutRequest.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setValue(UnsafeByteOperations.unsafeWrap(value))
                .build(),
            future);
    return future;
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    var future = new ResponseFuture<RangeResponse>();
    stub()
        .range(
            RangeRequest.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setSerializable(serializable)
                .build(),
            future);
    return future;
  }

  private KVStub stub() {
    return calls.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public boolean isHit(@Nullable Object result) {
    return result instanceof RangeResponse response && response.getKvsCount() > 0;
  }

  @Override
  public OperationFailure failure(Throwable cause) {
    return new OperationFailure(Status.fromThrowable(cause).getCode().name(), true);
  }
}
