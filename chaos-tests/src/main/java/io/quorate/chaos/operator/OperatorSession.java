package io.quorate.chaos.operator;

import io.quorate.chaos.Report;
import io.quorate.chaos.scenario.FaultPhase;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * One session: an installation, and one step after the other.
 *
 * @param seed of every choice; timing does not repeat
 * @param members of the larger cluster, an odd number
 * @param others members of the other cluster
 */
public record OperatorSession(long seed, int members, int others, List<Step> steps) {
  private static final Path BASE = Path.of("target", "chaos").toAbsolutePath();

  public OperatorSession {
    steps = List.copyOf(steps);
  }

  /** Returns a session that takes every step once, in an order that the seed decides. */
  public static OperatorSession everyStep(long seed) {
    return drawn(seed, Steps.all().size());
  }

  /** A session of {@code count} steps drawn at random, none twice before all were taken. */
  public static OperatorSession drawn(long seed, int count) {
    var random = new SplittableRandom(seed);
    var steps = new ArrayList<Step>();
    while (steps.size() < count) {
      steps.addAll(FaultPhase.shuffled(Steps.all(), random));
    }
    return new OperatorSession(seed, 3, 1, steps.subList(0, count));
  }

  /** The same with these steps; their names are those of the transcript. */
  public OperatorSession with(List<String> names) {
    return new OperatorSession(seed, members, others, names.stream().map(Steps::named).toList());
  }

  /**
   * Runs it, and prints what the operator does.
   *
   * @throws AssertionError when something was lost, taken for another's, or refused without help
   */
  public void run() throws Exception {
    var begin = System.nanoTime();
    Report.line("operator session, seed %d: %s", seed, steps);
    var random = new SplittableRandom(seed);
    var folder = BASE.resolve("operator-" + seed + "-" + ProcessHandle.current().pid());
    var installation = new Installation(folder, members, others, random.split());
    try {
      installation.open();
      installation.check();
      for (var step : steps) {
        Report.line("%3d s %s", (System.nanoTime() - begin) / 1_000_000_000, step);
        step.action().in(installation, random.split());
        installation.check();
      }
      installation.close();
    } catch (Exception | Error e) {
      installation.fail(e);
      throw e;
    }
    installation.discard();
    Report.line("  done after %d s", (System.nanoTime() - begin) / 1_000_000_000);
  }
}
