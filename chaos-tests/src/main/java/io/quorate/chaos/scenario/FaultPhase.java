package io.quorate.chaos.scenario;

import io.quorate.chaos.nemesis.FaultImpact;
import io.quorate.chaos.nemesis.Nemesis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/** The nemeses that are active at the same time: either one, or two that may overlap. */
public record FaultPhase(List<Nemesis> nemeses) {
  public FaultPhase {
    nemeses = List.copyOf(nemeses);
  }

  public static FaultPhase of(Nemesis... nemeses) {
    return new FaultPhase(List.of(nemeses));
  }

  /**
   * Returns phases that use each of the nemeses once, in random order, pairing those that may
   * overlap.
   */
  public static List<FaultPhase> composed(
      List<Nemesis> nemeses, int nodes, SplittableRandom random) {
    var remaining = shuffled(nemeses, random);
    var phases = new ArrayList<FaultPhase>();
    while (!remaining.isEmpty()) {
      var first = remaining.removeFirst();
      var partner = remaining.stream().filter(other -> first.canOverlap(other, nodes)).findFirst();
      partner.ifPresent(remaining::remove);
      phases.add(partner.map(other -> of(first, other)).orElseGet(() -> of(first)));
    }
    return phases;
  }

  /** Returns a shuffled copy whose order depends only on the random generator. */
  public static <T> List<T> shuffled(List<T> all, SplittableRandom random) {
    var remaining = new ArrayList<>(all);
    var result = new ArrayList<T>();
    while (!remaining.isEmpty()) {
      result.add(remaining.remove(random.nextInt(remaining.size())));
    }
    return result;
  }

  FaultImpact impact() {
    return nemeses.stream().map(Nemesis::impact).reduce(FaultImpact.NONE, FaultImpact::plus);
  }

  /** Returns the minimum time for which the faults of this phase stay active. */
  Duration minDuration() {
    return nemeses.stream()
        .map(Nemesis::minDuration)
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  @Override
  public String toString() {
    return nemeses.stream().map(Nemesis::name).collect(Collectors.joining(" + "));
  }
}
