package io.quorate.server.rpc;

import io.quorate.server.api.Caller;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A protocol that is served on a port of its own, over gRPC and as JSON over HTTP. Thread-safe. */
public interface RpcService {
  /** An HTTP response with its status code and content type. */
  record Page(int status, String type, String body) {}

  /** Returns the method with a full gRPC name or an HTTP path, or null if there is none. */
  @Nullable RpcMethod find(String nameOrPath);

  /**
   * Responds to an HTTP request for another path, or returns null. May block briefly.
   *
   * @param query the undecoded parameters, as {@code name=value}
   */
  @Nullable Page get(String path, List<String> query, Caller caller);
}
