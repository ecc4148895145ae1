package io.quorate.server.security;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * Logs warnings that a remote party can trigger at will. In each minute, it logs one message per
 * host and reason, and at most {@link #MAX_MESSAGES} in total. Thread-safe.
 */
final class RateLimitedLog {
  static final int MAX_MESSAGES = 20;
  private static final long INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MAX_REASON_LENGTH = 600;

  private final Consumer<String> output;
  private final LongSupplier nanoTime;

  @GuardedBy("this")
  private final Set<String> logged = new HashSet<>();

  @GuardedBy("this")
  private long intervalStart;

  @GuardedBy("this")
  private long suppressed;

  RateLimitedLog(Consumer<String> output, LongSupplier nanoTime) {
    this.output = output;
    this.nanoTime = nanoTime;
    this.intervalStart = nanoTime.getAsLong();
  }

  static RateLimitedLog of(Logger log) {
    return new RateLimitedLog(log::warn, System::nanoTime);
  }

  /**
   * Logs {@code event address: reason}, unless the limit is reached.
   *
   * @param address the remote party's host:port
   * @param reason the cause, which may quote text that the remote party chose
   */
  synchronized void warn(String event, String address, String reason) {
    long now = nanoTime.getAsLong();
    if (now - intervalStart >= INTERVAL_NANOS) {
      intervalStart = now;
      logged.clear();
    }
    String text =
        CharMatcher.javaIsoControl()
            .replaceFrom(Ascii.truncate(reason, MAX_REASON_LENGTH, "..."), ' ');
    String host = address.substring(0, address.lastIndexOf(':') + 1);
    if (logged.size() >= MAX_MESSAGES || !logged.add(event + host + text)) {
      suppressed++;
      return;
    }
    String omitted = suppressed == 0 ? "" : " (" + suppressed + " earlier messages suppressed)";
    suppressed = 0;
    output.accept(event + " " + address + ": " + text + omitted);
  }
}
