package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import io.quorate.chaos.explorer.FaultExplorer;
import io.quorate.chaos.explorer.Plan;
import io.quorate.chaos.invariant.RareState;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FaultExplorerIT {
  /** A run of this length must reach every rare state. */
  private static final Duration LONG_RUN = Duration.ofMinutes(30);

  /** To keep a plan that has found a bug, add it here without the steps that it does not need. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "consensus isolate:leader add repair kill:leader purge repair repeat",
        "semi-sync wipe:follower restart hold:leader promote repair",
        "consensus halt:follower add isolate:leader repair",
        "consensus fail-writes:follower promote",
        "semi-sync promote kill:leader promote",
        "sync hold-sent:leader check-late",
        "semi-sync block-peer-from:leader check",
      })
  void survives(String plan) {
    new FaultExplorer().run(Plan.parse(plan), TestSeed.value());
  }

  @Test
  void reachesAnInterruptedRemoval() {
    var explorer = new FaultExplorer();
    // The step races with the leader's check of its quorum, and can lose on a busy machine.
    for (int runs = 0; !explorer.rareStates().containsKey(RareState.INTERRUPTED_REMOVAL); runs++) {
      assertTrue(runs < 5, "no run has interrupted the removal");
      explorer.run(Plan.parse("consensus interrupt-removal"), TestSeed.value());
    }
  }

  @Test
  void replacesALeaderThatCannotSendItsSnapshot() {
    survives("consensus kill:follower purge drop-large:leader restart check");
  }

  /** Detects the bug in lab/planted/explorer. */
  @Test
  void servesNoStaleReadOnADelayedFollower() {
    survives("consensus delay:follower");
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 407_012_862, 975_166_721})
  void survivesThePlanOfASeed(long seed) {
    run(new FaultExplorer(), seed);
  }

  private static void run(FaultExplorer explorer, long seed) {
    var plan = Plan.random(new SplittableRandom(seed));
    TestLog.line("seed %d: %s", seed, plan);
    explorer.run(plan, seed);
  }

  @Test
  @Tag(Tier.EXPLORER)
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void survivesRandomPlans() {
    var duration = Duration.ofMinutes(Long.getLong("quorate.minutes", 60));
    var explorer = new FaultExplorer();
    var start = System.nanoTime();
    for (var seed = TestSeed.value(); System.nanoTime() - start < duration.toNanos(); seed++) {
      run(explorer, seed);
    }
    TestLog.line("rare states: %s", explorer.rareStates());
    if (duration.compareTo(LONG_RUN) >= 0) {
      assertEquals(
          Set.of(),
          Sets.complementOf(explorer.rareStates().keySet(), RareState.class),
          "the states that no plan has reached");
    }
  }
}
