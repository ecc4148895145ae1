package io.quorate.server.peer;

import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.rpc.UnaryCall;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Sends the gRPC requests that other nodes must accept before a replica is promoted to primary. */
public final class PromotionClient implements PromotionTransport {
  private final NodeChannels channels;

  public PromotionClient(NodeChannels channels) {
    this.channels = channels;
  }

  @Override
  public void redial(String address) {
    channels.redial(address);
  }

  @Override
  public CompletableFuture<PromotionStepReply> send(
      String address, PromotionStepRequest request, Duration timeout) {
    return UnaryCall.future(() ->
        NodeGrpc.newFutureStub(channels.to(address))
            .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
            .promotionStep(request));
  }
}
