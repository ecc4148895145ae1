package io.quorate.harness.drill;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.harness.drill.DrillMeasurements.RequestCounts;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that drill measurements are computed correctly from a recorded history. */
class DrillMeasurementsTest {
  @TempDir private Path directory;
  private final Histories history = new Histories();

  private DrillMeasurements measure(InjectedFault... faults) {
    return DrillMeasurements.of(
        history.writeTo(directory.resolve("h.jsonl")), Histories.PROBE, List.of(faults), Set.of());
  }

  private static InjectedFault leaderFaultAt(long ms) {
    return new InjectedFault("n1", true, true, ms * 1_000_000);
  }

  private static InjectedFault followerFaultAt(long ms) {
    return new InjectedFault("n2", false, false, ms * 1_000_000);
  }

  @Test
  void measuresGapsBetweenConsecutiveAcknowledgments() {
    history.ok(1, "n1", 0, 10).ok(2, "n1", 11, 20).ok(3, "n2", 21, 320).ok(4, "n2", 321, 330);
    var gaps = measure(leaderFaultAt(25)).gaps();
    assertEquals(
        List.of(300L, 10L), gaps.all().stream().map(gap -> NanosToMillis.of(gap.nanos())).toList());
    assertEquals(300, gaps.maxMs());
    assertEquals(10, gaps.p50Ms());
  }

  @Test
  void gapsBeforeTheFaultDoNotCount() {
    history.ok(1, "n1", 0, 10).ok(2, "n1", 11, 900).ok(3, "n1", 901, 910).ok(4, "n1", 911, 925);
    assertEquals(15, measure(followerFaultAt(915)).gaps().maxMs());
  }

  @Test
  void failedCallsExtendTheGap() {
    history
        .ok(1, "n1", 0, 10)
        .failed(Histories.PROBE, "x", 20, 200)
        .unknown(Histories.PROBE, "y", 210, 400)
        .ok(3, "n2", 410, 450);
    assertEquals(440, measure(leaderFaultAt(15)).gaps().maxMs());
  }

  @Test
  void anUnfinishedGapLastsUntilTheProbeStops() {
    history
        .ok(1, "n1", 0, 10)
        .unknown(Histories.PROBE, "x", 20, 500)
        .failed(Histories.PROBE, "y", 510, 700);
    var measurements = measure(leaderFaultAt(15));
    assertEquals(690, measurements.gaps().maxMs());
    assertEquals(List.of(Optional.empty()), measurements.firstWrites().all());
  }

  @Test
  void firstWriteAfterALeaderFaultComesFromTheNewLeader() {
    var fault = leaderFaultAt(100);
    history
        // The old leader acknowledges this write just before it dies, so the write does not
        // count.
        .ok(1, "n1", 50, 101)
        // This write starts before the fault, but it counts because the new leader acknowledges
        // it.
        .ok("d/r1", "a", 1, "n2", 90, 340)
        .ok(2, "n2", 110, 350);
    assertEquals(Optional.of(240L), measure(fault).firstWrites().worstMs(List.of(fault)));
  }

  @Test
  void firstWriteAfterAFollowerFaultIsInvokedAfterTheFault() {
    var fault = followerFaultAt(100);
    history.ok(1, "n1", 90, 105).ok(2, "n1", 106, 112);
    assertEquals(Optional.of(12L), measure(fault).firstWrites().worstMs(List.of(fault)));
  }

  @Test
  void reportsTheSlowestRecoveryOfSeveralFaults() {
    var faults = List.of(followerFaultAt(100), leaderFaultAt(200));
    history.ok(1, "n1", 101, 110).ok(2, "n3", 150, 270);
    assertEquals(
        Optional.of(70L), measure(faults.get(0), faults.get(1)).firstWrites().worstMs(faults));
  }

  @Test
  void callsAreCountedByTheirOutcome() {
    history.ok(1, "n1", 0, 10).failed("d/r1", "x", 20, 30).unknown("d/r1", "y", 31, 40);
    assertEquals(new RequestCounts(1, 1, 1, 1), measure(followerFaultAt(5)).requests());
  }

  @Test
  void aStaleReadIsNotLinearizable() {
    history.ok("d/r1", "a", 1, "n1", 0, 10).ok("d/r1", "b", 2, "n1", 11, 20);
    assertTrue(measure(followerFaultAt(5)).linearizable());
    history.read("d/r1", "a", 1, 30, 40);
    var measurements = measure(followerFaultAt(5));
    assertFalse(measurements.linearizable());
    assertTrue(
        measurements.violations().toString().contains("d/r1"), measurements.violations()::toString);
  }
}
