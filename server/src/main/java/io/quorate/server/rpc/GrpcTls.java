package io.quorate.server.rpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.security.DialFailures;
import io.quorate.server.security.NodeCertificates;
import io.quorate.server.security.TlsContextCache;
import io.quorate.server.security.TransportSecurity;
import javax.net.ssl.SSLException;

/**
 * Configures TLS for the gRPC port and for channels to the gRPC ports of other nodes. Keep it in
 * sync with {@code RatisTls}. Thread-safe.
 */
public final class GrpcTls {
  private final TransportSecurity security;
  private final TlsContextCache<SslContext> clientContexts;

  GrpcTls(TransportSecurity security) {
    this.security = security;
    this.clientContexts =
        new TlsContextCache<>(
            security,
            NodeCertificates::peer,
            NodeCertificates::dialTrust,
            (keys, trust, needsJdk) ->
                build(
                    SslContextBuilder.forClient().keyManager(keys).trustManager(trust),
                    needsJdk,
                    "h2"));
  }

  /**
   * Returns the contexts of a port.
   *
   * @param protocols the ALPN names, of which the first one that the client offers is selected
   */
  public static TlsContextCache<SslContext> serverContexts(
      TransportSecurity security, String... protocols) {
    return new TlsContextCache<>(
        security,
        NodeCertificates::server,
        NodeCertificates::acceptTrust,
        (keys, trust, needsJdk) ->
            build(
                SslContextBuilder.forServer(keys)
                    .trustManager(trust)
                    .clientAuth(
                        security.requiresClientCertificate()
                            ? ClientAuth.REQUIRE
                            : ClientAuth.OPTIONAL),
                needsJdk,
                protocols));
  }

  private static SslContext build(SslContextBuilder builder, boolean needsJdk, String... protocols)
      throws SSLException {
    SslProvider provider =
        needsJdk || !OpenSsl.isAvailable() ? SslProvider.JDK : SslProvider.OPENSSL;
    var alpn =
        new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            protocols);
    return GrpcSslContexts.configure(builder, provider)
        .applicationProtocolConfig(alpn)
        .protocols("TLSv1.3", "TLSv1.2")
        .build();
  }

  /**
   * Returns a builder for a channel to another node. Depending on the TLS mode, each connection of
   * the channel is plaintext, or uses the certificates that are current when it is opened.
   */
  NettyChannelBuilder channelTo(String address) {
    NettyChannelBuilder channel =
        NettyChannelBuilder.forTarget(address).intercept(new FailureReporter(address));
    security.resolver().configure(channel);
    if (!security.mode().dialsTls()) {
      return channel.usePlaintext();
    }
    security.authority().ifPresent(channel::overrideAuthority);
    InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
        channel, () -> new ClientNegotiator(address));
    return channel;
  }

  private final class ClientNegotiator implements ProtocolNegotiator {
    private final String address;

    ClientNegotiator(String address) {
      this.address = address;
    }

    @Override
    public AsciiString scheme() {
      return AsciiString.cached("https");
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
      // gRPC's handler verifies that the server's certificate names the channel's host.
      ChannelHandler next =
          InternalProtocolNegotiators.tls(clientContexts.current(), null, null).newHandler(grpc);
      return new ChannelInboundHandlerAdapter() {
        @Override
        public void handlerAdded(ChannelHandlerContext context) {
          context.pipeline().addAfter(context.name(), null, next);
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
          context.fireChannelActive();
          SslHandler tls = context.pipeline().get(SslHandler.class);
          var _ =
              tls.handshakeFuture()
                  .addListener(handshake -> {
                    if (handshake.isSuccess()) {
                      watch(context, tls);
                    }
                  });
        }
      };
    }

    private void watch(ChannelHandlerContext context, SslHandler tls) {
      Runnable unwatch =
          clientContexts.watchServer(
              address,
              tls.engine().getSession(),
              () -> {
                var _ = context.close();
              });
      var _ = context.channel().closeFuture().addListener(_ -> unwatch.run());
    }

    @Override
    public void close() {}
  }

  /**
   * Reports the results of calls to {@link DialFailures}. Watching handshakes would not be enough,
   * because in TLS 1.3 a server rejects a certificate after the client's handshake has succeeded.
   */
  private final class FailureReporter implements ClientInterceptor {
    private final String address;

    FailureReporter(String address) {
      this.address = address;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          super.start(reporting(method, listener), headers);
        }
      };
    }

    private <R> ClientCall.Listener<R> reporting(
        MethodDescriptor<?, R> method, ClientCall.Listener<R> listener) {
      DialFailures failures = security.dialFailures();
      return new SimpleForwardingClientCallListener<>(listener) {
        @Override
        public void onHeaders(Metadata headers) {
          failures.onSuccess(address);
          super.onHeaders(headers);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
          boolean refused =
              status.getCode() == Status.Code.UNAUTHENTICATED
                  || status.getCode() == Status.Code.PERMISSION_DENIED;
          // A forwarded call of another service is refused because of its user, not this node.
          boolean isPeerCall =
              NodeGrpc.SERVICE_NAME.equals(method.getServiceName())
                  || LogShippingGrpc.SERVICE_NAME.equals(method.getServiceName())
                  || SnapshotsGrpc.SERVICE_NAME.equals(method.getServiceName());
          failures.onFailure(
              address, refused && isPeerCall, status.getDescription(), status.getCause());
          super.onClose(status, trailers);
        }
      };
    }
  }
}
