package io.quorate.server.transport.grpc;

import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.quorate.server.storage.disk.OpenFiles;

/**
 * Plain text, for as many connections as {@link OpenFiles} has room for. gRPC has no public way to
 * see a connection before its caller has spoken.
 */
final class ConnectionLimiter implements ProtocolNegotiator {
  private final ProtocolNegotiator plain = InternalProtocolNegotiators.serverPlaintext();
  private final OpenFiles files;

  ConnectionLimiter(OpenFiles files) {
    this.files = files;
  }

  @Override
  public AsciiString scheme() {
    return plain.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
    return new Arrival(plain.newHandler(connection));
  }

  @Override
  public void close() {
    plain.close();
  }

  /**
   * The first handler of a connection until something is read: callers speak first, and at once.
   */
  private final class Arrival extends ChannelInboundHandlerAdapter {
    private final ChannelHandler next;
    private Runnable close = () -> {};

    Arrival(ChannelHandler next) {
      this.next = next;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      context.pipeline().addAfter(context.name(), null, next);
      // Not by the next handlers: they would say goodbye and wait for an answer.
      close =
          () -> {
            var _ = context.close();
          };
      files.arrived(OpenFiles.Caller.CLIENT, close);
      var _ = context.channel().closeFuture().addListener(closed -> files.settled(close));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      files.settled(close);
      context.fireChannelRead(message);
      context.pipeline().remove(this);
    }
  }
}
