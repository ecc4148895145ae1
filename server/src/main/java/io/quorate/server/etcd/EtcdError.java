package io.quorate.server.etcd;

import com.google.common.base.Ascii;
import com.google.rpc.Code;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.RpcException;

/** The errors that etcd's clients recognize by their exact code and text. */
enum EtcdError {
  EMPTY_KEY(Code.INVALID_ARGUMENT, "key is not provided"),
  KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "key not found"),
  VALUE_PROVIDED(Code.INVALID_ARGUMENT, "value is provided"),
  LEASE_PROVIDED(Code.INVALID_ARGUMENT, "lease is provided"),
  TOO_MANY_OPS(Code.INVALID_ARGUMENT, "too many operations in txn request"),
  DUPLICATE_KEY(Code.INVALID_ARGUMENT, "duplicate key given in txn request"),
  REQUEST_TOO_LARGE(Code.INVALID_ARGUMENT, "request is too large"),
  COMPACTED(Code.OUT_OF_RANGE, "mvcc: required revision has been compacted"),
  FUTURE_REVISION(Code.OUT_OF_RANGE, "mvcc: required revision is a future revision"),
  NO_SPACE(Code.RESOURCE_EXHAUSTED, "mvcc: database space exceeded"),
  LEASE_NOT_FOUND(Code.NOT_FOUND, "requested lease not found"),
  LEASE_EXISTS(Code.FAILED_PRECONDITION, "lease already exists"),
  LEASE_TTL_TOO_LARGE(Code.OUT_OF_RANGE, "too large lease TTL"),
  TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "too many requests"),
  USER_EMPTY(Code.INVALID_ARGUMENT, "user name is empty"),
  AUTH_FAILED(Code.INVALID_ARGUMENT, "authentication failed, invalid user ID or password"),
  AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "authentication is not enabled"),
  INVALID_AUTH_TOKEN(Code.UNAUTHENTICATED, "invalid auth token"),
  PERMISSION_DENIED(Code.PERMISSION_DENIED, "permission denied"),
  NO_LEADER(Code.UNAVAILABLE, "no leader"),
  STOPPED(Code.UNAVAILABLE, "server stopped"),
  TIMEOUT(Code.UNAVAILABLE, "request timed out");

  /** Keeps a message that quotes a key within the size limit of gRPC's trailers. */
  private static final int MAX_MESSAGE_LENGTH = 512;

  private final Code code;
  private final String text;

  EtcdError(Code code, String text) {
    this.code = code;
    this.text = "etcdserver: " + text;
  }

  String text() {
    return text;
  }

  RpcException exception() {
    return new RpcException(code, text);
  }

  /** Returns the error for a request that etcd would serve. The message names the alternative. */
  static RpcException unsupported(String message) {
    return new RpcException(Code.UNIMPLEMENTED, "quorate: " + message);
  }

  /** Returns whether a possibly wrapped failure is a native error with the given code. */
  static boolean hasCode(Throwable failure, ErrorCode code) {
    return ExceptionCauses.of(failure) instanceof RequestException e && e.error().getCode() == code;
  }

  /**
   * Translates a native error. Clients repeat a write after some errors, such as an invalid token,
   * so the outcome takes precedence over the code.
   *
   * @param stream whether the error ends a stream. Clients reopen one only after UNAVAILABLE, and
   *     not after {@link #NO_LEADER}
   */
  static RpcException of(Error error, Caller caller, boolean stream) {
    if (error.getOutcome() != Outcome.NOT_APPLIED) {
      return switch (error.getCode()) {
        case INTERNAL -> withNativeText(Code.INTERNAL, error);
        case RESULT_TOO_LARGE -> withNativeText(Code.UNKNOWN, error);
        default -> TIMEOUT.exception();
      };
    }
    return switch (error.getCode()) {
      case TIMEOUT -> TIMEOUT.exception();
      case NOT_LEADER -> stream ? withNativeText(Code.UNAVAILABLE, error) : NO_LEADER.exception();
      case OVERLOADED ->
          stream ? withNativeText(Code.UNAVAILABLE, error) : TOO_MANY_REQUESTS.exception();
      case NOT_FOUND -> LEASE_NOT_FOUND.exception();
      case ALREADY_EXISTS -> LEASE_EXISTS.exception();
      case PRECONDITION_FAILED -> KEY_NOT_FOUND.exception();
      case CURSOR_EXPIRED, ROLLED_BACK -> COMPACTED.exception();
      case FUTURE_REVISION -> FUTURE_REVISION.exception();
      case DISK_FULL -> NO_SPACE.exception();
      case PERMISSION_DENIED -> PERMISSION_DENIED.exception();
      case UNAUTHENTICATED ->
          switch (caller.credentials()) {
            case Credentials.Anonymous _ -> USER_EMPTY.exception();
            case Credentials.Token _ -> INVALID_AUTH_TOKEN.exception();
            default -> PERMISSION_DENIED.exception();
          };
      case INVALID_ARGUMENT, TOO_LARGE, RESULT_TOO_LARGE ->
          withNativeText(Code.INVALID_ARGUMENT, error);
      case REFUSED -> withNativeText(Code.FAILED_PRECONDITION, error);
      default -> withNativeText(Code.UNAVAILABLE, error);
    };
  }

  private static RpcException withNativeText(Code code, Error error) {
    return new RpcException(
        code, "quorate: " + Ascii.truncate(error.getMessage(), MAX_MESSAGE_LENGTH, "..."));
  }
}
