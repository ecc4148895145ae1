package io.quorate.server.concurrent;

import io.quorate.server.api.RequestException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An executor that runs each task on its own virtual thread, so tasks may block. Closing the
 * executor interrupts the running tasks. Tasks that are submitted afterward are rejected with
 * {@code UNAVAILABLE}, an error that can be returned to the peers that still send requests during
 * shutdown.
 */
public final class VirtualThreadExecutor implements Executor, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VirtualThreadExecutor.class);

  private final ExecutorService threads;

  /** Creates an executor whose thread names start with {@code name}. */
  public VirtualThreadExecutor(String name) {
    threads = Executors.newThreadPerTaskExecutor(NodeThreads.virtual().name(name, 0).factory());
  }

  @Override
  public void execute(Runnable task) {
    try {
      threads.execute(() -> run(task));
    } catch (RejectedExecutionException e) {
      throw RequestException.unavailable("this node is stopping");
    }
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (RequestException e) {
      // This is not a bug: close() has interrupted the task, or the node's state has become
      // unavailable, for example because the node has halted.
      if (!threads.isShutdown()) {
        LOG.warn("task {} stopped early: {}", Thread.currentThread().getName(), e.getMessage());
      }
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
