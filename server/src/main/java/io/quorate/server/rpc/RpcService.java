package io.quorate.server.rpc;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An additional protocol that is served over gRPC, and as JSON over HTTP. Thread-safe. */
public interface RpcService {
  RpcService NONE = _ -> null;

  /**
   * Returns the method with a full gRPC name or an HTTP path, or null if it is not this service's.
   */
  @Nullable RpcMethod find(String nameOrPath);

  /** Returns the constant JSON object that anyone may get from an HTTP path, if there is one. */
  default @Nullable Map<String, String> document(String path) {
    return null;
  }
}
