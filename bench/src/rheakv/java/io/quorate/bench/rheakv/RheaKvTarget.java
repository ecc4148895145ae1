package io.quorate.bench.rheakv;

import com.alipay.sofa.jraft.rhea.client.RheaKVStore;
import io.quorate.harness.load.LoadTarget;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends load through one RheaKV client.
 *
 * @param safe whether gets are linearizable
 */
record RheaKvTarget(RheaKVStore store, boolean safe) implements LoadTarget {
  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return store.put(key, value);
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return store.get(key, safe);
  }

  @Override
  public boolean isHit(@Nullable Object result) {
    return result != null;
  }
}
