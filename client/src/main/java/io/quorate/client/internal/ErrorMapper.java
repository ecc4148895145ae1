package io.quorate.client.internal;

import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.client.AbortedException;
import io.quorate.client.CancelledException;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.CursorExpiredException;
import io.quorate.client.DataCorruptException;
import io.quorate.client.DiskFullException;
import io.quorate.client.EmbedderFailedException;
import io.quorate.client.EpochChangedException;
import io.quorate.client.ErrorCode;
import io.quorate.client.ErrorDetails;
import io.quorate.client.FutureRevisionException;
import io.quorate.client.InternalException;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.NotFoundException;
import io.quorate.client.NotLeaderException;
import io.quorate.client.OutcomeUnknownException;
import io.quorate.client.OverloadedException;
import io.quorate.client.PageExpiredException;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateTimeoutException;
import io.quorate.client.ResultTooLargeException;
import io.quorate.client.RolledBackException;
import io.quorate.client.SessionExpiredException;
import io.quorate.client.StalenessNotMetException;
import io.quorate.client.TooLargeException;
import io.quorate.client.UnauthenticatedException;
import io.quorate.client.UnavailableException;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteLostException;
import io.quorate.client.WrongClusterException;
import io.quorate.proto.StatusDetails;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Rejected;
import io.quorate.proto.v1.WriteReply;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Maps protocol errors and gRPC statuses to {@link QuorateException}s. All such mappings belong in
 * this class.
 */
final class ErrorMapper {
  private static final Error NO_ERROR = Error.getDefaultInstance();

  /**
   * The text in Netty's error message when the peer responds with HTTP/1 instead of HTTP/2. The
   * hexadecimal bytes spell "HTTP/".
   */
  private static final String HTTP_1_RESPONSE = "first 5 bytes: 485454502f";

  /** The default difference between a node's HTTP port number and its client port number. */
  private static final int HTTP_PORT_OFFSET = 2;

  private ErrorMapper() {}

  /**
   * Creates the exception type that corresponds to the error code. {@code error} supplies the extra
   * fields that some types expose.
   */
  static QuorateException exception(ErrorDetails failure, Error error) {
    return switch (failure.code()) {
      case NOT_LEADER -> new NotLeaderException(failure);
      case UNAVAILABLE -> new UnavailableException(failure);
      case OVERLOADED -> new OverloadedException(failure);
      case TIMEOUT -> new QuorateTimeoutException(failure);
      case LEADERSHIP_LOST, STALE_SEQUENCE -> new OutcomeUnknownException(failure);
      case CONCERN_NOT_MET -> concernNotMet(failure, error);
      case SESSION_EXPIRED -> new SessionExpiredException(failure);
      case ABANDONED -> new AbortedException(failure);
      case WRITE_LOST -> new WriteLostException(failure);
      case EPOCH_CHANGED -> new EpochChangedException(failure);
      case PAGE_EXPIRED -> new PageExpiredException(failure);
      case STALENESS_NOT_MET -> new StalenessNotMetException(failure);
      case INVALID_ARGUMENT -> new InvalidArgumentException(failure);
      case TOO_LARGE -> new TooLargeException(failure);
      case RESULT_TOO_LARGE -> new ResultTooLargeException(failure);
      case NOT_FOUND -> new NotFoundException(failure);
      case PRECONDITION_FAILED ->
          new PreconditionFailedException(
              failure,
              error.getCurrentVersion(),
              error.getCurrentRevision(),
              error.getObservedRevision());
      case REFUSED -> new UnsafeOperationException(failure);
      case DATA_CORRUPT -> new DataCorruptException(failure);
      case DISK_FULL -> new DiskFullException(failure);
      case INTERNAL -> new InternalException(failure);
      case WRONG_CLUSTER -> new WrongClusterException(failure);
      case UNAUTHENTICATED -> new UnauthenticatedException(failure);
      case PERMISSION_DENIED -> new PermissionDeniedException(failure);
      case CURSOR_EXPIRED -> new CursorExpiredException(failure);
      case FUTURE_REVISION -> new FutureRevisionException(failure);
      case ROLLED_BACK -> new RolledBackException(failure);
      case EMBEDDER_FAILED -> new EmbedderFailedException(failure);
      case CANCELLED -> new CancelledException(failure);
    };
  }

  private static ConcernNotMetException concernNotMet(ErrorDetails failure, Error error) {
    var write = error.hasWrite() ? Optional.of(error.getWrite()) : Optional.<WriteReply>empty();
    return new ConcernNotMetException(
        failure,
        error.getIndex(),
        error.getAcknowledgedByList(),
        error.getRequiredMembers(),
        write.map(reply -> ProtoDecoder.result(reply.getResult())),
        write.flatMap(reply -> failure.operationId().map(id -> ProtoDecoder.writeInfo(reply, id))));
  }

  static QuorateException exception(ErrorDetails failure) {
    return exception(failure, NO_ERROR);
  }

  static QuorateException exception(
      ErrorCode code, io.quorate.client.Outcome outcome, String message) {
    return exception(ErrorDetails.of(code, outcome, message));
  }

  static QuorateException notApplied(ErrorCode code, String message) {
    return exception(code, io.quorate.client.Outcome.NOT_APPLIED, message);
  }

  /** Converts a protocol error code. Codes that this client does not recognize become INTERNAL. */
  static ErrorCode code(io.quorate.proto.v1.ErrorCode code) {
    return switch (code) {
      case ERROR_CODE_UNSPECIFIED, UNRECOGNIZED -> ErrorCode.INTERNAL;
      case ALREADY_EXISTS -> ErrorCode.PRECONDITION_FAILED;
      case IDEMPOTENCY_KEY_REUSED -> ErrorCode.INVALID_ARGUMENT;
      default -> ErrorCode.valueOf(code.name());
    };
  }

  /**
   * Returns whether the failed operation was applied. Uses the error's outcome field if it is set,
   * and otherwise infers the outcome from the error code. Returns UNKNOWN if the code does not
   * imply an outcome.
   */
  static Outcome outcome(Error error) {
    if (error.getOutcome() != Outcome.OUTCOME_UNSPECIFIED
        && error.getOutcome() != Outcome.UNRECOGNIZED) {
      return error.getOutcome();
    }
    return switch (error.getCode()) {
      case NOT_LEADER,
          UNAVAILABLE,
          OVERLOADED,
          ABANDONED,
          STALENESS_NOT_MET,
          INVALID_ARGUMENT,
          TOO_LARGE,
          NOT_FOUND,
          PRECONDITION_FAILED,
          ALREADY_EXISTS,
          REFUSED,
          DISK_FULL,
          WRONG_CLUSTER,
          UNAUTHENTICATED,
          PERMISSION_DENIED,
          CURSOR_EXPIRED,
          FUTURE_REVISION,
          ROLLED_BACK,
          IDEMPOTENCY_KEY_REUSED,
          EMBEDDER_FAILED ->
          Outcome.NOT_APPLIED;
      case CONCERN_NOT_MET -> Outcome.APPLIED;
      default -> Outcome.UNKNOWN;
    };
  }

  /** Converts a rejection by the replicated state machine to a protocol error. */
  static Error error(OperationResult result, String node) {
    Rejected rejected = result.getRejected();
    return Error.newBuilder()
        .setCode(rejected.getCode())
        .setMessage(rejected.getMessage())
        .setCurrentVersion(rejected.getCurrentVersion())
        .setCurrentRevision(rejected.getCurrentRevision())
        .setObservedRevision(result.getObservedRevision())
        .setNode(node)
        .build();
  }

  static String text(Error error) {
    return error.getMessage().isEmpty()
        ? error.getCode().name()
        : error.getCode() + " " + error.getMessage();
  }

  /** Describes a failed gRPC call to the node at {@code address}. */
  static String text(String address, Status status, @Nullable Metadata trailers) {
    var error = StatusDetails.error(trailers);
    if (error != null) {
      return text(error);
    }
    if (status.isOk()) {
      return "the node closed the connection";
    }
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return "the node did not respond in time";
    }
    var cause = status.getCause();
    var text =
        status.getCode() + (status.getDescription() == null ? "" : " " + status.getDescription());
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      return text
          + "; either the node's version is too old for this request, or this is not its client"
          + " port (base_port, the first of its ports)";
    }
    // gRPC drops the cause if an HTTP/1 response arrives before the first call has started.
    if (text.endsWith("Network closed for unknown reason")) {
      return "the connection was closed; either the node has stopped, or this is the HTTP port"
          + " instead of the client port";
    }
    if (text.contains("Failed ALPN negotiation")) {
      return "the server does not offer HTTP/2; if this is the HTTP port, use the client port";
    }
    if (cause == null || cause.getMessage() == null) {
      return text;
    }
    if (cause.getMessage().contains(HTTP_1_RESPONSE)) {
      var port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
      return port + " is the HTTP port; use the client port, normally " + (port - HTTP_PORT_OFFSET);
    }
    if (cause.getMessage().contains("Connection refused")) {
      return "connection refused; check that a node is running at this address";
    }
    return text + ": " + cause.getMessage();
  }
}
