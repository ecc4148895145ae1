package io.quorate.server.rpc;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.quorate.server.api.RequestException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Makes a unary gRPC call to another node and returns the result as a CompletableFuture. If that
 * node returns an error, the future fails with the corresponding RequestException.
 */
public final class UnaryCall {
  private UnaryCall() {}

  public static <T> CompletableFuture<T> future(Supplier<ListenableFuture<T>> call) {
    return future(call, GrpcErrorMapper::fromStatus);
  }

  /**
   * Starts the gRPC call and returns a future for its response. If the call fails, the future fails
   * with the exception that {@code failures} returns.
   */
  public static <T> CompletableFuture<T> future(
      Supplier<ListenableFuture<T>> call, Function<Throwable, RequestException> failures) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      Futures.addCallback(
          call.get(),
          new FutureCallback<T>() {
            @Override
            public void onSuccess(T reply) {
              result.complete(reply);
            }

            @Override
            public void onFailure(Throwable failure) {
              result.completeExceptionally(failures.apply(failure));
            }
          },
          MoreExecutors.directExecutor());
    } catch (RuntimeException e) {
      // The call could not be started, because the address is invalid or the channel is closed.
      // Report this like any other failure of the call.
      result.completeExceptionally(failures.apply(e));
    }
    return result;
  }
}
