package io.quorate.server.api;

import io.quorate.command.Limits;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Rejected;

/**
 * Signals a failed request. Carries the error code for the client, and the outcome, which states
 * whether the request took effect. The factory methods set the outcome that belongs to each code;
 * see error.proto. The exception has no stack trace, because it represents a response and not a
 * bug.
 */
public class RequestException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient Error error;

  public RequestException(Error error) {
    super(error.getCode() + ": " + error.getMessage(), null, false, false);
    this.error = error;
  }

  public Error error() {
    return error;
  }

  public RequestException withOutcome(Outcome outcome) {
    return new RequestException(error.toBuilder().setOutcome(outcome).build());
  }

  public static RequestException of(ErrorCode code, Outcome outcome, String message) {
    return new RequestException(
        Error.newBuilder().setCode(code).setOutcome(outcome).setMessage(message).build());
  }

  /** Returns the error for an operation that the state machine rejected. */
  public static RequestException rejected(Rejected rejected) {
    // The write may be a retry of one that was applied, and whose recorded result is gone.
    boolean unknown =
        rejected.getCode() == ErrorCode.SESSION_EXPIRED
            || rejected.getCode() == ErrorCode.STALE_SEQUENCE;
    return new RequestException(
        Error.newBuilder()
            .setCode(rejected.getCode())
            .setOutcome(unknown ? Outcome.UNKNOWN : Outcome.NOT_APPLIED)
            .setMessage(rejected.getMessage())
            .setCurrentVersion(rejected.getCurrentVersion())
            .setCurrentRevision(rejected.getCurrentRevision())
            .build());
  }

  public static RequestException notLeader(String leaderAddress, String message) {
    return new RequestException(
        Error.newBuilder()
            .setCode(ErrorCode.NOT_LEADER)
            .setOutcome(Outcome.NOT_APPLIED)
            .setLeader(leaderAddress)
            .setMessage(message)
            .build());
  }

  public static RequestException unavailable(String message) {
    return of(ErrorCode.UNAVAILABLE, Outcome.NOT_APPLIED, message);
  }

  public static RequestException overloaded(int retryAfterMs, String message) {
    return new RequestException(
        Error.newBuilder()
            .setCode(ErrorCode.OVERLOADED)
            .setOutcome(Outcome.NOT_APPLIED)
            .setRetryAfterMs(retryAfterMs)
            .setMessage(message)
            .build());
  }

  /**
   * Returns the error for an expired deadline. {@code outcome} must be {@code UNKNOWN} once a write
   * has been submitted to the log.
   */
  public static RequestException timeout(Outcome outcome, String message) {
    return of(ErrorCode.TIMEOUT, outcome, message);
  }

  /**
   * Returns the error for a write that was submitted before the leader changed. The write may still
   * commit.
   */
  public static RequestException leadershipLost(String message) {
    return of(ErrorCode.LEADERSHIP_LOST, Outcome.UNKNOWN, message);
  }

  public static RequestException invalid(String message) {
    return of(ErrorCode.INVALID_ARGUMENT, Outcome.NOT_APPLIED, message);
  }

  /** Returns the value of a field, or throws if it is outside an inclusive range. */
  public static long checkRange(String name, long value, long min, long max) {
    if (value < min || value > max) {
      throw invalid(Limits.outOfRange(name, min, max, value));
    }
    return value;
  }

  /** Like {@link #checkRange}, for a count from 1 in which 0 selects a default. */
  public static int checkCount(String name, int value, int fallback, int max) {
    return value == 0 ? fallback : (int) checkRange(name, value, 1, max);
  }

  public static RequestException tooLarge(String message) {
    return of(ErrorCode.TOO_LARGE, Outcome.NOT_APPLIED, message);
  }

  public static RequestException notFound(String message) {
    return of(ErrorCode.NOT_FOUND, Outcome.NOT_APPLIED, message);
  }

  public static RequestException refused(String message) {
    return of(ErrorCode.REFUSED, Outcome.NOT_APPLIED, message);
  }

  public static RequestException unauthenticated(String message) {
    return of(ErrorCode.UNAUTHENTICATED, Outcome.NOT_APPLIED, message);
  }

  public static RequestException permissionDenied(String message) {
    return of(ErrorCode.PERMISSION_DENIED, Outcome.NOT_APPLIED, message);
  }

  public static RequestException corrupt(String message) {
    return of(ErrorCode.DATA_CORRUPT, Outcome.NOT_APPLIED, message);
  }
}
