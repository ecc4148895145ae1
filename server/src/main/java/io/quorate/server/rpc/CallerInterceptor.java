package io.quorate.server.rpc;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.MetadataUtils;
import io.quorate.proto.internal.v1.DelegatedCaller;
import io.quorate.server.api.Caller;
import io.quorate.server.api.Credentials;
import io.quorate.server.security.TransportSecurity;
import org.jspecify.annotations.Nullable;

/**
 * Makes the address and credentials of a call's sender available to services through the gRPC
 * context. This interceptor must see a call before the others.
 */
public final class CallerInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<DelegatedCaller> DELEGATED =
      Metadata.Key.of(
          "quorate-caller-bin",
          ProtoUtils.metadataMarshaller(DelegatedCaller.getDefaultInstance()));
  private static final Context.Key<Caller> CALLER = Context.key("caller");

  /** The longest host name, and a port. */
  private static final int MAX_AUTHORITY_LENGTH = 260;

  private final TransportSecurity security;

  public CallerInterceptor(TransportSecurity security) {
    this.security = security;
  }

  /** Returns the sender of the call that the current thread is handling. */
  public static Caller caller() {
    return CALLER.get();
  }

  /** Returns the current gRPC context with another sender. */
  public static Context contextOf(Caller caller) {
    return Context.current().withValue(CALLER, caller);
  }

  /**
   * Wraps a channel to another node so that its calls are forwarded on behalf of a caller. The
   * other node authorizes that caller again.
   */
  public static Channel onBehalfOf(Caller caller, Channel channel) {
    Metadata headers = new Metadata();
    // Without this header, the call would have the unlimited permissions of the node's certificate.
    headers.put(DELEGATED, caller.delegate());
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    // gRPC keeps the authority with the call, and no limit counts it.
    if (String.valueOf(call.getAuthority()).length() > MAX_AUTHORITY_LENGTH) {
      call.close(
          Status.INVALID_ARGUMENT.withDescription("the :authority header is too long"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    String remote = String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    String address = remote.startsWith("/") ? remote.substring(1) : remote;
    Credentials connection =
        security.identify(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    DelegatedCaller client = security.isPeer(connection) ? delegatedCaller(headers) : null;
    var caller =
        client == null
            ? new Caller(
                    Caller.Origin.CLIENT,
                    address,
                    Credentials.of(connection, headers.get(AUTHORIZATION)))
                .withUserAgent(headers.get(USER_AGENT))
            : new Caller(
                Caller.Origin.NODE,
                connection instanceof Credentials.NodeCertificate node ? node.name() : address,
                new Credentials.Delegated(client));
    return Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next);
  }

  private static @Nullable DelegatedCaller delegatedCaller(Metadata headers) {
    try {
      return headers.get(DELEGATED);
    } catch (IllegalArgumentException malformed) {
      return DelegatedCaller.getDefaultInstance();
    }
  }
}
