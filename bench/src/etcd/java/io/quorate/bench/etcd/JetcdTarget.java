package io.quorate.bench.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.kv.GetResponse;
import io.grpc.Status;
import io.quorate.bench.measurement.ClientPool;
import io.quorate.harness.load.LoadTarget;
import io.quorate.harness.load.OperationFailure;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Sends load through one jetcd client with the default options. */
record JetcdTarget(KV kv) implements LoadTarget {
  static ClientPool open(List<String> addresses) {
    var urls = addresses.stream().map(address -> "http://" + address).toArray(String[]::new);
    var client = Client.builder().endpoints(urls).build();
    return new ClientPool(List.of(new JetcdTarget(client.getKVClient())), client::close);
  }

  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return kv.put(ByteSequence.from(key), ByteSequence.from(value));
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return kv.get(ByteSequence.from(key));
  }

  @Override
  public boolean isHit(@Nullable Object result) {
    return result instanceof GetResponse response && response.getCount() > 0;
  }

  @Override
  public OperationFailure failure(Throwable cause) {
    return new OperationFailure(Status.fromThrowable(cause).getCode().name(), true);
  }
}
