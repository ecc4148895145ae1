package io.quorate.server.rpc;

import com.google.rpc.Code;

/** Ends a call with exactly this gRPC status. It has no stack trace, because it is a response. */
public final class RpcException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Code code;

  public RpcException(Code code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  public Code code() {
    return code;
  }
}
