package io.quorate.chaos.operator;

import java.util.SplittableRandom;

/** One action of the simulated operator, usually a mistake followed by its correction. */
record OperatorStep(String name, Action action) {
  /**
   * The implementation of a step. It returns once all nodes that should be running have been
   * started correctly.
   */
  @FunctionalInterface
  interface Action {
    void run(OperatorEnvironment installation, SplittableRandom random) throws Exception;
  }

  @Override
  public String toString() {
    return name;
  }
}
