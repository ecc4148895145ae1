package io.quorate.bench.measurement;

import io.quorate.harness.load.KeySpace;
import io.quorate.harness.load.LoadPlan;
import io.quorate.harness.load.LoadRun;
import io.quorate.harness.load.LoadTarget;
import io.quorate.harness.load.SendSchedule;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Measures the delivery of changes to 1,000 watchers of one prefix. An operation is one event at
 * one watcher, and its latency runs from sending the put to receiving that event.
 *
 * <p>Each caller sends its next put when all watchers have received the previous one. A store
 * therefore cannot build up a backlog, and a lost event is a timeout.
 */
public final class WatchLoad implements LoadDriver {
  public static final String PREFIX = "watched/";
  public static final int CONNECTIONS = 10;
  public static final int WATCHERS_PER_CONNECTION = 100;

  private static final KeySpace KEYS = new KeySpace(PREFIX, 1_000);
  private static final int VALUE_BYTES = 256;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Opens the watchers in one store. */
  public interface Watchers {
    /**
     * Opens {@link #CONNECTIONS} connections with {@link #WATCHERS_PER_CONNECTION} watchers of
     * {@link #PREFIX} each, and waits until they are established.
     *
     * @param onValue receives the value of every event, on any thread
     * @return the action that closes the connections
     */
    Runnable open(Consumer<ByteBuffer> onValue);
  }

  /** A put that some watchers have not received yet. Its value starts with its ID. */
  private record Delivery(
      long id, long sentNanos, AtomicInteger missing, CompletableFuture<Void> done) {}

  private final ClientPool writers;
  private final BenchmarkCase row;
  private final AtomicLong nextId = new AtomicLong();
  private final AtomicReferenceArray<Delivery> deliveries = new AtomicReferenceArray<>(1 << 16);
  private final Recorder latencies = new Recorder(TIMEOUT.toNanos(), 3);
  private final Runnable closeWatchers;

  /** Creates a load driver. Closing it also closes the writers. */
  public WatchLoad(ClientPool writers, Watchers watchers, BenchmarkCase row) {
    this.writers = writers;
    this.row = row;
    this.closeWatchers = watchers.open(this::onValue);
  }

  @Override
  public BenchmarkRoundResult measure(
      int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
      throws InterruptedException {
    var settle = StandardLoad.settleSeconds(seconds);
    var cpu = new CpuTimeSampler(nodes, waiting, settle, settle + seconds);
    var events = new Histogram(TIMEOUT.toNanos(), 3);
    var report =
        LoadRun.of(
                new LoadPlan(KEYS, VALUE_BYTES, 0, number),
                new SendSchedule.Closed(row.callers()),
                writers.targets().stream().map(Writer::new).toList(),
                new LoadRun.Times(settle, seconds, TIMEOUT))
            .run(
                new CountDownLatch(1),
                cpu.andThen(second -> {
                  if (second.number() == settle) latencies.reset();
                  if (second.number() == settle + seconds) {
                    latencies.getIntervalHistogramInto(events);
                  }
                }));
    if (number > 0 && (report.partial() || events.getTotalCount() == 0)) {
      throw new IllegalStateException(
          "too few events arrived in round %d: %s".formatted(number, report.errorsByCode()));
    }
    return BenchmarkRoundResult.of(
        number,
        report,
        cpu.used(),
        events.getTotalCount(),
        events.getValueAtPercentile(50),
        events.getValueAtPercentile(99));
  }

  private void onValue(ByteBuffer value) {
    var id = value.getLong(value.position());
    var delivery = deliveries.get(slot(id));
    if (delivery == null || delivery.id != id) return;
    latencies.recordValue(Math.min(System.nanoTime() - delivery.sentNanos, TIMEOUT.toNanos()));
    if (delivery.missing.decrementAndGet() == 0) delivery.done.complete(null);
  }

  private int slot(long id) {
    return Math.floorMod(id, deliveries.length());
  }

  /** Completes a put only when the store has acknowledged it and every watcher has received it. */
  private final class Writer implements LoadTarget {
    private final LoadTarget store;

    Writer(LoadTarget store) {
      this.store = store;
    }

    @Override
    public CompletableFuture<?> put(byte[] key, byte[] value) {
      var id = nextId.incrementAndGet();
      var tagged = ByteBuffer.wrap(value.clone()).putLong(id).array();
      var missing = new AtomicInteger(CONNECTIONS * WATCHERS_PER_CONNECTION);
      var delivery = new Delivery(id, System.nanoTime(), missing, new CompletableFuture<>());
      deliveries.set(slot(id), delivery);
      return store
          .put(key, tagged)
          .thenCompose(_ -> delivery.done)
          .orTimeout(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public CompletableFuture<?> get(byte[] key) {
      return store.get(key);
    }
  }

  @Override
  public void close() {
    closeWatchers.run();
    writers.close();
  }
}
