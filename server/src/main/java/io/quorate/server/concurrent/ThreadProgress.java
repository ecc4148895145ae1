package io.quorate.server.concurrent;

import org.jspecify.annotations.Nullable;

/** Shows a watchdog whether a thread gets through its work. Both methods take no lock. */
public interface ThreadProgress {
  /** Returns the thread, or null while it has no work. */
  @Nullable Thread thread();

  /** Returns a number that changes whenever the thread gets further. */
  long position();

  /** The progress of work that consists of steps. One thread at a time may record them. */
  final class Steps implements ThreadProgress {
    private volatile @Nullable Thread thread;
    private volatile long startNanos;

    /** Records that the calling thread starts a step, and has finished any earlier one. */
    public void begin() {
      startNanos = System.nanoTime();
      thread = Thread.currentThread();
    }

    public void end() {
      thread = null;
    }

    @Override
    public @Nullable Thread thread() {
      return thread;
    }

    @Override
    public long position() {
      return startNanos;
    }
  }
}
