package io.quorate.client.internal;

/** Runs cleanup that an interrupt must not prevent, and preserves the interrupt status. */
final class Uninterruptibly {
  private Uninterruptibly() {}

  /** A blocking call that can be repeated if it is interrupted. */
  interface Interruptible<T> {
    T call() throws InterruptedException;
  }

  static <T> T call(Interruptible<T> call) {
    var interrupted = Thread.interrupted();
    try {
      while (true) {
        try {
          return call.call();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
