package io.quorate.chaos.load;

import io.quorate.chaos.TestLog;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;

/**
 * Records the outcome of each write to a unique key: acknowledged, definitely not applied, or
 * unknown. Values are derived from keys, so only the keys are stored. Thread-safe.
 */
public final class WriteOutcomeLedger {
  private static final int MAX_REPORTED_FAILURES = 5;

  private final UnaryOperator<String> valueOf;
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final Set<String> unknown = ConcurrentHashMap.newKeySet();
  private final Set<String> refused = ConcurrentHashMap.newKeySet();
  private final AtomicInteger failures = new AtomicInteger();

  WriteOutcomeLedger(UnaryOperator<String> valueOf) {
    this.valueOf = valueOf;
  }

  void acknowledged(String key) {
    acknowledged.add(key);
  }

  /** Records a failed write as rejected or unknown, according to the exception's outcome. */
  void failed(String key, QuorateException failure) {
    (failure.outcome() == Outcome.UNKNOWN ? unknown : refused).add(key);
    if (failures.incrementAndGet() <= MAX_REPORTED_FAILURES) {
      TestLog.line(
          "%s %s %s: %s %s",
          key,
          failure.code(),
          failure.outcome(),
          String.valueOf(failure.getMessage()),
          failure.attempts());
    }
  }

  public int acknowledgedCount() {
    return acknowledged.size();
  }

  public int unknownCount() {
    return unknown.size();
  }

  public int rejectedCount() {
    return refused.size();
  }

  /**
   * Starts an audit that compares the recorded write outcomes with the keys stored on {@code node}.
   */
  Audit audit(String node) {
    return new Audit(node);
  }

  /**
   * Checks a node's key-value pairs against the recorded write outcomes. Every acknowledged write
   * must be present, no rejected write may be present, and every value must have been written by a
   * client. Not thread-safe.
   */
  final class Audit implements BiConsumer<String, String> {
    private final String node;
    private final Set<String> missing = new HashSet<>(acknowledged);

    private Audit(String node) {
      this.node = node;
    }

    @Override
    public void accept(String key, String value) {
      missing.remove(key);
      if (refused.contains(key)) {
        throw new AssertionError(node + " has " + key + ", which was reported as not applied");
      }
      if (!value.equals(valueOf.apply(key))
          || !(acknowledged.contains(key) || unknown.contains(key))) {
        throw new AssertionError(node + " has " + key + " with a value that no client wrote");
      }
    }

    void finish() {
      if (!missing.isEmpty()) {
        throw new AssertionError(
            "%s lost %d acknowledged writes, including %s (%s)"
                .formatted(
                    node, missing.size(), missing.iterator().next(), WriteOutcomeLedger.this));
      }
    }
  }

  @Override
  public String toString() {
    return "%d acknowledged, %d unknown, %d rejected"
        .formatted(acknowledged.size(), unknown.size(), refused.size());
  }
}
