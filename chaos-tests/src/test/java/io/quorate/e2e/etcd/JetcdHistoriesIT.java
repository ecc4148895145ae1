package io.quorate.e2e.etcd;

import io.quorate.chaos.TestLog;
import io.quorate.chaos.Tier;
import io.quorate.chaos.explorer.FaultExplorer;
import io.quorate.chaos.explorer.Plan;
import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.scenario.FaultPhase;
import io.quorate.chaos.scenario.Scenario;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks the histories that jetcd records during kills, partitions and membership changes. */
class JetcdHistoriesIT {
  private final FaultExplorer explorer = new FaultExplorer(() -> List.of(new JetcdWorkload()));

  @Test
  void areLinearizableAndHaveNoGaps() {
    explorer.run(
        Plan.parse("consensus hold-sent:leader release kill:leader restart add remove:follower"),
        TestSeed.value());
  }

  @Test
  @Tag(Tier.ETCD)
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void passUnderRandomPlans() {
    var duration = Duration.ofMinutes(Long.getLong("quorate.minutes", 10));
    var start = System.nanoTime();
    for (var seed = TestSeed.value(); System.nanoTime() - start < duration.toNanos(); seed++) {
      var plan = Plan.random(new SplittableRandom(seed));
      if (plan.usesConsensus()) {
        TestLog.line("seed %d: %s", seed, plan);
        explorer.run(plan, seed);
      }
    }
  }

  @Test
  @Tag(Tier.ETCD)
  void passUnderFaultsOfProcesses() throws Exception {
    var phases =
        Stream.of(
                "kill-leader",
                "pause-leader",
                "leader-alone",
                "bridge",
                "reset-links",
                "lost-replies",
                "rolling-restart",
                "kill-all",
                "transfers",
                "wipe-and-rejoin",
                "demote-and-promote")
            .map(name -> FaultPhase.of(Nemeses.named(name)))
            .toList();
    var seed = TestSeed.value();
    var shuffled = FaultPhase.shuffled(phases, new SplittableRandom(seed));
    new Scenario("jetcd", 3, seed, List.of(new JetcdWorkload()), shuffled).run();
  }
}
