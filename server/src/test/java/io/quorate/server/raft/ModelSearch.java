package io.quorate.server.raft;

import io.quorate.server.raft.ModelInvariants.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Searches {@link EpochModel} for a state that violates one of the {@link ModelInvariants}. */
final class ModelSearch {
  /** A trace that leads to a violation: the steps, followed by a description of the violation. */
  record Counterexample(int invariant, List<String> trace) {}

  private final ModelScenario scenario;
  private final EpochModel model;
  private final List<int[]> permutations;
  private final ModelHashes visited = new ModelHashes();

  ModelSearch(ModelScenario scenario, InjectedBug bug) {
    this.scenario = scenario;
    model = new EpochModel(scenario, bug);
    permutations = scenario.permutations();
  }

  int states() {
    return visited.size();
  }

  /** Visits every reachable state breadth first, so that any counterexample is a shortest one. */
  Optional<Counterexample> search() {
    List<ModelState> frontier = List.of(model.start());
    visited.add(model.start().hash(permutations));
    while (!frontier.isEmpty()) {
      List<ModelState> next = new ArrayList<>();
      for (ModelState state : frontier) {
        try {
          model.invariants.check(state);
          model.checkRecoverable(state);
          model.steps(
              state,
              step -> {
                if (visited.add(step.hash(permutations))) {
                  next.add(step);
                }
              });
        } catch (Violation violation) {
          return Optional.of(counterexample(state, violation));
        }
      }
      frontier = next;
    }
    return Optional.empty();
  }

  /**
   * Takes random steps from the initial state until none is possible, checking the invariants along
   * the way. Returns the number of steps.
   */
  int walk(SplittableRandom random) {
    ModelState state = model.start();
    for (int count = 0; ; count++) {
      List<ModelState> next = new ArrayList<>();
      try {
        model.invariants.check(state);
        if (random.nextInt(16) == 0) {
          model.checkRecoverable(state);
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
    List<String> trace = state.trace();
    trace.add(String.valueOf(violation.getMessage()));
    return new Counterexample(violation.invariant, trace);
  }
}
