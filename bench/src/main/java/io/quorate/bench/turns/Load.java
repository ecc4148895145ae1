package io.quorate.bench.turns;

import io.quorate.harness.load.Keys;
import io.quorate.harness.load.LoadPlan;
import io.quorate.harness.load.LoadRun;
import io.quorate.harness.load.Loader;
import io.quorate.harness.load.OperationKind;
import io.quorate.harness.load.Schedule;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** What the stores are put under: 100,000 keys of 16 bytes, values of 256, drawn at random. */
public final class Load implements Callers {
  private static final Keys KEYS = new Keys("bench/", 100_000);
  private static final int VALUE_BYTES = 256;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Of load before what is measured, in every round: the store has waited for its turn. */
  private static final int SETTLE_SECONDS = 2;

  private final Clients clients;
  private final Row row;

  /** Closes the clients in the end. */
  public Load(Clients clients, Row row) {
    this.clients = clients;
    this.row = row;
  }

  @Override
  public void fill() throws InterruptedException {
    var _ = Loader.load(plan(OperationKind.PUT, 0), clients.targets(), () -> false);
  }

  @Override
  public Round measure(
      int number, int seconds, List<ProcessHandle> nodes, List<ProcessHandle> waiting)
      throws InterruptedException {
    var window = new Window(nodes, waiting, SETTLE_SECONDS, SETTLE_SECONDS + seconds);
    var report =
        LoadRun.of(
                plan(row.work().kind(), number),
                new Schedule.Closed(row.callers()),
                clients.targets(),
                new LoadRun.Times(SETTLE_SECONDS, seconds, TIMEOUT))
            .run(new CountDownLatch(1), window); // Ctrl-C ends the process instead
    if (report.partial() || report.operations() == 0) {
      throw new IllegalStateException(
          "too little was answered in round %d: %s".formatted(number, report.errorsByCode()));
    }
    return Round.of(number, report, window.used());
  }

  private static LoadPlan plan(OperationKind kind, int seed) {
    return new LoadPlan(KEYS, VALUE_BYTES, kind == OperationKind.GET ? 1 : 0, seed);
  }

  @Override
  public void close() {
    clients.close();
  }
}
