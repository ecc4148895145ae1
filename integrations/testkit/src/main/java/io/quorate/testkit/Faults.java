package io.quorate.testkit;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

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
    call(() -> {
      action.run();
      return true;
    });
  }

  /** Runs cleanup on a new thread, so that an interrupt of the test cannot leave a fault behind. */
  static void cleanUp(Action action) {
    try {
      CompletableFuture.runAsync(() -> run(action), Thread.ofPlatform()::start).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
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
