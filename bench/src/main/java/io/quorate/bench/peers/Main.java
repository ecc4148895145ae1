package io.quorate.bench.peers;

import io.quorate.bench.measurement.MachineInfo;
import io.quorate.bench.measurement.ProgressLog;
import io.quorate.bench.measurement.ResultFile;
import io.quorate.json.Json;
import io.quorate.server.config.ReplicationMode;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Compares the performance of Quorate with each of the selected stores; see {@code
 * bench/README.md}.
 */
public final class Main {
  private final PeerBenchOptions options;
  private final String command;
  private final PeerBenchResults results = new PeerBenchResults();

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
   * Benchmarks Quorate against each selected store and returns the exit code. The code is 3 if a
   * measurement failed or none was made.
   */
  private int run() throws IOException, InterruptedException {
    var output = ProgressLog.reserveStdout();
    var directory = Path.of(QuorateCli.property("directory"));
    var machine = MachineInfo.of(directory);
    var header = ResultFile.header(command, machine);
    ProgressLog.line("%s%n%s", command, machine);
    if (machine.isInMemory())
      ProgressLog.warn("%s is in memory: the results do not include the cost of fsync", directory);
    for (var mode : options.modes()) {
      compare(mode, directory.resolve(mode.configName()), () -> write(header));
    }
    output.printf("%s%n%s%n%s", command, machine, results.text());
    write(header);
    return results.hasComparison() && !results.hasFailure() ? 0 : 3;
  }

  private void compare(ReplicationMode mode, Path directory, Runnable save)
      throws IOException, InterruptedException {
    try (var runner = new StoreComparisonRunner(options, mode, results, save)) {
      for (var name : options.peers()) runner.compare(name, directory);
    }
    if (results.hasFailure()) {
      ProgressLog.line("the logs are kept in %s", directory);
    } else {
      DurableFiles.deleteTree(directory);
    }
  }

  private void write(Json.Fields header) {
    var file = options.json();
    if (file == null) return;
    var document =
        Json.fields()
            .addAll(header)
            .add("rounds", options.rounds())
            .add("seconds", options.seconds())
            .add("warm_up", options.warmUp())
            .addAll(results.json());
    ResultFile.write(file, document);
  }
}
