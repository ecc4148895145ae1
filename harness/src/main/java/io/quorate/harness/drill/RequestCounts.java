package io.quorate.harness.drill;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.checker.history.Outcome;
import java.util.List;

/**
 * The number of workload requests by outcome.
 *
 * @param failed the number of requests that were definitely not applied
 * @param unknown the number of requests that may have been applied
 * @param retried the number of requests, of any outcome, that the client sent more than once
 */
record RequestCounts(long ok, long failed, long unknown, long retried) {
  static RequestCounts of(History history) {
    var all = history.operations();
    return new RequestCounts(
        count(all, Outcome.OK),
        count(all, Outcome.FAIL),
        count(all, Outcome.INFO),
        all.stream().filter(operation -> operation.details().attempts() != null).count());
  }

  private static long count(List<Operation> all, Outcome outcome) {
    return all.stream().filter(operation -> operation.outcome() == outcome).count();
  }
}
