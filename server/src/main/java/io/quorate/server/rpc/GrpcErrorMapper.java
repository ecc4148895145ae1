package io.quorate.server.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.rpc.Code;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.TooLargeException;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.RequestException;
import io.quorate.server.concurrent.FatalErrorHandler;
import io.quorate.store.StorageException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts exceptions to protocol errors and back. A failed call carries its {@link Error} in
 * {@link StatusDetails}. Generic clients and proxies act on the gRPC status code alone.
 */
public final class GrpcErrorMapper {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcErrorMapper.class);

  // These limits keep the trailers below 8 KiB although a message may quote a long request field.
  // The details contain the error and the description, and base64 adds a third to their size. The
  // description is also sent on its own, where percent-encoding can triple its size.
  private static final int MAX_ERROR_BYTES = 3_072;
  private static final int MAX_MESSAGE_BYTES = 2_048;
  private static final int MAX_DESCRIPTION_BYTES = 512;

  private final String nodeName;
  private final FatalErrorHandler fatalErrors = FatalErrorHandler.current();

  /** Creates a mapper that sets {@code nodeName} on errors that do not name a node. */
  public GrpcErrorMapper(String nodeName) {
    this.nodeName = nodeName;
  }

  /**
   * Converts a failure to a protocol error, adding this node's name if the error has none. Never
   * throws.
   */
  public Error toError(Throwable failure) {
    Error error = errorOf(failure, fatalErrors);
    return error.getNode().isEmpty() ? error.toBuilder().setNode(nodeName).build() : error;
  }

  /**
   * Converts a failure to a protocol error. Never throws. An unexpected exception is a bug: it is
   * logged here, and only here, and becomes INTERNAL with outcome UNKNOWN.
   */
  public static Error errorOf(Throwable failure) {
    return errorOf(failure, FatalErrorHandler.current());
  }

  private static Error errorOf(Throwable failure, FatalErrorHandler fatalErrors) {
    fatalErrors.check(failure);
    RequestException error =
        switch (unwrap(failure)) {
          case RequestException expected -> expected;
          case TooLargeException tooLarge -> RequestException.tooLarge(text(tooLarge));
          case InvalidCommandException invalid -> RequestException.invalid(text(invalid));
          case StorageException disk ->
              RequestException.of(
                  ErrorCode.UNAVAILABLE,
                  Outcome.UNKNOWN,
                  "this node cannot access its storage: " + text(disk));
          case Throwable bug -> {
            LOG.error("a request failed with an unexpected exception; please report this bug", bug);
            yield RequestException.of(
                ErrorCode.INTERNAL, Outcome.UNKNOWN, "unexpected error: " + bug);
          }
        };
    return error.error();
  }

  /** Converts a failure to a gRPC status that carries the protocol error in its details. */
  public StatusRuntimeException toStatus(Throwable failure) {
    return toStatus(toError(failure));
  }

  public static StatusRuntimeException toStatus(Error error) {
    return withDetails(grpcCode(error), error);
  }

  /** Like {@link #toStatus(Throwable)}, for an {@link RpcCall}. */
  public RpcException toRpcException(Throwable failure) {
    StatusRuntimeException error = toStatus(failure);
    Status status = error.getStatus();
    return new RpcException(
        Code.forNumber(status.getCode().value()), status.getDescription(), error.getTrailers());
  }

  /**
   * Returns the status with which a node rejects a peer stream. Its code is always
   * FAILED_PRECONDITION, so that the peer can distinguish it from a failed connection.
   */
  public static StatusRuntimeException peerRejection(RequestException reason) {
    return withDetails(Status.Code.FAILED_PRECONDITION, reason.error());
  }

  /** Returns a status that carries the error, which is shortened to fit in the trailers. */
  private static StatusRuntimeException withDetails(Status.Code code, Error error) {
    var sent = error.toBuilder().setMessage(abbreviate(error.getMessage(), MAX_MESSAGE_BYTES));
    if (sent.build().getSerializedSize() > MAX_ERROR_BYTES) {
      sent.clearWrite().clearCommand().clearConnectionOptions();
    }
    String description =
        abbreviate(error.getCode() + ": " + error.getMessage(), MAX_DESCRIPTION_BYTES);
    return StatusDetails.attach(code.toStatus().withDescription(description), sent.build());
  }

  /** Shortens a text to about {@code maxBytes} of UTF-8 by omitting its middle. */
  private static String abbreviate(String text, int maxBytes) {
    byte[] bytes = text.getBytes(UTF_8);
    int half = maxBytes / 2;
    return bytes.length <= maxBytes
        ? text
        : new String(bytes, 0, half, UTF_8)
            + "..."
            + new String(bytes, bytes.length - half, half, UTF_8);
  }

  /**
   * Converts the failure of a node-to-node gRPC call back to a RequestException. If the response
   * has no error details, the request may or may not have taken effect, so the outcome is UNKNOWN.
   * The exception is the status UNIMPLEMENTED, which proves that the request was not executed.
   */
  public static RequestException fromStatus(Throwable failure) {
    Throwable cause = unwrap(failure);
    if (cause instanceof RequestException request) {
      return request;
    }
    Error error = StatusDetails.error(Status.trailersFromThrowable(cause));
    if (error != null) {
      return new RequestException(error);
    }
    Status status = Status.fromThrowable(cause);
    String message =
        "gRPC call failed with status "
            + status.getCode()
            + (status.getDescription() == null ? "" : ": " + status.getDescription());
    return switch (status.getCode()) {
      case UNAVAILABLE, CANCELLED ->
          RequestException.of(ErrorCode.UNAVAILABLE, Outcome.UNKNOWN, message);
      case DEADLINE_EXCEEDED -> RequestException.timeout(Outcome.UNKNOWN, message);
      case RESOURCE_EXHAUSTED -> RequestException.of(ErrorCode.TOO_LARGE, Outcome.UNKNOWN, message);
      case UNIMPLEMENTED -> RequestException.invalid(message);
      default -> RequestException.of(ErrorCode.INTERNAL, Outcome.UNKNOWN, message);
    };
  }

  /**
   * Returns UNKNOWN in place of a status that would suggest a retry, or that nothing has changed,
   * if the request may have been applied. A stream that loses its access keeps the usual status, so
   * that the client renews its credentials.
   */
  private static Status.Code grpcCode(Error error) {
    Status.Code usual = usualCode(error.getCode());
    return switch (usual) {
      case DEADLINE_EXCEEDED, INTERNAL, UNAUTHENTICATED, PERMISSION_DENIED -> usual;
      default -> error.getOutcome() == Outcome.NOT_APPLIED ? usual : Status.Code.UNKNOWN;
    };
  }

  private static Status.Code usualCode(ErrorCode code) {
    return switch (code) {
      case NOT_LEADER, UNAVAILABLE, STALENESS_NOT_MET -> Status.Code.UNAVAILABLE;
      case OVERLOADED, DISK_FULL -> Status.Code.RESOURCE_EXHAUSTED;
      case TIMEOUT, CONCERN_NOT_MET -> Status.Code.DEADLINE_EXCEEDED;
      case LEADERSHIP_LOST, ABANDONED -> Status.Code.ABORTED;
      case SESSION_EXPIRED,
          STALE_SEQUENCE,
          EPOCH_CHANGED,
          PAGE_EXPIRED,
          PRECONDITION_FAILED,
          REFUSED,
          WRONG_CLUSTER ->
          Status.Code.FAILED_PRECONDITION;
      case CURSOR_EXPIRED, FUTURE_REVISION -> Status.Code.OUT_OF_RANGE;
      case IDEMPOTENCY_KEY_REUSED, EMBEDDER_FAILED -> Status.Code.FAILED_PRECONDITION;
      case WRITE_LOST, ROLLED_BACK, DATA_CORRUPT -> Status.Code.DATA_LOSS;
      case INVALID_ARGUMENT, TOO_LARGE, RESULT_TOO_LARGE -> Status.Code.INVALID_ARGUMENT;
      case NOT_FOUND -> Status.Code.NOT_FOUND;
      case UNAUTHENTICATED -> Status.Code.UNAUTHENTICATED;
      case PERMISSION_DENIED -> Status.Code.PERMISSION_DENIED;
      case ALREADY_EXISTS -> Status.Code.ALREADY_EXISTS;
      case INTERNAL, ERROR_CODE_UNSPECIFIED, UNRECOGNIZED -> Status.Code.INTERNAL;
    };
  }

  private static Throwable unwrap(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  private static String text(Throwable failure) {
    return String.valueOf(failure.getMessage());
  }
}
