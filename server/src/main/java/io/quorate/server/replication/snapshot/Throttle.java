package io.quorate.server.replication.snapshot;

import com.google.common.util.concurrent.RateLimiter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Limits the rate at which snapshots are sent and backups are created. Thread-safe. */
public final class Throttle {
  public static final Throttle NONE = new Throttle(null);

  private static final double PERMIT_BYTES = 1024;

  private final @Nullable RateLimiter limiter;

  private Throttle(@Nullable RateLimiter limiter) {
    this.limiter = limiter;
  }

  /**
   * Returns a limit that allows a burst of one second after a pause. A rate of 0 means no limit.
   */
  public static Throttle of(long bytesPerSecond) {
    return bytesPerSecond == 0
        ? NONE
        : new Throttle(RateLimiter.create(bytesPerSecond / PERMIT_BYTES));
  }

  /** Returns a limit like {@link #of}, under which a pause earns no credit. */
  static Throttle withoutBursts(long bytesPerSecond) {
    // A limiter with a warm-up period, however short, does not hand out stored permits for free.
    return bytesPerSecond == 0
        ? NONE
        : new Throttle(RateLimiter.create(bytesPerSecond / PERMIT_BYTES, Duration.ofMillis(1)));
  }

  /** Charges bytes against the limit. Blocks first if earlier calls have exceeded it. */
  public void acquire(long bytes) {
    if (limiter != null) {
      limiter.acquire(Math.max(1, (int) Math.ceil(bytes / PERMIT_BYTES)));
    }
  }
}
