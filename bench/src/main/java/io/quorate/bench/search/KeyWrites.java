package io.quorate.bench.search;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/** What vectors cost somebody else, who writes a small key every few milliseconds. */
final class KeyWrites {
  /** By which the 99th percentile of that one's waits may grow. */
  private static final double WANTED = 2;

  private static final Duration PAUSE = Duration.ofMillis(10);

  private final QuorateVectors quorate;
  private final Options options;
  private final Duration measured;
  private double alone;

  KeyWrites(QuorateVectors quorate, Options options) {
    this.quorate = quorate;
    this.options = options;
    this.measured = options.round.multipliedBy(options.rounds);
  }

  /** Before anything else. */
  void alone() throws Exception {
    var _ = Rate.of(quorate, options.warmUp, () -> quorate.put("warm", new byte[100]));
    alone = p99Millis(() -> Thread.sleep(measured));
  }

  /** Compared with a cluster that has nothing else to do. */
  boolean areServedWhile(String what, Rate.Task task) throws Exception {
    return print(p99Millis(task), "while " + what, alone, "alone");
  }

  /** Compared with as many callers who put values of the size of a vector. */
  boolean areServedBeside(Rate.Task insert, Corpus corpus) throws Exception {
    var value = new byte[Float.BYTES * corpus.dimension()];
    ThreadLocalRandom.current().nextBytes(value);
    Rate.Task put = () -> quorate.put("large/" + ThreadLocalRandom.current().nextLong(), value);
    Idle.await(quorate::cpuNanos);
    var puts = p99Millis(() -> Rate.of(quorate, measured, put));
    var inserts = p99Millis(() -> Rate.of(quorate, measured, insert));
    return print(inserts, "beside inserts", puts, "beside puts of their size");
  }

  private static boolean print(double p99, String when, double otherwise, String then) {
    System.out.printf(
        "key writes p99 %.1f ms %s, %.1f ms %s: %.2f x, wanted at most %.0f x%n",
        p99, when, otherwise, then, p99 / otherwise, WANTED);
    return p99 <= WANTED * otherwise;
  }

  private double p99Millis(Rate.Task meanwhile) throws Exception {
    var isOver = new AtomicBoolean();
    try (var thread = Executors.newSingleThreadExecutor()) {
      var nanos = thread.submit(() -> waits(isOver));
      try {
        meanwhile.run();
      } finally {
        isOver.set(true);
      }
      var sorted = nanos.get();
      return sorted[sorted.length * 99 / 100] / 1e6;
    }
  }

  private long[] waits(AtomicBoolean isOver) {
    var nanos = LongStream.builder();
    do {
      var began = System.nanoTime();
      quorate.put("small", new byte[100]);
      nanos.add(System.nanoTime() - began);
      LockSupport.parkNanos(PAUSE.toNanos());
    } while (!isOver.get());
    return nanos.build().sorted().toArray();
  }
}
