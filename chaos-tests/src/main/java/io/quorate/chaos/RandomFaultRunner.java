package io.quorate.chaos;

import io.quorate.chaos.cluster.ServerProgram;
import io.quorate.chaos.nemesis.FaultMechanism;
import io.quorate.chaos.nemesis.Nemeses;
import io.quorate.chaos.nemesis.Nemesis;
import io.quorate.chaos.scenario.FaultPhase;
import io.quorate.chaos.scenario.Scenario;
import io.quorate.chaos.scenario.WorkloadResult;
import io.quorate.chaos.workload.Workload;
import io.quorate.chaos.workload.Workloads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Runs random workloads under random nemeses (fault injectors), until the time limit expires or a
 * checker finds a violation. Usage: {@code chaos-tests/lab/random-faults --hours 2 [--seed N]
 * [--workloads a,b] [--nemeses c,d+e] [--nodes 3] [--preset ci]}. The directory of a failed round
 * is kept.
 *
 * <p>Workloads and nemeses that are named on the command line replace the random choice. Nemeses
 * are sampled without replacement, so every nemesis has run after about eight rounds. Each round
 * prints the arguments that reproduce it.
 */
public final class RandomFaultRunner {
  private static final int NEMESES_PER_ROUND = 6;
  private static final int WORKLOADS_PER_ROUND = 3;

  /**
   * The interval, in rounds, between rounds that inject disk faults. Disk faults are not injected
   * in every round because they need loop devices, which are slow and limited in number.
   */
  private static final int ROUNDS_PER_DISK_ROUND = 4;

  /**
   * The number of non-disk nemeses to add to a round that injects disk faults, so that disk faults
   * can overlap with other kinds of faults.
   */
  private static final int EXTRA_NEMESES_PER_DISK_ROUND = 3;

  private static final List<String> OPTIONS =
      List.of(
          "--hours",
          "--seed",
          "--first",
          "--rounds",
          "--nodes",
          "--preset",
          "--workloads",
          "--nemeses");

  private final Map<String, String> options;
  private final Map<String, Integer> faultCounts = new TreeMap<>();
  private final Map<String, Integer> checkedOperations = new TreeMap<>();

  private RandomFaultRunner(Map<String, String> options) {
    this.options = options;
  }

  /** Runs the rounds. Exits with status 1 if a round failed, or 2 if the arguments are invalid. */
  public static void main(String[] arguments) throws Exception {
    if (List.of(arguments).equals(List.of("--help"))) {
      System.out.println("Options, each of which requires a value: " + String.join(", ", OPTIONS));
      return;
    }
    System.exit(new RandomFaultRunner(ScriptOptionParser.parse(arguments, OPTIONS)).run() ? 0 : 1);
  }

  private boolean run() throws Exception {
    var begin = System.nanoTime();
    var limit = Duration.ofMinutes((long) (60 * number("--hours", "1")));
    var seed = (long) number("--seed", Long.toString(System.nanoTime() & 0xFFFF_FFFFL));
    var first = (int) number("--first", "0");
    var rounds = (int) number("--rounds", Integer.toString(Integer.MAX_VALUE));
    for (var nemesis : Nemeses.all()) {
      var missing = nemesis.mechanism().missing();
      missing.ifPresent(reason -> TestLog.line("NOT TESTED: %s; reason: %s", nemesis, reason));
    }
    for (var round = first;
        round - first < rounds && System.nanoTime() - begin < limit.toNanos();
        round++) {
      var scenario = scenario(seed, round);
      TestLog.line("round %d: --seed %d --first %d --rounds 1", round, seed, round);
      try {
        count(scenario, scenario.run());
      } catch (Exception | AssertionError e) {
        e.printStackTrace();
        TestLog.line("round %d FAILED, seed %d: %s", round, seed, scenario.directory());
        return false;
      }
      var hours = (System.nanoTime() - begin) / 3.6e12;
      TestLog.line(
          "%d rounds, %.2f h, no violation; operations %s; faults injected %s; nemeses not yet run:"
              + " %s",
          round + 1 - first, hours, checkedOperations, faultCounts, unusedNemeses());
    }
    return true;
  }

  private List<String> unusedNemeses() {
    return Nemeses.all().stream()
        .map(Nemesis::name)
        .filter(name -> !faultCounts.containsKey(name))
        .toList();
  }

  private double number(String option, String defaultValue) {
    return Double.parseDouble(options.getOrDefault(option, defaultValue));
  }

  private void count(Scenario scenario, List<WorkloadResult> results) {
    scenario.phases().stream()
        .flatMap(phase -> phase.nemeses().stream())
        .forEach(nemesis -> faultCounts.merge(nemesis.name(), 1, Integer::sum));
    results.forEach(
        result -> checkedOperations.merge(result.workload(), result.operations(), Integer::sum));
  }

  private Scenario scenario(long seed, int round) {
    var random = new SplittableRandom(seed + round);
    var nodes = (int) number("--nodes", random.nextInt(4) == 0 ? "5" : "3");
    return new Scenario(
        "random-" + seed + "-" + round,
        nodes,
        seed + round,
        workloads(random),
        phases(seed, round, nodes, random),
        Scenario.DEFAULT_MIN_OPERATIONS,
        ServerProgram.RELEASED,
        Map.of("preset", options.getOrDefault("--preset", "ci")));
  }

  private List<Workload> workloads(SplittableRandom random) {
    var named = options.get("--workloads");
    return named != null
        ? Arrays.stream(named.split(",")).map(Workloads::named).toList()
        : FaultPhase.shuffled(Workloads.all(), random).subList(0, WORKLOADS_PER_ROUND);
  }

  private List<FaultPhase> phases(long seed, int round, int nodes, SplittableRandom random) {
    var named = options.get("--nemeses");
    if (named != null) {
      return Arrays.stream(named.split(",")).map(RandomFaultRunner::phase).toList();
    }
    var onDisks = round % ROUNDS_PER_DISK_ROUND == ROUNDS_PER_DISK_ROUND - 1;
    var diskRounds = round / ROUNDS_PER_DISK_ROUND;
    var selected =
        new ArrayList<>(
            sample(availableNemeses(onDisks), seed, onDisks ? diskRounds : round - diskRounds));
    if (onDisks) {
      // Exclude network faults. They run each node in its own network namespace, which would keep
      // the node's loop device busy even after the file system is unmounted.
      FaultPhase.shuffled(availableNemeses(false), random).stream()
          .filter(nemesis -> nemesis.mechanism().family() != FaultMechanism.NETWORK)
          .limit(EXTRA_NEMESES_PER_DISK_ROUND)
          .forEach(selected::add);
    }
    return FaultPhase.composed(selected, nodes, random);
  }

  private static List<Nemesis> availableNemeses(boolean disks) {
    return Nemeses.all().stream()
        .filter(nemesis -> nemesis.mechanism().missing().isEmpty())
        .filter(nemesis -> (nemesis.mechanism().family() == FaultMechanism.DISK) == disks)
        .toList();
  }

  private static FaultPhase phase(String names) {
    return new FaultPhase(Arrays.stream(names.split("\\+")).map(Nemeses::named).toList());
  }

  /**
   * Returns the nemeses for a round, sampled without replacement. The list is reshuffled after each
   * complete pass.
   */
  private static List<Nemesis> sample(List<Nemesis> all, long seed, int round) {
    var sampled = new LinkedHashSet<Nemesis>();
    for (var i = 0; i < NEMESES_PER_ROUND; i++) {
      var number = round * NEMESES_PER_ROUND + i;
      var pass = number / all.size();
      sampled.add(
          FaultPhase.shuffled(all, new SplittableRandom(seed + pass)).get(number % all.size()));
    }
    return List.copyOf(sampled);
  }
}
