package io.quorate.chaos.operator;

import io.quorate.chaos.TestLog;
import io.quorate.chaos.scenario.FaultPhase;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A test run in which a simulated operator performs a sequence of steps, mostly mistakes, on two
 * new clusters.
 *
 * @param seed the seed of all random choices; it does not reproduce timing
 * @param members the size of the larger cluster, an odd number
 * @param otherMembers the size of the second cluster
 */
public record SimulatedOperatorSession(
    long seed, int members, int otherMembers, List<SimulatedOperatorAction> steps) {
  private static final Path BASE = Path.of("target", "chaos").toAbsolutePath();

  public SimulatedOperatorSession {
    steps = List.copyOf(steps);
  }

  /** Returns a session that runs every step once, in a random order derived from the seed. */
  public static SimulatedOperatorSession everyStep(long seed) {
    return random(seed, SimulatedOperatorActions.all().size());
  }

  /**
   * Returns a session of {@code count} randomly chosen operator actions. No action is repeated
   * until all actions have been used.
   */
  public static SimulatedOperatorSession random(long seed, int count) {
    var random = new SplittableRandom(seed);
    var steps = new ArrayList<SimulatedOperatorAction>();
    while (steps.size() < count) {
      steps.addAll(FaultPhase.shuffled(SimulatedOperatorActions.all(), random));
    }
    return new SimulatedOperatorSession(seed, 3, 1, steps.subList(0, count));
  }

  /**
   * Returns a copy of this session that runs only the named steps. A session prints the names of
   * its steps when it runs.
   */
  public SimulatedOperatorSession with(List<String> names) {
    return new SimulatedOperatorSession(
        seed, members, otherMembers, names.stream().map(SimulatedOperatorActions::named).toList());
  }

  /**
   * Runs the session and prints a transcript of the operator's actions.
   *
   * @throws AssertionError if a write was lost, one cluster was mistaken for another, or an error
   *     message was not actionable
   */
  public void run() throws Exception {
    var begin = System.nanoTime();
    TestLog.line("operator session, seed %d: %s", seed, steps);
    var random = new SplittableRandom(seed);
    var directory = BASE.resolve("operator-" + seed + "-" + ProcessHandle.current().pid());
    var installation = new OperatorEnvironment(directory, members, otherMembers, random.split());
    try {
      installation.open();
      installation.check();
      for (var step : steps) {
        TestLog.line("%3d s %s", (System.nanoTime() - begin) / 1_000_000_000, step);
        step.action().run(installation, random.split());
        installation.check();
      }
      installation.close();
    } catch (Exception | Error e) {
      installation.fail(e);
      throw e;
    }
    installation.discard();
    TestLog.line("  done after %d s", (System.nanoTime() - begin) / 1_000_000_000);
  }
}
