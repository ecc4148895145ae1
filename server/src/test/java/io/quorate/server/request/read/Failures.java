package io.quorate.server.request.read;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.proto.v1.Error;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Assertions for futures that are expected to fail. */
final class Failures {
  private Failures() {}

  /**
   * Asserts that the future fails with a {@link RequestException} within 10 seconds, and returns
   * its error.
   */
  static Error of(CompletableFuture<?> future) {
    ExecutionException failure =
        assertThrows(ExecutionException.class, () -> future.get(10, TimeUnit.SECONDS));
    return assertInstanceOf(
            RequestException.class, ExceptionCauses.of(Objects.requireNonNull(failure.getCause())))
        .error();
  }
}
