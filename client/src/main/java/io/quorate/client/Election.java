package io.quorate.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Describes one leader change, with its cause and its impact. Immutable. */
public interface Election {
  /** Returns the time of the change, by the new leader's wall clock. */
  Instant time();

  /** Returns the Raft term of the new leader. */
  long term();

  /** Returns the name of the previous leader; empty if there was none, or if it is unknown. */
  Optional<String> from();

  /** Returns the name of the new leader. */
  String to();

  /**
   * Returns the event that started the election, such as {@code "timeout"}, {@code "transfer"} or
   * {@code "promotion"}; other values are possible, because the caller of a leadership transfer can
   * supply a custom trigger.
   */
  String trigger();

  /** Returns a human-readable description of the cause. */
  String cause();

  /** Returns the category of the cause, derived from measurements; empty if none was recorded. */
  Optional<Kind> kind();

  /**
   * Returns whether the previous leader has reported what it observed during the change, such as
   * the number of writes with an unknown outcome.
   */
  boolean reported();

  /** Returns the number of votes for the new leader, including its own; empty if unknown. */
  OptionalInt votes();

  /** Returns the duration of each phase. */
  Timing timing();

  /** Returns the counts of log entries that were in flight during the change. */
  InFlight inFlight();

  /** The cause of a leader change, as diagnosed from the nodes' measurements. */
  enum Kind {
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

  /** Measures a leader change. A duration is empty if it was not measured. Immutable. */
  interface Timing {
    /** Returns the time from the start of the outage to the start of the election. */
    Optional<Duration> detected();

    /** Returns the time from the start of the election until the new leader was elected. */
    Optional<Duration> elected();

    /** Returns the time during which no write could be acknowledged. */
    Optional<Duration> unavailable();
  }

  /** Counts the log entries that were in flight during a leader change. Immutable. */
  interface InFlight {
    /**
     * Returns the number of entries from earlier terms that the new leader had to commit after its
     * election; empty if they were not counted.
     */
    OptionalLong inherited();

    /**
     * Returns the number of entries for which the previous leader reported an unknown outcome to
     * its callers; empty until the previous leader has sent this count.
     */
    OptionalLong unknownOutcome();
  }
}
