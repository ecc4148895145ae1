package io.quorate.server;

import io.quorate.server.config.ConfigException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ProcessMemory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Prints the JVM options that follow from a node's memory budget, and the node's data directory. A
 * JVM cannot change its maximum heap size or its modules, so the launcher script runs this class in
 * a short-lived JVM before it starts the server. The script stores the result, so its function
 * {@code fingerprint} must cover every input.
 */
public final class LauncherOptions {
  private LauncherOptions() {}

  /** Takes the arguments of {@code quorate server}, and prints the lines of {@link #of}. */
  public static void main(String[] arguments) {
    of(List.of(arguments), System.getenv()).forEach(System.out::println);
  }

  /**
   * Returns a line with the options, and a line with the data directory if the configuration is
   * valid. The server reports any problems.
   */
  static List<String> of(List<String> arguments, Map<String, String> environment) {
    var parsed = ServerArguments.parse(arguments);
    Path file = parsed.file();
    // Reading a pipe here would leave nothing for the server to read.
    if (file != null && !Files.isRegularFile(file)) {
      return List.of();
    }
    var process = ProcessMemory.ofLauncher(environment);
    try {
      var config = NodeConfig.load(file, environment, parsed.overrides(), process);
      var options = config.memory().map(budget -> budget.jvmOptions(process));
      return List.of(
          String.join(" ", options.orElse(List.of())),
          config.dataDir().toAbsolutePath().toString());
    } catch (ConfigException e) {
      return List.of(process.hasFixedHeap() ? "" : String.join(" ", process.unsizedOptions()));
    }
  }
}
