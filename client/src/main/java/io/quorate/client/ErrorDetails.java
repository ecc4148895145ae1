package io.quorate.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes a failed call. Every {@link QuorateException} carries one of these records. Immutable.
 *
 * @param code the error code that identifies the cause
 * @param outcome whether the operation took effect
 * @param message a description of what failed, why, and what to do next
 * @param retryable whether the same call may succeed later; after an unknown outcome, only {@link
 *     QuorateClient#resolve} can tell whether a retry is needed
 * @param retryAfter the delay that the server requested before a retry, if any
 * @param node the name or address of the last node that responded; empty if none did
 * @param attempts a description of each attempt; an example is {@code n1 127.0.0.1:7400:
 *     UNAVAILABLE no leader}
 * @param operationId the ID of the write, if it had been assigned one
 * @param cause the underlying exception, or null
 */
public record ErrorDetails(
    ErrorCode code,
    Outcome outcome,
    String message,
    boolean retryable,
    Optional<Duration> retryAfter,
    Optional<String> node,
    List<String> attempts,
    Optional<OperationId> operationId,
    @Nullable Throwable cause) {
  /** Creates the details, copying the list of attempts. */
  public ErrorDetails {
    attempts = List.copyOf(attempts);
  }

  /**
   * Creates the details of a non-retryable failure that has no attempts, node or cause.
   *
   * @param code the error code
   * @param outcome whether the operation took effect
   * @param message a description of the failure
   */
  public static ErrorDetails of(ErrorCode code, Outcome outcome, String message) {
    return new ErrorDetails(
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
