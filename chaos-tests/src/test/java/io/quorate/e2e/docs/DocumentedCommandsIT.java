package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the commands in the README, the tutorial and the security guide, and requires each to exit
 * with status 0.
 *
 * <p>A command is a line that starts with {@code "$ "} in a {@code console} code block. A trailing
 * backslash continues it on the next line. Each command runs in its own shell, so it cannot set
 * variables for later commands. The test prints a transcript, from which the pages' sample output
 * can be updated.
 *
 * <p>The class runs alone because {@code quorate up} uses the preset {@code lan}, most commands
 * have the default timeout, and the tutorial searches an index and runs a drill.
 */
@Tag(Tier.SERIAL)
class DocumentedCommandsIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final String PROMPT = "$ ";
  private static final int COMMAND_TIMEOUT_SECONDS = 180;

  @ParameterizedTest
  @ValueSource(strings = {"README.md", "docs/getting-started.md"})
  void everyCommandSucceeds(String page, @TempDir Path directory) throws Exception {
    runPage(page, directory);
  }

  @Test
  @Tag(Tier.CONSENSUS)
  void everyCommandOfTheSecurityGuideSucceeds(@TempDir Path directory) throws Exception {
    runPage("docs/guides/security.md", directory);
  }

  private static void runPage(String page, Path directory) throws Exception {
    var commands = commands(ROOT.resolve(page));
    assertFalse(commands.isEmpty(), page + " has no commands in console blocks");
    var launcher = Files.createSymbolicLink(directory.resolve("quorate"), ROOT.resolve("quorate"));
    try {
      for (var command : commands) {
        var result = run(directory, command);
        assertEquals(0, result.status(), page + ": " + command + "\n" + result.output());
      }
    } finally {
      // Ignore the exit status, because the documented commands may already have deleted the
      // cluster.
      if (Files.exists(directory.resolve(".quorate"))) run(directory, "./quorate down");
      Files.delete(launcher);
    }
  }

  private static List<String> commands(Path page) throws IOException {
    var commands = new ArrayList<String>();
    var inConsoleBlock = false;
    for (var line : Files.readAllLines(page)) {
      if (line.startsWith("```")) inConsoleBlock = line.equals("```console");
      else if (!commands.isEmpty() && commands.getLast().endsWith("\\"))
        commands.add(commands.removeLast() + "\n" + line);
      else if (inConsoleBlock && line.startsWith(PROMPT))
        commands.add(line.substring(PROMPT.length()));
    }
    return commands;
  }

  private static Result run(Path directory, String command) throws Exception {
    var outputFile = Files.createTempFile(directory, "command", ".out");
    var builder =
        new ProcessBuilder("bash", "-e", "-o", "pipefail", "-c", command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(outputFile.toFile());
    // A developer's QUORATE_ENDPOINTS must not send these commands to another cluster.
    builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE_"));
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    // The nodes' JIT warm-up would compete with the commands for the CPU.
    builder.environment().put("QUORATE_ELECTION_WARM_UP", "false");
    var process = builder.start();
    process.getOutputStream().close();
    var exited = process.waitFor(COMMAND_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    if (!exited) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor();
    }
    var output = Files.readString(outputFile);
    System.out.print(PROMPT + command + "\n" + output);
    assertTrue(exited, "timed out: " + command + "\n" + output);
    return new Result(process.exitValue(), output);
  }

  private record Result(int status, String output) {}
}
