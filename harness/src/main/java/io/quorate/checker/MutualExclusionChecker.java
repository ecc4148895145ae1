package io.quorate.checker;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks lease-based locks for mutual exclusion and fencing.
 *
 * <p>A client definitely holds a lock from the acknowledgment of its {@code acquire} until its
 * {@code release} or its lease deadline {@code until}, whichever comes first. No other client may
 * hold the lock during that interval. Fencing tokens must increase from one grant to the next, and
 * a write with a {@code fence} must not be accepted after a write with a higher one (Kleppmann,
 * "How to do distributed locking", 2016).
 */
public final class MutualExclusionChecker implements Checker {
  /**
   * The interval during which a lock was definitely held, from the completion of {@code grant} to
   * {@code end}.
   */
  private record Hold(Operation grant, long end) {
    /**
     * Returns whether two clients definitely held the lock at the same time. The lock in {@code
     * later} must have been granted no earlier than this one.
     *
     * <p>The later lease may already have expired when its response arrived, and so may have ended
     * before this interval began. In that case, there is a conflict only if the later lock was
     * requested during this interval.
     */
    boolean conflictsWith(Hold later) {
      Operation other = later.grant;
      return end > other.returnedAt()
          && (later.end >= other.returnedAt() || other.invokedAt() > grant.returnedAt());
    }
  }

  @Override
  public String name() {
    return "lease-exclusion";
  }

  @Override
  public CheckResult check(History history) {
    var report = new CheckResult.Builder(name());
    history
        .byKey()
        .forEach((key, operations) -> {
          checkExclusion(key, operations, report);
          checkFencedWrites(key, operations, report);
        });
    return report.build();
  }

  private static void checkExclusion(
      String key, List<Operation> operations, CheckResult.Builder report) {
    var grants =
        operations.stream()
            .filter(each -> each.f().equals(OperationKind.ACQUIRE) && each.ok())
            .sorted(Comparator.comparingLong(Operation::returnedAt))
            .toList();
    report.addChecked(grants.size());
    @Nullable Hold holder = null;
    for (var hold : holds(grants, operations)) {
      if (holder != null && holder.conflictsWith(hold)) {
        report.violation(
            new Violation(
                "mutual-exclusion",
                key,
                List.of(holder.grant(), hold.grant()),
                "%s was granted while %s still held the lock: the lock had two holders"
                    .formatted(hold.grant().describe(), holder.grant().describe())));
      }
      holder = holder == null || hold.end() > holder.end() ? hold : holder;
    }
    checkFences(key, grants, report);
  }

  private static List<Hold> holds(List<Operation> grants, List<Operation> operations) {
    var releases = new HashMap<String, List<Operation>>();
    for (var operation : operations) {
      if (operation.f().equals(OperationKind.RELEASE)) {
        releases.computeIfAbsent(owner(operation), absent -> new ArrayList<>()).add(operation);
      }
    }
    var holds = new ArrayList<Hold>();
    for (var grant : grants) {
      var until = grant.details().until();
      var released =
          releases.getOrDefault(owner(grant), List.of()).stream()
              .mapToLong(Operation::invokedAt)
              .filter(time -> time >= grant.returnedAt())
              .min()
              // If the lock has no lease deadline and was never released, the history does not
              // show how long it was held. Assume a duration of zero.
              .orElse(until == null ? grant.returnedAt() : Long.MAX_VALUE);
      holds.add(new Hold(grant, until == null ? released : Math.min(until, released)));
    }
    return holds;
  }

  private static String owner(Operation operation) {
    return operation.source() + "#" + operation.process();
  }

  private static void checkFences(String key, List<Operation> grants, CheckResult.Builder report) {
    var owners = new LinkedHashMap<Long, Operation>();
    for (var grant : grants) {
      var fence = fence(grant);
      var same = fence == null ? null : owners.putIfAbsent(fence, grant);
      if (same != null) {
        report.violation(
            new Violation(
                "fence-reused",
                key,
                List.of(same, grant),
                "%s and %s were granted with the same fence %d"
                    .formatted(same.describe(), grant.describe(), fence)));
      }
    }
    checkFenceOrder(
        key,
        owners.values(),
        "fence-order",
        "%s was granted with fence %d after %s had been granted with the higher fence %d",
        report);
  }

  private static void checkFencedWrites(
      String key, List<Operation> operations, CheckResult.Builder report) {
    var writes =
        operations.stream()
            .filter(
                each -> each.f().equals(OperationKind.WRITE) && each.ok() && fence(each) != null)
            .sorted(Comparator.comparingLong(Operation::returnedAt))
            .toList();
    report.addChecked(writes.size());
    checkFenceOrder(
        key,
        writes,
        "fenced-write",
        "%s was accepted with fence %d after %s had been accepted with the higher fence %d: a"
            + " former holder can still write",
        report);
  }

  /**
   * Checks that fencing tokens do not decrease between non-overlapping operations. {@code
   * operations} must be sorted by completion time.
   */
  private static void checkFenceOrder(
      String key,
      Iterable<Operation> operations,
      String kind,
      String messageFormat,
      CheckResult.Builder report) {
    var byReturn = new ArrayList<Operation>();
    operations.forEach(byReturn::add);
    var byInvoke = new ArrayList<>(byReturn);
    byInvoke.sort(Comparator.comparingLong(Operation::invokedAt));
    var returned = 0;
    @Nullable Operation highest = null;
    for (var later : byInvoke) {
      for (; byReturn.get(returned).precedes(later); returned++) {
        var one = byReturn.get(returned);
        highest = highest == null || value(one) > value(highest) ? one : highest;
      }
      if (highest != null && value(highest) > value(later)) {
        report.violation(
            new Violation(
                kind,
                key,
                List.of(highest, later),
                messageFormat.formatted(
                    later.describe(), value(later), highest.describe(), value(highest))));
      }
    }
  }

  private static long value(Operation operation) {
    var fence = fence(operation);
    return fence == null ? 0 : fence;
  }

  /**
   * Returns the operation's fencing token: its {@code fence} field, or else the result of an
   * acquire. Returns null if it has neither.
   */
  private static @Nullable Long fence(Operation operation) {
    var field = operation.details().fence();
    return field == null
            && operation.f().equals(OperationKind.ACQUIRE)
            && operation.result() instanceof Long number
        ? number
        : field;
  }
}
