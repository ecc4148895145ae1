package io.quorate.bench.measurement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;

/** Tests when a warm-up ends. */
class WarmUpTest {
  @Test
  void lastsForTheMinimumTime() {
    assertEquals(0, intervals(0, _ -> 100));
    assertEquals(1, intervals(1, _ -> 100));
    assertEquals(9, intervals(90, _ -> 100));
  }

  @Test
  void continuesUntilTheRateStopsRising() {
    assertEquals(14, intervals(90, interval -> 100 * Math.min(interval, 7)));
  }

  @Test
  void endsAfterTwiceTheMinimumTime() {
    assertEquals(18, intervals(90, interval -> 100 * interval));
  }

  @Test
  void isExtendedByAtMostNinetySeconds() {
    assertEquals(39, intervals(300, interval -> 100 * interval));
  }

  private static int intervals(int minSeconds, IntToDoubleFunction rate) {
    var warmUp = new WarmUp(minSeconds);
    var count = 0;
    while (!warmUp.isDone()) warmUp.add(rate.applyAsDouble(++count));
    return count;
  }
}
