package io.quorate.server.concurrent;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Halts a node when one of its threads throws an {@link Error}. Thread-safe.
 *
 * <p>Each node has one handler, and a thread belongs to the node whose handler is its uncaught
 * exception handler. {@link NodeThreads} passes the handler from the creating thread to the new
 * one, so several nodes in one JVM fail independently. See design record 039.
 */
public final class FatalErrorHandler implements Thread.UncaughtExceptionHandler, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FatalErrorHandler.class);

  /**
   * The placeholder handler for threads that belong to no node, such as event loops shared between
   * nodes.
   */
  private static final FatalErrorHandler UNOWNED = new FatalErrorHandler(_ -> {});

  private final Consumer<String> halt;
  private volatile boolean closed;

  /**
   * Creates the handler of one node.
   *
   * @param halt called with the reason on the failing thread, once for each error; must not block
   */
  public FatalErrorHandler(Consumer<String> halt) {
    this.halt = halt;
  }

  /**
   * Returns the handler of the node that owns the calling thread, or a placeholder if no node does.
   */
  public static FatalErrorHandler current() {
    return Thread.currentThread().getUncaughtExceptionHandler() instanceof FatalErrorHandler owner
        ? owner
        : UNOWNED;
  }

  /**
   * A scope within which fatal errors on the current thread are attributed to one node. Closing it
   * ends the attribution.
   */
  public interface Scope extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Attributes fatal errors on the calling thread, and on the threads that it creates, to this node
   * until the returned scope is closed.
   */
  public Scope enter() {
    Thread thread = Thread.currentThread();
    Thread.UncaughtExceptionHandler previous = thread.getUncaughtExceptionHandler();
    thread.setUncaughtExceptionHandler(this);
    return () -> thread.setUncaughtExceptionHandler(previous);
  }

  /** Halts the node if {@code failure} is an {@link Error}, and otherwise logs it. */
  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    Error error = errorIn(failure);
    if (error != null) {
      fatal(thread, error);
    } else if (closed) {
      LOG.debug("uncaught exception in thread {} during shutdown", thread.getName(), failure);
    } else if (thread.getUncaughtExceptionHandler() instanceof FatalErrorHandler) {
      LOG.error("uncaught exception in thread {}", thread.getName(), failure);
    } else {
      LOG.warn("uncaught exception in library thread {}", thread.getName(), failure);
    }
  }

  /**
   * Halts the node if the given failure, which was caught or which completed a future, is an {@link
   * Error}.
   *
   * <p>A {@link StackOverflowError} is exempt. It fails only one operation, whose caller is
   * notified, and a deeply nested request must not be able to stop a node.
   */
  public void check(@Nullable Throwable failure) {
    Error error = errorIn(failure);
    if (error != null && !(error instanceof StackOverflowError)) {
      fatal(Thread.currentThread(), error);
    }
  }

  private void fatal(Thread thread, Error error) {
    try {
      LOG.error("fatal error in thread {}", thread.getName(), error);
    } finally { // logging can fail when the heap is exhausted
      FatalErrorHandler owner = owner();
      if (!owner.closed) {
        owner.halt.accept("fatal error in thread " + thread.getName() + ": " + error);
      }
    }
  }

  /**
   * Returns the handler of the node that should halt. If this handler belongs to no node, the
   * method falls back to the calling thread's handler and then to the JVM's default handler, which
   * a standalone server sets to that of its only node.
   */
  @SuppressWarnings("ReferenceEquality")
  private FatalErrorHandler owner() {
    FatalErrorHandler owner = this == UNOWNED ? current() : this;
    return owner == UNOWNED
            && Thread.getDefaultUncaughtExceptionHandler() instanceof FatalErrorHandler standalone
        ? standalone
        : owner;
  }

  private static @Nullable Error errorIn(@Nullable Throwable failure) {
    return switch (failure) {
      case Error error -> error;
      case CompletionException wrapper -> errorIn(wrapper.getCause());
      case ExecutionException wrapper -> errorIn(wrapper.getCause());
      case null, default -> null;
    };
  }

  /** Marks the node as stopping. Later errors are only logged. */
  @Override
  public void close() {
    closed = true;
  }
}
