package io.quorate.chaos.scenario;

import io.quorate.chaos.nemesis.FaultImpact;
import io.quorate.chaos.nemesis.Nemesis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * One phase of a test scenario, defined by the nemeses that are active during it. A phase has
 * either one nemesis or two compatible nemeses.
 */
public record FaultPhase(List<Nemesis> nemeses) {
  public FaultPhase {
    nemeses = List.copyOf(nemeses);
  }

  public static FaultPhase of(Nemesis... nemeses) {
    return new FaultPhase(List.of(nemeses));
  }

  /**
   * Returns a sequence of phases that runs each of the given nemeses once, in random order. Nemeses
   * that can safely be active together are paired in one phase.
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
