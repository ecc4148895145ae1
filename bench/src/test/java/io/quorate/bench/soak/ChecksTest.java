package io.quorate.bench.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class ChecksTest {
  private final Checks checks = new Checks();

  @Test
  void aValueAtItsLimitPasses() {
    checks.atMost("pause", 10, 10);
    checks.atLeast("rate", 0.25, 0.25);
    assertEquals(List.of(), checks.failed());
  }

  @Test
  void oneBadValueAmongGoodOnesFails() {
    List.of(1.0, 10.1, 1.0).forEach(value -> checks.atMost("pause", value, 10));
    List.of(0.3, 0.24, 0.3).forEach(value -> checks.atLeast("rate", value, 0.25));
    List.of(1.0, Double.NaN, 1.0).forEach(value -> checks.atMost("growth", value, 1.3));
    assertEquals(List.of("growth", "pause", "rate"), checks.failed());
  }
}
