package io.quorate.bench.regions;

import io.quorate.chaos.fault.DelayedLink;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Runs a {@link DelayedLink} until the process is stopped. The arguments are the names of the two
 * network devices and the round-trip time in milliseconds.
 */
public final class RegionLink {
  private RegionLink() {}

  public static void main(String[] arguments) throws InterruptedException {
    var oneWay = Duration.ofMillis(Long.parseLong(arguments[2])).dividedBy(2);
    try (var _ =
        new DelayedLink(
            arguments[0], arguments[1], oneWay, Duration.ZERO, new SplittableRandom())) {
      Thread.sleep(Long.MAX_VALUE);
    }
  }
}
