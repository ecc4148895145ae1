package io.quorate.chaos.operator;

import java.util.SplittableRandom;

/** One action of the simulated operator, usually a mistake followed by its correction. */
record SimulatedOperatorAction(String name, Action action) {
  /**
   * The code that performs one action of the simulated operator. Before returning, the code must
   * correctly start every node that should be running.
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
