package io.quorate.server.transport.grpc;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs one step again and again for as long as it is signalled, never twice at the same time. The
 * step sees everything that happened before the signal; signals that arrive while it runs are
 * merged into one more run.
 */
final class SerialTask {
  private final AtomicInteger signals = new AtomicInteger();
  private final Executor executor;
  private final Runnable step;

  SerialTask(Executor executor, Runnable step) {
    this.executor = executor;
    this.step = step;
  }

  /** Runs the step on the executor, unless it is running or about to. */
  void signal() {
    if (signals.getAndIncrement() == 0) {
      executor.execute(this::run);
    }
  }

  /** Runs the step on this thread, unless it is running or about to. */
  void signalHere() {
    if (signals.getAndIncrement() == 0) {
      run();
    }
  }

  /** Once: a busy stream does not keep a thread that has others to serve. */
  private void run() {
    int seen = signals.get();
    step.run();
    if (!signals.compareAndSet(seen, 0)) {
      executor.execute(this::run);
    }
  }
}
