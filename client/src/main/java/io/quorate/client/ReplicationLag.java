package io.quorate.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Measures how far a node is behind the primary. A component is empty while its value is unknown,
 * for example before the node has reported its progress. Immutable.
 *
 * @param entries the number of committed log entries that the node has not applied
 * @param operations the number of operations in those entries
 * @param bytes the size of those entries, in bytes
 * @param time the age of the oldest of those entries
 */
public record ReplicationLag(
    OptionalLong entries, OptionalLong operations, OptionalLong bytes, Optional<Duration> time) {
  /** The lag of a node that has applied every committed entry. */
  public static final ReplicationLag ZERO =
      new ReplicationLag(
          OptionalLong.of(0), OptionalLong.of(0), OptionalLong.of(0), Optional.of(Duration.ZERO));

  @Override
  public String toString() {
    return "%s operations, %s bytes, %s ms"
        .formatted(
            text(operations),
            text(bytes),
            time.map(age -> Long.toString(age.toMillis())).orElse("unknown"));
  }

  private static String text(OptionalLong value) {
    return value.isPresent() ? Long.toString(value.getAsLong()) : "unknown";
  }
}
