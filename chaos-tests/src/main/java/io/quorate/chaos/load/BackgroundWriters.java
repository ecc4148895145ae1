package io.quorate.chaos.load;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.chaos.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Bytes;
import io.quorate.client.Kv;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.testing.TestScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Writes unique keys continuously from several threads that share one client. The threads rely on
 * the client's built-in retries and do not handle errors themselves. The {@link WriteOutcomeLedger}
 * records the outcome of every write.
 */
public final class BackgroundWriters implements AutoCloseable {
  private static final AtomicInteger RUNS = new AtomicInteger();
  private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(TestScale.of(60, 900));

  private final String prefix = "load/" + RUNS.incrementAndGet() + "/";
  private final Payload payload;
  private final WriteOutcomeLedger ledger;
  private final WriteGapTracker longestGap = new WriteGapTracker();
  private final Kv kv;
  private final List<Thread> writers = new ArrayList<>();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Pacer pacer = new Pacer();
  private volatile boolean paced;
  private volatile boolean stopped;

  private BackgroundWriters(QuorateClient client, int valueBytes) {
    this.kv = client.kv();
    this.payload = new Payload(valueBytes);
    this.ledger = new WriteOutcomeLedger(payload);
  }

  /**
   * Starts {@code writers} threads that write incompressible values slightly larger than {@code
   * valueBytes}.
   */
  public static BackgroundWriters start(QuorateClient client, int writers, int valueBytes) {
    var load = new BackgroundWriters(client, valueBytes);
    for (var writer = 0; writer < writers; writer++) {
      var name = "writer-" + writer;
      load.writers.add(Thread.ofPlatform().name(name).start(() -> load.write(name)));
    }
    return load;
  }

  public static BackgroundWriters start(QuorateClient client, int writers) {
    return start(client, writers, 16);
  }

  /**
   * Makes the writers pause between writes, except during and just after {@link
   * #awaitAcknowledged}.
   */
  public BackgroundWriters paced() {
    paced = true;
    return this;
  }

  private void write(String writer) {
    try {
      for (var number = 0; !stopped; number++) {
        writeOne(prefix + writer + "/" + number);
        if (paced) pacer.pace();
      }
    } catch (RuntimeException | Error e) {
      failure.compareAndSet(null, e);
    }
  }

  private void writeOne(String key) {
    try {
      kv.put(key, payload.apply(key));
      ledger.acknowledged(key);
      longestGap.endGap();
    } catch (QuorateException e) {
      ledger.failed(key, e);
    }
  }

  public WriteOutcomeLedger ledger() {
    return ledger;
  }

  /** Returns the tracker of the longest interval in which no write was acknowledged. */
  public WriteGapTracker longestGap() {
    return longestGap;
  }

  /** Blocks until {@code count} more writes are acknowledged. */
  public void awaitAcknowledged(int count) {
    var target = ledger.acknowledgedCount() + count;
    pacer.atFullSpeed(() ->
        Await.until(
            count + " more writes are acknowledged",
            Cluster.TIMEOUT,
            () -> ledger.acknowledgedCount() >= target,
            () -> ledger + ", " + failure.get()));
  }

  /** Stops the writers and waits for their in-flight writes to finish. */
  public void stop() {
    stopped = true;
    try {
      for (var writer : writers) {
        writer.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the writers to stop", e);
    }
    var failed = failure.get();
    if (failed != null) {
      throw new AssertionError("a writer failed", failed);
    }
  }

  /**
   * Verifies that all acknowledged writes are present and no rejected write is. The check runs
   * first on a linearizable scan of the cluster, and then on each running node's local data once
   * the nodes have converged. Must be called after {@link #stop}.
   */
  public void verify(Cluster cluster) {
    var audit = ledger.audit("a linearizable scan");
    // Read through the given cluster's client, because the writers may have written to another
    // cluster.
    var reader = cluster.client().kv();
    try (var cursor =
        reader.withTimeout(SCAN_TIMEOUT).scan(ScanOptions.prefix(Bytes.utf8(prefix)))) {
      cursor.forEach(pair -> audit.accept(pair.keyString(), pair.valueString()));
    }
    audit.finish();
    cluster.awaitEqualDigests();
    for (var node : cluster.dataNodes()) {
      var nodeAudit = ledger.audit(node.name());
      node.direct().scan(prefix, SCAN_TIMEOUT, nodeAudit);
      nodeAudit.finish();
    }
  }

  @Override
  public void close() {
    stop();
  }

  /**
   * Derives the value for a key: the key itself, followed by incompressible pseudorandom text
   * seeded by the key.
   */
  private record Payload(int bytes) implements UnaryOperator<String> {
    private static final char[] LETTERS =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".toCharArray();
    private static final int LETTERS_PER_DRAW = 10;
    private static final int LETTER_BITS = 6;

    @Override
    public String apply(String key) {
      var random = new SplittableRandom(key.hashCode());
      var text = new StringBuilder(key.length() + 1 + bytes).append(key).append(' ');
      while (text.length() < key.length() + 1 + bytes) {
        var bits = random.nextLong();
        for (var i = 0; i < LETTERS_PER_DRAW; i++) {
          text.append(LETTERS[(int) (bits & (LETTERS.length - 1))]);
          bits >>>= LETTER_BITS;
        }
      }
      return text.toString();
    }
  }

  /** Tracks the longest interval between two acknowledged writes. Thread-safe. */
  public static final class WriteGapTracker {
    @GuardedBy("this")
    private long last = System.nanoTime();

    @GuardedBy("this")
    private long longest;

    synchronized void endGap() {
      var now = System.nanoTime();
      longest = Math.max(longest, now - last);
      last = now;
    }

    /**
     * Returns the longest time without an acknowledged write since the previous call, and resets
     * the measurement. The time from the latest acknowledgment until now also counts.
     */
    public synchronized Duration longest() {
      endGap();
      var result = Duration.ofNanos(longest);
      longest = 0;
      return result;
    }
  }
}
