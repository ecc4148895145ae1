package io.quorate.server.raft;

import io.quorate.server.raft.ModelInvariants.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Looks for a state of {@link EpochModel} that breaks one of {@link ModelInvariants}. */
final class ModelSearch {
  /** A way to a violation: the steps, then what is wrong. */
  record Counterexample(int invariant, List<String> way) {}

  private final ModelScenario scenario;
  private final EpochModel model;
  private final List<int[]> names;
  private final ModelHashes visited = new ModelHashes();

  ModelSearch(ModelScenario scenario, PlantedBug bug) {
    this.scenario = scenario;
    model = new EpochModel(scenario, bug);
    names = scenario.names();
  }

  int states() {
    return visited.size();
  }

  /**
   * Visits every state that can be reached, breadth first: the way to a violation is a shortest.
   */
  Optional<Counterexample> search() {
    List<ModelState> now = List.of(model.start());
    visited.add(model.start().hash(names));
    while (!now.isEmpty()) {
      List<ModelState> next = new ArrayList<>();
      for (ModelState state : now) {
        try {
          model.invariants.check(state);
          model.recover(state);
          model.steps(
              state,
              step -> {
                if (visited.add(step.hash(names))) {
                  next.add(step);
                }
              });
        } catch (Violation violation) {
          return Optional.of(counterexample(state, violation));
        }
      }
      now = next;
    }
    return Optional.empty();
  }

  /** Random steps from the start to an end, checked as in a search. Returns their number. */
  int walk(SplittableRandom random) {
    ModelState state = model.start();
    for (int count = 0; ; count++) {
      List<ModelState> next = new ArrayList<>();
      try {
        model.invariants.check(state);
        if (random.nextInt(16) == 0) {
          model.recover(state);
        }
        model.steps(state, next::add);
      } catch (Violation violation) {
        throw new AssertionError(scenario + ": " + counterexample(state, violation));
      }
      if (next.isEmpty()) {
        return count;
      }
      state = next.get(random.nextInt(next.size()));
    }
  }

  private static Counterexample counterexample(ModelState state, Violation violation) {
    List<String> way = state.way();
    way.add(String.valueOf(violation.getMessage()));
    return new Counterexample(violation.invariant, way);
  }
}
