package io.quorate.server.http.route;

import io.quorate.proto.v1.ErrorCode;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Signals that a request was rejected with an HTTP-specific status code. The request had no effect.
 */
public final class HttpException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final int status;
  private final ErrorCode code;
  private final transient Map<String, String> headers;

  public HttpException(int status, ErrorCode code, String message) {
    this(status, code, message, Map.of());
  }

  public HttpException(int status, ErrorCode code, String message, Map<String, String> headers) {
    this(status, code, message, headers, null);
  }

  private HttpException(
      int status,
      ErrorCode code,
      String message,
      Map<String, String> headers,
      @Nullable Throwable cause) {
    super(message, cause, false, false);
    this.status = status;
    this.code = code;
    this.headers = headers;
  }

  public static HttpException invalid(String message) {
    return new HttpException(400, ErrorCode.INVALID_ARGUMENT, message);
  }

  static HttpException invalid(String message, Throwable cause) {
    return new HttpException(400, ErrorCode.INVALID_ARGUMENT, message, Map.of(), cause);
  }

  public static HttpException tooLarge(int maxBytes) {
    return new HttpException(
        413,
        ErrorCode.TOO_LARGE,
        "the request body exceeds the limit of " + maxBytes + " bytes (limits.message_bytes)");
  }

  public int status() {
    return status;
  }

  public ErrorCode code() {
    return code;
  }

  public Map<String, String> headers() {
    return headers;
  }
}
