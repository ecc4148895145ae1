package io.quorate.server.rpc;

import com.google.rpc.Code;
import io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/** Ends a call with exactly this gRPC status. It has no stack trace, because it is a response. */
public final class RpcException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Code code;
  private final transient @Nullable Metadata trailers;

  public RpcException(Code code, String message) {
    this(code, message, null);
  }

  RpcException(Code code, @Nullable String message, @Nullable Metadata trailers) {
    super(message, null, false, false);
    this.code = code;
    this.trailers = trailers;
  }

  public Code code() {
    return code;
  }

  public Metadata trailers() {
    return trailers == null ? new Metadata() : trailers;
  }
}
