package io.quorate.server.transport.http;

import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Causes;
import io.quorate.server.transport.rpc.StatusMapper;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What failed requests get. Of a write 4xx, 503 and 507 say that it had no effect and never will.
 * 504 and 500 leave that open: the outcome says what is known.
 */
final class HttpErrors {
  private final StatusMapper errors;

  HttpErrors(StatusMapper errors) {
    this.errors = errors;
  }

  /**
   * The JSON of every failure.
   *
   * @param error what was expected, what was found, what to do
   * @param code a word of error.proto
   * @param outcome NOT_APPLIED, APPLIED or UNKNOWN: what is known of a write
   * @param node the one that answered
   * @param leader gRPC address of who leads, as far as the node knows
   */
  record Failure(
      String error, String code, String outcome, @Nullable String node, @Nullable String leader) {}

  HttpReply answer(Throwable failure) {
    Throwable cause = Causes.of(failure);
    if (cause instanceof HttpException refusal) {
      return HttpReply.json(
          refusal.status(),
          refusal.headers(),
          new Failure(
              String.valueOf(refusal.getMessage()),
              refusal.code().name(),
              Outcome.NOT_APPLIED.name(),
              null,
              null));
    }
    Error error = errors.toError(cause);
    return HttpReply.json(
        status(error),
        error.getRetryAfterMs() == 0
            ? Map.of()
            : Map.of("Retry-After", Integer.toString((error.getRetryAfterMs() + 999) / 1000)),
        new Failure(
            error.getMessage(),
            error.getCode().name(),
            error.getOutcome().name(),
            text(error.getNode()),
            text(error.getLeader())));
  }

  private static @Nullable String text(String text) {
    return text.isEmpty() ? null : text;
  }

  private static int status(Error error) {
    return switch (error.getCode()) {
      case INTERNAL, ERROR_CODE_UNSPECIFIED, UNRECOGNIZED, DATA_CORRUPT -> 500;
      case TIMEOUT, CONCERN_NOT_MET, LEADERSHIP_LOST -> 504;
      case INVALID_ARGUMENT -> 400;
      case NOT_FOUND -> 404;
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
