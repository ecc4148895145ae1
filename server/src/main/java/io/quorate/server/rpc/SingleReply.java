package io.quorate.server.rpc;

import com.google.protobuf.Message;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves a unary call with a function from its request to its reply. */
public final class SingleReply<Q> implements RpcStream<Q, Message> {
  private final Function<Q, CompletableFuture<? extends Message>> handler;
  private volatile @Nullable Message reply;
  private boolean finished;

  public SingleReply(Function<Q, CompletableFuture<? extends Message>> handler) {
    this.handler = handler;
  }

  @Override
  public CompletableFuture<?> receive(Q request) {
    return handler
        .apply(request)
        .thenAccept(result -> {
          // The message caches its size, so the event loop need not visit its records.
          var _ = result.getSerializedSize();
          reply = result;
        });
  }

  @Override
  public @Nullable Message poll(int maxBytes) {
    Message result = reply;
    if (result != null) {
      finished = true;
      reply = null;
    }
    return result;
  }

  @Override
  public boolean isFinished() {
    return finished;
  }
}
