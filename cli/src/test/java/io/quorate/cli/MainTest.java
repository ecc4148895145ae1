package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.CliResult;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests the behavior that all commands share: help, usage errors and exit codes. */
class MainTest {
  static Stream<CommandLine> commands() {
    var terminal = new Terminal(System.in, System.out, System.err, Map.of(), false);
    return all(Main.commandLine(terminal)).filter(command -> command.getSubcommands().isEmpty());
  }

  private static Stream<CommandLine> all(CommandLine command) {
    return Stream.concat(
        Stream.of(command), command.getSubcommands().values().stream().flatMap(MainTest::all));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void everyCommandHasHelpWithAnExample(CommandLine command) {
    var words = command.getCommandSpec().qualifiedName().split(" ", -1);
    var args = Arrays.copyOfRange(words, 1, words.length + 1);
    args[args.length - 1] = "--help";
    var result = CliResult.of(args);
    assertEquals(ExitCode.OK, result.code(), result::toString);
    assertTrue(result.out().contains("Example"), result::toString);
    assertTrue(result.out().contains("quorate " + args[0]), result::toString);
  }

  /** A new command must replace another one, so that the CLI stays small enough to learn. */
  @Test
  void theNumberOfCommandsIsLimited() {
    var root = commands().findFirst().orElseThrow().getCommandSpec().root();
    assertTrue(root.subcommands().size() <= 32, root.subcommands().keySet()::toString);
    assertTrue(commands().count() <= 107, () -> commands().count() + " commands");
    for (var command : all(root.commandLine()).map(CommandLine::getCommandSpec).toList()) {
      assertEquals(List.of(), List.of(command.aliases()), command::qualifiedName);
      assertFalse(command.usageMessage().hidden(), command::qualifiedName);
    }
  }

  @Test
  void helpListsTheCommandsByTaskAndEndsWithTheGlobalOptions() {
    var help = CliResult.of("--help").out();
    var commands = help.substring(help.indexOf("Run nodes:\n  up "), help.indexOf("Exit codes:"));
    var lines = commands.lines().filter(line -> line.startsWith(" ")).toList();
    var root = commands().findFirst().orElseThrow().getCommandSpec().root();
    assertEquals(root.subcommands().size(), lines.size(), help);
    lines.forEach(line -> assertTrue(line.length() <= 100, line));
    assertTrue(help.indexOf("--endpoints") > help.indexOf("Global options:"), help);
    assertTrue(help.indexOf("Global options:") > help.indexOf("Example:"), help);
    var group = CliResult.of("leader", "--help").out();
    assertTrue(group.indexOf("--endpoints") > group.indexOf("  step-down"), group);
  }

  @Test
  void failsIfStdoutCannotBeWritten() {
    var full =
        new OutputStream() {
          @Override
          public void write(int next) throws IOException {
            throw new IOException("No space left on device");
          }
        };
    var terminal = new Terminal(System.in, new PrintStream(full), System.err, Map.of(), false);
    assertEquals(ExitCode.FAILED, Main.run(terminal, "version"));
  }

  @Test
  void printsTheVersion() {
    assertTrue(
        CliResult.of("version").out().matches("(?s)quorate \\d+\\.\\d+\\.\\d+.*"),
        () -> CliResult.of("version").toString());
    assertTrue(CliResult.of("--version").out().matches("(?s)quorate \\d+\\.\\d+\\.\\d+.*"));
    assertTrue(CliResult.of("version", "-o", "json").out().contains("\"version\":\"1."));
  }

  @Test
  void completionScriptListsSubcommands() {
    var result = CliResult.of("--completion");
    assertTrue(result.out().contains("step-down"), result::toString);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "kv",
        "kv put",
        "kv put k",
        "kv put k v w",
        "kv put k v --if-absent --if-version 3",
        "kv put k v --value-file f",
        "kv put k v --concern most",
        "kv put k v --hex",
        "kv get k --consistency strong",
        "kv get k --consistency at-least",
        "kv get k --preference fastest",
        "kv get k --token nonsense",
        "kv get k --timeout 5",
        "kv get k --endpoints nonsense",
        "kv delete k --prefix --if-version 3",
        "kv import",
        "kv import f --jrt",
        "kv import no-such-file.tsv",
        "kv export --base64",
        "lease grant soon",
        "resolve 12",
        "kv delete a --end b --unbounded",
        "kv delete a --end b --return-previous",
        "kv delete --all --end b",
        "up n1 --nodes 5",
        "top --client app",
        "top clients --sort time",
        "drill run",
        "drill run step-down --list",
        "drill",
        "drill check",
        "drill check no-such-file.jsonl",
        "config explain",
        "config explain --config no-such-file.yaml",
        "config explain --set node.nam=n1",
        "up --mode raft",
        "up --nodes 0",
        "up --base-port 65530",
        "node add h:1 --as leader",
        "stats",
        "-o yaml status"
      })
  void usageErrorExitsWith2AndPrintsAMessage(String line) {
    var result = CliResult.of(line.isEmpty() ? new String[0] : line.split(" ", -1));
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.out().isEmpty(), result::toString);
    assertTrue(result.err().startsWith("quorate: "), result::toString);
  }

  @Test
  void reportsEveryConfigurationError() {
    var line = "config explain --set node.name=n1 --set preset=fast --set insecure=maybe";
    var result = CliResult.of(line.split(" ", -1));
    assertTrue(result.err().contains("preset: expected one of"), result::toString);
    assertTrue(result.err().contains("node.data_dir: required"), result::toString);
    assertFalse(result.err().contains("internal error"), result::toString);
    var json = CliResult.of((line + " -o json").split(" ", -1));
    assertEquals("CONFIG", JsonDocument.of(json.err()).get("code"));
  }

  @Test
  void suggestsTheClosestNameForATypo() {
    assertTrue(CliResult.of("statis").err().contains("did you mean 'status'?"));
    assertTrue(CliResult.of("election", "trigger").err().contains("'quorate leader elect'"));
    assertTrue(CliResult.of("switchover").err().contains("'quorate leader step-down'"));
    assertTrue(CliResult.of("user", "list").err().contains("did you mean 'quorate auth user'?"));
    assertTrue(CliResult.of("kv", "del", "k").err().contains("did you mean 'delete'?"));
    assertTrue(CliResult.of("put", "k", "v").err().contains("did you mean 'quorate kv put'?"));
    var far =
        // "most" is not close to any write concern, so the error must not suggest "local".
        CliResult.of("kv", "put", "k", "v", "--concern", "most").err();
    assertTrue(far.contains("unknown concern \"most\"; valid: "), far);
    assertTrue(CliResult.of("kv", "pot").err().contains("did you mean 'put'?"));
    assertTrue(
        CliResult.of("kv", "put", "--concrn", "2", "k", "v")
            .err()
            .contains("did you mean '--concern'?"));
  }

  @Test
  void reportsUsageErrorsAsJson() {
    var result = CliResult.of("kv", "pot", "-o", "json");
    assertEquals(ExitCode.USAGE, result.code());
    assertTrue(JsonDocument.of(result.err()).text("error").contains("'put'"), result::toString);
  }

  @Test
  @Tag("integration") // slow
  void exitsWith3IfTheClusterIsUnreachable() {
    var lines =
        List.of(
            "kv put k v",
            "kv get k",
            "kv delete k",
            "kv scan k",
            "kv export",
            "usage",
            "node compact n1",
            "lock list",
            "lease list",
            "collection list",
            "doc get c a",
            "resolve 1-1",
            "status",
            "leader step-down",
            "leader elect",
            "leader step-down --to n2",
            "leader history",
            "failover",
            "node remove n2",
            "node ok-to-stop n2",
            "replication status",
            "node resync n2",
            "scrub",
            "recover quorum");
    // The connection must be refused before the timeout expires, so load the classes first and use
    // a long timeout. Each command waits for that long, so they run concurrently.
    CliResult.of("status", "--endpoints=127.0.0.1:1", "--timeout=50ms");
    try (var threads = Executors.newCachedThreadPool()) {
      var runs = lines.stream().map(line -> threads.submit(() -> assertUnreachable(line))).toList();
      assertAll(runs.stream().map(run -> run::get));
    }
  }

  private static void assertUnreachable(String line) {
    var result = CliResult.of((line + " --endpoints=127.0.0.1:1 --timeout=5s").split(" ", -1));
    assertEquals(ExitCode.UNHEALTHY, result.code(), () -> line + ": " + result);
    var cause =
        "quorate: no node responds at 127.0.0.1:1; set --endpoints or QUORATE_ENDPOINTS to gRPC"
            + " addresses, or start a local cluster with `quorate up`";
    assertTrue(result.err().startsWith(cause), () -> line + ": " + result);
  }

  @Test
  void onlyCloseNamesAreSuggested() {
    assertFalse(CliResult.of("kv", "cat", "a").err().contains("did you mean"));
    assertFalse(CliResult.of("kv", "get", "-x", "a").err().contains("did you mean"));
    assertTrue(CliResult.of("repl", "status").err().contains("did you mean 'replication'?"));
  }

  @Test
  void endpointsHelpMentionsTheHttpPrefix() {
    var result = CliResult.of("status", "--help");
    assertTrue(
        result.out().replaceAll("\\s", "").contains("http://orhttps://prefix"), result::toString);
  }
}
