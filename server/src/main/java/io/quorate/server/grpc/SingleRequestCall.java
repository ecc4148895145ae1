package io.quorate.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.concurrent.NodeThreads;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.rpc.CallerInterceptor;
import io.quorate.server.rpc.GrpcErrorMapper;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Handles a gRPC call that has a single request message. The request's memory stays reserved until
 * processing has finished and the transport has sent or dropped the reply. gRPC's callbacks run on
 * the call's event loop.
 *
 * @param <R> the type of the replies
 */
final class SingleRequestCall<R extends Message> implements StreamObserver<ByteString> {
  private final ServerCallStreamObserver<R> replies;
  private final GrpcErrorMapper errors;
  private final BiConsumer<ByteString, SingleRequestCall<R>> handler;
  private final RequestMemoryLimiter.Reservation memory =
      RequestMemoryLimiter.ofThisProcess().open(CallerInterceptor.caller().client());
  private final CompletableFuture<Void> callClosed = new CompletableFuture<>();
  private volatile Runnable onReady = () -> {};
  private volatile Runnable onCancel = () -> {};
  private boolean started;

  /**
   * Creates the observer for one call. The handler must either throw, or eventually call {@link
   * #reply} or {@link #finish}.
   */
  SingleRequestCall(
      StreamObserver<R> replies,
      GrpcErrorMapper errors,
      BiConsumer<ByteString, SingleRequestCall<R>> handler) {
    this.replies = (ServerCallStreamObserver<R>) replies;
    this.errors = errors;
    this.handler = handler;
    this.replies.setOnReadyHandler(() -> onReady.run());
    this.replies.setOnCloseHandler(() -> callClosed.complete(null));
    this.replies.setOnCancelHandler(
        () -> {
          callClosed.complete(null);
          onCancel.run();
        });
    InboundMemoryLimit.onExceeded(this::reject);
  }

  boolean isClosed() {
    return callClosed.isDone();
  }

  RequestMemoryLimiter.Reservation memory() {
    return memory;
  }

  /**
   * Returns the observer to which a server-streaming call writes its replies. The callbacks run
   * when the transport is ready for more data and when the client cancels the call.
   */
  ServerCallStreamObserver<R> stream(Runnable ready, Runnable cancelled) {
    onReady = ready;
    onCancel = cancelled;
    return replies;
  }

  /** Sends the call's only reply, or its error, when {@code outcome} completes. */
  void reply(CompletableFuture<R> outcome) {
    AsyncCalls.whenDone(
        outcome,
        (reply, failure) -> {
          memory.resize(failure == null ? reply.getSerializedSize() : 0);
          finish();
          if (failure != null) {
            replies.onError(errors.toStatus(failure));
          } else {
            replies.onNext(reply);
            replies.onCompleted();
          }
        });
  }

  /**
   * Marks the request as processed. Its memory reservation is released once the gRPC call has also
   * been closed.
   */
  void finish() {
    NodeThreads.watch(callClosed.thenRun(memory::close));
  }

  private void reject(RequestException reason) {
    if (!started) {
      started = true;
      reply(CompletableFuture.failedFuture(reason));
    }
  }

  @Override
  public void onNext(ByteString request) {
    if (!started) {
      started = true;
      try {
        handler.accept(request, this);
      } catch (RuntimeException e) {
        reply(CompletableFuture.failedFuture(e));
      }
    }
  }

  @Override
  public void onCompleted() {
    if (!started) {
      reject(RequestException.invalid("the client closed the call without sending a request"));
    }
  }

  @Override
  public void onError(Throwable failure) {
    // No cleanup is needed here, because gRPC has already invoked the call's cancel handler.
  }
}
