package io.quorate.bench.peers;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Runs the command-line program of a built source tree, with JSON output. It bypasses the launcher
 * script, which could rebuild the tree.
 *
 * @param environment the variables that give the tree's nodes their production JVM options
 * @param options the options that are added to every command
 */
record QuorateCli(Path tree, Map<String, String> environment, List<String> options) {
  private static final int MAX_ATTEMPTS = 5;

  /**
   * The JVM uses only C1, because each round starts a new load generator process. C2 would compete
   * with the nodes for CPU time until the round is over.
   */
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-Xmx512m",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow");

  /**
   * Returns the CLI of a tree that {@code bench/peers} has described in system properties.
   *
   * @param side {@code head} or {@code commit}
   */
  static QuorateCli of(String side) {
    var environment =
        property(side + ".environment")
            .lines()
            .map(line -> line.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (_, last) -> last));
    return new QuorateCli(Path.of(property(side + ".tree")), environment, List.of());
  }

  /** Returns a system property that {@code bench/peers} sets. */
  static String property(String name) {
    return Objects.requireNonNull(System.getProperty("bench." + name), name);
  }

  QuorateCli withOptions(List<String> others) {
    return new QuorateCli(tree, environment, others);
  }

  /** Runs a command and returns its output. */
  @CanIgnoreReturnValue
  String run(String... arguments) throws IOException, InterruptedException {
    return output(start(List.of(arguments)));
  }

  /**
   * Runs an idempotent command, and repeats it if it fails. A short command can time out while the
   * nodes compile code or compact files, which must not end a long run.
   */
  @CanIgnoreReturnValue
  String runWithRetries(String... arguments) throws IOException, InterruptedException {
    for (var attempt = 1; ; attempt++) {
      try {
        return run(arguments);
      } catch (IOException e) {
        if (attempt == MAX_ATTEMPTS) throw e;
      }
    }
  }

  Process start(List<String> arguments) throws IOException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(JVM_OPTIONS);
    command.addAll(List.of("-jar", tree.resolve("cli/target/quorate.jar").toString()));
    command.addAll(arguments);
    command.addAll(options);
    command.addAll(List.of("-o", "json"));
    var builder =
        new ProcessBuilder(command)
            .redirectInput(new File("/dev/null"))
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    // Run the nodes with default settings, ignoring the caller's environment.
    builder.environment().keySet().removeIf(variable -> variable.startsWith("QUORATE_"));
    builder.environment().putAll(environment);
    return builder.start();
  }

  /** Waits for a command and returns its output. Throws if the exit code is not 0. */
  String output(Process process) throws IOException, InterruptedException {
    var output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.waitFor() != 0) {
      throw new IOException(
          "a command of %s exited with %d: %s".formatted(tree, process.exitValue(), output));
    }
    return output;
  }
}
