package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;

import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;

/** Lets two contenders increment a counter under a lock, whose name changes with each step. */
final class LockWorkload implements SoakWorkload {
  private static final String COUNTER = "counter";

  private final QuorateClient client;
  private final Latencies latencies;
  private long increments;

  LockWorkload(QuorateClient client, Latencies latencies) {
    this.client = client;
    this.latencies = latencies;
  }

  @Override
  public Duration period() {
    return Duration.ofSeconds(1);
  }

  @Override
  public void step() throws ExecutionException, InterruptedException {
    var name = "job-" + increments;
    var began = System.nanoTime();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var other = threads.submit(() -> increment(name));
      increment(name);
      other.get();
    }
    latencies.record("contended lock", began);
    increments += 2;
  }

  private void increment(String name) {
    var locks = client.locks().withTtl(SoakRun.CALL_TIMEOUT);
    try (var _ = locks.tryAcquire(name, SoakRun.CALL_TIMEOUT).orElseThrow()) {
      client.kv().put(COUNTER, Long.toString(count() + 1));
    }
  }

  private long count() {
    return client.kv().get(COUNTER).valueString().map(Long::parseLong).orElse(0L);
  }

  @Override
  public void verify() {
    requireEqual(increments, count(), "the counter");
  }
}
