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
 * <p>Each node has one instance, which is the uncaught exception handler of all its threads.
 * Threads created through {@link NodeThreads} inherit the handler of the creating thread, so
 * several nodes in one JVM fail independently. See docs/development/design/runtime.md.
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
   * A scope within which an {@link Error} on the current thread halts a particular node. Closing
   * the scope detaches the thread from that node.
   */
  public interface Scope extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Makes an {@link Error} on the calling thread halt this handler's node, until the returned scope
   * is closed. Threads that the calling thread creates within the scope inherit this handler.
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
   * Halts the node if the given failure is an {@link Error}. Use this method for failures that the
   * uncaught exception handler does not see, because they were caught or stored in a future.
   *
   * <p>A {@link StackOverflowError} does not halt the node. It fails only one operation, and a
   * client must not be able to stop a node by sending a deeply nested request.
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
    } finally {
      // Halt in a finally block, because logging can fail when the heap is exhausted.
      FatalErrorHandler owner = owner();
      if (!owner.closed) {
        owner.halt.accept("fatal error in thread " + thread.getName() + ": " + error);
      }
    }
  }

  /**
   * Returns the handler of the node that should halt after a fatal error. This is normally this
   * handler. If it belongs to no node, the calling thread's handler is tried next, and then the
   * JVM's default handler. A standalone server installs its node's handler as the JVM default.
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

  /** Marks the node as stopping, so that later fatal errors are logged but no longer halt it. */
  @Override
  public void close() {
    closed = true;
  }
}
