package io.quorate.server.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates threads, schedulers and callbacks whose errors reach the {@link FatalErrorHandler} of the
 * node that owns the calling thread. Server code uses these methods instead of {@code
 * Thread.ofPlatform()} or discarding a future, except for pools that all nodes in a JVM share.
 * Thread-safe.
 */
public final class NodeThreads {
  private NodeThreads() {}

  /** Returns a builder of daemon platform threads. */
  public static Thread.Builder platform() {
    return owned(Thread.ofPlatform().daemon());
  }

  /** Returns a builder of virtual threads. */
  public static Thread.Builder virtual() {
    return owned(Thread.ofVirtual());
  }

  private static Thread.Builder owned(Thread.Builder builder) {
    return Thread.currentThread().getUncaughtExceptionHandler() instanceof FatalErrorHandler owner
        ? builder.uncaughtExceptionHandler(owner)
        : builder;
  }

  /**
   * Returns a single-threaded scheduler that reports exceptions from its tasks to the node's
   * handler.
   */
  public static ScheduledThreadPoolExecutor scheduler(String name) {
    return new ScheduledThreadPoolExecutor(1, platform().name(name).factory()) {
      @Override
      protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
        // A scheduled executor stores every failure in the task's future, even for execute(), so
        // the uncaught exception handler would never see it.
        if (task instanceof Future<?> future && future.state() == Future.State.FAILED) {
          FatalErrorHandler.current()
              .uncaughtException(Thread.currentThread(), future.exceptionNow());
        }
      }
    };
  }

  /**
   * Passes an {@link Error} that completes the future to the node's {@link FatalErrorHandler}. Use
   * it for futures whose result is otherwise ignored.
   */
  public static void watch(CompletableFuture<?> future) {
    whenDone(future, (_, _) -> {});
  }

  /**
   * Runs {@code callback} as {@link CompletableFuture#whenComplete} does. An {@link Error} that
   * completes the future or that the callback throws is passed to the node's {@link
   * FatalErrorHandler}.
   */
  public static <T> void whenDone(
      CompletableFuture<T> future, BiConsumer<? super T, ? super Throwable> callback) {
    FatalErrorHandler handler = FatalErrorHandler.current();
    var _ =
        future.whenComplete(
            (result, failure) -> {
              handler.check(failure);
              try {
                callback.accept(result, failure);
              } catch (Error e) {
                handler.check(e);
              }
            });
  }
}
