package io.quorate.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Makes Awaitility poll immediately and often at first, and wait long enough for a busy machine.
 * JUnit loads this class as a service.
 */
public final class AwaitilityDefaults implements LauncherSessionListener {
  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    Awaitility.setDefaultPollInterval(AwaitilityDefaults::nextInterval);
    Awaitility.setDefaultTimeout(Duration.ofSeconds(30));
  }

  /** Grows by 5% with each poll, because polls take CPU time from the nodes that they wait for. */
  private static Duration nextInterval(int polls, Duration previous) {
    long micros = previous.toNanos() / 1_000 * 105 / 100;
    return Duration.ofNanos(1_000L * Math.max(10_000, Math.min(micros, 100_000)));
  }
}
