package io.quorate.server.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.ProtocolNegotiationEvent;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.rpc.GrpcTls;
import io.quorate.server.security.PortGuard;
import io.quorate.server.security.TlsContextCache;
import io.quorate.server.security.TransportSecurity;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Admits connections to the gRPC port. It starts TLS or plaintext as {@link PortGuard} decides, and
 * keeps clients from exhausting the process's file descriptors (see {@link FileDescriptorBudget}).
 * It is a protocol negotiator, because gRPC has no public API that exposes a connection before the
 * client has sent data. {@code RatisConnectionLimiter} does the same for the Raft port.
 *
 * <p>At the connection limit, a new connection replaces the one that has had no open call for the
 * longest time. Refusing it instead would lock out members and operators.
 */
final class ConnectionLimiter implements ProtocolNegotiator {
  /** The idle connections that may exceed the limit, so that new ones have time to start a call. */
  private static final int SPARE_CONNECTIONS = 64;

  private static final Attributes.Key<Runnable> CLOSER = Attributes.Key.create("closer");

  private final ProtocolNegotiator plaintext = InternalProtocolNegotiators.serverPlaintext();
  private final FileDescriptorBudget files;
  private final PortGuard guard;
  private final TlsContextCache<SslContext> contexts;
  private final int maxConnections;

  /** The open connections, each represented by the action that closes it. */
  @GuardedBy("this")
  private final Set<Runnable> open = new HashSet<>();

  @GuardedBy("this")
  private final SequencedSet<Runnable> idle = new LinkedHashSet<>();

  ConnectionLimiter(FileDescriptorBudget files, TransportSecurity security, int maxConnections) {
    this.maxConnections = maxConnections;
    this.files = files;
    this.guard = new PortGuard("gRPC", security);
    this.contexts = GrpcTls.serverContexts(security);
  }

  /** Registers a new connection, and returns the one that it replaces. */
  private synchronized Optional<Runnable> onOpened(Runnable connection) {
    open.add(connection);
    idle.add(connection);
    return open.size() > maxConnections && idle.size() > SPARE_CONNECTIONS
        ? Optional.of(idle.removeFirst())
        : Optional.empty();
  }

  private synchronized void setIdle(Runnable connection, boolean isIdle) {
    if (isIdle && open.contains(connection)) {
      idle.add(connection);
    } else {
      idle.remove(connection);
    }
  }

  private synchronized void onClosed(Runnable connection) {
    open.remove(connection);
    idle.remove(connection);
  }

  /** Closes the sockets of all connections, without waiting. */
  void closeConnections() {
    List<Runnable> connections;
    synchronized (this) {
      connections = List.copyOf(open);
    }
    connections.forEach(Runnable::run);
  }

  /** Returns the action that closes the socket of a call on etcd's port. */
  static Runnable closerOf(ServerCall<?, ?> call) {
    return Objects.requireNonNullElse(call.getAttributes().get(CLOSER), () -> {});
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
      AcceptThrottle.install(context.channel());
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
      grpc.connection().addListener(new CallListener());
      onOpened(close).ifPresent(Runnable::run);
      files.onAccepted(FileDescriptorBudget.Caller.CLIENT, close);
      var _ =
          context
              .channel()
              .closeFuture()
              .addListener(_ -> {
                stopWaiting();
                connection.onClosed();
                onClosed(close);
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
        var event = (ProtocolNegotiationEvent) negotiation;
        var attributes = InternalProtocolNegotiationEvent.getAttributes(event).toBuilder();
        context.fireUserEventTriggered(
            InternalProtocolNegotiationEvent.withAttributes(
                event, attributes.set(CLOSER, close).build()));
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

    private final class CallListener extends Http2ConnectionAdapter {
      @Override
      public void onStreamActive(Http2Stream stream) {
        setIdle(close, false);
      }

      @Override
      public void onStreamClosed(Http2Stream stream) {
        setIdle(close, grpc.connection().numActiveStreams() == 0);
      }
    }
  }
}
