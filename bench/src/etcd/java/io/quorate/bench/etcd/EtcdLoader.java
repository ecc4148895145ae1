package io.quorate.bench.etcd;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Channel;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RequestOp;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.TxnResponse;
import io.quorate.harness.load.KeySpace;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Preloads keys in transactions, which is several times faster than with single puts. */
final class EtcdLoader {
  /** The default of etcd's {@code --max-txn-ops}. */
  private static final int PUTS_PER_TRANSACTION = 128;

  private static final int MAX_IN_FLIGHT = 16;
  private static final long DEADLINE_SECONDS = 30;

  private EtcdLoader() {}

  /** Writes the keys from number {@code from}, inclusive, to {@code to}, exclusive. */
  static void load(Channel channel, int from, int to) {
    var keys = KeySet.uniform(to).space();
    var random = new SplittableRandom(from);
    var inFlight = new ArrayDeque<CompletableFuture<?>>();
    for (var first = from; first < to; first += PUTS_PER_TRANSACTION) {
      if (inFlight.size() == MAX_IN_FLIGHT) inFlight.remove().join();
      var response = new ResponseFuture<TxnResponse>();
      KVGrpc.newStub(channel)
          .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .txn(puts(keys, first, Math.min(to, first + PUTS_PER_TRANSACTION), random), response);
      inFlight.add(response);
    }
    inFlight.forEach(CompletableFuture::join);
  }

  private static TxnRequest puts(KeySpace keys, int from, int to, SplittableRandom random) {
    var transaction = TxnRequest.newBuilder();
    for (var number = from; number < to; number++) {
      var value = new byte[StandardLoad.VALUE_BYTES];
      random.nextBytes(value);
      var put =
          PutRequest.newBuilder()
              .setKey(UnsafeByteOperations.unsafeWrap(keys.key(number)))
              .setValue(UnsafeByteOperations.unsafeWrap(value));
      transaction.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    return transaction.build();
  }
}
