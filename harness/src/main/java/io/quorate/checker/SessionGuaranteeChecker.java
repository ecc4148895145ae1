package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks read-your-writes and monotonic reads per session and key (Terry et al., "Session
 * guarantees for weakly consistent replicated data", 1994). A read must observe the session's
 * acknowledged writes, and must not return a value older than one that the session has already
 * read.
 *
 * <p>Operations of a session may overlap, so a read is compared only with operations that completed
 * before it began. Only session and linearizable reads are checked, but they are compared with
 * earlier reads at any consistency level. Reports at most one violation of each kind per key and
 * session.
 */
public final class SessionGuaranteeChecker implements Checker {
  @Override
  public String name() {
    return "session-guarantees";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    history
        .byKey()
        .forEach((key, all) -> {
          var operations = SingleKeyOperationSelector.of(all);
          var writers = new WriteOrder(operations);
          bySession(operations).values().forEach(each -> check(key, each, writers, report));
        });
    return report.build();
  }

  private static Map<String, List<Operation>> bySession(List<Operation> operations) {
    var sessions = new LinkedHashMap<String, List<Operation>>();
    for (var operation : operations) {
      if (operation.ok()) {
        sessions.computeIfAbsent(operation.session(), absent -> new ArrayList<>()).add(operation);
      }
    }
    return sessions;
  }

  private static void check(
      String key, List<Operation> session, WriteOrder writers, CheckResult.Builder report) {
    report.addChecked(session.size());
    var reads =
        session.stream()
            .filter(each ->
                each.f().equals(OperationKind.READ)
                    && (SingleKeyOperationSelector.hasConsistency(each, "session")
                        || SingleKeyOperationSelector.hasConsistency(each, "linearizable")))
            .sorted(Comparator.comparingLong(Operation::invokedAt))
            .toList();
    session.sort(Comparator.comparingLong(Operation::returnedAt));
    var seen = new SessionState();
    var returned = 0;
    var kinds = new ArrayList<String>();
    for (var read : reads) {
      for (; session.get(returned).precedes(read); returned++) {
        seen.add(session.get(returned));
      }
      var violation = seen.missedBy(read, key, writers);
      if (violation != null && !kinds.contains(violation.kind())) {
        kinds.add(violation.kind());
        report.violation(violation);
      }
    }
  }

  /**
   * Tracks a session's newest write and read (by version), and its most recently completed write
   * and read, which may be different operations.
   */
  private static final class SessionState {
    private @Nullable Operation newestWrite;
    private @Nullable Operation latestWrite;
    private @Nullable Operation newestRead;
    private @Nullable Operation latestRead;

    void add(Operation operation) {
      if (operation.mutates()) {
        newestWrite = WriteOrder.newer(newestWrite, operation);
        latestWrite = operation;
      } else {
        newestRead = WriteOrder.newer(newestRead, operation);
        latestRead = operation;
      }
    }

    @Nullable Violation missedBy(Operation read, String key, WriteOrder writers) {
      for (var write : new @Nullable Operation[] {newestWrite, latestWrite}) {
        if (write != null && writers.isOlder(read, write)) {
          return new Violation(
              "read-your-writes",
              key,
              List.of(write, read),
              "%s does not observe %s, which was acknowledged earlier in the same session"
                  .formatted(read.describe(), write.describe()));
        }
      }
      for (var before : new @Nullable Operation[] {newestRead, latestRead}) {
        if (before != null && writers.isOlderThanRead(read, before)) {
          return new Violation(
              "monotonic-reads",
              key,
              List.of(before, read),
              "%s returned an older value than %s in the same session"
                  .formatted(read.describe(), before.describe()));
        }
      }
      return null;
    }
  }
}
