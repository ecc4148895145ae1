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
  private boolean isFollower = true;
  private final List<Long> pauses = new ArrayList<>();
  private final ApplyScheduler scheduler =
      new ApplyScheduler(
          () -> committed,
          () -> isFollower,
          nanos -> {
            pauses.add(nanos);
            now += nanos;
          },
          () -> now);

  @Test
  void appliesInfrequentEntriesImmediately() {
    for (committed = 1; committed < 5; committed++) {
      scheduler.await(committed);
      now += INTERVAL;
    }
    assertEquals(List.of(), pauses);
  }

  @Test
  void batchesFrequentEntries() {
    committed = 3;
    scheduler.await(1);
    now += MS;
    scheduler.await(2);
    scheduler.await(3);
    assertEquals(List.of(), pauses);
    committed = 4;
    scheduler.await(4);
    assertEquals(List.of(INTERVAL - MS), pauses);
  }

  /** A follower with many log entries left to apply must not pause between batches. */
  @Test
  void startsTheNextBatchImmediatelyAfterALongOne() {
    committed = 1000;
    scheduler.await(1);
    now += 2 * INTERVAL;
    committed = 2000;
    scheduler.await(1001);
    assertEquals(List.of(), pauses);
  }

  @Test
  void aLeaderAppliesImmediately() {
    isFollower = false;
    for (committed = 1; committed < 5; committed++) {
      scheduler.await(committed);
    }
    assertEquals(List.of(), pauses);
  }
}
