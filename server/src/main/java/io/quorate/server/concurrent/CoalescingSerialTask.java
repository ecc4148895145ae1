package io.quorate.server.concurrent;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs a task whenever it is signaled, but never concurrently with itself. Each run sees everything
 * that happened before its signal. Signals that arrive during a run are coalesced into one
 * additional run. Thread-safe.
 */
public final class CoalescingSerialTask {
  private final AtomicInteger signals = new AtomicInteger();
  private final Executor executor;
  private final Runnable step;

  public CoalescingSerialTask(Executor executor, Runnable step) {
    this.executor = executor;
    this.step = step;
  }

  /**
   * Schedules the task to run on the executor. If the task is already scheduled or running, ensures
   * that it runs once more after this call.
   */
  public void signal() {
    if (signals.getAndIncrement() == 0) {
      executor.execute(this::run);
    }
  }

  /**
   * Runs the task on the calling thread. If the task is already scheduled or running, only ensures
   * that it runs once more after this call.
   */
  public void signalInline() {
    if (signals.getAndIncrement() == 0) {
      run();
    }
  }

  /**
   * Runs the task once, and resubmits it if it was signaled meanwhile. Resubmitting instead of
   * looping keeps a busy stream from monopolizing a shared thread.
   */
  private void run() {
    int seen = signals.get();
    step.run();
    if (!signals.compareAndSet(seen, 0)) {
      executor.execute(this::run);
    }
  }
}
