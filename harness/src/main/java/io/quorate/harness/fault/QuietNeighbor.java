package io.quorate.harness.fault;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.client.DistributedLock;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;

/**
 * The client that a {@link NoisyNeighbor} must not disturb. It holds a lock, while its thread
 * repeatedly acquires another lock, renews a lease, scans ten keys, and watches a write.
 */
public final class QuietNeighbor {
  private static final int KEYS = 10;
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final Duration EVENT_TIMEOUT = Duration.ofSeconds(5);

  /**
   * What the client observed.
   *
   * @param micros the latencies of each kind of request, including those that failed
   */
  public record Result(Map<String, Histogram> micros, List<String> errors) {}

  private final QuorateClient client;
  private final String prefix;
  private final DistributedLock held;
  private final Thread thread;
  private final Result result = new Result(new LinkedHashMap<>(), new ArrayList<>());
  private volatile boolean stopped;

  /** Writes the keys below a prefix, acquires the lock, and starts the thread. */
  public QuietNeighbor(QuorateClient client, String prefix) {
    this.client = client;
    this.prefix = prefix;
    for (var i = 0; i < KEYS; i++) client.kv().put(prefix + "keys/" + i, "value");
    held = client.locks().acquire(prefix + "held");
    thread = Thread.ofPlatform().daemon().name("quorate-quiet").start(this::run);
  }

  private void run() {
    for (var round = 0; !stopped; round++) {
      var name = prefix + "free" + round;
      attempt(() -> timed("lock", () -> client.locks().tryAcquire(name)).orElseThrow().close());
      attempt(() -> timed("renewal", () -> client.leases().keepAlive(held.leaseId())));
      attempt(
          () -> timed("scan", () -> client.kv().scanPage(ScanOptions.prefix(prefix + "keys/"))));
      attempt(this::watchWrite);
      Uninterruptibles.sleepUninterruptibly(PAUSE);
    }
  }

  private void watchWrite() {
    var key = prefix + "watched";
    try (var watch = timed("watch", () -> client.kv().watch(key).open())) {
      timed("put", () -> client.kv().put(key, "value"));
      if (watch.poll(EVENT_TIMEOUT).isEmpty()) result.errors.add("a watch did not deliver a put");
    }
  }

  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      result.errors.add(e.toString());
    }
  }

  private <T> T timed(String kind, Supplier<T> request) {
    var start = System.nanoTime();
    try {
      return request.get();
    } finally {
      result
          .micros
          .computeIfAbsent(kind, _ -> new Histogram(2))
          .recordValue((System.nanoTime() - start) / 1000);
    }
  }

  /** Stops the thread and releases the lock. */
  public Result stop() {
    stopped = true;
    Uninterruptibles.joinUninterruptibly(thread);
    if (!held.isHeld()) result.errors.addFirst("the lock was lost");
    attempt(held::close);
    return result;
  }
}
