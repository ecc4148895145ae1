package io.quorate.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RoundTripEstimatorTest {
  private final RoundTripEstimator trips = new RoundTripEstimator();

  private void measure(int times, long nanos) {
    for (int i = 0; i < times; i++) {
      trips.measured(nanos);
    }
  }

  @Test
  void theShortestOfTheLastMinuteCounts() {
    measure(9, 300);
    assertEquals(Optional.empty(), trips.shortest(), "too few to tell");
    measure(51, 900);
    assertEquals(Optional.of(Duration.ofNanos(300)), trips.shortest());
    measure(9, 800);
    assertEquals(Optional.of(Duration.ofNanos(800)), trips.shortest());
  }
}
