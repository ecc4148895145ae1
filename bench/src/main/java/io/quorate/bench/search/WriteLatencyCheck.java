package io.quorate.bench.search;

import io.quorate.bench.measurement.ResourceUsage;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/**
 * Measures how vector operations affect the latency of a client that writes a small key every few
 * milliseconds.
 */
final class WriteLatencyCheck {
  private static final Duration PAUSE = Duration.ofMillis(10);

  private final QuorateVectorStore quorate;
  private final SearchBenchOptions options;
  private final Duration duration;
  private double baselineP99;

  WriteLatencyCheck(QuorateVectorStore quorate, SearchBenchOptions options) {
    this.quorate = quorate;
    this.options = options;
    this.duration = options.round.multipliedBy(options.rounds);
  }

  /** Measures the baseline latency on an idle cluster. Must be called first. */
  void measureBaseline() throws Exception {
    var _ =
        ThroughputMeasurement.warmUp(
            quorate, options.warmUp, () -> quorate.put("warm", new byte[100]));
    baselineP99 = p99Millis(() -> Thread.sleep(duration));
  }

  /** Prints the p99 latency of key-value writes while {@code task} runs. */
  void measureWhile(String activity, ThroughputMeasurement.Task task) throws Exception {
    print(p99Millis(task), "while " + activity, baselineP99, "when idle");
  }

  /**
   * Prints the p99 latency of key-value writes during vector inserts. The baseline is measured
   * while the same number of callers put plain values as large as the vectors.
   */
  void measureDuringInserts(ThroughputMeasurement.Task insert, int dimension) throws Exception {
    var value = new byte[Float.BYTES * dimension];
    ThreadLocalRandom.current().nextBytes(value);
    ThroughputMeasurement.Task put =
        () -> quorate.put("large/" + ThreadLocalRandom.current().nextLong(), value);
    ResourceUsage.awaitIdle(quorate.processes());
    var puts = p99Millis(() -> ThroughputMeasurement.of(quorate, duration, put));
    var inserts = p99Millis(() -> ThroughputMeasurement.of(quorate, duration, insert));
    print(inserts, "during inserts", puts, "during puts of the same size");
  }

  private static void print(double p99, String label, double baseline, String baselineLabel) {
    System.out.printf(
        "key-value write p99 %.1f ms %s, %.1f ms %s: %.2f x%n",
        p99, label, baseline, baselineLabel, p99 / baseline);
  }

  private double p99Millis(ThroughputMeasurement.Task background) throws Exception {
    var stopped = new AtomicBoolean();
    try (var thread = Executors.newSingleThreadExecutor()) {
      var nanos = thread.submit(() -> latencies(stopped));
      try {
        background.run();
      } finally {
        stopped.set(true);
      }
      var sorted = nanos.get();
      return sorted[sorted.length * 99 / 100] / 1e6;
    }
  }

  private long[] latencies(AtomicBoolean stopped) {
    var nanos = LongStream.builder();
    do {
      var began = System.nanoTime();
      quorate.put("small", new byte[100]);
      nanos.add(System.nanoTime() - began);
      LockSupport.parkNanos(PAUSE.toNanos());
    } while (!stopped.get());
    return nanos.build().sorted().toArray();
  }
}
