package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.FakeCluster.CliResult;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.ToIntBiFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that command lines parsed by {@link FastCommandParser} behave exactly as they do with
 * picocli.
 */
class FastCommandParserTest {
  private static FakeCluster cluster;

  @BeforeAll
  static void open() {
    cluster = new FakeCluster();
  }

  @AfterAll
  static void close() {
    cluster.close();
  }

  private static CliResult run(ToIntBiFunction<Terminal, String[]> runner, String line) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            Map.of("QUORATE_ENDPOINTS", cluster.endpoints()),
            false);
    var code = runner.applyAsInt(terminal, line.split(" ", -1));
    return new CliResult(code, normalize(out), normalize(err));
  }

  /** Returns the output with the parts that vary between runs masked: tokens, roles and numbers. */
  private static String normalize(ByteArrayOutputStream text) {
    return text.toString(StandardCharsets.UTF_8)
        .replaceAll("\"token\":\"[^\"]*\"", "")
        .replaceAll("leader|follower", "role")
        .replaceAll("\\d+", "0");
  }

  private static boolean usesFastPath(String line) {
    var terminal = new Terminal(System.in, System.out, System.err, Map.of(), false);
    return FastCommandParser.parse(terminal, line.split(" ", -1)).isPresent();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "version",
        "version -o json",
        "status",
        "-o json status",
        "status --endpoints nonsense",
        "status --endpoints 127.0.0.1:1 --timeout 200ms -o json",
        "kv put k v",
        "kv put k @pom.xml",
        "kv put k v --output JSON --timeout 5s",
        "kv get k",
        "kv get k -o table",
        "kv get nobody",
        "kv get nobody -o json"
      })
  void fastPathMatchesPicocli(String line) {
    assertTrue(usesFastPath(line));
    var expected = run(Main::parse, line);
    assertEquals(expected, run(Main::run, line));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "kv",
        "kv get",
        "kv get ",
        "kv get a b",
        "kv get k --raw",
        "kv get k -h",
        "kv get k -o yaml",
        "kv get k -o json -o json",
        "kv get k --timeout 0s",
        "kv get k --timeout",
        "kv put k -",
        "kv put k ",
        "kv put k v --if-absent",
        "status --watch",
        "version now",
        "leader show"
      })
  void otherCommandLinesFallBackToPicocli(String line) {
    assertFalse(usesFastPath(line));
  }
}
