package io.quorate.server.transport.rpc;

import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import io.quorate.server.concurrent.NodeThreads;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Calls whose failure always arrives in the future, also when the call itself throws. */
public final class Futures {
  /** A thread per task: these wait for disks and barriers, not for cores. */
  public static final Executor VIRTUAL_THREADS =
      task -> NodeThreads.virtual().name("kv-request").start(task);

  /**
   * For the pages of scans: inside of RocksDB a virtual thread keeps its processor from all others.
   */
  public static final Executor SCANS =
      pool(
          Math.max(16, 2 * Runtime.getRuntime().availableProcessors()),
          Thread.ofPlatform().daemon().name("quorate-scan-", 0).factory());

  /**
   * For answers that belong to no event loop. Not virtual threads: reads of a cold disk keep the
   * processors of all of those. Must not be blocked.
   */
  public static final Executor ANSWERS =
      pool(1, Thread.ofPlatform().daemon().name("quorate-answers").factory());

  private Futures() {}

  /** All nodes of a process share it, so no node ends its threads: each does when it is idle. */
  private static Executor pool(int threads, ThreadFactory factory) {
    var pool =
        new ThreadPoolExecutor(
            threads, threads, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Runs tasks one after the other, on this thread if that is an event loop. */
  public static Executor eventLoop() {
    Executor loop = ThreadExecutorMap.currentExecutor();
    return loop == null ? ANSWERS : loop;
  }

  /** Runs it here where the executor has ended: others wait for their answers behind this one. */
  public static void answer(Executor answering, Runnable task) {
    try {
      answering.execute(task);
    } catch (RejectedExecutionException ended) {
      task.run();
    }
  }

  public static <R> CompletableFuture<R> call(Supplier<CompletableFuture<R>> call) {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** The same of a call that answers {@code count} futures. */
  public static <R> List<CompletableFuture<R>> callAll(
      int count, Supplier<List<CompletableFuture<R>>> call) {
    try {
      return call.get();
    } catch (RuntimeException e) {
      return Collections.nCopies(count, CompletableFuture.failedFuture(e));
    }
  }

  /** Also {@code done} must not throw: nobody would learn of it. */
  public static <R> void whenDone(
      CompletableFuture<R> future, BiConsumer<? super R, ? super @Nullable Throwable> done) {
    NodeThreads.whenDone(future, done);
  }

  public static <R> CompletableFuture<R> callOn(
      Executor executor, Supplier<CompletableFuture<R>> call) {
    CompletableFuture<R> result = new CompletableFuture<>();
    executor.execute(
        () ->
            whenDone(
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
