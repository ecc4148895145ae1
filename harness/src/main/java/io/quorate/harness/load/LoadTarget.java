package io.quorate.harness.load;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client of the store under test. Implementations must be thread-safe and should complete every
 * future within a timeout. They may retain the arrays passed to them.
 *
 * <p>Futures may complete on any thread, and the load generator sends the next operation from that
 * thread. For the most accurate measurements, complete futures on a small number of threads.
 */
public interface LoadTarget {
  CompletableFuture<?> put(byte[] key, byte[] value);

  CompletableFuture<?> get(byte[] key);

  /**
   * Returns whether the response to a get contains a value. All keys are loaded before gets are
   * measured, so a miss counts as an error.
   */
  default boolean isHit(@Nullable Object response) {
    return true;
  }

  /** Classifies the cause of a failed operation. By default, the outcome is considered unknown. */
  default OperationFailure failure(Throwable cause) {
    return new OperationFailure(cause.getClass().getSimpleName(), true);
  }
}
