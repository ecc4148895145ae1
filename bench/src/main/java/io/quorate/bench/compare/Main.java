package io.quorate.bench.compare;

import io.quorate.bench.measurement.CaseMeasurement;
import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.PairedBenchmark;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.json.Json;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares the performance of this build with that of a baseline commit, which {@code
 * bench/compare} has already built; see {@code docs/concepts/performance.md}. The script passes
 * paths and commit names as system properties. With {@code --tls}, the baseline is this build in
 * plaintext.
 */
public final class Main {
  /**
   * The JVM's exit code when a performance regression is found. The {@code bench/compare} script
   * translates it to 1. The JVM cannot use 1 itself, because a JVM that fails to start also exits
   * with 1.
   */
  private static final int EXIT_REGRESSED = 10;

  private final CompareOptions options;
  private final String command;
  private final QuorateBuild head;
  private final QuorateBuild commit;
  private final Map<String, String> versions = new TreeMap<>();

  private Main(CompareOptions options, String command, QuorateBuild head, QuorateBuild commit) {
    this.options = options;
    this.command = command;
    this.head = head;
    this.commit = commit;
  }

  public static void main(String[] arguments) throws Exception {
    var options = CompareOptions.orExit(arguments);
    var jar = Path.of("../cli/target/quorate.jar").toRealPath();
    var head = new QuorateBuild("HEAD", jar, options.comparesTls());
    var commit =
        options.comparesTls()
            ? new QuorateBuild("plaintext", jar, false)
            : new QuorateBuild(property("commit"), Path.of(property("jar")), false);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stopAll(head, commit), "compare-end"));
    var command = "bench/compare " + String.join(" ", arguments);
    System.exit(new Main(options, command, head, commit).run(Path.of(property("directory"))));
  }

  private static String property(String name) {
    var value = System.getProperty("compare." + name);
    if (value == null)
      throw new IllegalStateException(
          "bench/compare did not set the system property compare." + name);
    return value;
  }

  /** Stops all child processes and both clusters when the JVM shuts down. */
  private static void stopAll(QuorateBuild head, QuorateBuild commit) {
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    head.close();
    commit.close();
  }

  /**
   * Runs the comparison and returns the exit code. Both clusters store their data in {@code
   * directory}, which is kept if a measurement failed.
   */
  private int run(Path directory) throws IOException, InterruptedException {
    var output = ProgressLog.reserveStdout();
    var machine = MachineInfo.of(directory);
    var began = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    ProgressLog.line("%s%n%s, %s", command, machine, began);
    var comparison = new CommitComparison(commit.name(), options.threshold(), measure(directory));
    output.printf(
        "%s%n%s, %s%nHEAD is %s%s, compared with %s; %s%n%s%n",
        command,
        machine,
        began,
        property("head"),
        options.comparesTls() ? " with TLS and access control" : "",
        commit.name(),
        versions,
        warnings(machine));
    output.print(RegressionTextReport.of(comparison));
    write(machine, began, comparison);
    if (comparison.isPartial()) {
      ProgressLog.line("the logs are kept in %s", directory);
    } else {
      DurableFiles.deleteTree(directory);
    }
    return comparison.exitCode() == CommitComparison.EXIT_REGRESSED
        ? EXIT_REGRESSED
        : comparison.exitCode();
  }

  private List<CaseMeasurement> measure(Path directory) throws InterruptedException {
    try (head;
        commit) {
      try {
        start(head, directory);
        start(commit, directory);
      } catch (IOException | RuntimeException | AssertionError e) {
        ProgressLog.warn("CANNOT START THE CLUSTERS: %s", e);
        return options.rows().stream()
            .map(row -> new CaseMeasurement(row, List.of(), List.of(), e.toString()))
            .toList();
      }
      var rows = new ArrayList<CaseMeasurement>();
      var runner = new PairedBenchmark(head, commit, options.durations());
      for (var row : options.rows()) rows.add(runner.measure(row));
      return rows;
    }
  }

  private void start(QuorateBuild side, Path directory) throws IOException, InterruptedException {
    PairedBenchmark.start(side, directory);
    versions.put(side.name(), side.version());
  }

  /** Returns one warning line for each condition that makes the comparison less reliable. */
  private String warnings(MachineInfo machine) throws IOException {
    var warnings = new StringBuilder();
    if (machine.isInMemory())
      warnings.append("THE DATA IS IN MEMORY: the results do not include the cost of fsync.\n");
    if (head.hasCache() != commit.hasCache()) {
      warnings.append(
          "ONLY ONE OF THE TWO BUILDS HAS AN AOT CACHE: run mvn package without"
              + " quorate.aot.skip.\n");
    }
    return warnings.toString();
  }

  private void write(MachineInfo machine, Instant began, CommitComparison comparison)
      throws IOException {
    var file = options.json();
    if (file == null) return;
    var durations = options.durations();
    var document =
        Json.fields()
            .add("command", command)
            .add("began", began.toString())
            .add("machine", machine.json())
            .add("head", property("head"))
            .add("commit", commit.name())
            .add("versions", versions)
            .add("rounds", durations.rounds())
            .add("seconds", durations.seconds())
            .add("warm_up", durations.warmUp())
            .addAll(RegressionJsonReport.of(comparison));
    Files.writeString(file, Json.text(document) + "\n");
  }
}
