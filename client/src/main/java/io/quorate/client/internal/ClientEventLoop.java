package io.quorate.client.internal;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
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
 * Provides a client's threads, all of which are daemon threads. A single event loop, which other
 * clients may share ({@link IoThread}), runs all calls, connections, timers and socket I/O. A
 * separate callback thread completes the application's futures, so that application code cannot
 * stall the event loop. DNS lookups and watch listeners also run on their own threads.
 */
final class ClientEventLoop {
  private static final Logger log = LoggerFactory.getLogger(ClientEventLoop.class);

  private static final int TIMEOUT_STEPS = 10;

  private final IoThread io = IoThread.acquire();
  private final EventLoop loop = io.loop;
  private final ExecutorService defaultCallbacks =
      Executors.newSingleThreadExecutor(daemonThreads("quorate-client-callbacks"));
  private final ExecutorService watchExecutor =
      Executors.newCachedThreadPool(daemonThreads("quorate-client-watch"));
  private final Executor callbacks;

  /** Whether this client has released the event loop. Written only on the loop. */
  private volatile boolean stopped;

  /**
   * Creates the client's threads. If {@code callbacks} is null, application callbacks run on a
   * dedicated thread.
   */
  ClientEventLoop(@Nullable Executor callbacks) {
    this.callbacks = callbacks == null ? defaultCallbacks : callbacks;
  }

  static ThreadFactory daemonThreads(String name) {
    return task -> {
      var thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  EventLoopGroup group() {
    return loop;
  }

  /** Returns the executor of DNS lookups, which rejects them once this client has stopped. */
  Executor dnsExecutor() {
    return task -> {
      if (stopped) {
        throw new RejectedExecutionException("the client is closed");
      }
      io.dnsExecutor.execute(task);
    };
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

  /** Queues the task on the event loop. Returns false if the client has stopped. */
  boolean tryExecute(Runnable task) {
    if (stopped) {
      return false;
    }
    try {
      loop.execute(() -> runGuarded(task));
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /**
   * Runs the task after a delay, unless the client has stopped. Must be called on the event loop.
   */
  Future<?> schedule(Runnable task, long nanos) {
    return loop.schedule(
        () -> {
          if (!stopped) {
            runGuarded(task);
          }
        },
        Math.max(0, nanos),
        TimeUnit.NANOSECONDS);
  }

  /**
   * Runs the task once a node has had the given time to respond. The time passes in steps, each of
   * which starts when the previous one has run, so the time by which the event loop is behind does
   * not count against the node. Must be called on the event loop.
   */
  void scheduleTimeout(Runnable task, long nanos) {
    scheduleSteps(task, nanos / TIMEOUT_STEPS, TIMEOUT_STEPS);
  }

  private void scheduleSteps(Runnable task, long stepNanos, int steps) {
    var unused =
        schedule(steps == 1 ? task : () -> scheduleSteps(task, stepNanos, steps - 1), stepNanos);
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
   * Releases the threads once {@code canStop} returns true, or after one second. Queued callbacks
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
    stopped = true;
    IoThread.release(io);
    defaultCallbacks.shutdown();
    watchExecutor.shutdown();
  }
}
