package io.quorate.server.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RoundTripEstimatorTest {
  private final RoundTripEstimator estimator = new RoundTripEstimator();

  private void measure(int times, long nanos) {
    for (int i = 0; i < times; i++) {
      estimator.addSample(nanos);
    }
  }

  @Test
  void reportsTheMinimumOfTheLast60Samples() {
    measure(9, 300);
    assertEquals(Optional.empty(), estimator.shortest(), "too few samples for an estimate");
    measure(51, 900);
    assertEquals(Optional.of(Duration.ofNanos(300)), estimator.shortest());
    measure(9, 800);
    assertEquals(Optional.of(Duration.ofNanos(800)), estimator.shortest());
  }
}
