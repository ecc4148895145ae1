package io.quorate.server.rpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NodeChannelsTest {
  /**
   * After a failed connection attempt, gRPC fails calls without reconnecting first. Unless {@code
   * redial} forces a new attempt, a node that has just restarted appears unreachable, which can
   * cause the promotion of a new primary to be rejected.
   */
  @Test
  void theFirstCallAfterRedialReachesARestartedNode() throws Exception {
    try (NodeChannels channels = new NodeChannels()) {
      Server node = listen(0);
      int port = node.getPort();
      String address = "127.0.0.1:" + port;
      node.shutdownNow().awaitTermination();
      assertEquals(Status.Code.UNAVAILABLE, call(channels.to(address)));
      // Wait for the channel's state to change, because gRPC fails the call before it updates that
      // state.
      var channel = (ManagedChannel) channels.to(address);
      await().until(() -> channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE);

      node = listen(port);
      try {
        channels.redial(address);
        assertEquals(Status.Code.UNIMPLEMENTED, call(channels.to(address)));
      } finally {
        node.shutdownNow().awaitTermination();
      }
    }
  }

  private static Server listen(int port) throws IOException {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .build()
        .start();
  }

  private static Status.Code call(Channel channel) {
    var node = NodeGrpc.newBlockingStub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
    return assertThrows(
            StatusRuntimeException.class,
            () -> node.promotionStep(PromotionStepRequest.getDefaultInstance()))
        .getStatus()
        .getCode();
  }
}
