package io.quorate.client;

import java.util.OptionalLong;

/**
 * Measures how far a node is behind the primary. A component is empty while its value is unknown,
 * for example before the node has reported its progress. Immutable.
 *
 * @param operations the number of committed operations that the node has not applied
 * @param bytes the size of the log entries that the node has not applied
 * @param timeMs the age of the oldest committed operation that the node has not applied, in
 *     milliseconds
 */
public record ReplicationLag(OptionalLong operations, OptionalLong bytes, OptionalLong timeMs) {
  /**
   * Creates a lag from the given values, where a negative value means unknown.
   *
   * @param operations the number of committed operations that the node has not applied
   * @param bytes the size of the log entries that the node has not applied
   * @param timeMs the age of the oldest such operation, in milliseconds
   * @return the lag
   */
  public static ReplicationLag of(long operations, long bytes, long timeMs) {
    return new ReplicationLag(known(operations), known(bytes), known(timeMs));
  }

  private static OptionalLong known(long value) {
    return value < 0 ? OptionalLong.empty() : OptionalLong.of(value);
  }

  @Override
  public String toString() {
    return "%s operations, %s bytes, %s ms".formatted(text(operations), text(bytes), text(timeMs));
  }

  private static String text(OptionalLong value) {
    return value.isPresent() ? Long.toString(value.getAsLong()) : "unknown";
  }
}
