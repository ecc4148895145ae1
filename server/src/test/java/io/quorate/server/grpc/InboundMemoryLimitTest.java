package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InboundMemoryLimitTest {
  private final ServerStreamTracer.Factory factory =
      InboundMemoryLimit.factory(ProcessResources.unshared().grpcBuffers());

  @Test
  void aStalledMessageIsAbortedWhenAnotherCallNeedsItsMemory() throws Exception {
    var aborted = new CompletableFuture<RequestException>();
    ServerStreamTracer stalled = startCall(aborted);
    try {
      stalled.inboundWireSize(Runtime.getRuntime().maxMemory());
      await().until(this::acceptsALargeMessage);
      assertEquals(ErrorCode.OVERLOADED, aborted.get(30, TimeUnit.SECONDS).error().getCode());
    } finally {
      stalled.streamClosed(Status.CANCELLED);
    }
  }

  private boolean acceptsALargeMessage() {
    var aborted = new CompletableFuture<RequestException>();
    ServerStreamTracer call = startCall(aborted);
    call.inboundWireSize(1 << 20);
    call.streamClosed(Status.OK);
    return !aborted.isDone();
  }

  private ServerStreamTracer startCall(CompletableFuture<RequestException> aborted) {
    ServerStreamTracer call =
        factory.newServerStreamTracer(KvGrpc.getWriteMethod().getFullMethodName(), new Metadata());
    InboundMemoryLimit.onExceeded(
        call.filterContext(Context.ROOT), Caller.SELF.client(), aborted::complete);
    return call;
  }
}
