package io.quorate.client.internal;

import io.quorate.client.ErrorCode;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.proto.v1.Error;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Builds the exception for a failed call, including its outcome: whether the write was applied, was
 * not applied, or may have been applied.
 */
final class CallFailure {
  private CallFailure() {}

  /** Returns the failure for an error response that will not be retried. */
  static QuorateException rejected(Call call, Error error, boolean replicated) {
    var code = ErrorMapper.code(error.getCode());
    var outcome = outcome(call, code, ErrorMapper.outcome(error), replicated);
    return of(call, code, outcome, error.getMessage(), error);
  }

  private static Outcome outcome(
      Call call, ErrorCode code, io.quorate.proto.v1.Outcome reported, boolean replicated) {
    if (!call.isWrite()) {
      return Outcome.NOT_APPLIED;
    }
    if (reported == io.quorate.proto.v1.Outcome.APPLIED) {
      return Outcome.APPLIED;
    }
    // If the server stored this error in the client's session as the result of the write, every
    // retry gets the same error, so the outcome is final. Any other error applies to only one
    // attempt.
    var recorded =
        switch (code) {
          case ABANDONED, PRECONDITION_FAILED -> true;
          case NOT_FOUND, INVALID_ARGUMENT, TOO_LARGE -> replicated;
          default -> false;
        };
    if (recorded) {
      return Outcome.NOT_APPLIED;
    }
    return reported == io.quorate.proto.v1.Outcome.UNKNOWN || call.mayHaveBeenSent()
        ? Outcome.UNKNOWN
        : Outcome.NOT_APPLIED;
  }

  /**
   * Returns the failure for a call whose deadline has passed. If no attempt is still in flight and
   * the client knows whether the call took effect, the failure uses the error code of the last
   * response.
   */
  static QuorateException timedOut(Call call) {
    var timeoutText =
        "timed out after " + TimeUnit.NANOSECONDS.toMillis(call.scope.timeout()) + " ms";
    var error = call.lastError;
    if (outcome(call) == Outcome.UNKNOWN || !call.pendingAttempts.isEmpty()) {
      var earlier = error == null ? "" : "; an attempt failed with: " + error.getMessage();
      return of(call, ErrorCode.TIMEOUT, outcome(call), timeoutText + earlier, error);
    }
    if (error != null) {
      return of(
          call,
          ErrorMapper.code(error.getCode()),
          outcome(call),
          timeoutText + "; " + error.getMessage(),
          error);
    }
    return of(
        call,
        ErrorCode.UNAVAILABLE,
        outcome(call),
        timeoutText + "; no suitable node could be reached",
        null);
  }

  static QuorateException tooLarge(Call call) {
    var message =
        "request of %d bytes exceeds the limit of %d bytes; split it into smaller requests (each value is limited to 1.5 MiB)"
            .formatted(RequestEncoder.size(call.request), RequestEncoder.MAX_REQUEST_BYTES);
    return of(call, ErrorCode.TOO_LARGE, Outcome.NOT_APPLIED, message, null);
  }

  static QuorateException withoutSession(Call call, QuorateException cause) {
    return of(
        call, cause.code(), outcome(call), "could not open a session: " + cause.getMessage(), null);
  }

  static QuorateException cancelled(Call call) {
    return of(call, ErrorCode.CANCELLED, outcome(call), "interrupted", null);
  }

  static QuorateException closed(Call call) {
    return of(call, ErrorCode.UNAVAILABLE, outcome(call), "the client is closed", null, false);
  }

  private static Outcome outcome(Call call) {
    return call.mayHaveBeenSent() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
  }

  private static QuorateException of(
      Call call, ErrorCode code, Outcome outcome, String summary, @Nullable Error error) {
    return of(call, code, outcome, summary, error, isRetryable(code));
  }

  private static QuorateException of(
      Call call,
      ErrorCode code,
      Outcome outcome,
      String summary,
      @Nullable Error error,
      boolean retryable) {
    var operation = Optional.ofNullable(call.operationId());
    var history = call.history();
    var message = new StringBuilder(summary);
    if (history.size() > 1 || (error == null && !history.isEmpty())) {
      var last = history.get(history.size() - 1);
      // Add the name of the node that returned the error to the exception message, but do not
      // include the error text twice.
      var duplicateText =
          error != null && summary.endsWith(error.getMessage()) ? error.getMessage() : "";
      message.append(" (").append(last.replace(duplicateText, "").strip()).append(')');
    }
    if (outcome == Outcome.UNKNOWN && operation.isPresent()) {
      message.append("; the write may have been applied");
      if (code == ErrorCode.SESSION_EXPIRED) {
        message.append(", but its session has expired, so the outcome cannot be resolved");
      } else {
        message.append(": call resolve(").append(operation.get()).append(") to find out");
      }
    }
    var retryAfterMs = error == null ? 0 : error.getRetryAfterMs();
    var node = error != null && !error.getNode().isEmpty() ? error.getNode() : lastNode(call);
    var failure =
        new Results.ErrorDetails(
            code,
            outcome,
            message.toString(),
            retryable,
            retryAfterMs == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(retryAfterMs)),
            ProtoDecoder.nonEmpty(node),
            history,
            operation,
            null);
    return ErrorMapper.exception(failure, error == null ? Error.getDefaultInstance() : error);
  }

  private static String lastNode(Call call) {
    return call.lastNode == null ? "" : call.lastNode.name;
  }

  private static boolean isRetryable(ErrorCode code) {
    return switch (code) {
      case NOT_LEADER,
          UNAVAILABLE,
          OVERLOADED,
          TIMEOUT,
          LEADERSHIP_LOST,
          SESSION_EXPIRED,
          PAGE_EXPIRED,
          STALENESS_NOT_MET,
          DISK_FULL,
          CANCELLED ->
          true;
      default -> false;
    };
  }
}
