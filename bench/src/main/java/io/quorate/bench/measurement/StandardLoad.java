package io.quorate.bench.measurement;

import io.quorate.harness.load.KeyPreloader;
import io.quorate.harness.load.LoadPlan;
import io.quorate.harness.load.LoadReport;
import io.quorate.harness.load.LoadRun;
import io.quorate.harness.load.OperationKind;
import io.quorate.harness.load.PerSecondSample;
import io.quorate.harness.load.SendSchedule;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The standard benchmark load: random operations on a key set, with values of 256 bytes. */
public final class StandardLoad implements LoadDriver {
  public static final int VALUE_BYTES = 256;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(2);
  private static final int PRELOAD_BATCH = 20_000;

  private final ClientPool clients;
  private final BenchmarkCase row;
  private final KeySet keys;
  private boolean connected;

  /**
   * Creates a load driver for the benchmark case. Closing the driver also closes the given clients.
   */
  public StandardLoad(ClientPool clients, BenchmarkCase row, KeySet keys) {
    this.clients = clients;
    this.row = row;
    this.keys = keys;
  }

  /**
   * Returns the number of seconds before a round that are not measured. The store needs this time
   * to reach a steady state, because it was idle while the other store was measured.
   */
  static int settleSeconds(int roundSeconds) {
    return roundSeconds <= 3 ? 1 : 2;
  }

  /** Writes the keys from number {@code from}, inclusive, to {@code to}, exclusive. */
  public static void preload(ClientPool clients, int from, int to) {
    for (var next = from; next < to; next += PRELOAD_BATCH) {
      var first = next;
      var keys = KeySet.uniform(Math.min(to, first + PRELOAD_BATCH)).space();
      var plan = new LoadPlan(keys, VALUE_BYTES, 0, first);
      retry(() -> KeyPreloader.load(plan, first, clients.targets(), () -> false));
    }
  }

  /** Completes one operation on each client, so that the rounds exclude connection setup. */
  private void connect() {
    var key = keys.space().key(0);
    var isGet = row.work().kind() == OperationKind.GET;
    for (var target : clients.targets()) {
      retry(() -> (isGet ? target.get(key) : target.put(key, new byte[VALUE_BYTES])).join());
    }
  }

  /** Retries setup work, because JVMs that have just started can exceed the operation timeout. */
  public static void retry(Supplier<?> work) {
    var deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
    while (true) {
      try {
        var _ = work.get();
        return;
      } catch (CompletionException e) {
        if (System.nanoTime() - deadline > 0) throw e;
      }
    }
  }

  @Override
  public BenchmarkRoundResult measure(
      int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
      throws InterruptedException {
    if (!connected) connect();
    connected = true;
    var settle = settleSeconds(seconds);
    var window = new CpuTimeSampler(nodes, waiting, settle, settle + seconds);
    // The interruption latch is never released, because Ctrl-C simply exits the JVM.
    var report = run(number, seconds, new CountDownLatch(1), window);
    if (number > 0 && (report.partial() || report.operations() == 0)) {
      throw new IllegalStateException(
          "too few operations completed in round %d: %s".formatted(number, report.errorsByCode()));
    }
    return BenchmarkRoundResult.of(number, report, window.used());
  }

  /** Runs one round of load, which ends early if {@code stop} is released. */
  public LoadReport run(
      int number, int seconds, CountDownLatch stop, Consumer<PerSecondSample> everySecond)
      throws InterruptedException {
    var readShare = row.work().kind() == OperationKind.GET ? 1 : 0;
    return LoadRun.of(
            new LoadPlan(
                keys.space(), keys.distribution(), VALUE_BYTES, readShare, row.seed(number)),
            new SendSchedule.Closed(row.callers()),
            clients.targets(),
            new LoadRun.Times(settleSeconds(seconds), seconds, TIMEOUT))
        .run(stop, everySecond);
  }

  @Override
  public void close() {
    clients.close();
  }
}
