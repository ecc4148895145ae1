package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;

import io.quorate.client.Kv;
import java.time.Duration;

/** Opens a watch, waits for one write, and closes the watch. */
final class WatchWorkload implements SoakWorkload {
  private static final String KEY = "watched";

  private final Kv kv;
  private final Latencies latencies;

  WatchWorkload(Kv kv, Latencies latencies) {
    this.kv = kv;
    this.latencies = latencies;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(500);
  }

  @Override
  public void step() {
    var began = System.nanoTime();
    try (var watch = kv.watch(KEY).open()) {
      var put = kv.put(KEY, "changed");
      var event = watch.poll(SoakRun.CALL_TIMEOUT).orElseThrow();
      latencies.record("watch", began);
      requireEqual(put.revision(), event.revision(), "revision of the first event");
    }
  }
}
