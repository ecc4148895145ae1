package io.quorate.server.ratis;

import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.security.PortGuard;
import io.quorate.server.security.TlsContextCache;
import io.quorate.server.security.TransportSecurity;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.ProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/**
 * Admits connections to the Raft port. It starts TLS or plaintext as {@link PortGuard} decides, and
 * admits only as many connections as {@link FileDescriptorBudget} allows. It mirrors the gRPC
 * port's {@code ConnectionLimiter}, which it cannot reuse because Ratis has its own copy of Netty.
 */
final class RatisConnectionLimiter implements ProtocolNegotiator {
  private final ProtocolNegotiator plaintext = InternalProtocolNegotiators.serverPlaintext();
  private final FileDescriptorBudget files;
  private final PortGuard guard;
  private final TlsContextCache<SslContext> contexts;

  RatisConnectionLimiter(FileDescriptorBudget files, TransportSecurity security) {
    this.files = files;
    this.guard = new PortGuard("Raft", security);
    this.contexts = RatisTls.serverContexts(security);
  }

  @Override
  public AsciiString scheme() {
    return plaintext.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new NewConnectionHandler(grpc);
  }

  @Override
  public void close() {
    plaintext.close();
  }

  /**
   * Waits for the first bytes of a connection, installs the handlers for TLS or plaintext, and then
   * removes itself from the pipeline.
   */
  private final class NewConnectionHandler extends ChannelInboundHandlerAdapter {
    private final GrpcHttp2ConnectionHandler grpc;
    private Runnable close = () -> {};
    private @Nullable Future<?> timeout;

    // Netty calls handlerAdded, which assigns this field, before any other method.
    @SuppressWarnings("NullAway.Init")
    private PortGuard.Connection connection;

    /** The event that starts gRPC's negotiation, while it is held back until the first byte. */
    private @Nullable Object negotiation;

    NewConnectionHandler(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      // Closing through this context bypasses gRPC's handlers, which would start a graceful
      // shutdown and wait for the client.
      close =
          () -> {
            var _ = context.close();
          };
      connection = guard.onAccepted(context.channel().remoteAddress(), close);
      if (guard.waitsForClient()) {
        long timeoutMs = PortGuard.HANDSHAKE_TIMEOUT.toMillis();
        timeout =
            context.executor().schedule(connection::onTimeout, timeoutMs, TimeUnit.MILLISECONDS);
      } else {
        start(context, plaintext);
      }
      files.onAccepted(FileDescriptorBudget.Caller.NODE, close);
      var _ =
          context
              .channel()
              .closeFuture()
              .addListener(_ -> {
                stopWaiting();
                connection.onClosed();
              });
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (guard.waitsForClient() && event instanceof ProtocolNegotiationEvent) {
        negotiation = event;
      } else {
        context.fireUserEventTriggered(event);
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf data = (ByteBuf) message;
      switch (connection.onData(data.getByte(data.readerIndex()), data.readableBytes())) {
        case START_TLS -> {
          startTls(context);
          handOver(context, data);
        }
        case START_PLAINTEXT -> {
          if (guard.waitsForClient()) {
            start(context, plaintext);
          }
          stopWaiting();
          handOver(context, data);
        }
        case REQUIRE_TLS -> {
          data.release();
          var _ = context.writeAndFlush(Unpooled.wrappedBuffer(PortGuard.tlsRequiredFrames()));
        }
        case DISCARD -> data.release();
      }
    }

    private void start(ChannelHandlerContext context, ProtocolNegotiator protocol) {
      context.pipeline().addAfter(context.name(), null, protocol.newHandler(grpc));
      if (negotiation != null) {
        context.fireUserEventTriggered(negotiation);
      }
    }

    private void startTls(ChannelHandlerContext context) {
      start(context, InternalProtocolNegotiators.serverTls(contexts.current()));
      SslHandler tls = context.pipeline().get(SslHandler.class);
      var _ =
          tls.handshakeFuture()
              .addListener(handshake -> {
                if (handshake.isSuccess()) {
                  stopWaiting();
                  connection.onHandshakeSucceeded(tls.engine().getSession());
                } else {
                  connection.onHandshakeFailed(handshake.cause());
                }
              });
    }

    private void handOver(ChannelHandlerContext context, ByteBuf data) {
      context.fireChannelRead(data);
      context.pipeline().remove(this);
    }

    /** Exempts the connection from the handshake timeout and from eviction. */
    private void stopWaiting() {
      files.onActiveOrClosed(close);
      if (timeout != null) {
        timeout.cancel(false);
      }
    }
  }
}
