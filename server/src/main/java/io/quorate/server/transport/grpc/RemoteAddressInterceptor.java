package io.quorate.server.transport.grpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.SocketAddress;

/** Tells services from where they are called, which gRPC tells interceptors alone. */
final class RemoteAddressInterceptor implements ServerInterceptor {
  private static final Context.Key<SocketAddress> KEY = Context.key("remote-address");

  /** host:port of the call that this thread begins to serve. */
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
