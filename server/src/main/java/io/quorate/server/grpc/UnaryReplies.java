package io.quorate.server.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Completes the unary calls of blocking services. A result is sent as the reply, and a failure as a
 * status that carries the structured error.
 */
record UnaryReplies(GrpcErrorMapper errors) {
  <R> void send(StreamObserver<R> observer, Supplier<CompletableFuture<R>> call) {
    // With a cancel handler installed, gRPC drops a reply to a canceled call instead of throwing.
    ((ServerCallStreamObserver<R>) observer).setOnCancelHandler(() -> {});
    NodeThreads.whenDone(
        AsyncCalls.call(call),
        (reply, failure) -> {
          if (failure != null) {
            observer.onError(errors.toStatus(failure));
          } else {
            observer.onNext(reply);
            observer.onCompleted();
          }
        });
  }
}
