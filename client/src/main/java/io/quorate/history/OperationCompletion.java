package io.quorate.history;

import org.jspecify.annotations.Nullable;

/**
 * The metadata of an operation's response. A component is null if the response did not include it.
 * Immutable.
 *
 * @param version the version that was written or read. For a failed write, the version that was
 *     found instead of the expected one, with number 0 if the key was absent.
 * @param node the name of the node that responded
 * @param operation the permanent ID of the write, for correlating it with other logs
 * @param consistency the consistency level that a read claims: linearizable, lease, session,
 *     at-least, bounded or eventual; null means linearizable
 * @param stalenessMs the staleness bound that a read claims, in milliseconds
 * @param attempts the number of times that the request was sent; null if once or unknown
 * @param fence the fencing token with which a lease was granted or a write was made
 * @param until the time, in nanoseconds, until which the holder relies on a lease
 * @param index the log index of the state from which a scan page was read
 * @param scan the ID of the scan that a page belongs to
 */
public record OperationCompletion(
    @Nullable Version version,
    @Nullable String node,
    @Nullable String operation,
    @Nullable String consistency,
    @Nullable Long stalenessMs,
    @Nullable Long attempts,
    @Nullable Long fence,
    @Nullable Long until,
    @Nullable Long index,
    @Nullable String scan) {
  public static final OperationCompletion NONE =
      new OperationCompletion(null, null, null, null, null);

  /** Creates the response metadata for a read or write of a single key (a register). */
  public OperationCompletion(
      @Nullable Version version,
      @Nullable String node,
      @Nullable String operation,
      @Nullable String consistency,
      @Nullable Long stalenessMs) {
    this(version, node, operation, consistency, stalenessMs, null, null, null, null, null);
  }

  /**
   * Returns the completion of a lock acquisition, with the lock's fencing token and the time until
   * which the holder relies on the lock.
   */
  public static OperationCompletion granted(long fence, long until) {
    return new OperationCompletion(null, null, null, null, null, null, fence, until, null, null);
  }

  /** Returns the completion of a write that was accepted with the given fencing token. */
  public static OperationCompletion fenced(long fence, @Nullable Version version) {
    return new OperationCompletion(version, null, null, null, null, null, fence, null, null, null);
  }

  /**
   * Returns the completion of a write that was rejected because the key had the given version.
   * Version 0 means that the key was absent.
   */
  public static OperationCompletion rejected(Version found) {
    return new OperationCompletion(found, null, null, null, null);
  }

  /**
   * Returns the completion of a scan page that {@code node} read from its state at log index {@code
   * index}.
   */
  public static OperationCompletion page(String scan, long index, String node) {
    return new OperationCompletion(null, node, null, null, null, null, null, null, index, scan);
  }

  /**
   * Returns a copy that records how many times the request was sent. A count of 1 is omitted from
   * the history.
   */
  public OperationCompletion withAttempts(long count) {
    return count > 1
        ? new OperationCompletion(
            version, node, operation, consistency, stalenessMs, count, fence, until, index, scan)
        : this;
  }

  void appendTo(StringBuilder line) {
    if (version != null) {
      line.append(",\"version\":").append(version);
    }
    appendText(line, "node", node);
    appendText(line, "operation", operation);
    appendText(line, "consistency", consistency);
    appendNumber(line, "staleness_ms", stalenessMs);
    appendNumber(line, "attempts", attempts);
    appendNumber(line, "fence", fence);
    appendNumber(line, "until", until);
    appendNumber(line, "index", index);
    appendText(line, "scan", scan);
  }

  private static void appendText(StringBuilder line, String name, @Nullable String value) {
    if (value != null) {
      JsonWriter.quote(line.append(",\"").append(name).append("\":"), value);
    }
  }

  private static void appendNumber(StringBuilder line, String name, @Nullable Long value) {
    if (value != null) {
      line.append(",\"").append(name).append("\":").append(value);
    }
  }
}
