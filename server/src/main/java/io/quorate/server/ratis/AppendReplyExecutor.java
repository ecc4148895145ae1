package io.quorate.server.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.InternalConfigurator;
import org.apache.ratis.thirdparty.io.grpc.InternalConfiguratorRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Lets the leader process successful AppendEntries replies directly on the connection's event loop,
 * as {@link AppendRequestExecutor} does for requests on the follower.
 *
 * <p>Any other reply is offloaded to a thread pool, because Ratis then takes a lock that the log
 * appender holds while it reads the log. Later callbacks are offloaded behind it to preserve their
 * order. The close callback is always offloaded: it can otherwise run on the appender's own thread
 * before the appender has registered the call, and Ratis would wait for replies indefinitely.
 */
final class AppendReplyExecutor implements ClientInterceptor {
  private static final Executor POOL = AppendRequestExecutor.newPool("quorate-append-reply-");

  @GuardedBy("AppendReplyExecutor.class")
  private static boolean installed;

  private AppendReplyExecutor() {}

  /**
   * Installs this interceptor on every gRPC channel that Ratis opens in this process from now on.
   * Ratis has no setting for client interceptors.
   */
  static synchronized void install() {
    if (!installed) {
      InternalConfiguratorRegistry.setConfigurators(
          List.of(
              new InternalConfigurator() {
                @Override
                public void configureChannelBuilder(ManagedChannelBuilder<?> channel) {
                  channel.intercept(new AppendReplyExecutor());
                }
              }));
      installed = true;
    }
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    if (!AppendRequestExecutor.isAppendEntries(method)) {
      return next.newCall(method, options);
    }
    return new SimpleForwardingClientCall<>(
        next.newCall(method, options.withExecutor(MoreExecutors.directExecutor()))) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new ReplyDispatcher<>(
                listener, POOL, e -> cancel("failed to handle an AppendEntries reply", e)),
            headers);
      }
    };
  }

  /** Dispatches the callbacks of one AppendEntries stream, which gRPC delivers one at a time. */
  static final class ReplyDispatcher<R> extends ClientCall.Listener<R> {
    private final ClientCall.Listener<R> listener;
    private final Executor offloadExecutor;
    private final Consumer<Throwable> onFailure;

    /**
     * The number of gRPC callbacks that were handed to the thread pool and have not finished. While
     * there are any, later callbacks must also use the pool to stay in order.
     */
    private final AtomicInteger offloaded = new AtomicInteger();

    /**
     * Wraps Ratis' listener.
     *
     * @param onFailure the handler for exceptions that the listener throws in an offloaded
     *     callback; gRPC itself handles those thrown in an inline callback
     */
    ReplyDispatcher(
        ClientCall.Listener<R> listener, Executor offloadExecutor, Consumer<Throwable> onFailure) {
      this.listener = listener;
      this.onFailure = onFailure;
      this.offloadExecutor = MoreExecutors.newSequentialExecutor(offloadExecutor);
    }

    @Override
    public void onHeaders(Metadata headers) {
      dispatch(true, () -> listener.onHeaders(headers));
    }

    @Override
    public void onReady() {
      dispatch(true, listener::onReady);
    }

    @Override
    public void onMessage(R message) {
      boolean success =
          message instanceof AppendEntriesReplyProto reply
              && reply.getResult() == AppendResult.SUCCESS;
      dispatch(success, () -> listener.onMessage(message));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      dispatch(false, () -> listener.onClose(status, trailers));
    }

    private void dispatch(boolean mayRunInline, Runnable callback) {
      if (mayRunInline && offloaded.get() == 0) {
        callback.run();
        return;
      }
      offloaded.incrementAndGet();
      offloadExecutor.execute(() -> {
        try {
          callback.run();
        } catch (Throwable e) {
          onFailure.accept(e);
        } finally {
          offloaded.decrementAndGet();
        }
      });
    }
  }
}
