package io.quorate.harness.os;

import io.quorate.harness.HarnessException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Runs short external commands. Programs are looked up in {@code PATH} and then in the system
 * directories, because {@code PATH} often lacks {@code /usr/sbin}.
 */
public final class Shell {
  private static final List<String> SEARCH_PATH =
      Stream.of(
              (System.getenv().getOrDefault("PATH", "") + ":/usr/sbin:/sbin:/usr/bin:/bin")
                  .split(":"))
          .filter(directory -> directory.startsWith("/"))
          .toList();

  private Shell() {}

  /** Returns the absolute path of a program, or empty if it is not installed. */
  public static Optional<String> tool(String name) {
    return SEARCH_PATH.stream()
        .map(directory -> Path.of(directory).resolve(name))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .map(Path::toString)
        .findFirst();
  }

  public static boolean isRoot() {
    return run("id", "-u").equals("0");
  }

  /**
   * Runs a command and returns its standard output and standard error, without leading or trailing
   * whitespace.
   *
   * @throws HarnessException if the command fails; the message includes the command's output
   */
  public static String run(String... command) {
    return runWithInput("", command);
  }

  /** Runs a line of POSIX shell script, like {@link #run}. */
  public static String script(String line) {
    return run("sh", "-c", line);
  }

  /** Returns whether a command can be run and succeeds. */
  public static boolean works(String... command) {
    try {
      run(command);
      return true;
    } catch (HarnessException e) {
      return false;
    }
  }

  /** Runs a command like {@link #run}, with {@code input} on its standard input. */
  public static String runWithInput(String input, String... command) {
    var resolved = new ArrayList<>(List.of(command));
    tool(command[0]).ifPresent(program -> resolved.set(0, program));
    var builder = new ProcessBuilder(resolved).redirectErrorStream(true);
    builder.environment().put("PATH", String.join(":", SEARCH_PATH));
    try {
      var process = builder.start();
      try (var in = process.getOutputStream()) {
        in.write(input.getBytes(StandardCharsets.UTF_8));
      }
      var output =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      if (process.waitFor() != 0) throw failure(command, output);
      return output;
    } catch (IOException e) {
      throw failure(command, e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure(command, "interrupted");
    }
  }

  private static HarnessException failure(String[] command, String reason) {
    return HarnessException.failed(String.join(" ", command) + " failed: " + reason);
  }
}
