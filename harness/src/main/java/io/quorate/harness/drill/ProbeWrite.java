package io.quorate.harness.drill;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.history.OperationKind;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One recorded write of the availability probe. The probe is a client thread that repeatedly writes
 * a single key to measure when the cluster accepts writes.
 *
 * @param endNanos the time of the response, or the start time of the next write if no response
 *     arrived
 */
record ProbeWrite(long invokedNanos, long endNanos, boolean acknowledged) {

  static List<ProbeWrite> of(History history, String key) {
    var writes =
        history.byKey().getOrDefault(key, List.of()).stream()
            .filter(operation -> operation.f().equals(OperationKind.WRITE))
            .sorted(Comparator.comparingLong(Operation::invokedAt))
            .toList();
    return IntStream.range(0, writes.size())
        .mapToObj(i -> {
          var write = writes.get(i);
          var next = i + 1 < writes.size() ? writes.get(i + 1).invokedAt() : write.invokedAt();
          var end = write.returnedAt() == Long.MAX_VALUE ? next : write.returnedAt();
          return new ProbeWrite(write.invokedAt(), end, write.ok());
        })
        .toList();
  }
}
