package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Describes one leader change, with its cause and its impact. Immutable.
 *
 * @param time the time of the change, by the new leader's wall clock
 * @param term the Raft term of the new leader
 * @param from the name of the previous leader; empty if there was none, or if it is unknown
 * @param to the name of the new leader
 * @param trigger the event that started the election, such as {@code "timeout"}, {@code "transfer"}
 *     or {@code "promotion"}; other values are possible, because the caller of a leadership
 *     transfer can supply a custom trigger
 * @param cause a human-readable description of the cause
 * @param kind the category of the cause, derived from measurements; empty if none was recorded
 * @param reported whether the previous leader has reported what it observed during the change, such
 *     as the number of writes with an unknown outcome
 * @param votes the number of voters known to have voted for the new leader, including itself; empty
 *     if unknown
 * @param timing the duration of each phase
 * @param inFlight the counts of log entries that were in flight during the change
 */
public record Election(
    Instant time,
    long term,
    Optional<String> from,
    String to,
    String trigger,
    String cause,
    Optional<Kind> kind,
    boolean reported,
    OptionalInt votes,
    Timing timing,
    InFlight inFlight) {
  /** The cause of a leader change, as diagnosed from the nodes' measurements. */
  public enum Kind {
    /** The previous leader's process exited. */
    PROCESS_EXIT,
    /** The other members could not reach the previous leader over the network. */
    CONNECTION_LOST,
    /** The previous leader's process was suspended. */
    PAUSE,
    /** The previous leader was paused by garbage collection. */
    GC,
    /** The previous leader's disk stalled. */
    DISK_STALL,
    /** An operator or a node requested the change. */
    REQUESTED,
    /** The cluster was bootstrapped and elected its first leader. */
    BOOTSTRAP,
    /** The previous leader or the whole cluster was restarted. */
    RESTARTED,
    /** The cause could not be determined, or this client does not recognize it. */
    UNKNOWN;

    /** {@return the label that the election history, the command line and JSON output use} */
    @Override
    public String toString() {
      return switch (this) {
        case REQUESTED -> "requested";
        case BOOTSTRAP -> "bootstrap";
        default -> name().toLowerCase(Locale.ROOT);
      };
    }
  }

  /**
   * Measures a leader change. A duration is empty if it was not measured. Immutable.
   *
   * @param detected the time from the start of the outage to the start of the election
   * @param elected the time from the start of the election until the new leader was elected
   * @param unavailable the time during which no write could be acknowledged
   */
  public record Timing(
      Optional<Duration> detected, Optional<Duration> elected, Optional<Duration> unavailable) {}

  /**
   * Counts the log entries that were in flight during a leader change. Immutable.
   *
   * @param inherited the number of entries from earlier terms that the new leader had to commit
   *     after its election; empty if they were not counted
   * @param unknownOutcome the number of entries for which the previous leader reported an unknown
   *     outcome to its callers; empty until the previous leader has sent this count
   */
  public record InFlight(OptionalLong inherited, OptionalLong unknownOutcome) {}
}
