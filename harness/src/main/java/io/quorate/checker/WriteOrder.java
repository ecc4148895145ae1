package io.quorate.checker;

import io.quorate.checker.history.Operation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a read of one key definitely returned an older value than another operation
 * wrote or read. If both operations have versions, the versions are compared. Otherwise, the
 * comparison uses the times of the writes that may have produced the value.
 *
 * <p>There are no false positives. Without versions there can be false negatives, because a value
 * that was written twice is attributed to the later write.
 */
final class WriteOrder {
  private static final Object ABSENT = new Object();

  /** The interval from the first invocation to the last completion of the writes of one value. */
  private static final class Span {
    long lastReturn = Long.MIN_VALUE;
    long firstInvoke = Long.MAX_VALUE;
  }

  private static final Span NO_WRITES = new Span();

  private final Map<Object, Span> spans = new HashMap<>();

  /** Indexes the writes among all operations on one key. */
  WriteOrder(List<Operation> operations) {
    for (var operation : operations) {
      if (operation.mutates()) {
        var span = spans.computeIfAbsent(value(operation.written()), absent -> new Span());
        span.lastReturn = Math.max(span.lastReturn, operation.returnedAt());
        span.firstInvoke = Math.min(span.firstInvoke, operation.invokedAt());
      }
    }
  }

  private static Object value(@Nullable Object value) {
    return value == null ? ABSENT : value;
  }

  private Span span(@Nullable Object value) {
    return spans.getOrDefault(value(value), NO_WRITES);
  }

  /**
   * Returns whether the value that {@code read} returned had definitely been overwritten by the
   * time {@code write} was acknowledged.
   */
  boolean isOlder(Operation read, Operation write) {
    var seen = read.version();
    var written = write.version();
    if (seen != null && written != null && read.result() != null && write.written() != null) {
      return seen.compareTo(written) < 0;
    }
    return span(read.result()).lastReturn < write.invokedAt();
  }

  /**
   * Returns whether the value that {@code read} returned is definitely older than the one that
   * {@code other} returned. Returns false if {@code other} found the key absent, because that may
   * have been the initial state.
   */
  boolean isOlderThanRead(Operation read, Operation other) {
    if (other.result() == null) {
      return false;
    }
    var seen = read.version();
    var before = other.version();
    if (seen != null && before != null && read.result() != null) {
      return seen.compareTo(before) < 0;
    }
    var writers = span(other.result());
    return writers != NO_WRITES && span(read.result()).lastReturn < writers.firstInvoke;
  }

  /**
   * Returns the newer of two operations: the one with the higher version, or the one invoked later
   * if either has no version.
   */
  static Operation newer(@Nullable Operation one, Operation other) {
    if (one == null) {
      return other;
    }
    var version = one.version();
    var otherVersion = other.version();
    if (version != null && otherVersion != null) {
      return version.compareTo(otherVersion) < 0 ? other : one;
    }
    return one.invokedAt() < other.invokedAt() ? other : one;
  }
}
