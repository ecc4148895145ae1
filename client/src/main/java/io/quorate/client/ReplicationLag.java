package io.quorate.client;

import io.quorate.client.internal.AdminResults;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Measures how far a node is behind the primary. A component is empty while its value is unknown,
 * for example before the node has reported its progress. Immutable.
 */
public interface ReplicationLag {
  /** Returns the number of committed log entries that the node has not applied. */
  OptionalLong entries();

  /** Returns the number of operations in those entries. */
  OptionalLong operations();

  /** Returns the size of those entries, in bytes. */
  OptionalLong bytes();

  /** Returns the age of the oldest of those entries. */
  Optional<Duration> time();

  /** The lag of a node that has applied every committed entry. */
  ReplicationLag ZERO =
      new AdminResults.ReplicationLag(
          OptionalLong.of(0), OptionalLong.of(0), OptionalLong.of(0), Optional.of(Duration.ZERO));
}
