package io.quorate.server.concurrent;

import io.quorate.server.api.RequestException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;

/**
 * An executor that runs each task on its own virtual thread, so tasks may block. Closing the
 * executor interrupts the running tasks. Tasks that are submitted afterward are rejected with
 * {@code UNAVAILABLE}, an error that can be returned to the peers that still send requests during
 * shutdown.
 */
public final class VirtualThreadExecutor implements Executor, AutoCloseable {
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
      // This is how a task reports that close() has interrupted its wait, which is not an error.
      if (!threads.isShutdown()) {
        throw e;
      }
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
