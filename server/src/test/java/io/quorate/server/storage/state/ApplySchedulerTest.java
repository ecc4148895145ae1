package io.quorate.server.storage.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ApplySchedulerTest {
  private static final long MS = 1_000_000;
  private static final long INTERVAL = ApplyScheduler.INTERVAL_NANOS;

  private long now = -3 * MS;
  private long committed;
  private boolean follows = true;
  private final List<Long> rests = new ArrayList<>();
  private final ApplyScheduler turns =
      new ApplyScheduler(
          () -> committed,
          () -> follows,
          nanos -> {
            rests.add(nanos);
            now += nanos;
          },
          () -> now);

  @Test
  void whatComesSeldomIsAppliedAsItComes() {
    for (committed = 1; committed < 5; committed++) {
      turns.await(committed);
      now += INTERVAL;
    }
    assertEquals(List.of(), rests);
  }

  @Test
  void whatComesOftenIsAppliedTogether() {
    committed = 3;
    turns.await(1);
    now += MS;
    turns.await(2);
    turns.await(3);
    assertEquals(List.of(), rests);
    committed = 4;
    turns.await(4);
    assertEquals(List.of(INTERVAL - MS), rests);
  }

  /** It has much to catch up with. */
  @Test
  void afterALongTurnTheNextBeginsAtOnce() {
    committed = 1000;
    turns.await(1);
    now += 2 * INTERVAL;
    committed = 2000;
    turns.await(1001);
    assertEquals(List.of(), rests);
  }

  @Test
  void aLeaderAppliesAtOnce() {
    follows = false;
    for (committed = 1; committed < 5; committed++) {
      turns.await(committed);
    }
    assertEquals(List.of(), rests);
  }
}
