package io.quorate.bench.peers;

import io.quorate.bench.measurement.BenchmarkCase;
import io.quorate.bench.measurement.KeySet;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.StandardLoad;
import io.quorate.harness.load.LoadTarget;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the time from killing a leader under {@code put-256} until the store acknowledges a put
 * that was sent after the kill.
 */
final class FailoverTimer {
  private static final int LOAD_SECONDS = 3;
  private static final int MAX_ATTEMPTS = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * The interval between probes. A probe does not wait for the previous one, because etcd drops a
   * put that it has forwarded to a dead leader, and the client's timeout must not be measured.
   */
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(10);

  private static final byte[] PROBE = "failover-probe".getBytes(StandardCharsets.UTF_8);

  private FailoverTimer() {}

  /** Kills and restarts the leader, and returns the failover time in milliseconds. */
  static double measure(BenchmarkedStore store, KeySet keys)
      throws IOException, InterruptedException {
    for (var attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var millis = tryMeasure(store.leader().orElseThrow(), keys);
      if (millis.isPresent()) return millis.getAsDouble();
      ProgressLog.line("%s: the leader changed before the kill; trying again", store.name());
    }
    throw new IOException(store.name() + " does not keep its leader under load");
  }

  /**
   * Returns empty if the load has caused an election, which would leave a follower to be killed.
   */
  private static OptionalDouble tryMeasure(Leader leader, KeySet keys)
      throws IOException, InterruptedException {
    var killed = new AtomicBoolean();
    var acknowledged = new CompletableFuture<Duration>();
    try (var load =
            new StandardLoad(
                leader.survivingClients(BenchmarkCase.PUT_256), BenchmarkCase.PUT_256, keys);
        var probes = leader.survivingClients(BenchmarkCase.PUT_1)) {
      var probe = probes.targets().getFirst();
      // Connect before the kill.
      StandardLoad.retry(() -> probe.put(PROBE, PROBE).join());
      var stop = new CountDownLatch(1);
      var _ =
          load.run(
              0,
              LOAD_SECONDS + (int) TIMEOUT.toSeconds(),
              stop,
              second -> {
                if (second.number() != LOAD_SECONDS) return;
                killed.set(leader.isCurrent());
                if (killed.get()) killAndProbe(leader, probe, acknowledged);
                stop.countDown();
              });
    }
    if (!killed.get()) return OptionalDouble.empty();
    if (!acknowledged.isDone()) {
      throw new IOException("no put succeeded within " + TIMEOUT.toSeconds() + " s of the kill");
    }
    leader.restart();
    return OptionalDouble.of(acknowledged.join().toNanos() / 1e6);
  }

  private static void killAndProbe(
      Leader leader, LoadTarget probe, CompletableFuture<Duration> acknowledged) {
    var began = System.nanoTime();
    leader.kill();
    do {
      // A probe must not be sent so early that the dying leader can still acknowledge it.
      LockSupport.parkNanos(PROBE_INTERVAL.toNanos());
      var _ =
          probe
              .put(PROBE, PROBE)
              .thenRun(() -> acknowledged.complete(Duration.ofNanos(System.nanoTime() - began)));
    } while (!acknowledged.isDone() && System.nanoTime() - began < TIMEOUT.toNanos());
  }
}
