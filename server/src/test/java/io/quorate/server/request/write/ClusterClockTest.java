package io.quorate.server.request.write;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterClockTest {
  private static final long START_MS = 1_800_000_000_000L;

  /** The simulated real time since the start of the test. */
  private long nowMs;

  private ClusterClock clock(long wallAheadMs) {
    return new ClusterClock(
        () -> TimeUnit.MILLISECONDS.toNanos(nowMs), () -> START_MS + nowMs + wallAheadMs);
  }

  @Test
  void aLeaseLastsItsTtlAfterAnIdleMinuteAndALeaderChange() {
    ClusterClock first = clock(0);
    first.startFrom(START_MS);
    long lastLogged = first.now();
    nowMs += 60_000;
    ClusterClock second = clock(0);
    second.startFrom(lastLogged);
    long granted = second.now();
    nowMs += 19_999;
    assertTrue(second.now() < granted + 20_000, "the lease expired early");
    nowMs += 1;
    assertEquals(granted + 20_000, second.now());
  }

  @Test
  void aLeaseNeverExpiresBeforeItsTtl() {
    long seed = TestSeed.value();
    Random random = new Random(seed);
    for (int run = 0; run < 200; run++) {
      nowMs = 0;
      List<ClusterClock> nodes = new ArrayList<>();
      for (int node = 0; node < 3; node++) {
        nodes.add(clock(random.nextLong(-172_800_000, 172_800_000)));
      }
      ClusterClock leader = nodes.getFirst();
      leader.startFrom(START_MS);
      long logged = START_MS;
      // Each element holds the real time and the cluster time of one log entry.
      List<long[]> entries = new ArrayList<>();
      for (int step = 0; step < 100; step++) {
        nowMs += random.nextBoolean() ? random.nextLong(100) : random.nextLong(120_000);
        if (random.nextInt(4) == 0) {
          leader = nodes.get(random.nextInt(nodes.size()));
          leader.startFrom(logged);
        }
        long time = leader.now();
        assertTrue(time >= logged, () -> "the clock went backward, seed " + seed);
        logged = time;
        for (long[] earlier : entries) {
          // Allow a difference of 1 ms, because both clocks are rounded down to milliseconds.
          assertTrue(
              time - earlier[1] <= nowMs - earlier[0] + 1,
              () -> "the clock ran too fast, seed " + seed);
        }
        entries.add(new long[] {nowMs, time});
      }
    }
  }
}
