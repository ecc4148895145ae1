package io.quorate.server.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates threads, schedulers and callbacks that report errors to the {@link FatalErrorHandler} of
 * the calling thread's node. Server code must use this class instead of calling {@code
 * Thread.ofPlatform()} or ignoring a future. The only exception is thread pools that are shared by
 * all nodes in a JVM. Thread-safe.
 */
public final class NodeThreads {
  private NodeThreads() {}

  /**
   * Returns a builder of daemon platform threads whose fatal errors halt the calling thread's node.
   */
  public static Thread.Builder platform() {
    return owned(Thread.ofPlatform().daemon());
  }

  /** Returns a builder of virtual threads whose fatal errors halt the calling thread's node. */
  public static Thread.Builder virtual() {
    return owned(Thread.ofVirtual());
  }

  private static Thread.Builder owned(Thread.Builder builder) {
    return Thread.currentThread().getUncaughtExceptionHandler() instanceof FatalErrorHandler owner
        ? builder.uncaughtExceptionHandler(owner)
        : builder;
  }

  /**
   * Returns a single-threaded scheduler that reports exceptions from its tasks to the node's {@link
   * FatalErrorHandler}.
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
   * Notifies the node's {@link FatalErrorHandler} if the future fails with an {@link Error}. Use
   * this method for futures whose result is otherwise ignored.
   */
  public static void watch(CompletableFuture<?> future) {
    whenDone(future, (_, _) -> {});
  }

  /**
   * Runs {@code callback} when the future completes, like {@link CompletableFuture#whenComplete}.
   * If the future fails with an {@link Error} or the callback throws one, the node's {@link
   * FatalErrorHandler} is notified. The callback must not throw an exception, because no caller
   * would see it.
   */
  public static <T> void whenDone(
      CompletableFuture<T> future, BiConsumer<? super T, ? super Throwable> callback) {
    FatalErrorHandler handler = FatalErrorHandler.current();
    var _ =
        future.whenComplete((result, failure) -> {
          handler.check(failure);
          try {
            callback.accept(result, failure);
          } catch (Error e) {
            handler.check(e);
          }
        });
  }
}
