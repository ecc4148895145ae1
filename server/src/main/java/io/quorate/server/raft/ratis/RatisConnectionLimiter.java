package io.quorate.server.raft.ratis;

import io.quorate.server.storage.disk.OpenFiles;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;

/**
 * Plain text on the port of Ratis, which has a Netty of its own, for as many connections as {@link
 * OpenFiles} has room for.
 */
final class RatisConnectionLimiter implements ProtocolNegotiator {
  private final ProtocolNegotiator plain = InternalProtocolNegotiators.serverPlaintext();
  private final OpenFiles files;

  RatisConnectionLimiter(OpenFiles files) {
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
      files.arrived(OpenFiles.Caller.NODE, close);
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
