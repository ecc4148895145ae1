package io.quorate.checker;

import io.quorate.checker.history.Operation;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the acknowledged writes of one key by completion time, to find writes that a read should
 * have observed.
 */
final class AcknowledgedWriteIndex {
  private final List<Operation> writes;
  private final Operation[] newest;
  private final Operation[] latest;
  private final WriteOrder writers;

  /** Builds the index from all operations on one key. */
  AcknowledgedWriteIndex(List<Operation> operations) {
    writers = new WriteOrder(operations);
    writes =
        operations.stream()
            .filter(each -> each.ok() && each.mutates())
            .sorted(Comparator.comparingLong(Operation::returnedAt))
            .toList();
    newest = new Operation[writes.size()];
    latest = new Operation[writes.size()];
    for (var i = 0; i < newest.length; i++) {
      var write = writes.get(i);
      newest[i] = i == 0 ? write : WriteOrder.newer(newest[i - 1], write);
      latest[i] = i == 0 || write.invokedAt() > latest[i - 1].invokedAt() ? write : latest[i - 1];
    }
  }

  /**
   * Returns a write that the given read missed even though the write was acknowledged before {@code
   * time}. Returns null if no such write can be proven to exist.
   */
  @Nullable Operation missedBy(Operation read, long time) {
    var low = 0;
    var high = writes.size();
    while (low < high) {
      var middle = (low + high) >>> 1;
      if (writes.get(middle).returnedAt() < time) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    if (low == 0) {
      return null;
    }
    if (writers.isOlder(read, newest[low - 1])) {
      return newest[low - 1];
    }
    return writers.isOlder(read, latest[low - 1]) ? latest[low - 1] : null;
  }

  boolean isOlder(Operation read, Operation write) {
    return writers.isOlder(read, write);
  }
}
