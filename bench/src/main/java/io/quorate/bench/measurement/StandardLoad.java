package io.quorate.bench.measurement;

import io.quorate.harness.load.KeyPreloader;
import io.quorate.harness.load.KeySpace;
import io.quorate.harness.load.LoadPlan;
import io.quorate.harness.load.LoadRun;
import io.quorate.harness.load.OperationKind;
import io.quorate.harness.load.SendSchedule;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * The standard benchmark load: random operations on 100,000 keys of 16 bytes with values of 256
 * bytes.
 */
public final class StandardLoad implements LoadDriver {
  private static final KeySpace KEYS = new KeySpace("bench/", 100_000);
  private static final int VALUE_BYTES = 256;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * The number of seconds at the start of each round that are not measured. The store needs this
   * time to reach a steady state, because it was idle while the other store in the comparison was
   * measured.
   */
  private static final int SETTLE_SECONDS = 2;

  private final ClientPool clients;
  private final BenchmarkCase row;

  /**
   * Creates a load driver for the benchmark case. Closing the driver also closes the given clients.
   */
  public StandardLoad(ClientPool clients, BenchmarkCase row) {
    this.clients = clients;
    this.row = row;
  }

  @Override
  public void fill() throws InterruptedException {
    var _ = KeyPreloader.load(plan(OperationKind.PUT, 0), clients.targets(), () -> false);
  }

  @Override
  public BenchmarkRoundResult measure(
      int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
      throws InterruptedException {
    var window = new CpuTimeSampler(nodes, waiting, SETTLE_SECONDS, SETTLE_SECONDS + seconds);
    var report =
        LoadRun.of(
                plan(row.work().kind(), number),
                new SendSchedule.Closed(row.callers()),
                clients.targets(),
                new LoadRun.Times(SETTLE_SECONDS, seconds, TIMEOUT))
            // The interruption latch is never released, because Ctrl-C simply exits the JVM.
            .run(new CountDownLatch(1), window);
    if (report.partial() || report.operations() == 0) {
      throw new IllegalStateException(
          "too few operations completed in round %d: %s".formatted(number, report.errorsByCode()));
    }
    return BenchmarkRoundResult.of(number, report, window.used());
  }

  private static LoadPlan plan(OperationKind kind, int seed) {
    return new LoadPlan(KEYS, VALUE_BYTES, kind == OperationKind.GET ? 1 : 0, seed);
  }

  @Override
  public void close() {
    clients.close();
  }
}
