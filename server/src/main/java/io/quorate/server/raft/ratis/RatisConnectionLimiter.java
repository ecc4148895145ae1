package io.quorate.server.raft.ratis;

import io.quorate.server.storage.disk.FileDescriptorBudget;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;

/**
 * A plaintext protocol negotiator for the Raft port that admits only as many connections as {@link
 * FileDescriptorBudget} allows. The port needs its own limiter because Ratis uses a shaded copy of
 * Netty.
 */
final class RatisConnectionLimiter implements ProtocolNegotiator {
  private final ProtocolNegotiator plaintext = InternalProtocolNegotiators.serverPlaintext();
  private final FileDescriptorBudget files;

  RatisConnectionLimiter(FileDescriptorBudget files) {
    this.files = files;
  }

  @Override
  public AsciiString scheme() {
    return plaintext.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
    return new NewConnectionHandler(plaintext.newHandler(connection));
  }

  @Override
  public void close() {
    plaintext.close();
  }

  /**
   * Tracks a new connection until its first bytes arrive, and then removes itself from the
   * pipeline. Legitimate clients send data immediately after connecting.
   */
  private final class NewConnectionHandler extends ChannelInboundHandlerAdapter {
    private final ChannelHandler next;
    private Runnable close = () -> {};

    NewConnectionHandler(ChannelHandler next) {
      this.next = next;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      context.pipeline().addAfter(context.name(), null, next);
      // Close from this context to bypass the later handlers, which would start a graceful
      // shutdown and wait for the peer's response.
      close =
          () -> {
            var _ = context.close();
          };
      files.onAccepted(FileDescriptorBudget.Caller.NODE, close);
      var _ = context.channel().closeFuture().addListener(closed -> files.onActiveOrClosed(close));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      files.onActiveOrClosed(close);
      context.fireChannelRead(message);
      context.pipeline().remove(this);
    }
  }
}
