package io.quorate.cli.drill;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DrillCheckCommandTest {
  private static final String VALID =
      """
      {"process":0,"type":"invoke","f":"write","key":"a","value":1,"time":1}
      {"process":0,"type":"ok","f":"write","key":"a","value":1,"time":2}
      {"process":1,"type":"invoke","f":"read","key":"a","value":null,"time":3}
      {"process":1,"type":"ok","f":"read","key":"a","value":1,"time":4}
      """;
  private static final String STALE =
      VALID.replace("\"value\":1,\"time\":4", "\"value\":null,\"time\":4");

  private static CliResult check(String history, String... args) {
    var all = new String[args.length + 3];
    all[0] = "drill";
    all[1] = "check";
    all[2] = "-";
    System.arraycopy(args, 0, all, 3, args.length);
    return CliResult.of(Map.of(), history.getBytes(UTF_8), all);
  }

  @Test
  void exitsWith0ForAValidHistory() {
    var result = check(VALID);
    assertEquals(ExitCode.OK, result.code(), result::toString);
    assertTrue(result.out().startsWith("linearizable: 2 operations"), result::toString);
    assertTrue(
        check(VALID, "-o", "json")
            .out()
            .startsWith("{\"linearizable\":true,\"operations\":2,\"violations\":[],"));
  }

  @Test
  void exitsWith1AndExplainsAViolation() {
    var result = check(STALE);
    assertEquals(ExitCode.FAILED, result.code(), result::toString);
    assertTrue(result.out().contains("VIOLATION not-linearizable of key a"), result::toString);
    assertTrue(result.out().contains("standard input, line 3: read"), result::toString);
    var json = check(STALE, "-o", "json");
    assertEquals(ExitCode.FAILED, json.code(), json::toString);
    assertTrue(json.out().startsWith("{\"linearizable\":false,\"operations\":2,"), json::toString);
    assertTrue(json.out().contains("\"kind\":\"lost-write\",\"key\":\"a\""), json::toString);
  }

  @Test
  void exitsWith2AndReportsTheMalformedLine() {
    var result = check(VALID.replace("\"f\":\"read\"", "\"g\":\"read\""));
    assertEquals(ExitCode.USAGE, result.code(), result::toString);
    assertTrue(result.out().isEmpty(), result::toString);
    assertTrue(
        result.err().contains("standard input, line 3: the field \"f\" is missing"),
        result::toString);
  }

  @Test
  void reportsKeysWithDroppedOperationsAsUnknown() {
    var result =
        check(
            VALID
                + "{\"process\":7,\"type\":\"invoke\",\"f\":\"dropped\",\"key\":\"a\",\"time\":9}\n",
            "-o",
            "json");
    assertEquals(ExitCode.UNKNOWN, result.code(), result::toString);
    assertTrue(result.out().contains("\"linearizable\":false"), result::toString);
    assertTrue(result.out().contains("key a: the recorder dropped operations"), result::toString);
  }

  @Test
  void mergesMultipleFilesIntoOneHistory(@TempDir Path directory) throws IOException {
    var lines = STALE.lines().toList();
    var writes = Files.write(directory.resolve("writes"), lines.subList(0, 2)).toString();
    var reads = Files.write(directory.resolve("reads"), lines.subList(2, 4)).toString();
    assertEquals(ExitCode.OK, CliResult.of("drill", "check", reads).code());
    var both = CliResult.of("drill", "check", writes, reads);
    assertEquals(ExitCode.FAILED, both.code(), both::toString);
  }

  @Test
  void acceptsExistingKeysIfTheInitialStateIsUnknown() {
    var read = VALID.lines().skip(2).reduce("", (all, line) -> all + line + "\n");
    assertEquals(ExitCode.FAILED, check(read).code());
    assertEquals(ExitCode.OK, check(read, "--initial", "unknown").code());
  }
}
