package io.quorate.server.concurrent;

import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Blocking waits that are bounded by a deadline, for use on virtual threads. */
public final class BlockingWaits {
  private static final long POLL_MS = 20;

  private BlockingWaits() {}

  /**
   * Waits for the future and returns its result.
   *
   * @param timeoutOutcome the outcome to report if the deadline passes first
   * @param operation the name of the operation, for error messages
   */
  public static <T> T result(
      CompletableFuture<T> future, Deadline deadline, Outcome timeoutOutcome, String operation) {
    try {
      return future.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw RequestException.timeout(timeoutOutcome, operation + " did not finish in time");
    } catch (InterruptedException e) {
      throw interrupted(operation);
    } catch (ExecutionException e) {
      FatalErrorHandler.current().check(e);
      throw e.getCause() instanceof RequestException failure
          ? failure
          : RequestException.unavailable(operation + " failed: " + e.getCause());
    }
  }

  /**
   * Polls the condition until it is true or the deadline passes, and returns whether it became
   * true.
   */
  public static boolean until(BooleanSupplier condition, Deadline deadline) {
    while (!condition.getAsBoolean()) {
      if (deadline.isPast()) {
        return false;
      }
      try {
        Thread.sleep(POLL_MS);
      } catch (InterruptedException e) {
        throw interrupted("waiting");
      }
    }
    return true;
  }

  private static RequestException interrupted(String operation) {
    Thread.currentThread().interrupt();
    return RequestException.unavailable(operation + " was interrupted: the node is stopping");
  }
}
