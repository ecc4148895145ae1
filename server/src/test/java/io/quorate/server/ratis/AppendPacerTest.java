package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AppendPacerTest {
  private long nanos;

  @ParameterizedTest
  @CsvSource({
    "a follower that keeps up, false, 300, true, 0, 0",
    "a committed entry, true, 300, true, 20, 30",
    "a committed entry after the interval, true, 300, true, 50, 0",
    "an entry that may need the follower, true, 300, false, 4, 6",
    "an infrequent write that may need the follower, true, 300, false, 10, 0",
    "a large backlog in the log, true, 1000000, true, 0, 0"
  })
  void delaysOnlySmallAppendsToABackloggedFollower(
      String name, boolean backlogged, int bytes, boolean committed, long afterMs, long waitMs) {
    var pacer = new AppendPacer(() -> backlogged, () -> nanos);
    assertEquals(0, pacer.remainingMs(() -> committed));
    pacer.onSent(bytes);
    nanos += afterMs * 1_000_000;
    assertEquals(waitMs, pacer.remainingMs(() -> committed));
  }
}
