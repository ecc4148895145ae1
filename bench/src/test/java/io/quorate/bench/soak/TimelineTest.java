package io.quorate.bench.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TimelineTest {
  @Test
  void comparesTheLastQuarterWithTheSecond() {
    var timeline = new Timeline();
    for (var minute = 1; minute <= 60; minute++) {
      timeline.add(Map.of("minute", (double) minute));
    }
    // The medians of 16 to 30, and of 46 to 60.
    assertEquals(List.of(new Timeline.Growth("minute", 23, 53)), timeline.growth());
  }

  @Test
  void allowsGrowthOfThirtyPercentAndAnyGrowthOfPercentiles() {
    var timeline = new Timeline();
    for (var minute = 1; minute <= 3; minute++) {
      timeline.add(Map.of("threads", 100.0, "median of put", 100.0, "p99 of put", 100.0));
    }
    timeline.add(Map.of("threads", 130.0, "median of put", 131.0, "p99 of put", 200.0));
    var checks = new Checks();
    timeline.check(checks);
    assertEquals(List.of("growth of median of put"), checks.failed());
  }
}
