package io.quorate.server.ratis;

import io.quorate.server.ratis.workaround.PrivateField;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.EventExecutor;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;
import org.jspecify.annotations.Nullable;

/**
 * Lets a follower process AppendEntries requests directly on the connection's event loop. gRPC's
 * default pool would wake two more threads per request: one to process it and one to request the
 * next message. Ratis' own pool would wake a third one to build the reply, which the event loop
 * must then send anyway (docs/development/design/write-path.md).
 *
 * <p>Requests and replies that might block are still handed to a thread pool. Thread-safe.
 */
final class AppendRequestExecutor implements ServerCallExecutorSupplier {
  private static final Executor POOL = newPool("quorate-append-");

  private final BooleanSupplier canRunInline;

  /**
   * The event loop that received the latest request. Any loop can complete any request, but the one
   * that serves its connection can also send the reply.
   */
  private volatile @Nullable EventExecutor lastLoop;

  /**
   * Creates the executor supplier.
   *
   * @param canRunInline whether appends can currently be processed without waiting for anything but
   *     short-held locks; evaluated before each request, or each batch of requests that arrived
   *     together
   */
  AppendRequestExecutor(BooleanSupplier canRunInline) {
    this.canRunInline = canRunInline;
  }

  /** Moves a member's completion of appends to the event loops. Call before it receives any. */
  void install(RaftServer.Division division) {
    PrivateField.SERVER_EXECUTOR.<ExecutorService>replace(division, CompletionExecutor::new);
  }

  /**
   * Returns the executor for AppendEntries calls, or null to use gRPC's default pool for other
   * calls. With either executor, gRPC runs the tasks of one call sequentially.
   */
  @Override
  public <Q, R> @Nullable Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
    return isAppendEntries(call.getMethodDescriptor()) ? this::onRequest : null;
  }

  private void onRequest(Runnable task) {
    EventExecutor loop = ThreadExecutorMap.currentExecutor();
    if (loop != null) {
      lastLoop = loop;
    }
    runOrOffload(task);
  }

  private void runOrOffload(Runnable task) {
    if (canRunInline.getAsBoolean()) {
      task.run();
    } else {
      POOL.execute(task);
    }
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

  /**
   * Wraps the pool on which a Ratis member completes appends and also runs administrative requests.
   * The latter block, so they stay in the pool. Only completions are submitted by the log writer,
   * after an fsync, or by an event loop, for a heartbeat.
   *
   * <p>The log writer cannot run a completion itself. That needs the log's lock, whose holder may
   * be waiting for space in the writer's queue.
   */
  private final class CompletionExecutor extends AbstractExecutorService {
    private final ExecutorService pool;

    CompletionExecutor(ExecutorService pool) {
      this.pool = pool;
    }

    @Override
    public void execute(Runnable task) {
      EventExecutor loop = lastLoop;
      if (loop == null || !(loop.inEventLoop() || isLogWriter(Thread.currentThread()))) {
        pool.execute(task);
        return;
      }
      try {
        loop.execute(() -> runOrOffload(task));
      } catch (RejectedExecutionException serverIsClosing) {
        pool.execute(task);
      }
    }

    private static boolean isLogWriter(Thread thread) {
      return thread.getName().endsWith("-SegmentedRaftLogWorker");
    }

    @Override
    public void shutdown() {
      pool.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
      return pool.shutdownNow();
    }

    @Override
    public boolean isShutdown() {
      return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
      return pool.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
      return pool.awaitTermination(timeout, unit);
    }
  }
}
