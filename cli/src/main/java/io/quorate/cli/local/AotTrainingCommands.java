package io.quorate.cli.local;

import io.quorate.cli.ExitCode;
import io.quorate.cli.Main;
import io.quorate.harness.local.AotCache;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.os.PortAllocator;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs common CLI commands during the build to record the JVM's ahead-of-time (AOT) cache, which
 * speeds up CLI startup. The program arguments are passed as options to the JVM that records the
 * cache. The commands use a single-node cluster in a separate process, so that server classes stay
 * out of the CLI's cache.
 */
public final class AotTrainingCommands {
  private static final List<String> COMMANDS =
      List.of("version", "kv put user:1 Ada", "kv get user:1", "status", "status -o json");

  private AotTrainingCommands() {}

  public static void main(String[] options) throws Exception {
    var directory = Files.createTempDirectory("quorate-commands");
    var code = ExitCode.FAILED;
    try {
      var port = PortAllocator.block();
      var settings = Map.of("preset", "ci", "disk.ballast_bytes", "1MiB");
      var cluster = LocalCluster.create(directory.resolve("c"), 1, 0, port, settings, Map.of());
      try {
        cluster.up(Duration.ofSeconds(60));
        AotCache.writeChecksums(Path.of(System.getProperty("java.class.path")), "commands.aot");
        code = record(options, cluster.endpoints().getFirst());
      } finally {
        var _ = cluster.stop(cluster.nodes(), Duration.ofSeconds(10));
      }
    } finally {
      DurableFiles.deleteTree(directory);
    }
    System.exit(code);
  }

  private static int record(String[] options, String endpoint)
      throws IOException, InterruptedException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(Recorded.class.getName(), endpoint));
    return new ProcessBuilder(command).inheritIO().start().waitFor();
  }

  /**
   * The entry point of the child JVM that runs the CLI commands while the ahead-of-time (AOT) cache
   * is being recorded.
   */
  static final class Recorded {
    private Recorded() {}

    public static void main(String[] endpoint) {
      for (var command : COMMANDS) {
        var line = (command + " --endpoints " + endpoint[0]).split(" ", -1);
        if (Main.runProcess(line) != ExitCode.OK) System.exit(ExitCode.FAILED);
      }
      System.exit(ExitCode.OK);
    }
  }
}
