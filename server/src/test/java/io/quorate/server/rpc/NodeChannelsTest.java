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
import java.util.concurrent.CompletableFuture;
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
      assertRedialReaches(channels, failToConnect(channels));
    }
  }

  /** gRPC changes a channel's state later if another thread is working on the channel. */
  @Test
  void redialTakesEffectWhileAnotherThreadIsWorkingOnTheChannel() throws Exception {
    var done = new CompletableFuture<Void>();
    try (NodeChannels channels = new NodeChannels()) {
      int port = failToConnect(channels);
      var channel = (ManagedChannel) channels.to("127.0.0.1:" + port);
      // The state differs from READY, so the callback runs at once. It must not run on a transport
      // thread, which the server may need.
      await()
          .until(() -> {
            var ran = new CompletableFuture<Boolean>();
            Thread.startVirtualThread(() ->
                channel.notifyWhenStateChanged(
                    ConnectivityState.READY,
                    () -> {
                      boolean ownThread = Thread.currentThread().isVirtual();
                      ran.complete(ownThread);
                      if (ownThread) {
                        done.join();
                      }
                    }));
            return ran.join();
          });
      try {
        assertRedialReaches(channels, port);
      } finally {
        done.complete(null);
      }
    }
  }

  /** Returns a free port, to which the channel has failed to connect. */
  private static int failToConnect(NodeChannels channels) throws Exception {
    Server node = listen(0);
    int port = node.getPort();
    node.shutdownNow().awaitTermination();
    var channel = (ManagedChannel) channels.to("127.0.0.1:" + port);
    assertEquals(Status.Code.UNAVAILABLE, call(channel));
    // gRPC fails the call before it updates the channel's state.
    await().until(() -> channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE);
    return port;
  }

  private static void assertRedialReaches(NodeChannels channels, int port) throws Exception {
    Server node = listen(port);
    try {
      channels.redial("127.0.0.1:" + port);
      assertEquals(Status.Code.UNIMPLEMENTED, call(channels.to("127.0.0.1:" + port)));
    } finally {
      node.shutdownNow().awaitTermination();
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
