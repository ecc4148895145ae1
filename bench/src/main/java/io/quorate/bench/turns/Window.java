package io.quorate.bench.turns;

import io.quorate.harness.load.SecondSample;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the processor times where the measured seconds of a run begin and where they end. */
final class Window implements Consumer<SecondSample> {
  private final List<ProcessHandle> measured;
  private final List<ProcessHandle> waiting;
  private final int first;
  private final int last;
  private @Nullable Cpu begin;
  private @Nullable Cpu end;

  /** Of the seconds after {@code first} and up to {@code last}. */
  Window(List<ProcessHandle> measured, List<ProcessHandle> waiting, int first, int last) {
    this.measured = measured;
    this.waiting = waiting;
    this.first = first;
    this.last = last;
  }

  @Override
  public void accept(SecondSample second) {
    if (second.number() == first) begin = Cpu.now(measured, waiting);
    if (second.number() == last) end = Cpu.now(measured, waiting);
  }

  /** After a run that was not cut short. */
  Cpu used() {
    var before = begin;
    var after = end;
    if (before == null || after == null) throw new IllegalStateException("the run was cut short");
    return after.since(before);
  }
}
