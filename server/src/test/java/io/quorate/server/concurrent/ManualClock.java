package io.quorate.server.concurrent;

import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** A replacement for {@link System#nanoTime} that moves only when a test advances it. */
public final class ManualClock implements LongSupplier {
  // Starts above 0, which some classes use for "no time".
  private final AtomicLong nanos = new AtomicLong(1);

  @Override
  public long getAsLong() {
    return nanos.get();
  }

  public void advance(Duration duration) {
    nanos.addAndGet(duration.toNanos());
  }

  /** Returns a deadline on this clock. */
  public Deadline after(Duration duration) {
    return Deadline.after(duration, this);
  }
}
