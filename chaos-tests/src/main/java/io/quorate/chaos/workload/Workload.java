package io.quorate.chaos.workload;

import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.checker.Checker;
import java.util.List;

/**
 * A pattern of client operations, together with the checkers for the guarantee that it tests. An
 * instance is used for one run only.
 */
public interface Workload {
  String name();

  /**
   * Returns the consistency checkers to run on this workload's history. A checker that finds no
   * operations to check fails the test.
   */
  List<Checker> checkers();

  /** Returns the number of concurrent workers for a cluster of the given size. */
  default int workers(int nodes) {
    return 3;
  }

  /**
   * Returns how many of this workload's operations must succeed in each observed period, such as
   * while a fault is active. A workload with slow operations returns a number below {@code
   * defaultCount}.
   */
  default int minOperations(int defaultCount) {
    return defaultCount;
  }

  /** Adds the settings that this workload needs. */
  default void configure(ClusterBuilder cluster) {}

  /** Sets up the initial data. Called once on a healthy cluster before any worker starts. */
  default void prepare(WorkloadContext context) {}

  /** Creates the worker with the given 0-based number. */
  Worker worker(WorkloadContext context, int number);

  /**
   * Performs the final reads, which reveal lost writes. Called once after all faults are healed and
   * the workers have stopped.
   */
  default void finish(WorkloadContext context) {}
}
