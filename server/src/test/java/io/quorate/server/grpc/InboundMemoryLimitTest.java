package io.quorate.server.grpc;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.Caller;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.NetworkSettings;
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

  @Test
  void aCompleteRequestCountsWhileGrpcWaitsForTheEndOfItsStream() throws Exception {
    var process = ProcessResources.forHeap(128 << 20);
    try (var server = new TestGrpcServer(NetworkSettings.DEFAULT_CONNECTIONS, process)) {
      // The stub of a unary method would end the stream.
      var method = KvGrpc.getWriteMethod().toBuilder().setType(MethodType.BIDI_STREAMING).build();
      var rejection = new CompletableFuture<Status>();
      for (int i = 1; i <= 24 && !rejection.isDone(); i++) {
        var call = server.channel.newCall(method, CallOptions.DEFAULT);
        call.start(
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                rejection.complete(status);
              }
            },
            new Metadata());
        call.sendMessage(TestGrpcServer.put(i, 1 << 20));
        await().until(() -> call.isReady() || rejection.isDone());
        // The server handles the frames of a connection in order.
        var _ = server.blocking().read(TestGrpcServer.read(i).getRead());
      }
      assertEquals(Status.Code.RESOURCE_EXHAUSTED, rejection.get(10, TimeUnit.SECONDS).getCode());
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
