package io.quorate.server.link;

import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.TakeOverReply;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.server.rpc.UnaryCall;
import io.quorate.server.takeover.Members;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Steps of take-overs over gRPC. */
public final class TakeOverCalls implements Members {
  private final NodeChannels channels;

  public TakeOverCalls(NodeChannels channels) {
    this.channels = channels;
  }

  @Override
  public void redial(String address) {
    channels.redial(address);
  }

  @Override
  public CompletableFuture<TakeOverReply> ask(
      String address, TakeOverRequest request, Duration timeout) {
    return UnaryCall.future(
        () ->
            NodeGrpc.newFutureStub(channels.to(address))
                .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .takeOver(request));
  }
}
