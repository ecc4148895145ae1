package io.quorate.server.cluster.election;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.concurrent.PauseMonitor;
import io.quorate.server.concurrent.PauseMonitor.ProcessPause;
import io.quorate.server.concurrent.TimeInterval;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StallDiagnosisTest {
  private static final long MS = 1_000_000;
  private static final Duration THRESHOLD = Duration.ofMillis(100);

  private long gcMillis;
  private final List<ProcessPause> reported = new ArrayList<>();
  private final PauseMonitor pauses = new PauseMonitor(THRESHOLD, reported::add, 0, () -> gcMillis);
  private @Nullable TimeInterval diskFault;
  private final StallDiagnosis diagnosis = new StallDiagnosis(pauses, () -> diskFault);

  private Optional<Stall> between(long fromMs, long untilMs, long noQuorumSinceMs) {
    return diagnosis.between(
        fromMs * MS,
        untilMs * MS,
        noQuorumSinceMs == 0 ? null : new TimeInterval(noQuorumSinceMs * MS, untilMs * MS));
  }

  private void runUntil(long ms) {
    pauses.poll(ms * MS);
  }

  @Test
  void reportsNothingWithoutAStall() {
    runUntil(20);
    runUntil(110);
    assertEquals(Optional.empty(), between(0, 200, 0));
  }

  @Test
  void reportsALatePollAsAPauseInsteadOfLostConnectivity() {
    runUntil(20);
    runUntil(2020);
    Stall pause = new Stall("pause", "was paused for 2000 ms");
    assertEquals(Optional.of(pause), between(1900, 2100, 0));
    assertEquals(Optional.of(pause), between(1900, 2100, 30));
    assertEquals(Optional.empty(), between(2030, 2100, 0), "the pause ended before the interval");
  }

  @Test
  void anyThreadCanReportAPauseAndItIsReportedOnce() {
    pauses.catchUp(70 * MS);
    assertEquals(List.of(), reported);
    pauses.catchUp(450 * MS);
    runUntil(451);
    assertEquals(
        List.of(Duration.ofMillis(400)), reported.stream().map(ProcessPause::delay).toList());
  }

  @Test
  void attributesAPauseToGarbageCollection() {
    runUntil(20);
    gcMillis = 1500;
    runUntil(2020);
    assertEquals(
        Optional.of(
            new Stall("gc", "was paused for 2000 ms, including 1500 ms of garbage collection")),
        between(1900, 2100, 0));
  }

  @Test
  void reportsLostConnectivityDespiteAShortPause() {
    runUntil(20);
    runUntil(220);
    assertEquals(
        Optional.of(
            new Stall(
                "connection_lost",
                "kept running but had no contact with a majority of the voters for 4880 ms")),
        between(0, 5100, 100));
  }

  @Test
  void diskStallTakesPrecedenceOverLostConnectivity() {
    diskFault = new TimeInterval(1000 * MS, 2500 * MS);
    assertEquals(
        Optional.of(new Stall("disk_stall", "could not write to its disk for 1500 ms")),
        between(1400, 2500, 1100));
    diskFault = new TimeInterval(1000 * MS, 4000 * MS);
    assertEquals(
        Optional.of(new Stall("disk_stall", "could not write to its disk for 3000 ms")),
        between(1400, 4100, 1100));
    assertEquals(Optional.empty(), between(4050, 5000, 0));
  }
}
