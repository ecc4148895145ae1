package io.quorate.server.raft.ratis;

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
 * Lets a leader take acknowledgements on the thread of the socket that they come by, as {@link
 * AppendThreads} does on the other side.
 *
 * <p>Whatever is not a success goes aside, and what follows it, in order: Ratis then takes a lock
 * that the appender holds while it reads the log. The end of a call, too: it may come before the
 * appender knows of the call, on its own thread, and Ratis would wait for answers for ever.
 */
final class AcknowledgementThreads implements ClientInterceptor {
  private static final Executor POOL = AppendThreads.pool("quorate-acknowledgement-");

  @GuardedBy("AcknowledgementThreads.class")
  private static boolean installed;

  private AcknowledgementThreads() {}

  /** On all channels that Ratis opens in this process from now on; it has no setting for one. */
  static synchronized void install() {
    if (!installed) {
      InternalConfiguratorRegistry.setConfigurators(
          List.of(
              new InternalConfigurator() {
                @Override
                public void configureChannelBuilder(ManagedChannelBuilder<?> channel) {
                  channel.intercept(new AcknowledgementThreads());
                }
              }));
      installed = true;
    }
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    if (!AppendThreads.appends(method)) {
      return next.newCall(method, options);
    }
    return new SimpleForwardingClientCall<>(
        next.newCall(method, options.withExecutor(MoreExecutors.directExecutor()))) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new Replies<>(listener, POOL, e -> cancel("a reply could not be handled", e)), headers);
      }
    };
  }

  /** Those of one call, which gRPC brings one by one. */
  static final class Replies<R> extends ClientCall.Listener<R> {
    private final ClientCall.Listener<R> listener;
    private final Executor aside;
    private final Consumer<Throwable> failed;

    /** What has gone aside and is not done. */
    private final AtomicInteger waiting = new AtomicInteger();

    /**
     * @param failed told what the listener threw aside; at once gRPC itself looks after that
     */
    Replies(ClientCall.Listener<R> listener, Executor aside, Consumer<Throwable> failed) {
      this.listener = listener;
      this.failed = failed;
      this.aside = MoreExecutors.newSequentialExecutor(aside);
    }

    @Override
    public void onHeaders(Metadata headers) {
      take(true, () -> listener.onHeaders(headers));
    }

    @Override
    public void onReady() {
      take(true, listener::onReady);
    }

    @Override
    public void onMessage(R message) {
      boolean success =
          message instanceof AppendEntriesReplyProto reply
              && reply.getResult() == AppendResult.SUCCESS;
      take(success, () -> listener.onMessage(message));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      take(false, () -> listener.onClose(status, trailers));
    }

    private void take(boolean atOnce, Runnable callback) {
      if (atOnce && waiting.get() == 0) {
        callback.run();
        return;
      }
      waiting.incrementAndGet();
      aside.execute(
          () -> {
            try {
              callback.run();
            } catch (Throwable e) {
              failed.accept(e);
            } finally {
              waiting.decrementAndGet();
            }
          });
    }
  }
}
