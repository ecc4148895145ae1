package io.quorate.bench.turns;

import io.quorate.harness.load.OperationKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Two stores measured in turns while both run and nothing else does. */
public final class Turns {
  /** Of warm-up where only the store's Java client needs one. */
  private static final int CLIENT_SECONDS = 45;

  private final Store first;
  private final Store second;
  private final Lengths lengths;
  private final Set<OperationKind> warm = EnumSet.noneOf(OperationKind.class);
  private final Set<OperationKind> firstIsWarm;

  /**
   * How much is measured.
   *
   * @param rounds of each row, for each store
   * @param seconds of a round
   * @param warmUp seconds of load before the first puts of a store, and before its first gets
   */
  public record Lengths(int rounds, int seconds, int warmUp) {}

  /** Of stores that {@link #start} has started. */
  public Turns(Store first, Store second, Lengths lengths) {
    this(first, second, lengths, EnumSet.noneOf(OperationKind.class));
  }

  private Turns(Store first, Store second, Lengths lengths, Set<OperationKind> firstIsWarm) {
    this.firstIsWarm = firstIsWarm;
    this.first = first;
    this.second = second;
    this.lengths = lengths;
  }

  /** The first store, as warm as it is by now, and another one. */
  public Turns beside(Store other) {
    return new Turns(first, other, lengths, firstIsWarm);
  }

  /** Starts a store, in a folder of its name below {@code folder}, and gives it its keys. */
  public static void start(Store store, Path folder) throws IOException, InterruptedException {
    store.start(folder.resolve(store.name()));
    try (var callers = store.callers(Row.PUT_256)) {
      callers.fill();
    }
    Say.line("%s %s runs and has its keys", store.name(), store.version());
  }

  /** What can be measured of a row; a failure is told at once, too. */
  public Measured measure(Row row) throws InterruptedException {
    var ours = new ArrayList<Round>();
    var theirs = new ArrayList<Round>();
    return new Measured(row, ours, theirs, failure(row, ours, theirs));
  }

  private @Nullable String failure(Row row, List<Round> ours, List<Round> theirs)
      throws InterruptedException {
    try {
      requireAlive();
      measure(row, ours, theirs);
      return null;
    } catch (IOException | RuntimeException | AssertionError e) {
      Say.loudly("%s OF %s AND %s IS LEFT OUT: %s", row, first.name(), second.name(), e);
      return e.toString();
    }
  }

  private void measure(Row row, List<Round> ours, List<Round> theirs)
      throws IOException, InterruptedException {
    try (var our = first.callers(row);
        var their = second.callers(row)) {
      warmUp(row, our, their);
      for (var number = 1; number <= lengths.rounds(); number++) {
        ours.add(measure(first, second, our, number));
        theirs.add(measure(second, first, their, number));
        Say.line(
            "%s, round %d of %d: %s %,.0f/s, %s %,.0f/s",
            row,
            number,
            lengths.rounds(),
            first.name(),
            ours.getLast().opsPerSecond(),
            second.name(),
            theirs.getLast().opsPerSecond());
      }
    }
  }

  /** Before the first puts, and before the first gets: their code is compiled by then. */
  private void warmUp(Row row, Callers ours, Callers theirs)
      throws IOException, InterruptedException {
    if (!warm.add(row.work().kind()) || lengths.warmUp() == 0) return;
    if (firstIsWarm.add(row.work().kind())) warmUp(row, ours, first, second);
    warmUp(row, theirs, second, first);
  }

  private void warmUp(Row row, Callers callers, Store store, Store waiting)
      throws IOException, InterruptedException {
    var seconds =
        Math.min(lengths.warmUp(), store.isCompiledLate() ? Integer.MAX_VALUE : CLIENT_SECONDS);
    Say.line("warm-up of %s, %s: %d s", row, store.name(), seconds);
    var _ = callers.measure(0, seconds, store.processes(), waiting.processes());
  }

  private Round measure(Store measured, Store waiting, Callers callers, int number)
      throws IOException, InterruptedException {
    requireAlive();
    return callers.measure(number, lengths.seconds(), measured.processes(), waiting.processes());
  }

  private void requireAlive() {
    first.requireAlive();
    second.requireAlive();
  }
}
