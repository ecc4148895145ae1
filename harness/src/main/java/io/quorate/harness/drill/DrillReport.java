package io.quorate.harness.drill;

import io.quorate.client.Election;
import io.quorate.harness.text.DurationFormat;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The results of a drill (a fault-injection test), including whether it passed.
 *
 * @param elections the elections that the cluster recorded during the drill, newest first
 * @param replays the results of reapplying writes that a failover rolled back, which can happen
 *     with asynchronous replication
 * @param errors the problems that occurred while running the drill itself, such as a failed cleanup
 */
public record DrillReport(
    Drill drill,
    long seed,
    Duration maxGap,
    ClockReadingPair startTime,
    List<InjectedFault> faults,
    List<Long> undoneAtNanos,
    List<Election> elections,
    DrillMeasurements measurements,
    String probeKey,
    Path history,
    List<RollbackReplayResult> replays,
    List<String> errors) {
  public DrillReport {
    faults = List.copyOf(faults);
    undoneAtNanos = List.copyOf(undoneAtNanos);
    elections = List.copyOf(elections);
    replays = List.copyOf(replays);
    errors = List.copyOf(errors);
  }

  /**
   * Returns the leader election that caused the longest unavailability during the drill. The report
   * shows the timings of this election only.
   */
  Optional<Election> election() {
    return elections.stream()
        .max(
            Comparator.comparingLong(
                election -> election.timing().unavailable().map(Duration::toMillis).orElse(-1L)));
  }

  /**
   * Returns how many milliseconds the cluster took to detect the leader's failure. Returns empty if
   * there was no election or the new leader could not measure the time.
   */
  Optional<Long> detectedMs() {
    return election().flatMap(election -> election.timing().detected()).map(Duration::toMillis);
  }

  Optional<Long> electedMs() {
    return election().flatMap(election -> election.timing().elected()).map(Duration::toMillis);
  }

  Optional<Long> firstWriteMs() {
    return measurements.firstWrites().worstMs(faults);
  }

  /**
   * Returns the number of writes that were rolled back in a failover and that the former primaries
   * saved to files for later recovery.
   */
  private long savedRollbackWrites() {
    return replays.stream().mapToLong(replay -> replay.rollback().operations()).sum();
  }

  public boolean passed() {
    return reasons().isEmpty();
  }

  /** Returns the reasons why the drill failed, or an empty list if it passed. */
  public List<String> reasons() {
    var reasons = new ArrayList<>(errors);
    if (firstWriteMs().isEmpty()) reasons.add("no write was acknowledged after the fault");
    if (measurements.gaps().maxMs() > maxGap.toMillis()) {
      reasons.add(
          "the longest gap between acknowledged writes was %d ms, more than %s (--max-gap)"
              .formatted(measurements.gaps().maxMs(), DurationFormat.of(maxGap)));
    }
    if (measurements.audit().lost() > savedRollbackWrites()) {
      reasons.add(measurements.audit().lost() + " acknowledged writes were lost");
    }
    if (measurements.audit().duplicated() > 0) {
      reasons.add(measurements.audit().duplicated() + " writes were applied more than once");
    }
    if (savedRollbackWrites() > 0) {
      for (var violation : measurements.unexplainedViolations()) {
        reasons.add("the rolled-back writes do not explain: " + violation);
      }
    } else if (!measurements.linearizable()) {
      reasons.add("the history is not linearizable, or the check was inconclusive");
    }
    if (faults.stream().anyMatch(InjectedFault::newLeader) && elections.isEmpty()) {
      reasons.add("an election was expected, but the cluster did not record one");
    }
    return reasons;
  }
}
