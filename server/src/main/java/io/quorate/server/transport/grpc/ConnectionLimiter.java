package io.quorate.server.transport.grpc;

import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.quorate.server.storage.disk.FileDescriptorBudget;

/**
 * Limits the number of gRPC connections, so that clients cannot exhaust the process's file
 * descriptors (see {@link FileDescriptorBudget}). The limit is implemented as a plaintext protocol
 * negotiator, because gRPC has no public API that exposes a connection before the client has sent
 * data.
 */
final class ConnectionLimiter implements ProtocolNegotiator {
  private final ProtocolNegotiator plain = InternalProtocolNegotiators.serverPlaintext();
  private final FileDescriptorBudget files;

  ConnectionLimiter(FileDescriptorBudget files) {
    this.files = files;
  }

  @Override
  public AsciiString scheme() {
    return plain.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
    return new NewConnectionHandler(plain.newHandler(connection));
  }

  @Override
  public void close() {
    plain.close();
  }

  /**
   * A Netty handler that tracks a new connection until the client sends its first bytes, and then
   * removes itself from the pipeline. Legitimate clients send the HTTP/2 connection preface
   * immediately after connecting.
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
      // Close the connection through this handler's Netty context, which bypasses gRPC's handlers.
      // They would start a graceful shutdown and wait for the client.
      close =
          () -> {
            var _ = context.close();
          };
      files.onAccepted(FileDescriptorBudget.Caller.CLIENT, close);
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
