package io.quorate.client.internal;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns a client's threads, all of which are daemon threads. A single event loop runs all calls,
 * connections, timers and socket I/O. A separate callback thread completes the application's
 * futures, so that application code cannot stall the event loop. DNS lookups and watch listeners
 * also run on their own threads.
 */
final class ClientEventLoop {
  private static final Logger log = LoggerFactory.getLogger(ClientEventLoop.class);

  private final EventLoop loop = group(daemonThreads("quorate-client-io")).next();
  private final ExecutorService dnsExecutor =
      Executors.newCachedThreadPool(daemonThreads("quorate-client-dns"));
  private final ExecutorService defaultCallbacks =
      Executors.newSingleThreadExecutor(daemonThreads("quorate-client-callbacks"));
  private final ExecutorService watchExecutor =
      Executors.newCachedThreadPool(daemonThreads("quorate-client-watch"));
  private final Executor callbacks;

  /**
   * Creates the client's threads. If {@code callbacks} is null, application callbacks run on a
   * dedicated thread.
   */
  ClientEventLoop(@Nullable Executor callbacks) {
    this.callbacks = callbacks == null ? defaultCallbacks : callbacks;
  }

  /**
   * Creates the event loop group. This method uses an API that is deprecated in Netty 4.2, because
   * the client must also run on Netty 4.1, which the gRPC version in Spring Boot 4.1.0 still uses.
   */
  @SuppressWarnings("deprecation")
  private static EventLoopGroup group(ThreadFactory threads) {
    return new NioEventLoopGroup(1, threads);
  }

  private static ThreadFactory daemonThreads(String name) {
    return task -> {
      var thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  EventLoopGroup group() {
    return loop;
  }

  Executor dnsExecutor() {
    return dnsExecutor;
  }

  /** Returns the default executor of watch listeners, on which a slow one delays nothing else. */
  Executor watchExecutor() {
    return watchExecutor;
  }

  /**
   * Runs a task that completes an application's future on the callback executor. If the executor
   * rejects the task, it runs on the current thread so that the future always completes.
   */
  void runCallback(Runnable task) {
    try {
      callbacks.execute(task);
    } catch (Throwable e) {
      task.run();
    }
  }

  boolean inEventLoop() {
    return loop.inEventLoop();
  }

  /** Runs the task immediately if called on the event loop, and queues it otherwise. */
  void run(Runnable task) {
    if (inEventLoop()) {
      task.run();
    } else {
      tryExecute(task);
    }
  }

  /** Queues the task on the event loop. Returns false if the event loop has shut down. */
  boolean tryExecute(Runnable task) {
    try {
      loop.execute(() -> runGuarded(task));
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /** Runs the task after a delay. Must be called on the event loop. */
  Future<?> schedule(Runnable task, long nanos) {
    return loop.schedule(() -> runGuarded(task), Math.max(0, nanos), TimeUnit.NANOSECONDS);
  }

  /**
   * Runs a task and logs any exception, so that one failing task does not affect other tasks. Any
   * client call that the failed task should have completed will time out instead.
   */
  private static void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | AssertionError e) {
      log.error("internal error in the client; please report this bug", e);
    }
  }

  /**
   * Stops the threads once {@code canStop} returns true, or after one second. Queued callbacks
   * still run. The delay is needed because aborting a connection attempt is asynchronous and still
   * uses the event loop and the DNS executor. Must be called on the event loop.
   */
  void close(BooleanSupplier canStop) {
    close(canStop, System.nanoTime() + TimeUnit.SECONDS.toNanos(1));
  }

  private void close(BooleanSupplier canStop, long deadline) {
    if (!canStop.getAsBoolean() && System.nanoTime() - deadline < 0) {
      var unused = schedule(() -> close(canStop, deadline), TimeUnit.MILLISECONDS.toNanos(5));
      return;
    }
    dnsExecutor.shutdown();
    var unused = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    defaultCallbacks.shutdown();
    watchExecutor.shutdown();
  }
}
