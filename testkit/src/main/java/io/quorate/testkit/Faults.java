package io.quorate.testkit;

import java.util.concurrent.Callable;

/**
 * Converts the checked exceptions of fault injection into unchecked ones, so that tests need not
 * declare them.
 */
final class Faults {
  private Faults() {}

  /** A fault injection step, such as signaling a process, that may throw a checked exception. */
  interface Action {
    void run() throws Exception;
  }

  static void run(Action action) {
    call(
        () -> {
          action.run();
          return true;
        });
  }

  static <T> T call(Callable<T> callable) {
    try {
      return callable.call();
    } catch (RuntimeException e) {
      throw e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    } catch (Exception e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }
}
