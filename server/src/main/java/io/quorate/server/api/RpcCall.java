package io.quorate.server.api;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The transport's side of an authorized call, over gRPC or HTTP. Thread-safe. */
public interface RpcCall {
  Caller caller();

  /** Returns the client's deadline for the whole call, or null if it has none. */
  @Nullable Deadline deadline();

  /** Returns an entry of the call's metadata, given its name in lowercase. */
  @Nullable String metadata(String name);

  /** Returns whether the call arrived as JSON on the HTTP port. */
  boolean isHttp();

  /** Returns the executor that runs the call's tasks one at a time. They must not block. */
  Executor executor();

  /** Makes the transport poll the call's {@link RpcStream} once it can send a response. */
  void wake();
}
