package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.CliResult;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ShellCommandTest {
  @Test
  void readsCommandsFromAPipe() {
    try (var cluster = new FakeCluster()) {
      var text = "# two keys\nkv put a 1\n\nkv put 'b c' \"2 \\\" 3\"\nkv get \"b c\"\nkv get a";
      var result =
          CliResult.of(
              Map.of(),
              text.getBytes(StandardCharsets.UTF_8),
              "shell",
              "--endpoints",
              cluster.endpoints());
      assertEquals(ExitCode.OK, result.code(), result::toString);
      assertTrue(result.out().endsWith("2 \" 3\n1\n"), result::toString);
    }
  }

  @Test
  void stopsAtTheFirstFailureAndReturnsItsExitCode() {
    try (var cluster = new FakeCluster()) {
      var text = "kv put a 1\nkv pot a 2\nkv put a 3\n";
      var result = cluster.run(text.getBytes(StandardCharsets.UTF_8), "shell");
      assertEquals(ExitCode.USAGE, result.code(), result::toString);
      assertTrue(result.err().contains("line 2 failed"), result::toString);
      assertEquals("1\n", cluster.run("kv", "get", "a").out());
      assertEquals(
          ExitCode.OK,
          cluster.run("exit\nkv pot".getBytes(StandardCharsets.UTF_8), "shell").code());
    }
  }

  @Test
  void commandsInheritTheShellOptions() {
    try (var cluster = new FakeCluster()) {
      var text = "kv put a 1\nkv get a\nkv get a -o table\n";
      var result =
          cluster.run(
              text.getBytes(StandardCharsets.UTF_8), "shell", "-o", "json", "--timeout", "20s");
      assertEquals(ExitCode.OK, result.code(), result::toString);
      assertTrue(
          result.out().contains("\"header\"") && result.out().endsWith("1\n"), result::toString);
    }
  }

  @Test
  void tabCompletesCommandsAndOptions() {
    var commands = Main.commandLine(Terminal.ofProcess()).getCommandSpec();
    assertTrue(LineEditor.completions(commands, List.of("st"), 0).contains("status"));
    assertTrue(LineEditor.completions(commands, List.of("kv", ""), 1).contains("put"));
    assertTrue(
        LineEditor.completions(commands, List.of("kv", "put", "--"), 2).contains("--lease-id"));
  }

  @Test
  void splitsWordsLikeAUnixShell() {
    assertEquals(
        List.of("a", "b c", "", "d#e", "\\f"), ShellCommand.words(" a 'b c' \"\" d#e '\\f' # g"));
    assertThrows(IllegalArgumentException.class, () -> ShellCommand.words("a 'b"));
  }
}
