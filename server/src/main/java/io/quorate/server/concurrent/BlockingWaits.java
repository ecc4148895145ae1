package io.quorate.server.concurrent;

import io.quorate.proto.v1.ErrorCode;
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
   * @param fallbackOutcome the outcome to report if the failure is unexpected, the deadline passes
   *     first or the wait is interrupted
   * @param operation the name of the operation, for error messages
   */
  public static <T> T result(
      CompletableFuture<T> future, Deadline deadline, Outcome fallbackOutcome, String operation) {
    try {
      return future.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw RequestException.timeout(fallbackOutcome, operation + " did not finish in time");
    } catch (InterruptedException e) {
      throw interrupted(operation, fallbackOutcome);
    } catch (ExecutionException e) {
      FatalErrorHandler.current().check(e);
      throw e.getCause() instanceof RequestException failure
          ? failure
          : RequestException.of(
              ErrorCode.UNAVAILABLE, fallbackOutcome, operation + " failed: " + e.getCause());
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
        throw interrupted("waiting", Outcome.NOT_APPLIED);
      }
    }
    return true;
  }

  private static RequestException interrupted(String operation, Outcome outcome) {
    Thread.currentThread().interrupt();
    return RequestException.of(
        ErrorCode.UNAVAILABLE, outcome, operation + " was interrupted: the node is stopping");
  }
}
