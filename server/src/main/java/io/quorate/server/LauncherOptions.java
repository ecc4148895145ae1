package io.quorate.server;

import io.quorate.server.config.ConfigException;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.ProcessMemory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Prints the JVM options that follow from a node's memory budget. A JVM cannot change its maximum
 * heap size, so the launcher script runs this class in a short-lived JVM before it starts the
 * server.
 */
public final class LauncherOptions {
  private LauncherOptions() {}

  /** Takes the arguments of {@code quorate server}, and prints the options on one line. */
  public static void main(String[] arguments) {
    System.out.println(String.join(" ", of(List.of(arguments), System.getenv())));
  }

  /**
   * Returns no options if the configuration is invalid, because the server reports the problems.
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
      return NodeConfig.load(file, environment, parsed.overrides(), process)
          .memory()
          .map(budget -> budget.jvmOptions(!process.hasFixedHeap()))
          .orElse(List.of());
    } catch (ConfigException e) {
      return process.hasFixedHeap() ? List.of() : process.unsizedOptions();
    }
  }
}
