package io.quorate.harness.drill;

import io.quorate.client.Election;
import io.quorate.client.Rollback;
import io.quorate.harness.text.DurationFormat;
import io.quorate.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The results of a drill, including whether it passed.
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

  /**
   * A pair of simultaneous readings of the monotonic clock and the wall clock. The pair is used to
   * convert between the monotonic timestamps of recorded operations and wall-clock times.
   */
  record ClockReadingPair(long nanos, Instant wall) {
    static ClockReadingPair now() {
      return new ClockReadingPair(System.nanoTime(), Instant.now());
    }

    Instant wall(long otherNanos) {
      return wall.plusNanos(otherNanos - nanos);
    }

    long nanos(Instant otherWall) {
      return nanos + java.time.Duration.between(wall, otherWall).toNanos();
    }
  }

  /**
   * The result of reapplying the writes that a failover rolled back.
   *
   * @param skipped the number of keys and documents that were not restored, for example because
   *     they have been overwritten since
   */
  record RollbackReplayResult(Rollback rollback, int skipped) {
    /**
     * Returns the rolled-back writes that the former primary saved to its rollback file. Returns an
     * empty list if that file is on another machine.
     */
    List<WriteAudit.Put> puts() throws IOException {
      var file = Path.of(rollback.file());
      var puts = new ArrayList<WriteAudit.Put>();
      for (var line : Files.isReadable(file) ? Files.readAllLines(file) : List.<String>of()) {
        if (Json.parse(line) instanceof Map<?, ?> write && write.get("value") != null) {
          puts.add(new WriteAudit.Put(write.get("key"), write.get("value")));
        }
      }
      return puts;
    }
  }
}
