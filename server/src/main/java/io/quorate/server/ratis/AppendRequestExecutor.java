package io.quorate.server.ratis;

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
 * Lets a follower process AppendEntries requests directly on the connection's event loop. gRPC's
 * default pool would wake two more threads per request: one to process it and one to request the
 * next message (docs/design/write-path.md).
 *
 * <p>Requests that might block are still handed to a thread pool.
 */
final class AppendRequestExecutor implements ServerCallExecutorSupplier {
  private static final Executor POOL = newPool("quorate-append-");

  private final Executor executor;

  /**
   * Creates the executor supplier.
   *
   * @param canRunInline whether appends can currently be processed without waiting for anything but
   *     short-held locks; evaluated before each request, or each batch of requests that arrived
   *     together
   */
  AppendRequestExecutor(BooleanSupplier canRunInline) {
    this.executor =
        task -> {
          if (canRunInline.getAsBoolean()) {
            task.run();
          } else {
            POOL.execute(task);
          }
        };
  }

  /**
   * Returns the executor for AppendEntries calls, or null to use gRPC's default pool for other
   * calls. With either executor, gRPC runs the tasks of one call sequentially.
   */
  @Override
  public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
    return isAppendEntries(call.getMethodDescriptor()) ? executor : null;
  }

  /** Creates an unbounded pool of daemon threads that exit after one idle second. */
  static Executor newPool(String name) {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        1,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        Thread.ofPlatform().daemon().name(name, 0).factory());
  }

  static boolean isAppendEntries(MethodDescriptor<?, ?> method) {
    return method
        .getFullMethodName()
        .equals(RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName());
  }
}
