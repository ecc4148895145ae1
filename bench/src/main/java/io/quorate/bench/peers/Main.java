package io.quorate.bench.peers;

import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.peers.StoreComparisonResult.Compared;
import io.quorate.bench.peers.StoreComparisonResult.Failed;
import io.quorate.json.Json;
import io.quorate.server.config.ReplicationMode;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.ServiceConfigurationError;
import java.util.TreeMap;

/**
 * Compares the performance of Quorate with each of the selected stores; see {@code
 * docs/concepts/performance.md}.
 */
public final class Main {
  private final PeerBenchOptions options;
  private final String command;
  private final Map<String, String> versions = new TreeMap<>();

  private Main(PeerBenchOptions options, String command) {
    this.options = options;
    this.command = command;
  }

  public static void main(String[] arguments) throws Exception {
    var options = PeerBenchOptions.orExit(arguments);
    Runtime.getRuntime().addShutdownHook(new Thread(Main::killChildren, "peers-end"));
    System.exit(new Main(options, "bench/peers " + String.join(" ", arguments)).run());
  }

  /** Kills all child processes when the JVM shuts down. */
  private static void killChildren() {
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
  }

  /**
   * Benchmarks Quorate against each selected store and returns the exit code. The code is 1 if no
   * comparison produced a result.
   */
  private int run() throws IOException, InterruptedException {
    var output = ProgressLog.reserveStdout();
    var base = Files.createDirectories(Path.of("target", "peers").toAbsolutePath());
    var directory = Files.createTempDirectory(base, "run-");
    var machine = MachineInfo.of(directory);
    var began = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    ProgressLog.line("%s%n%s, %s", command, machine, began);
    if (machine.isInMemory())
      ProgressLog.warn("%s is in memory: the results do not include the cost of fsync", directory);
    var results = new ArrayList<StoreComparisonResult>();
    for (var mode : options.modes()) {
      results.addAll(compare(mode, directory.resolve(mode.configName())));
    }
    results.sort(Comparator.comparing(StoreComparisonResult::row));
    output.printf("%s%n%s, %s%n%s%n%n", command, machine, began, versions);
    output.print(ComparisonTextReport.of(results));
    write(machine, began, results);
    return results.stream().anyMatch(Compared.class::isInstance) ? 0 : 1;
  }

  private List<StoreComparisonResult> compare(ReplicationMode mode, Path directory)
      throws IOException, InterruptedException {
    var results = new ArrayList<StoreComparisonResult>();
    try (var pairs = new StoreComparisonRunner(options, mode, versions)) {
      for (var name : options.peers()) {
        Peer peer;
        try {
          peer = StoreLoader.load(name);
        } catch (IOException | ServiceConfigurationError e) {
          results.addAll(StoreComparisonRunner.failed(options, mode, name, e.toString()));
          continue;
        }
        results.addAll(pairs.compare(peer, directory));
      }
    }
    if (results.stream().anyMatch(Failed.class::isInstance)) {
      ProgressLog.line("the logs are kept in %s", directory);
    } else {
      DurableFiles.deleteTree(directory);
    }
    return results;
  }

  private void write(MachineInfo machine, Instant began, List<StoreComparisonResult> results)
      throws IOException {
    var file = options.json();
    if (file == null) return;
    var document =
        Json.fields()
            .add("command", command)
            .add("began", began.toString())
            .add("machine", machine.json())
            .add("versions", versions)
            .add("rounds", options.rounds())
            .add("seconds", options.seconds())
            .add("warm_up", options.warmUp())
            .add("results", results.stream().map(ComparisonJsonReport::of).toList());
    Files.writeString(file, Json.text(document) + "\n");
  }
}
