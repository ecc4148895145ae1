package io.quorate.server.raft.ratis;

import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a follower take appends on the thread of the socket that they come by: gRPC's pool is two
 * more threads to wake for each, one to take it and one to ask for the next (design 016).
 *
 * <p>Where that could wait they go to a pool all the same.
 */
final class AppendThreads implements ServerCallExecutorSupplier {
  private static final Executor POOL = pool("quorate-append-");

  private final Executor executor;

  /**
   * @param quick whether appends are taken without waiting for anything but short locks; asked
   *     before each, or before some that came together
   */
  AppendThreads(BooleanSupplier quick) {
    this.executor =
        task -> {
          if (quick.getAsBoolean()) {
            task.run();
          } else {
            POOL.execute(task);
          }
        };
  }

  /** Null = gRPC's pool. Whichever runs them, gRPC runs the tasks of a call one by one. */
  @Override
  public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
    return appends(call.getMethodDescriptor()) ? executor : null;
  }

  /** As many threads as it takes, which end soon after their work. */
  static Executor pool(String name) {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        1,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        Thread.ofPlatform().daemon().name(name, 0).factory());
  }

  static boolean appends(MethodDescriptor<?, ?> method) {
    return method
        .getFullMethodName()
        .equals(RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName());
  }
}
