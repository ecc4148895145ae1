package io.quorate.chaos.nemesis;

import io.quorate.chaos.nemesis.Nemesis.Healer;
import java.time.Duration;
import java.util.List;

/** Nemeses (fault injectors) that skew the wall clocks of nodes. */
final class ClockNemeses {
  private static final int MAX_SKEW_MINUTES = 10;

  private ClockNemeses() {}

  static List<Nemesis> all() {
    return List.of(
        Nemesis.of(
            "leader-48h-ahead", FaultMechanism.CLOCK, FaultImpact.NONE, ClockNemeses::leaderAhead),
        Nemesis.of("skewed-clocks", FaultMechanism.CLOCK, FaultImpact.NONE, ClockNemeses::skewed));
  }

  private static Healer leaderAhead(NemesisContext context) {
    var victim = context.reserveLeader();
    var clock = context.clock().orElseThrow();
    clock.set(victim, Duration.ofDays(2));
    return () -> {
      clock.set(victim, Duration.ZERO);
      context.release(victim);
    };
  }

  /**
   * Shifts each node's clock forward or backward by a different random offset of up to ten minutes.
   */
  private static Healer skewed(NemesisContext context) {
    var clock = context.clock().orElseThrow();
    var maxSkewMs = Duration.ofMinutes(MAX_SKEW_MINUTES).toMillis();
    for (var node : context.cluster().nodes()) {
      clock.set(node, Duration.ofMillis(context.random().nextLong(-maxSkewMs, maxSkewMs)));
    }
    return () -> context.cluster().nodes().forEach(node -> clock.set(node, Duration.ZERO));
  }
}
