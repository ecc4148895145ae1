package io.quorate.server.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.server.raft.ModelSearch.Counterexample;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Model-checks {@link QuorumRules} against all interleavings of events within small bounds. */
class EpochModelTest {
  private static final String LARGE = "io.quorate.server.raft.ModelScenario#large";

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void findsTheInjectedBug(InjectedBug bug) {
    var found = new ModelSearch(bug.scenario, bug).search();
    assertEquals(Optional.of(bug.invariant), found.map(Counterexample::invariant), found::toString);
  }

  /** Leaves out the groups of three and four members in the default tier. */
  static Stream<ModelScenario> small() {
    return ModelScenario.small().stream().filter(it -> it.members() <= TestScale.of(2, 4, 4));
  }

  @ParameterizedTest
  @MethodSource("small")
  void satisfiesTheInvariants(ModelScenario scenario) {
    assertTrue(
        search(scenario) < 500_000, "the scenario has too many states to run in every build");
  }

  @ParameterizedTest
  @MethodSource(LARGE)
  @Tag("soak")
  void satisfiesTheInvariantsWithinLargerBounds(ModelScenario scenario) {
    System.out.printf("%,d states: %s%n", search(scenario), scenario);
  }

  /**
   * Searches the scenario exhaustively, asserts that no invariant is violated, and returns the
   * number of states.
   */
  private static int search(ModelScenario scenario) {
    ModelSearch search = new ModelSearch(scenario, InjectedBug.NONE);
    assertEquals(Optional.empty(), search.search());
    return search.states();
  }

  /**
   * Checks the invariants on random sequences of events, in scenarios that are far too large for an
   * exhaustive search.
   */
  @Test
  void satisfiesTheInvariantsOnRandomWalks() {
    long seed = TestSeed.value();
    SplittableRandom random = new SplittableRandom(seed);
    long steps = 0;
    for (int round = 0; round < TestScale.of(1, 100); round++) {
      for (ModelScenario scenario : ModelScenario.forRandomWalks()) {
        ModelSearch search = new ModelSearch(scenario, InjectedBug.NONE);
        for (int walk = 0; walk < TestScale.of(25, 100, 100); walk++) {
          steps += search.walk(random);
        }
      }
    }
    System.out.printf("%,d random steps%n", steps);
  }
}
