package io.quorate.server.ratis;

import io.quorate.server.security.DialFailures;
import io.quorate.server.security.NodeCertificates;
import io.quorate.server.security.TlsContextCache;
import io.quorate.server.security.TransportSecurity;
import java.net.URI;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.com.google.common.base.Stopwatch;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.internal.DnsNameResolver;
import org.apache.ratis.thirdparty.io.grpc.internal.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalNettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;

/**
 * Configures TLS for the Raft port and for channels to the Raft ports of other nodes. Ratis' own
 * TLS settings are not used, because they cannot change while it runs. This class mirrors {@code
 * GrpcTls} for Ratis' copy of Netty. Thread-safe.
 */
final class RatisTls {
  private final TransportSecurity security;
  private final TlsContextCache<SslContext> clientContexts;

  RatisTls(TransportSecurity security) {
    this.security = security;
    this.clientContexts =
        new TlsContextCache<>(
            security,
            NodeCertificates::peer,
            NodeCertificates::raftTrust,
            (keys, trust, needsJdk) ->
                build(
                    SslContextBuilder.forClient().keyManager(keys).trustManager(trust), needsJdk));
  }

  /** Returns the contexts of the port, which requires a certificate from the peer CA. */
  static TlsContextCache<SslContext> serverContexts(TransportSecurity security) {
    return new TlsContextCache<>(
        security,
        NodeCertificates::peer,
        NodeCertificates::raftTrust,
        (keys, trust, needsJdk) ->
            build(
                SslContextBuilder.forServer(keys)
                    .trustManager(trust)
                    .clientAuth(ClientAuth.REQUIRE),
                needsJdk));
  }

  private static SslContext build(SslContextBuilder builder, boolean needsJdk) throws SSLException {
    SslProvider provider =
        needsJdk || !OpenSsl.isAvailable() ? SslProvider.JDK : SslProvider.OPENSSL;
    return GrpcSslContexts.configure(builder, provider).protocols("TLSv1.3", "TLSv1.2").build();
  }

  /**
   * Returns a builder for a channel to another node. Depending on the TLS mode, each connection of
   * the channel is plaintext, or uses the certificates that are current when it is opened.
   */
  @SuppressWarnings("deprecation") // See HostResolver.configure, which this method mirrors.
  NettyChannelBuilder channelTo(String address) {
    NettyChannelBuilder channel =
        NettyChannelBuilder.forTarget(address).intercept(new FailureReporter(address));
    channel.nameResolverFactory(new ResolverFactory()).proxyDetector(_ -> null);
    if (!security.mode().dialsTls()) {
      return channel.usePlaintext();
    }
    security.authority().ifPresent(channel::overrideAuthority);
    InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
        channel, () -> new ClientNegotiator(address));
    return channel;
  }

  private final class ResolverFactory extends NameResolver.Factory {
    @Override
    public String getDefaultScheme() {
      return "dns";
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      var address = target.getPath().substring(1);
      var age = Stopwatch.createUnstarted();
      return new DnsNameResolver(
          null, address, args, GrpcUtil.SHARED_CHANNEL_EXECUTOR, age, false) {
        {
          addressResolver = security.resolver()::resolve;
        }
      };
    }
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
          super.start(reporting(listener), headers);
        }
      };
    }

    private <R> ClientCall.Listener<R> reporting(ClientCall.Listener<R> listener) {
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
          failures.onFailure(address, refused, status.getDescription(), status.getCause());
          super.onClose(status, trailers);
        }
      };
    }
  }
}
