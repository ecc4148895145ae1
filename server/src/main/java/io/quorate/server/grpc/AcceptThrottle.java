package io.quorate.server.grpc;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Stops a listening socket from accepting while too many connections wait for their event loops.
 * The others stay in the kernel's queue. Netty would otherwise accept them faster than it can set
 * them up, so that they would escape all limits and delay the replies to every request.
 */
final class AcceptThrottle extends ChannelInboundHandlerAdapter {
  static final int MAX_WAITING = 32;

  /** Accessed only on the listening socket's event loop. */
  private int waiting;

  private AcceptThrottle() {}

  /** Throttles the socket that has accepted a connection, which gRPC does not expose earlier. */
  static synchronized void install(Channel accepted) {
    var pipeline = accepted.parent().pipeline();
    if (pipeline.get(AcceptThrottle.class) == null) {
      pipeline.addFirst(new AcceptThrottle());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    context.fireChannelRead(accepted);
    count(context, 1);
    // This task runs after the one that sets up the connection.
    ((Channel) accepted)
        .eventLoop()
        .execute(() -> context.executor().execute(() -> count(context, -1)));
  }

  private void count(ChannelHandlerContext context, int change) {
    waiting += change;
    context.channel().config().setAutoRead(waiting < MAX_WAITING);
  }
}
