package io.quorate.server.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Completes unary gRPC calls from futures. A result is sent as the reply, and a failure as a status
 * that carries the structured error.
 */
final class UnaryReplies {
  private final GrpcErrorMapper errors;

  UnaryReplies(GrpcErrorMapper errors) {
    this.errors = errors;
  }

  <R> void send(StreamObserver<R> observer, Supplier<CompletableFuture<R>> call) {
    // With a cancel handler installed, gRPC drops a reply to a canceled call instead of throwing.
    ((ServerCallStreamObserver<R>) observer).setOnCancelHandler(() -> {});
    forward(AsyncCalls.call(call), observer);
  }

  /** Like {@link #send}, for a call that computes its result on this thread. */
  <R> void sendResult(StreamObserver<R> observer, Supplier<R> call) {
    send(observer, () -> CompletableFuture.completedFuture(call.get()));
  }

  /** Like {@link #send}, but cancels the future if the client cancels the call or disconnects. */
  <R> void sendCancelable(StreamObserver<R> observer, CompletableFuture<R> result) {
    ((ServerCallStreamObserver<R>) observer).setOnCancelHandler(() -> result.cancel(false));
    forward(result, observer);
  }

  private <R> void forward(CompletableFuture<R> result, StreamObserver<R> observer) {
    AsyncCalls.whenDone(
        result,
        (reply, failure) -> {
          if (result.isCancelled() && ((ServerCallStreamObserver<R>) observer).isCancelled()) {
            return;
          }
          if (failure != null) {
            observer.onError(errors.toStatus(failure));
          } else {
            observer.onNext(reply);
            observer.onCompleted();
          }
        });
  }
}
