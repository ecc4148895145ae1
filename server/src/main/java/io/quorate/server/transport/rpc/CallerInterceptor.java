package io.quorate.server.transport.rpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Credentials;
import io.quorate.server.security.TransportSecurity;

/**
 * Makes the address and credentials of a call's sender available to services through the gRPC
 * context. This interceptor must see a call before the others.
 */
public final class CallerInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<Caller> CALLER = Context.key("caller");
  private static final Context.Key<Credentials> CONNECTION = Context.key("connection");

  private final TransportSecurity security;

  public CallerInterceptor(TransportSecurity security) {
    this.security = security;
  }

  /** Returns the sender of the call that the current thread is handling. */
  public static Caller caller() {
    return CALLER.get();
  }

  /** Returns the identity of the current call's connection, regardless of any token. */
  public static Credentials connection() {
    return CONNECTION.get();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String address =
        String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
            .replaceFirst("^/", "");
    Credentials connection =
        security.identify(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    var caller =
        new Caller(
            Caller.Origin.CLIENT, address, Credentials.of(connection, headers.get(AUTHORIZATION)));
    return Contexts.interceptCall(
        Context.current().withValues(CALLER, caller, CONNECTION, connection), call, headers, next);
  }
}
