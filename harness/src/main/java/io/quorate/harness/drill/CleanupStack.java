package io.quorate.harness.drill;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Tracks the cleanup actions of a drill and runs them in reverse order of registration. Each action
 * runs once, on either the drill thread or the JVM shutdown hook. Fault injection and cleanup are
 * mutually exclusive, so no fault can be injected after the final cleanup. Thread-safe.
 */
final class CleanupStack {
  /** An action that may throw an exception. */
  @FunctionalInterface
  interface Step {
    void run() throws Exception;
  }

  /** Signals that the drill was interrupted and must not inject any more faults. */
  static final class DrillInterruptedException extends Exception {
    private static final long serialVersionUID = 1;

    DrillInterruptedException() {
      super("the drill was interrupted");
    }
  }

  /**
   * A registered cleanup action. The description is a verb phrase such as "stop the workload". If
   * the action fails, the error message is "could not" followed by the description.
   */
  record Entry(String description, Step step) {}

  private final Deque<Entry> pending = new ArrayDeque<>();
  private boolean closed;

  /** Registers a cleanup action. Call this before making the change that the action reverts. */
  synchronized Entry push(String description, Step step) throws DrillInterruptedException {
    if (closed) throw new DrillInterruptedException();
    var entry = new Entry(description, step);
    pending.push(entry);
    return entry;
  }

  /**
   * Runs a step that changes the cluster, such as injecting a fault. The step is not run if the
   * drill's final cleanup has already started, because nothing would revert the change.
   */
  synchronized void runIfOpen(Step step) throws Exception {
    if (closed) throw new DrillInterruptedException();
    step.run();
  }

  /** Runs one cleanup action now if it is still pending. An action that fails remains pending. */
  synchronized void run(Entry entry) throws Exception {
    if (!pending.contains(entry)) return;
    entry.step().run();
    pending.remove(entry);
  }

  /**
   * Runs all pending cleanup actions, continuing after failures, and returns an error message for
   * each action that failed.
   */
  synchronized List<String> runAll() {
    closed = true;
    var failures = new ArrayList<String>();
    while (!pending.isEmpty()) {
      var entry = pending.pop();
      try {
        entry.step().run();
      } catch (Exception e) {
        if (e instanceof InterruptedException) Thread.currentThread().interrupt();
        failures.add("could not " + entry.description() + ": " + e.getMessage());
      }
    }
    return failures;
  }
}
