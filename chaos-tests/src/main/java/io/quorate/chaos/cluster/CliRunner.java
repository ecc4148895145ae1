package io.quorate.chaos.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.harness.local.AotCache;
import io.quorate.harness.local.NodeJvmOptions;
import io.quorate.harness.local.NodeProcess;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs the {@code quorate} command as users do, in a separate process started from the build's
 * runnable jar.
 *
 * @param directory the working directory
 * @param environment the variables to set; inherited {@code QUORATE_*} and {@code AWS_*} variables
 *     are removed
 */
public record CliRunner(Path directory, Map<String, String> environment) {
  private static final ObjectMapper JSON = new ObjectMapper();

  public CliRunner(Path directory) {
    this(directory, Map.of());
  }

  /** The exit code and output of a finished command. */
  public record Result(List<String> command, int code, String out, String err) {
    public JsonNode json() {
      try {
        return JSON.readTree(out);
      } catch (IOException e) {
        throw new AssertionError("output is not valid JSON: " + this, e);
      }
    }

    /**
     * Returns this result if it has the expected exit code. Otherwise, fails with the command's
     * full output.
     */
    public Result expect(int expected) {
      if (code != expected) {
        throw new AssertionError("expected exit code " + expected + ", but got " + this);
      }
      return this;
    }
  }

  /** Runs a command and blocks until it exits. */
  public Result run(String... args) {
    try {
      var out = Files.createTempFile(directory, "stdout", "");
      var err = Files.createTempFile(directory, "stderr", "");
      var process = start(out.toFile(), err.toFile(), args);
      return new Result(List.of(args), process.waitFor(), text(out), text(err));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while running " + List.of(args), e);
    }
  }

  /** Starts a command, with standard output and standard error redirected to the given files. */
  public Process start(File out, File err, String... args) throws IOException {
    var command = new ArrayList<String>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(
        List.of(
            "--sun-misc-unsafe-memory-access=allow",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            // Disable the JVM's performance counter file, which can cause warnings on standard
            // output.
            "-XX:-UsePerfData"));
    var jar = ServerProgram.jarUnderTest();
    var cache = jar.resolveSibling("commands.aot");
    if (AotCache.isUsable(cache)) command.addAll(List.of("-XX:AOTCache=" + cache, "-Xlog:disable"));
    command.addAll(List.of("-jar", jar.toString()));
    command.addAll(List.of(args));
    var builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectOutput(out)
            .redirectError(err);
    builder.environment().keySet().removeIf(name -> name.matches("(QUORATE|AWS)_.*"));
    builder.environment().putAll(environment);
    var process = builder.start();
    process.getOutputStream().close();
    return process;
  }

  /**
   * Runs a shell command line in the working directory, where {@code ./quorate-server} starts a
   * node. All output is appended to {@code log}.
   */
  public NodeProcess runInShell(String line, Path log) {
    var server = directory.resolve("quorate-server");
    // Rewriting the script would fail a server that is about to execute it, with ETXTBSY.
    if (!Files.exists(server)) {
      try {
        Files.writeString(
            server,
            "#!/bin/sh\nexec '%s' \"$@\"\n"
                .formatted(String.join("' '", ServerProgram.RELEASED.command("256m", List.of()))));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      var ignored = server.toFile().setExecutable(true);
    }
    return NodeProcess.start(
        List.of("bash", "-c", "cd '%s' && exec env %s".formatted(directory, line)),
        NodeJvmOptions.LOCAL,
        Map.of(),
        log);
  }

  private static String text(Path file) throws IOException {
    var text = Files.readString(file, StandardCharsets.UTF_8);
    Files.delete(file);
    return text;
  }
}
