package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Await;
import io.quorate.chaos.Privileged;
import io.quorate.harness.os.LogFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A running program that {@code lab/install-tools} has installed. Closing it kills the process. */
final class Program implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Process process;
  private final LogFile log;

  /** Starts a command in a directory, and writes all of its output to a new file there. */
  Program(Path directory, Map<String, String> environment, List<String> command)
      throws IOException {
    log =
        new LogFile(
            Files.createTempFile(
                directory, Path.of(command.getFirst()).getFileName() + "-", ".log"));
    var builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.path().toFile());
    // Variables such as HTTP_PROXY or PGPORT would redirect the program.
    builder.environment().keySet().retainAll(Set.of("PATH"));
    builder.environment().putAll(environment);
    process = builder.start();
  }

  /** Returns the absolute form of a path in {@code target}, and fails the test if it is missing. */
  static String installed(String path) {
    Path file = Path.of("target", path).toAbsolutePath();
    Privileged.require(
        "the etcd API",
        Files.exists(file) ? Optional.empty() : Optional.of(file + " is not installed"));
    return file.toString();
  }

  /** Returns the {@code LD_LIBRARY_PATH} for a directory of unpacked Debian packages. */
  static String libraryPath(String root) {
    String architecture = System.getProperty("os.arch").replace("amd64", "x86_64");
    return "%1$s/usr/lib/%2$s-linux-gnu:%1$s/lib/%2$s-linux-gnu".formatted(root, architecture);
  }

  /** Writes the program's whole standard input. */
  Program input(String text) throws IOException {
    try (var input = process.getOutputStream()) {
      input.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return this;
  }

  /** Returns the output so far, without surrounding whitespace. */
  String output() {
    return String.join("\n", log.lines()).strip();
  }

  String tail() {
    return log.tail(40);
  }

  void awaitOutput(String text) {
    Await.until(
        "the program prints " + text,
        TIMEOUT,
        () -> output().contains(text) || !process.isAlive(),
        this::tail);
    assertTrue(output().contains(text), this::tail);
  }

  /** Waits until the program succeeds, and returns its output. */
  String awaitSuccess() throws InterruptedException {
    assertEquals(0, awaitExit(), this::tail);
    return output();
  }

  int awaitExit() throws InterruptedException {
    try {
      assertTrue(process.waitFor(TIMEOUT), () -> "the program is still running:\n" + tail());
      return process.exitValue();
    } finally {
      close();
    }
  }

  /** Sends SIGTERM, without waiting. */
  void terminate() {
    process.destroy();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
