package io.quorate.cli.lock;

import io.quorate.cli.ExitCode;
import java.util.concurrent.CompletableFuture;

/**
 * Turns SIGINT, SIGTERM and SIGHUP into an interrupt of the creating thread, and delays the exit of
 * the JVM until that thread has cleaned up and closed the guard.
 */
final class SignalGuard implements AutoCloseable {
  private final Thread owner = Thread.currentThread();
  private final Thread hook = new Thread(this::onSignal, "quorate-lock-shutdown");
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private volatile boolean succeeded;

  SignalGuard() {
    Runtime.getRuntime().addShutdownHook(hook);
  }

  /** Makes a signal end the process with exit code 0 instead of 128 plus its number. */
  void exitSuccessfully() {
    succeeded = true;
  }

  private void onSignal() {
    owner.interrupt();
    closed.join();
    if (succeeded) Runtime.getRuntime().halt(ExitCode.OK);
  }

  @Override
  public void close() {
    closed.complete(null);
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down, and exits when the hook returns.
    }
  }
}
