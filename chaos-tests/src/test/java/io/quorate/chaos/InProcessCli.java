package io.quorate.chaos;

import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.cli.Main;
import io.quorate.cli.Terminal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Launches the command line inside the test JVM, which avoids a JVM start for each command. */
public final class InProcessCli {
  private InProcessCli() {}

  public static Result run(String... args) {
    return run(Map.of(), "", args);
  }

  /** Runs a command with the given environment variables and standard input. */
  public static Result run(Map<String, String> environment, String input, String... args) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            environment,
            false);
    var code = Main.run(terminal, args);
    return new Result(
        List.of(args),
        code,
        out.toString(StandardCharsets.UTF_8),
        err.toString(StandardCharsets.UTF_8));
  }
}
