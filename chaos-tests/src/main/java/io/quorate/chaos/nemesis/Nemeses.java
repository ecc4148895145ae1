package io.quorate.chaos.nemesis;

import java.util.List;
import java.util.stream.Stream;

/**
 * The registry of all nemeses (the kinds of faults that a test can inject and heal, as in Jepsen).
 */
public final class Nemeses {
  private static final List<Nemesis> ALL =
      Stream.of(
              ProcessNemeses.all(),
              NetworkNemeses.all(),
              DiskNemeses.all(),
              ClockNemeses.all(),
              AdminNemeses.all())
          .flatMap(List::stream)
          .toList();

  private Nemeses() {}

  public static Nemesis named(String name) {
    return ALL.stream()
        .filter(nemesis -> nemesis.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException("unknown nemesis " + name + "; expected one of " + ALL));
  }
}
