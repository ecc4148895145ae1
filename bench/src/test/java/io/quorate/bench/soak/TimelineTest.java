package io.quorate.bench.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TimelineTest {
  @Test
  void comparesTheLastQuarterWithTheSecondExceptTheMinuteAfterEachKill() {
    var timeline = new Timeline();
    for (var minute = 1; minute <= 60; minute++) {
      timeline.add(Map.of("minute", (double) minute));
      if (minute % 10 == 0) timeline.addKill();
    }
    // The medians of 16 to 30 without 21, and of 46 to 60 without 51.
    assertEquals(List.of(new Timeline.Growth("minute", 23.5, 53.5)), timeline.growth());
  }

  @Test
  void allowsGrowthOfThirtyPercent() {
    assertTrue(new Timeline.Growth("threads", 100, 130).passed());
    assertFalse(new Timeline.Growth("threads", 100, 131).passed());
  }
}
