package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that watches deliver every change once, in revision order, with transaction boundaries.
 *
 * <p>The {@link OperationKind#COMMIT commits} define a single order of changes, and every watcher
 * is compared with it, so watchers that pass also agree with each other. An acknowledged commit has
 * the revision that it returned. A commit with an unknown outcome has the revision at which a
 * watcher delivered one of its values, and all other watchers must then deliver it too.
 *
 * <p>A watcher is a session of {@link OperationKind#WATCH batches} for one key prefix. It must
 * deliver the changes after the revision of its first batch, which has no events, up to the highest
 * revision that it reports. The history must contain all writes to the prefix, and no rollback. A
 * commit changes each key at most once, and must write a unique value if its outcome is unknown.
 *
 * <p>Reports at most one violation of each kind per watcher.
 */
public final class WatchChecker implements Checker {
  /** A put, or a delete if the value is null. */
  private record Change(String key, @Nullable Object value) {
    @Override
    public String toString() {
      return (value == null ? "the delete of " : "the put of ") + key;
    }
  }

  private record Event(long revision, Change change, boolean last, Operation batch) {}

  @Override
  public String name() {
    return "watches";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    var watchers = new LinkedHashMap<String, List<Operation>>();
    history.operations(OperationKind.WATCH).stream()
        .filter(Operation::ok)
        .sorted(Comparator.comparingLong(Operation::invokedAt))
        .forEach(
            batch -> watchers.computeIfAbsent(batch.session(), _ -> new ArrayList<>()).add(batch));
    var commits = orderCommits(history, watchers.values());
    watchers.values().forEach(batches -> new WatcherCheck(batches, commits, report).run());
    return report.build();
  }

  /** Returns the commits that are known to have been applied, by revision. */
  private static NavigableMap<Long, Operation> orderCommits(
      History history, Iterable<List<Operation>> watchers) {
    var commits = new TreeMap<Long, Operation>();
    var unknown = new HashMap<Change, Operation>();
    for (var commit : history.operations(OperationKind.COMMIT)) {
      var revision = commit.details().index();
      if (commit.ok() && revision != null) {
        commits.put(revision, commit);
      } else if (commit.outcome() != Outcome.FAIL) {
        changes(commit).forEach(change -> unknown.put(change, commit));
      }
    }
    for (var batches : watchers) {
      for (var batch : batches) {
        for (var event : events(batch)) {
          var commit = event.change().value() == null ? null : unknown.get(event.change());
          if (commit != null && commits.putIfAbsent(event.revision(), commit) == null) {
            changes(commit).forEach(unknown::remove);
          }
        }
      }
    }
    return commits;
  }

  private static List<List<?>> rows(@Nullable Object value) {
    var rows = new ArrayList<List<?>>();
    if (value instanceof List<?> list) {
      list.forEach(row -> rows.add((List<?>) row));
    }
    return rows;
  }

  private static List<Change> changes(Operation commit) {
    return rows(commit.argument()).stream()
        .map(row -> new Change((String) row.get(0), row.get(1)))
        .toList();
  }

  private static List<Event> events(Operation batch) {
    return rows(batch.result()).stream()
        .map(row ->
            new Event(
                (Long) row.get(0),
                new Change((String) row.get(1), row.get(2)),
                (Boolean) row.get(3),
                batch))
        .toList();
  }

  /** Checks the batches of one watcher. */
  private static final class WatcherCheck {
    private final List<Operation> batches;
    private final NavigableMap<Long, Operation> commits;
    private final CheckResult.Builder report;
    private final String prefix;
    private final Set<String> reported = new HashSet<>();
    private final NavigableMap<Long, List<Event>> delivered = new TreeMap<>();

    /** The highest revision of an event or a batch so far. */
    private long position;

    WatcherCheck(
        List<Operation> batches,
        NavigableMap<Long, Operation> commits,
        CheckResult.Builder report) {
      this.batches = batches;
      this.commits = commits;
      this.report = report;
      prefix = Objects.requireNonNullElse(batches.getFirst().key(), "");
    }

    void run() {
      var first = batches.getFirst();
      var start = first.details().index();
      if (start == null || !events(first).isEmpty()) {
        report.unknown(
            "watcher %s does not begin with an empty batch that has its start revision as \"index\""
                .formatted(first.session()));
        return;
      }
      for (var batch : batches) {
        events(batch).forEach(event -> receive(event, start));
        position = Math.max(position, Objects.requireNonNullElse(batch.details().index(), 0L));
      }
      delivered.values().forEach(this::checkTransaction);
      commits.subMap(start, false, position, true).forEach(this::checkComplete);
    }

    private void receive(Event event, long start) {
      report.addChecked(1);
      var transaction = delivered.computeIfAbsent(event.revision(), _ -> new ArrayList<>());
      if (transaction.stream().anyMatch(earlier -> earlier.change().equals(event.change()))) {
        violation("watch-duplicate", event, "was delivered twice");
        return;
      }
      if (event.revision() < position || event.revision() <= start) {
        violation("watch-order", event, "was delivered after revision " + position);
      }
      transaction.add(event);
      position = Math.max(position, event.revision());
    }

    private List<Change> expected(long revision) {
      var commit = commits.get(revision);
      return commit == null
          ? List.of()
          : changes(commit).stream().filter(change -> change.key().startsWith(prefix)).toList();
    }

    private void checkTransaction(List<Event> events) {
      var expected = expected(events.getFirst().revision());
      var previous = -1;
      for (var event : events) {
        var index = expected.indexOf(event.change());
        if (index < 0) {
          violation("watch-never-written", event, "matches no commit at that revision");
          continue;
        }
        if (index < previous) {
          violation("watch-order", event, "was delivered after a later change of its transaction");
        }
        if (event.last() != (index == expected.size() - 1)) {
          var problem =
              event.last() ? "ends its transaction early" : "does not end its transaction";
          violation("watch-transaction", event, problem);
        }
        previous = index;
      }
    }

    private void checkComplete(long revision, Operation commit) {
      var events = delivered.getOrDefault(revision, List.of());
      var missing = new ArrayList<>(expected(revision));
      if (revision == position && !events.isEmpty()) {
        // The watcher may have stopped within its last transaction.
        missing.subList(missing.indexOf(events.getLast().change()) + 1, missing.size()).clear();
      }
      events.forEach(event -> missing.remove(event.change()));
      if (!missing.isEmpty()) {
        var later = delivered.ceilingEntry(revision);
        var batch = later == null ? batches.getLast() : later.getValue().getFirst().batch();
        var event = new Event(revision, missing.getFirst(), false, batch);
        violation("watch-gap", event, "was skipped");
      }
    }

    private void violation(String kind, Event event, String problem) {
      if (reported.add(kind)) {
        var commit = commits.get(event.revision());
        var batch = event.batch();
        report.violation(
            new Violation(
                kind,
                event.change().key(),
                commit == null ? List.of(batch) : List.of(commit, batch),
                "%s at revision %d %s (watcher %s, line %d)"
                    .formatted(
                        event.change(),
                        event.revision(),
                        problem,
                        batch.session(),
                        batch.invokeLine())));
      }
    }
  }
}
