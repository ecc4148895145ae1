package io.quorate.server.transport.grpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.SocketAddress;

/**
 * Makes the client's address available to services through the gRPC context. gRPC exposes the
 * address only to interceptors.
 */
final class RemoteAddressInterceptor implements ServerInterceptor {
  private static final Context.Key<SocketAddress> KEY = Context.key("remote-address");

  /** Returns the client address (host:port) of the call that the current thread is handling. */
  static String current() {
    return String.valueOf(KEY.get()).replaceFirst("^/", "");
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    SocketAddress address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return Contexts.interceptCall(Context.current().withValue(KEY, address), call, headers, next);
  }
}
