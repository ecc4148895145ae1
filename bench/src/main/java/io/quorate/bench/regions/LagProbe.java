package io.quorate.bench.regions;

import io.quorate.client.Consistency;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Measures the time from the acknowledgment of a write until a replica or mirror returns it. The
 * lag in {@code quorate status} is only an upper bound, because it is based on periodic reports.
 *
 * <p>The arguments are the address of the leader, the address of the replica, and the seconds of
 * warm-up and of measurement. The output is a JSON object with percentiles of the lag and of the
 * staleness that the replica reports in its responses.
 */
public final class LagProbe {
  private static final String KEY = "bench-lag";
  private static final int MAX_PAUSE_MS = 20;

  private LagProbe() {}

  public static void main(String[] arguments) throws InterruptedException {
    var lag = new Histogram(3);
    var staleness = new Histogram(3);
    try (var leader = QuorateClient.connect(arguments[0]);
        var replica = QuorateClient.builder().endpoints(arguments[1]).discover(false).build()) {
      var leaderName = leader.kv().get(KEY).header().node();
      var start = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(arguments[2]));
      var end = start + TimeUnit.SECONDS.toNanos(Long.parseLong(arguments[3]));
      while (System.nanoTime() < end) {
        var token = leader.kv().put(KEY, "").write().token();
        var acknowledged = System.nanoTime();
        var header = replica.kv().withConsistency(Consistency.atLeast(token)).get(KEY).header();
        var elapsed = Duration.ofNanos(System.nanoTime() - acknowledged);
        if (header.node().equals(leaderName)) {
          throw new IllegalStateException("the leader served a read that was sent to the replica");
        }
        if (acknowledged >= start) {
          lag.recordValue(TimeUnit.MICROSECONDS.convert(elapsed));
          header.staleness().map(TimeUnit.MICROSECONDS::convert).ifPresent(staleness::recordValue);
        }
        // A random pause keeps the writes from falling into step with a timer of the nodes.
        Thread.sleep(ThreadLocalRandom.current().nextInt(MAX_PAUSE_MS));
      }
    }
    System.out.printf("{\"lag_us\":%s,\"staleness_us\":%s}%n", json(lag), json(staleness));
  }

  private static String json(Histogram values) {
    return "{\"p50\":%d,\"p99\":%d}"
        .formatted(values.getValueAtPercentile(50), values.getValueAtPercentile(99));
  }
}
