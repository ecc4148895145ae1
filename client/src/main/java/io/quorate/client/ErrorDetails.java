package io.quorate.client;

import io.quorate.client.internal.Results;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Describes a failed call. Every {@link QuorateException} carries an instance. Immutable. */
public interface ErrorDetails {
  /** Returns the error code that identifies the cause. */
  ErrorCode code();

  /** Returns whether the operation took effect. */
  Outcome outcome();

  /** Returns a description of what failed, why, and what to do next. */
  String message();

  /**
   * Returns whether the same call may succeed later; after an unknown outcome, only {@link
   * QuorateClient#resolve} can tell whether a retry is needed.
   */
  boolean retryable();

  /** Returns the delay that the server requested before a retry, if any. */
  Optional<Duration> retryAfter();

  /** Returns the name or address of the last node that responded; empty if none did. */
  Optional<String> node();

  /** Returns the {@linkplain QuorateException#attempts description of each attempt}. */
  List<String> attempts();

  /** Returns the ID of the write, if it had been assigned one. */
  Optional<OperationId> operationId();

  /** Returns the underlying exception, or null. */
  @Nullable Throwable cause();

  /**
   * Creates the details of a non-retryable failure that has no attempts, node or cause.
   *
   * @param code the error code
   * @param outcome whether the operation took effect
   * @param message a description of the failure
   */
  static ErrorDetails of(ErrorCode code, Outcome outcome, String message) {
    return new Results.ErrorDetails(
        code,
        outcome,
        message,
        false,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Optional.empty(),
        null);
  }
}
