package io.quorate.server.cluster.election;

import io.quorate.server.concurrent.PauseMonitor;
import io.quorate.server.concurrent.PauseMonitor.ProcessPause;
import io.quorate.server.concurrent.TimeInterval;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines from local measurements why this node lost leadership.
 *
 * <p>The causes are checked in order: disk stall, process pause, then lost connectivity. A pause
 * looks like a network failure from the inside, so time spent paused does not count as lost
 * connectivity.
 */
public record StallDiagnosis(PauseMonitor pauses, Supplier<@Nullable TimeInterval> lastDiskFault) {
  /**
   * Returns the stall that affected this node between the two instants, or empty if none was
   * detected.
   *
   * @param noQuorum the time during which this node had no contact with a majority of the voters,
   *     or null if it has not lost contact
   */
  public Optional<Stall> between(long fromNanos, long untilNanos, @Nullable TimeInterval noQuorum) {
    TimeInterval stall = lastDiskFault.get();
    if (stall != null && stall.overlapNanos(fromNanos, untilNanos) > 0) {
      return Optional.of(
          new Stall(
              "disk_stall", "could not write to its disk for %d ms".formatted(ms(stall.nanos()))));
    }
    Optional<ProcessPause> pause =
        pauses.pauses().stream()
            .filter(candidate -> candidate.interval().overlapNanos(fromNanos, untilNanos) > 0)
            .max(Comparator.comparingLong(candidate -> candidate.interval().nanos()));
    long noQuorumNanos = noQuorum == null ? 0 : nanosRunning(noQuorum);
    if (pause.isPresent() && pause.get().interval().nanos() >= noQuorumNanos) {
      return Optional.of(of(pause.get()));
    }
    return noQuorumNanos == 0
        ? Optional.empty()
        : Optional.of(
            new Stall(
                "connection_lost",
                "kept running but had no contact with a majority of the voters for %d ms"
                    .formatted(ms(noQuorumNanos))));
  }

  /**
   * Returns the start of a pause that ended just before a contact with another node, or else the
   * time of that contact. A process that resumes first handles the messages that were sent long
   * ago.
   *
   * @param sinceNanos the time before which pauses are unrelated
   * @param timeout the length of the shortest pause that counts, and how long its effect lasts
   */
  public long beforePause(long sinceNanos, long contactNanos, Duration timeout) {
    return pauses.pauses().stream()
        .map(ProcessPause::interval)
        .filter(pause -> pause.nanos() >= timeout.toNanos() && pause.startNanos() - sinceNanos > 0)
        .filter(pause -> pause.overlapNanos(contactNanos - timeout.toNanos(), contactNanos) > 0)
        .mapToLong(TimeInterval::startNanos)
        .min()
        .orElse(contactNanos);
  }

  private long nanosRunning(TimeInterval period) {
    long paused =
        pauses.pauses().stream()
            .mapToLong(
                pause -> pause.interval().overlapNanos(period.startNanos(), period.endNanos()))
            .sum();
    return Math.max(0, period.nanos() - paused);
  }

  private static Stall of(ProcessPause pause) {
    long pausedMs = ms(pause.interval().nanos());
    return pause.isGarbageCollection()
        ? new Stall(
            "gc",
            "was paused for %d ms, including %d ms of garbage collection"
                .formatted(pausedMs, pause.gcMillis()))
        : new Stall("pause", "was paused for %d ms".formatted(pausedMs));
  }

  private static long ms(long nanos) {
    return nanos / 1_000_000;
  }
}
