package io.quorate.chaos.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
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
 * The {@code quorate} command as people run it: a process of the build's runnable jar.
 *
 * @param folder its working directory
 * @param environment variables to set; inherited {@code QUORATE_*} and {@code AWS_*} are removed
 */
public record CommandLine(Path folder, Map<String, String> environment) {
  private static final ObjectMapper JSON = new ObjectMapper();

  public CommandLine(Path folder) {
    this(folder, Map.of());
  }

  /** A command that has ended: its exit code and what it wrote. */
  public record Ended(List<String> command, int code, String out, String err) {
    public JsonNode json() {
      try {
        return JSON.readTree(out);
      } catch (IOException e) {
        throw new AssertionError("no JSON from " + this, e);
      }
    }

    /** Itself, if that is its exit code; else fails with all that it wrote. */
    public Ended expect(int expected) {
      if (code != expected) {
        throw new AssertionError("expected exit code " + expected + " of " + this);
      }
      return this;
    }
  }

  /** Runs one to its end. */
  public Ended run(String... args) {
    try {
      var out = Files.createTempFile(folder, "stdout", "");
      var err = Files.createTempFile(folder, "stderr", "");
      var process = start(out.toFile(), err.toFile(), args);
      return new Ended(List.of(args), process.waitFor(), text(out), text(err));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted in " + List.of(args), e);
    }
  }

  /** Starts one; what it writes goes to these files. */
  public Process start(File out, File err, String... args) throws IOException {
    var command = new ArrayList<String>();
    command.add(ProcessHandle.current().info().command().orElseThrow());
    command.addAll(
        List.of(
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData", // it may warn where the answer is expected
            "-jar",
            ServerJar.locate().toString()));
    command.addAll(List.of(args));
    var builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectOutput(out)
            .redirectError(err);
    builder.environment().keySet().removeIf(name -> name.matches("(QUORATE|AWS)_.*"));
    builder.environment().putAll(environment);
    var process = builder.start();
    process.getOutputStream().close();
    return process;
  }

  /**
   * Types a line into a shell, in whose folder {@code ./quorate-server} runs a node; all that it
   * prints is appended to {@code log}.
   */
  public ServerProcess type(String line, Path log) {
    var server = folder.resolve("quorate-server");
    try {
      Files.writeString(
          server,
          "#!/bin/sh\nexec '%s' \"$@\"\n"
              .formatted(
                  String.join(
                      "' '", ServerJar.command("256m", List.of(), ServerProgram.RELEASED))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    var ignored = server.toFile().setExecutable(true);
    return ServerProcess.start(
        List.of("bash", "-c", "cd '%s' && exec env %s".formatted(folder, line)), Map.of(), log);
  }

  private static String text(Path file) throws IOException {
    var text = Files.readString(file, StandardCharsets.UTF_8);
    Files.delete(file);
    return text;
  }
}
