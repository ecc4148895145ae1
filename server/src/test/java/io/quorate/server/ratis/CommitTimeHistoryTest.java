package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CommitTimeHistoryTest {
  private static final long MS = 1_000_000;
  private long commit = -1;
  private long nanos = 5_000 * MS;
  private final CommitTimeHistory times = new CommitTimeHistory(() -> commit, () -> nanos);

  private void pollAfter(long ms, long index) {
    nanos += ms * MS;
    commit = index;
    times.poll();
  }

  @Test
  void reportsTheTimeSinceTheNextEntryWasCommitted() {
    assertEquals(Optional.of(Duration.ZERO), times.sinceNextAfter(-1));
    pollAfter(0, 10);
    pollAfter(1_000, 20);
    pollAfter(500, 20);
    assertEquals(Optional.of(Duration.ZERO), times.sinceNextAfter(20));
    assertEquals(Optional.of(Duration.ofMillis(500)), times.sinceNextAfter(15));
    assertEquals(Optional.of(Duration.ofMillis(500)), times.sinceNextAfter(10));
    assertEquals(Optional.empty(), times.sinceNextAfter(5), "committed before the first sample");
    commit = 21;
    assertEquals(Optional.of(Duration.ZERO), times.sinceNextAfter(20), "committed just now");
  }

  @Test
  void recentTimesAreExactAndOldTimesApproximate() {
    for (int i = 0; i < 100_000; i++) {
      pollAfter(100, i);
    }
    assertEquals(1_000, times.sinceNextAfter(99_988).orElseThrow().toMillis());
    long approximateMs = times.sinceNextAfter(49_999).orElseThrow().toMillis();
    assertTrue(Math.abs(approximateMs - 5_000_000) <= 250_000, "found " + approximateMs);
  }
}
