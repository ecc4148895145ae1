package io.quorate.chaos.workload;

import io.quorate.checker.BoundedStalenessChecker;
import io.quorate.checker.Checker;
import io.quorate.client.Consistency;
import java.time.Duration;
import java.util.List;

/**
 * Checks bounded-staleness reads. One worker continuously writes a few keys, and the other workers
 * read them from every node with bounded or eventual consistency. No read may return data that is
 * older than its staleness bound allows.
 */
public final class BoundedStalenessWorkload implements Workload {
  private static final int KEYS = 2;
  private static final int MAX_STALENESS_MS = 1_500;

  @Override
  public String name() {
    return "staleness";
  }

  @Override
  public List<Checker> checkers() {
    return List.of(new BoundedStalenessChecker());
  }

  @Override
  public int workers(int nodes) {
    return 1 + nodes;
  }

  @Override
  public Worker worker(WorkloadContext context, int number) {
    return number == 0 ? writer(context) : reader(context, number);
  }

  private static Worker writer(WorkloadContext context) {
    var kv = context.recordingClient("writer").kv();
    var random = context.random(0);
    return () ->
        kv.put(
            context.key(Integer.toString(random.nextInt(KEYS))), Long.toString(System.nanoTime()));
  }

  private static Worker reader(WorkloadContext context, int number) {
    var node = context.node(number);
    var kv = context.recordingClient("at-" + node, node).kv();
    var random = context.random(number);
    return () -> {
      var level =
          random.nextInt(4) == 0
              ? Consistency.EVENTUAL
              : Consistency.bounded(Duration.ofMillis(1 + random.nextInt(MAX_STALENESS_MS)));
      // A node whose data is too stale rejects the read. The client records the rejection as a
      // failed read, which is not a violation.
      kv.withConsistency(level).get(context.key(Integer.toString(random.nextInt(KEYS))));
    };
  }
}
