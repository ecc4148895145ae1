package io.quorate.server.rpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.quorate.server.api.ClientKey;
import io.quorate.server.security.ClientLimiter;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The decrypted bytes of a connection that a gRPC server has accepted, but whose client speaks
 * HTTP/1.1. The socket is read only once the previous input has been consumed. Thread-safe.
 */
public final class HttpSocket extends ChannelDuplexHandler {
  private final SocketChannel channel;
  private final @Nullable SslHandler tls;
  private final ClientLimiter.Slot slot;
  private final Consumer<Boolean> setIdle;
  private final Runnable close;
  private final CompletableFuture<?> closed = new CompletableFuture<>();
  private volatile boolean closing;

  /** Writes start here, because the gRPC handler behind this one would only buffer them. */
  @SuppressWarnings("NullAway.Init") // Netty calls handlerAdded before the socket is handed over.
  private volatile ChannelHandlerContext output;

  @GuardedBy("this")
  private final Queue<ByteBuf> input = new ArrayDeque<>();

  @GuardedBy("this")
  private boolean inputEnded;

  @GuardedBy("this")
  private CompletableFuture<?> readable = completedFuture(null);

  /** Creates the handler, which closes the slot together with the connection. */
  public HttpSocket(
      SocketChannel channel, ClientLimiter.Slot slot, Consumer<Boolean> setIdle, Runnable close) {
    this.channel = channel;
    this.tls = channel.pipeline().get(SslHandler.class);
    this.slot = slot;
    this.setIdle = setIdle;
    this.close = close;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    output = context;
    // Health checks such as `nc -N` close their side before they read the response.
    channel.config().setAllowHalfClosure(true);
  }

  @Override
  public synchronized void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true;
      readable.complete(null);
    }
  }

  @Override
  public synchronized void channelRead(ChannelHandlerContext context, Object data) {
    input.add((ByteBuf) data);
    channel.config().setAutoRead(false);
    readable.complete(null);
  }

  /** Ignores the request of a gRPC server that shuts down, which would fail a call in flight. */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    closing = true;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    close.run();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    synchronized (this) {
      input.forEach(ByteBuf::release);
      input.clear();
    }
    slot.close();
    closed.complete(null);
  }

  /** Moves the available input to a buffer, as far as it fits. */
  public synchronized void read(ByteBuffer target) {
    while (!input.isEmpty() && target.hasRemaining()) {
      ByteBuf data = input.element();
      int bytes = Math.min(data.readableBytes(), target.remaining());
      target.put(data.readSlice(bytes).nioBuffer());
      if (!data.isReadable()) {
        input.remove().release();
      }
    }
    if (input.isEmpty() && !channel.config().isAutoRead()) {
      channel.eventLoop().execute(this::resumeReading);
    }
  }

  /** Netty's epoll transport closes a channel that is told to read after its input has ended. */
  private synchronized void resumeReading() {
    if (input.isEmpty() && !inputEnded) {
      channel.config().setAutoRead(true);
    }
  }

  /** Returns whether the client has closed its side, and all of its input has been read. */
  public synchronized boolean isAtEnd() {
    return inputEnded && input.isEmpty();
  }

  /** Returns a future that completes once there is input. Its dependents must be asynchronous. */
  public synchronized CompletableFuture<?> readable() {
    readable = input.isEmpty() && !inputEnded ? new CompletableFuture<>() : completedFuture(null);
    return readable;
  }

  /** Copies and sends data. The result completes once the kernel has it, or the write failed. */
  public CompletableFuture<Boolean> write(ByteBuffer data) {
    var sent = new CompletableFuture<Boolean>();
    var _ =
        output
            .writeAndFlush(channel.alloc().ioBuffer(data.remaining()).writeBytes(data))
            .addListener(write -> sent.complete(write.isSuccess()));
    return sent;
  }

  public void shutdownOutput() {
    var notified = tls == null ? channel.newSucceededFuture() : tls.closeOutbound();
    var _ =
        notified.addListener(_ -> {
          var _ = channel.shutdownOutput();
        });
  }

  public void abort() {
    close.run();
  }

  public CompletableFuture<?> closed() {
    return closed;
  }

  /** Returns whether the port is being closed, so that the client must not send more requests. */
  public boolean isClosing() {
    return closing;
  }

  /** Counts the connection toward the limit of a host, or throws. */
  public void admit(ClientKey host) {
    slot.acquire(host);
  }

  /** Sets whether a new connection may replace this one at the connection limit. */
  public void setIdle(boolean idle) {
    setIdle.accept(idle);
  }

  public @Nullable SSLSession tlsSession() {
    return tls == null ? null : tls.engine().getSession();
  }

  public SocketAddress localAddress() {
    return channel.localAddress();
  }

  public SocketAddress remoteAddress() {
    return channel.remoteAddress();
  }
}
