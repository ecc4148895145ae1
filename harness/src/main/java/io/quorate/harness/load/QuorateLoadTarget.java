package io.quorate.harness.load;

import io.quorate.client.AsyncKv;
import io.quorate.client.ErrorCode;
import io.quorate.client.GetResult;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a Quorate client to the load generator. Puts and gets use separate {@link AsyncKv}
 * instances, so that each can have its own options.
 */
public record QuorateLoadTarget(AsyncKv writes, AsyncKv reads) implements LoadTarget {
  @Override
  public CompletableFuture<?> put(byte[] key, byte[] value) {
    return writes.put(key, value);
  }

  @Override
  public CompletableFuture<?> get(byte[] key) {
    return reads.get(key);
  }

  @Override
  public boolean isHit(@Nullable Object response) {
    return response instanceof GetResult result && result.found();
  }

  @Override
  public OperationFailure failure(Throwable cause) {
    return cause instanceof QuorateException e
        ? new OperationFailure(e.code().name(), e.outcome() == Outcome.UNKNOWN)
        : new OperationFailure(ErrorCode.INTERNAL.name(), true);
  }
}
