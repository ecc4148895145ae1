package io.quorate.server.http;

import io.quorate.proto.v1.ErrorCode;
import java.util.Map;

/**
 * Signals that a request was rejected with an HTTP-specific status code. The request had no effect.
 */
final class HttpException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int status;
  private final ErrorCode code;
  private final transient Map<String, String> headers;

  HttpException(int status, ErrorCode code, String message) {
    this(status, code, message, Map.of());
  }

  HttpException(int status, ErrorCode code, String message, Map<String, String> headers) {
    super(message, null, false, false);
    this.status = status;
    this.code = code;
    this.headers = headers;
  }

  static HttpException invalid(String message) {
    return new HttpException(400, ErrorCode.INVALID_ARGUMENT, message);
  }

  static HttpException tooLarge(int maxBytes) {
    return new HttpException(
        413,
        ErrorCode.TOO_LARGE,
        "the request body exceeds the limit of " + maxBytes + " bytes (limits.message_bytes)");
  }

  int status() {
    return status;
  }

  ErrorCode code() {
    return code;
  }

  Map<String, String> headers() {
    return headers;
  }
}
