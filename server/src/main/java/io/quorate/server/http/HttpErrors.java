package io.quorate.server.http;

import static io.quorate.server.http.route.JsonFields.emptyToNull;

import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.LimitExceededException;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.v1.Failure;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.Map;

/**
 * Converts failures to HTTP error responses. The status codes 4xx, 503 and 507 guarantee that a
 * write was not applied and never will be. After a 500 or 504, the write may have been applied, and
 * the response's {@code outcome} field reports what the server knows.
 */
final class HttpErrors {
  private final GrpcErrorMapper errors;

  HttpErrors(GrpcErrorMapper errors) {
    this.errors = errors;
  }

  HttpReply toReply(Throwable failure) {
    Throwable cause = ExceptionCauses.of(failure);
    if (cause instanceof HttpException rejection) {
      return HttpReply.json(
          rejection.status(),
          rejection.headers(),
          new Failure(
              String.valueOf(rejection.getMessage()),
              rejection.code().name(),
              Outcome.NOT_APPLIED.name(),
              null,
              null,
              null,
              null,
              null,
              null));
    }
    Error error = errors.toError(cause);
    int status = cause instanceof LimitExceededException ? 429 : status(error);
    return HttpReply.json(status, headers(error), toFailure(error));
  }

  /** Returns an error response whose message has the leader's URL instead of its gRPC address. */
  HttpReply toReplyWithLeader(Throwable failure, String url) {
    Error error = errors.toError(ExceptionCauses.of(failure));
    String message = error.getMessage().replace(error.getLeader(), url);
    return HttpReply.json(
        status(error), headers(error), toFailure(error.toBuilder().setMessage(message).build()));
  }

  /** Returns the description of an error that occurs after the response's status has been sent. */
  Failure toFailure(Throwable failure) {
    return toFailure(errors.toError(ExceptionCauses.of(failure)));
  }

  private static Failure toFailure(Error error) {
    boolean condition = error.getCode() == ErrorCode.PRECONDITION_FAILED;
    return new Failure(
        error.getMessage(),
        error.getCode().name(),
        error.getOutcome().name(),
        emptyToNull(error.getNode()),
        emptyToNull(error.getLeader()),
        condition ? JsonFields.unsigned(error.getCurrentRevision()) : null,
        condition ? error.getCurrentVersion() : null,
        condition ? JsonFields.unsigned(error.getObservedRevision()) : null,
        emptyToNull(error.getCommand()));
  }

  private static Map<String, String> headers(Error error) {
    if (error.getCode() == ErrorCode.UNAUTHENTICATED) {
      return Map.of("WWW-Authenticate", "Bearer realm=\"quorate\"");
    }
    return error.getRetryAfterMs() == 0
        ? Map.of()
        : Map.of("Retry-After", Integer.toString((error.getRetryAfterMs() + 999) / 1000));
  }

  private static int status(Error error) {
    // A request with several steps, such as a wait for a lock, can be rejected after its first one.
    boolean mayBeApplied =
        error.getOutcome() == Outcome.UNKNOWN || error.getOutcome() == Outcome.APPLIED;
    int status = statusOfCode(error);
    return mayBeApplied && status != 500 ? 504 : status;
  }

  private static int statusOfCode(Error error) {
    return switch (error.getCode()) {
      case INTERNAL, ERROR_CODE_UNSPECIFIED, UNRECOGNIZED, DATA_CORRUPT -> 500;
      case TIMEOUT, CONCERN_NOT_MET, LEADERSHIP_LOST -> 504;
      case INVALID_ARGUMENT, FUTURE_REVISION -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case CURSOR_EXPIRED, ROLLED_BACK -> 410;
      case IDEMPOTENCY_KEY_REUSED, RESULT_TOO_LARGE -> 422;
      case EMBEDDER_FAILED -> 502;
      case TOO_LARGE -> 413;
      case PRECONDITION_FAILED -> 412;
      case REFUSED,
          ALREADY_EXISTS,
          ABANDONED,
          SESSION_EXPIRED,
          STALE_SEQUENCE,
          WRITE_LOST,
          EPOCH_CHANGED,
          PAGE_EXPIRED,
          WRONG_CLUSTER ->
          409;
      case DISK_FULL -> 507;
      case NOT_LEADER, UNAVAILABLE, OVERLOADED, STALENESS_NOT_MET ->
          error.getOutcome() == Outcome.NOT_APPLIED ? 503 : 504;
    };
  }
}
