package io.quorate.server.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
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
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcTls;
import io.quorate.server.rpc.HttpSocket;
import io.quorate.server.security.PortGuard;
import io.quorate.server.security.TlsContextCache;
import io.quorate.server.security.TransportSecurity;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Admits connections to the gRPC port. It starts TLS or plaintext as {@link PortGuard} decides, and
 * keeps clients from exhausting the process's file descriptors (see {@link FileDescriptorBudget}).
 * It is a protocol negotiator, because gRPC has no public API that exposes a connection before the
 * client has sent data. {@code RatisConnectionLimiter} does the same for the Raft port.
 *
 * <p>At the connection limit, a new connection replaces the one that has had no open call for the
 * longest time. Calls that need no credentials are disregarded. Refusing it instead would lock out
 * members and operators.
 *
 * <p>A port that also serves HTTP/1.1 tells the protocols apart by their first decrypted bytes.
 */
final class ConnectionLimiter implements ProtocolNegotiator {
  /** The idle connections that may exceed the limit, so that new ones have time to start a call. */
  private static final int SPARE_CONNECTIONS = 64;

  private static final Attributes.Key<NewConnectionHandler> HANDLER =
      Attributes.Key.create("handler");
  private static final ByteBuffer HTTP2_PREFACE_START = US_ASCII.encode("PRI");

  private static final String HTTP_TLS_REQUIRED =
      """
      HTTP/1.1 400 Bad Request\r
      Connection: close\r
      Content-Length: 37\r
      \r
      this port requires TLS; use https://
      """;

  /** The receiver of a port's HTTP/1.1 connections, and the limit toward which they count. */
  record Http(Consumer<HttpSocket> server, ConnectionSlots slots) {}

  private final ProtocolNegotiator plaintext = InternalProtocolNegotiators.serverPlaintext();
  private final FileDescriptorBudget files;
  private final PortGuard guard;
  private final TlsContextCache<SslContext> contexts;
  private final Connections connections;
  private final @Nullable Http http;

  /** This port's part of the {@link #connections}. */
  private final Set<Runnable> own = ConcurrentHashMap.newKeySet();

  ConnectionLimiter(FileDescriptorBudget files, TransportSecurity security, int maxConnections) {
    this.connections = new Connections(maxConnections);
    this.files = files;
    this.http = null;
    this.guard = new PortGuard("gRPC", security);
    this.contexts = GrpcTls.serverContexts(security, "h2");
  }

  /** Creates the limiter of a port that also serves HTTP/1.1, and shares another port's limit. */
  ConnectionLimiter(ConnectionLimiter other, String name, TransportSecurity security, Http http) {
    this.connections = other.connections;
    this.files = other.files;
    this.http = http;
    this.guard = new PortGuard(name, security);
    // HTTP clients offer both protocols, whereas gRPC clients offer only h2.
    this.contexts = GrpcTls.serverContexts(security, "http/1.1", "h2");
  }

  /** The open connections, each represented by the action that closes it. */
  private static final class Connections {
    private final int max;

    @GuardedBy("this")
    private final Set<Runnable> open = new HashSet<>();

    @GuardedBy("this")
    private final SequencedSet<Runnable> idle = new LinkedHashSet<>();

    Connections(int max) {
      this.max = max;
    }

    /** Registers a new connection, and returns the one that it replaces. */
    synchronized Optional<Runnable> onOpened(Runnable connection) {
      open.add(connection);
      idle.add(connection);
      return open.size() > max && idle.size() > SPARE_CONNECTIONS
          ? Optional.of(idle.removeFirst())
          : Optional.empty();
    }

    synchronized void setIdle(Runnable connection, boolean isIdle) {
      if (isIdle && open.contains(connection)) {
        idle.add(connection);
      } else {
        idle.remove(connection);
      }
    }

    synchronized boolean isIdle(Runnable connection) {
      return idle.contains(connection);
    }

    synchronized void onClosed(Runnable connection) {
      open.remove(connection);
      idle.remove(connection);
    }
  }

  /** Closes the sockets of this port's connections, without waiting. */
  void closeConnections() {
    own.forEach(Runnable::run);
  }

  void closeIdleConnections() {
    own.stream().filter(connections::isIdle).forEach(Runnable::run);
  }

  private boolean waitsForClient() {
    return http != null || guard.waitsForClient();
  }

  private static boolean startsLikeHttp2(ByteBuf data) {
    return data.nioBuffer(data.readerIndex(), Math.min(3, data.readableBytes()))
        .equals(HTTP2_PREFACE_START);
  }

  /** Returns the action that closes the socket of a call on etcd's port. */
  static Runnable closerOf(ServerCall<?, ?> call) {
    NewConnectionHandler handler = call.getAttributes().get(HANDLER);
    return handler == null ? () -> {} : handler.close;
  }

  /**
   * Lets a call's connection be replaced in spite of that call, because it needs no credentials.
   */
  static void onPublicCall(ServerCall<?, ?> call, Context context) {
    NewConnectionHandler handler = call.getAttributes().get(HANDLER);
    if (handler != null) {
      handler.countPublicCalls(1);
      context.addListener(_ -> handler.countPublicCalls(-1), Runnable::run);
    }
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
    private Executor eventLoop = Runnable::run;
    private int publicCalls;
    private @Nullable Future<?> timeout;

    // Netty calls handlerAdded, which assigns this field, before any other method.
    @SuppressWarnings("NullAway.Init")
    private PortGuard.Connection connection;

    /** The event that starts gRPC's negotiation, while it is held back until the first byte. */
    private @Nullable ProtocolNegotiationEvent negotiation;

    NewConnectionHandler(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      AcceptThrottle.install(context.channel());
      eventLoop = context.executor();
      // Closing through this context bypasses gRPC's handlers, which would start a graceful
      // shutdown and wait for the client.
      close =
          () -> {
            var _ = context.close();
          };
      connection = guard.onAccepted(context.channel().remoteAddress(), close);
      if (waitsForClient()) {
        long timeoutMs = PortGuard.HANDSHAKE_TIMEOUT.toMillis();
        timeout =
            context.executor().schedule(connection::onTimeout, timeoutMs, TimeUnit.MILLISECONDS);
      } else {
        start(context, plaintext);
      }
      grpc.connection().addListener(new CallListener(context.pipeline()));
      own.add(close);
      connections.onOpened(close).ifPresent(Runnable::run);
      files.onAccepted(FileDescriptorBudget.Caller.CLIENT, close);
      var _ =
          context
              .channel()
              .closeFuture()
              .addListener(_ -> {
                stopWaiting();
                connection.onClosed();
                own.remove(close);
                connections.onClosed(close);
              });
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (!(event instanceof ProtocolNegotiationEvent started)) {
        context.fireUserEventTriggered(event);
      } else if (waitsForClient()) {
        negotiation = started;
      } else {
        negotiate(context, started);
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
          if (http != null) {
            context.pipeline().addAfter(context.name(), null, new ProtocolSwitch(http));
          } else {
            if (waitsForClient()) {
              start(context, plaintext);
            }
            stopWaiting();
          }
          handOver(context, data);
        }
        case REQUIRE_TLS -> {
          ByteBuffer refusal =
              http == null || startsLikeHttp2(data)
                  ? PortGuard.tlsRequiredFrames()
                  : US_ASCII.encode(HTTP_TLS_REQUIRED);
          data.release();
          var _ = context.writeAndFlush(Unpooled.wrappedBuffer(refusal));
        }
        case DISCARD -> data.release();
      }
    }

    private void start(ChannelHandlerContext context, ProtocolNegotiator protocol) {
      context.pipeline().addAfter(context.name(), null, protocol.newHandler(grpc));
      if (negotiation != null) {
        negotiate(context, negotiation);
      }
    }

    private void negotiate(ChannelHandlerContext context, ProtocolNegotiationEvent event) {
      var attributes = InternalProtocolNegotiationEvent.getAttributes(event).toBuilder();
      context.fireUserEventTriggered(
          InternalProtocolNegotiationEvent.withAttributes(
              event, attributes.set(HANDLER, this).build()));
    }

    private void countPublicCalls(int change) {
      AsyncCalls.executeOrRun(
          eventLoop,
          () -> {
            publicCalls += change;
            updateIdle();
          });
    }

    private void updateIdle() {
      connections.setIdle(close, grpc.connection().numActiveStreams() <= publicCalls);
    }

    private void startTls(ChannelHandlerContext context) {
      if (http == null) {
        start(context, InternalProtocolNegotiators.serverTls(contexts.current()));
      } else {
        // gRPC's own handler would reject clients without ALPN.
        context.pipeline().addAfter(context.name(), null, new ProtocolSwitch(http));
        context
            .pipeline()
            .addAfter(context.name(), null, contexts.current().newHandler(context.alloc()));
      }
      SslHandler tls = context.pipeline().get(SslHandler.class);
      var _ =
          tls.handshakeFuture()
              .addListener(handshake -> {
                if (handshake.isSuccess()) {
                  if (http == null) {
                    stopWaiting();
                  }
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

    /** Replaces itself with gRPC's handlers or with an {@link HttpSocket}. */
    private final class ProtocolSwitch extends ByteToMessageDecoder {
      private final Http target;

      ProtocolSwitch(Http target) {
        this.target = target;
      }

      @Override
      protected void decode(ChannelHandlerContext context, ByteBuf data, List<Object> unused) {
        if (data.readableBytes() < HTTP2_PREFACE_START.remaining()) {
          return;
        }
        stopWaiting();
        if (startsLikeHttp2(data)) {
          SslHandler tls = context.pipeline().get(SslHandler.class);
          var attributes = Attributes.newBuilder();
          if (tls != null) {
            attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls.engine().getSession());
          }
          negotiation =
              InternalProtocolNegotiationEvent.withAttributes(
                  InternalProtocolNegotiationEvent.getDefault(), attributes.build());
          start(context, plaintext);
        } else {
          var socket =
              new HttpSocket(
                  (SocketChannel) context.channel(),
                  target.slots.newSlot(),
                  idle -> connections.setIdle(close, idle),
                  close);
          context.pipeline().addAfter(context.name(), null, socket);
          target.server.accept(socket);
        }
        context.pipeline().remove(this);
      }
    }

    private final class CallListener extends Http2ConnectionAdapter {
      private final ChannelPipeline pipeline;

      CallListener(ChannelPipeline pipeline) {
        this.pipeline = pipeline;
      }

      /**
       * Resets a stream whose call has ended (RFC 9113, section 8.1). gRPC would keep it until the
       * client ends its side, and no limit counts it.
       */
      @Override
      public void onStreamHalfClosed(Http2Stream stream) {
        if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
          eventLoop.execute(() -> {
            ChannelHandlerContext context = pipeline.context(grpc);
            if (context != null && stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
              var _ =
                  grpc.resetStream(
                      context, stream.id(), Http2Error.NO_ERROR.code(), context.newPromise());
              context.flush();
            }
          });
        }
      }

      @Override
      public void onStreamActive(Http2Stream stream) {
        connections.setIdle(close, false);
      }

      @Override
      public void onStreamClosed(Http2Stream stream) {
        updateIdle();
      }
    }
  }
}
