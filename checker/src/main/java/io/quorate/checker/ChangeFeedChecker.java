package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that change feeds deliver each change exactly once, in order and without gaps.
 *
 * <p>A change is identified by the index of its log entry and its zero-based position in that
 * entry. A feed is the sequence of changes that one session receives for one {@code key}, or for
 * all keys if {@code key} is null. Feeds of the same key must agree between their first and last
 * change: a change that only some of them deliver is a gap in the rest. Reports at most one
 * violation of each kind per feed.
 */
public final class ChangeFeedChecker implements Checker {
  /** Identifies a change by its log index and its position within the log entry. */
  public record Change(long index, long position) implements Comparable<Change> {
    @Override
    public int compareTo(Change other) {
      var order = Long.compare(index, other.index);
      return order != 0 ? order : Long.compare(position, other.position);
    }

    @Override
    public String toString() {
      return index + "/" + position;
    }
  }

  private record Delivery(Change change, Operation batch) {}

  @Override
  public String name() {
    return "change-feeds";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    var byKey = new LinkedHashMap<String, Map<String, List<Delivery>>>();
    var batches =
        history.operations(OperationKind.FEED).stream()
            .filter(Operation::ok)
            .sorted(Comparator.comparingLong(Operation::invokedAt))
            .toList();
    for (var batch : batches) {
      var key = batch.key();
      byKey
          .computeIfAbsent(key == null ? "" : key, absent -> new LinkedHashMap<>())
          .computeIfAbsent(batch.session(), absent -> new ArrayList<>())
          .addAll(deliveries(batch));
    }
    byKey.forEach(
        (key, feeds) -> {
          feeds.values().forEach(feed -> checkOrder(key, feed, report));
          checkAgreement(key, feeds, report);
        });
    return report.build();
  }

  private static List<Delivery> deliveries(Operation batch) {
    var found = new ArrayList<Delivery>();
    for (var element : batch.result() instanceof List<?> list ? list : List.of()) {
      if (element instanceof List<?> pair
          && pair.get(0) instanceof Long index
          && pair.get(1) instanceof Long position) {
        found.add(new Delivery(new Change(index, position), batch));
      }
    }
    return found;
  }

  private static void checkOrder(String key, List<Delivery> feed, CheckResult.Builder report) {
    report.addChecked(feed.size());
    @Nullable Delivery before = null;
    var kinds = new ArrayList<String>();
    for (var delivery : feed) {
      var kind = before == null ? "" : kind(before.change(), delivery.change());
      if (before != null && !kind.isEmpty() && !kinds.contains(kind)) {
        kinds.add(kind);
        report.violation(
            violation(
                kind,
                key,
                before.batch(),
                delivery.batch(),
                "change %s follows change %s".formatted(delivery.change(), before.change())));
      }
      before = delivery;
    }
  }

  /**
   * Returns the kind of violation if {@code change} must not follow {@code before}, or an empty
   * string if the order is valid.
   */
  private static String kind(Change before, Change change) {
    var order = change.compareTo(before);
    if (order <= 0) {
      return order == 0 ? "feed-duplicate" : "feed-order";
    }
    // A feed filtered by key prefix legitimately skips changes, so gaps are detected by comparing
    // feeds with each other instead.
    return "";
  }

  private static void checkAgreement(
      String key, Map<String, List<Delivery>> feeds, CheckResult.Builder report) {
    var all = new TreeMap<Change, Delivery>();
    feeds.values().forEach(feed -> feed.forEach(each -> all.putIfAbsent(each.change(), each)));
    for (var feed : feeds.values()) {
      var delivered = new TreeMap<Change, Delivery>();
      feed.forEach(each -> delivered.putIfAbsent(each.change(), each));
      if (delivered.isEmpty()) {
        continue;
      }
      var missed = new TreeMap<>(all.subMap(delivered.firstKey(), delivered.lastKey()));
      missed.keySet().removeAll(delivered.keySet());
      if (!missed.isEmpty()) {
        var gap = missed.firstEntry();
        var next = delivered.higherEntry(gap.getKey());
        report.violation(
            violation(
                "feed-gap",
                key,
                gap.getValue().batch(),
                next.getValue().batch(),
                "change %s, which another feed delivered, is missing before change %s"
                    .formatted(gap.getKey(), next.getKey())));
      } else if (key.isEmpty()) {
        checkPositions(delivered, report);
      }
    }
  }

  /**
   * Checks that an unfiltered change feed skips no change within a log entry. The changes of each
   * entry must be numbered consecutively from 0.
   */
  private static void checkPositions(Map<Change, Delivery> delivered, CheckResult.Builder report) {
    @Nullable Delivery before = null;
    for (var delivery : delivered.values()) {
      var change = delivery.change();
      if (before != null) {
        var expected =
            before.change().index() == change.index() ? before.change().position() + 1 : 0;
        if (change.position() != expected) {
          report.violation(
              violation(
                  "feed-gap",
                  "",
                  before.batch(),
                  delivery.batch(),
                  "change %s follows change %s, so the change at position %d is missing"
                      .formatted(change, before.change(), expected)));
          return;
        }
      }
      before = delivery;
    }
  }

  private static Violation violation(
      String kind, String key, Operation one, Operation other, String explanation) {
    return new Violation(
        kind,
        key.isEmpty() ? null : key,
        List.of(one, other),
        explanation + " (lines " + one.invokeLine() + " and " + other.invokeLine() + ")");
  }
}
