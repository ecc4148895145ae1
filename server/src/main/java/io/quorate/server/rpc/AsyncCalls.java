package io.quorate.server.rpc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import io.quorate.server.concurrent.NodeThreads;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Provides the executors that all nodes in a process share, and helpers that turn an exception
 * thrown by an asynchronous call into a failed future.
 */
public final class AsyncCalls {
  /**
   * An executor that starts a virtual thread per task. It is intended for tasks that wait for the
   * disk or for this node to catch up with the log, not for CPU-bound work.
   */
  public static final Executor VIRTUAL_THREADS =
      task -> NodeThreads.virtual().name("quorate-request").start(task);

  /**
   * The pool that reads scan pages. It uses platform threads, because a virtual thread inside
   * RocksDB pins its carrier and starves other virtual threads.
   */
  public static final Executor SCANS =
      pool(
          Math.max(16, 2 * Runtime.getRuntime().availableProcessors()),
          Thread.ofPlatform().daemon().name("quorate-scan-", 0).factory());

  /**
   * The fallback executor for completing the futures of requests that did not arrive on a Netty
   * event loop. It uses a platform thread, because slow disk reads can block all carrier threads
   * and stall virtual threads. Its tasks must not block.
   */
  public static final Executor REPLIES =
      pool(1, Thread.ofPlatform().daemon().name("quorate-replies").factory());

  /**
   * The pool that completes HTTP writes and sends the responses of non-blocking routes. All writes
   * of a log entry complete in one task, so they cost one thread wake-up. Its tasks must not block.
   */
  public static final Executor HTTP_REPLIES =
      pool(
          Math.max(1, Runtime.getRuntime().availableProcessors() / 2),
          Thread.ofPlatform().daemon().name("quorate-http-reply-", 0).factory());

  private AsyncCalls() {}

  /**
   * Creates a pool whose threads exit when idle. All nodes in a process share the pool, so no node
   * shuts it down.
   */
  private static Executor pool(int threads, ThreadFactory factory) {
    var pool =
        new ThreadPoolExecutor(
            threads, threads, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /**
   * Returns an executor that runs tasks one at a time. This is the current thread's Netty event
   * loop, or {@link #REPLIES} if the current thread does not belong to an event loop.
   */
  public static Executor eventLoop() {
    Executor loop = ThreadExecutorMap.currentExecutor();
    return loop == null ? REPLIES : loop;
  }

  /**
   * Submits a task to the executor, or runs the task on the calling thread if the executor has shut
   * down. The tasks complete client requests, so they must not be dropped during shutdown.
   */
  public static void executeOrRun(Executor executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      task.run();
    }
  }

  /**
   * Like {@link CompletableFuture#orTimeout}. On an event loop, this uses the loop's timer, because
   * setting and canceling the JDK's timer each wake a thread.
   */
  @CanIgnoreReturnValue
  public static <R> CompletableFuture<R> orTimeout(CompletableFuture<R> future, Duration timeout) {
    ScheduledExecutorService loop = ThreadExecutorMap.currentExecutor();
    if (loop == null || future.isDone()) {
      return future.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }
    Future<?> timer =
        loop.schedule(
            () -> future.completeExceptionally(new TimeoutException()),
            timeout.toNanos(),
            TimeUnit.NANOSECONDS);
    var _ = future.handle((_, _) -> timer.cancel(false));
    return future;
  }

  /** Invokes an asynchronous call, and returns a failed future if the call throws. */
  public static <R> CompletableFuture<R> call(Supplier<CompletableFuture<R>> call) {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Invokes a call that returns {@code count} futures, and returns that many failed futures if the
   * call throws.
   */
  public static <R> List<CompletableFuture<R>> callAll(
      int count, Supplier<List<CompletableFuture<R>>> call) {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return Collections.nCopies(count, CompletableFuture.failedFuture(e));
    }
  }

  public static <R> CompletableFuture<R> callOn(
      Executor executor, Supplier<CompletableFuture<R>> call) {
    CompletableFuture<R> result = new CompletableFuture<>();
    executor.execute(() ->
        NodeThreads.whenDone(
            call(call),
            (reply, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
              } else {
                result.complete(reply);
              }
            }));
    return result;
  }
}
