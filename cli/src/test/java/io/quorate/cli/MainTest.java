package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.Ran;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** What holds for every verb: help, wrong usage, exit codes. */
class MainTest {
  static Stream<CommandLine> verbs() {
    var terminal = new Terminal(System.in, System.out, System.err, Map.of(), false);
    return all(Main.commandLine(terminal)).filter(command -> command.getSubcommands().isEmpty());
  }

  private static Stream<CommandLine> all(CommandLine command) {
    return Stream.concat(
        Stream.of(command), command.getSubcommands().values().stream().flatMap(MainTest::all));
  }

  @ParameterizedTest
  @MethodSource("verbs")
  void everyVerbHasHelpWithAnExample(CommandLine verb) {
    var words = verb.getCommandSpec().qualifiedName().split(" ", -1);
    var args = Arrays.copyOfRange(words, 1, words.length + 1);
    args[args.length - 1] = "--help";
    var ran = Ran.of(args);
    assertEquals(ExitCode.DONE, ran.code(), ran::toString);
    assertTrue(ran.out().contains("Example"), ran::toString);
    assertTrue(ran.out().contains("quorate " + args[0]), ran::toString);
  }

  @Test
  void onlyWhatThisReleaseDoesIsThere() {
    var terminal = new Terminal(System.in, System.out, System.err, Map.of(), false);
    var nouns = Main.commandLine(terminal);
    for (var later : new String[] {"feed"}) {
      assertTrue(!nouns.getSubcommands().containsKey(later), later);
    }
  }

  @Test
  void outputThatCannotBeWrittenIsAFailure() {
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
  void versionSaysWhatItIs() {
    assertTrue(
        Ran.of("version").out().startsWith("quorate 0."), () -> Ran.of("version").toString());
    assertTrue(Ran.of("--version").out().startsWith("quorate 0."));
    assertTrue(Ran.of("version", "-o", "json").out().contains("\"version\":\"0."));
  }

  @Test
  void completionNamesTheVerbs() {
    var ran = Ran.of("generate-completion");
    assertTrue(ran.out().contains("step-down"), ran::toString);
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
        "history",
        "history check",
        "history check no-such-file.jsonl",
        "config explain",
        "config explain --config no-such-file.yaml",
        "config explain --set node.nam=n1",
        "up --mode raft",
        "up --nodes 0",
        "up --base-port 65530",
        "node add h:1 --as witness",
        "stats",
        "-o yaml status"
      })
  void wrongUsageIsExitCode2AndSaysWhy(String line) {
    var ran = Ran.of(line.isEmpty() ? new String[0] : line.split(" ", -1));
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.out().isEmpty(), ran::toString);
    assertTrue(ran.err().startsWith("quorate: "), ran::toString);
  }

  @Test
  void aWrongConfigurationIsToldProblemByProblem() {
    var line = "config explain --set node.name=n1 --set preset=fast --set insecure=maybe";
    var ran = Ran.of(line.split(" ", -1));
    assertTrue(ran.err().contains("preset: expected one of"), ran::toString);
    assertTrue(ran.err().contains("node.data_dir: required"), ran::toString);
    assertFalse(ran.err().contains("a bug"), ran::toString);
    var json = Ran.of((line + " -o json").split(" ", -1));
    assertEquals("CONFIG", JsonDocument.of(json.err()).get("error.code"));
  }

  @Test
  void aMisspeltWordIsAnsweredWithTheNearest() {
    assertTrue(Ran.of("statis").err().contains("did you mean 'status'?"));
    assertTrue(Ran.of("put", "k", "v").err().contains("did you mean 'quorate kv put'?"));
    var far = Ran.of("kv", "put", "k", "v", "--concern", "most").err(); // not the weakest, "local"
    assertTrue(far.contains("unknown concern \"most\"; valid: "), far);
    assertTrue(Ran.of("kv", "pot").err().contains("did you mean 'put'?"));
    assertTrue(
        Ran.of("kv", "put", "--concrn", "2", "k", "v").err().contains("did you mean '--concern'?"));
  }

  @ParameterizedTest
  @CsvSource({
    "up --nodes many, is not a whole number",
    "up --nodes 99999999999, is too large: at most 2147483647",
    "up --nodes -99999999999, is too small: at least -2147483648",
    "kv put k v --if-version 99999999999999999999, at most 9223372036854775807",
  })
  void aNumberIsNamedWithItsBounds(String line, String message) {
    var ran = Ran.of(line.split(" ", -1));
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains(message), ran::toString);
  }

  @Test
  void wrongUsageIsJsonToo() {
    var ran = Ran.of("kv", "pot", "-o", "json");
    assertEquals(ExitCode.USAGE, ran.code());
    assertTrue(JsonDocument.of(ran.err()).text("error.message").contains("'put'"), ran::toString);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kv put k v",
        "kv get k",
        "kv delete k",
        "kv scan k",
        "kv export",
        "lease list",
        "collection list",
        "doc get c a",
        "resolve 1-1",
        "status",
        "leader show",
        "leader step-down",
        "leader transfer n2",
        "election list",
        "node remove n2",
        "node ok-to-stop n2",
        "replication status",
        "replication promote",
        "replication resync n2",
        "scrub",
        "recover verify"
      })
  void anUnreachableClusterIsExitCode3(String line) {
    var ran = Ran.of((line + " --endpoints=127.0.0.1:1 --timeout=50ms").split(" ", -1));
    assertEquals(ExitCode.UNHEALTHY, ran.code(), ran::toString);
  }

  @Test
  void onlyCloseNamesAreSuggested() {
    assertFalse(Ran.of("kv", "cat", "a").err().contains("did you mean"));
    assertFalse(Ran.of("kv", "get", "-x", "a").err().contains("did you mean"));
    assertTrue(Ran.of("repl", "status").err().contains("did you mean 'replication'?"));
  }
}
