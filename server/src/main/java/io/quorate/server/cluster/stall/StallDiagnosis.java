package io.quorate.server.cluster.stall;

import io.quorate.server.cluster.stall.PauseMonitor.ProcessPause;
import java.util.Comparator;
import java.util.Optional;

/**
 * Determines from local measurements why this node lost leadership.
 *
 * <p>The causes are checked in order: disk stall, process pause, then lost connectivity. A node
 * with a stalled disk deliberately stops sending heartbeats, and a pause looks like a network
 * failure from the inside, so time spent paused does not count as lost connectivity.
 */
public record StallDiagnosis(PauseMonitor pauses, DiskStallHistory stalls) {
  /**
   * Returns the stall that affected this node between the two instants, or empty if none was
   * detected.
   *
   * @param noQuorumSinceNanos the time at which this node lost contact with a majority of the
   *     voters, or 0 if it has not lost contact
   */
  public Optional<Stall> between(long fromNanos, long untilNanos, long noQuorumSinceNanos) {
    TimeInterval stall = stalls.between(fromNanos, untilNanos);
    if (stall != null) {
      return Optional.of(
          new Stall(
              "disk_stall", "could not write to its disk for %d ms".formatted(ms(stall.nanos()))));
    }
    Optional<ProcessPause> pause =
        pauses.pauses().stream()
            .filter(candidate -> candidate.interval().overlapNanos(fromNanos, untilNanos) > 0)
            .max(Comparator.comparingLong(candidate -> candidate.interval().nanos()));
    long noQuorumNanos =
        noQuorumSinceNanos == 0 ? 0 : nanosWithoutQuorum(noQuorumSinceNanos, untilNanos);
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

  private long nanosWithoutQuorum(long sinceNanos, long untilNanos) {
    long paused =
        pauses.pauses().stream()
            .mapToLong(candidate -> candidate.interval().overlapNanos(sinceNanos, untilNanos))
            .sum();
    return Math.max(0, untilNanos - sinceNanos - paused);
  }

  private static Stall of(ProcessPause pause) {
    long pausedMs = ms(pause.interval().nanos());
    return pause.gcMillis() * 2 > pausedMs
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
