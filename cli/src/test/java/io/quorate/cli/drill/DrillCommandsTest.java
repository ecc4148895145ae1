package io.quorate.cli.drill;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.JsonDocument;
import io.quorate.harness.drill.Drill;
import io.quorate.history.OperationKind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the drill commands against a fake cluster that implements the protocol without node
 * processes.
 */
@Tag("integration")
class DrillCommandsTest {
  private final FakeCluster cluster = new FakeCluster();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    cluster.close();
  }

  private CliResult drill(String name, String... extraArgs) {
    var args = new ArrayList<>(List.of("drill", "run", name));
    args.addAll(List.of("--data", directory.resolve("none").toString()));
    args.addAll(List.of("--history", history().toString()));
    args.addAll(List.of(extraArgs));
    return cluster.run(args.toArray(String[]::new));
  }

  private Path history() {
    return directory.resolve("history.jsonl");
  }

  @Test
  void listShowsAllDrills() {
    var ran = cluster.run("drill", "run", "--list");
    for (var drill : Drill.values())
      assertTrue(ran.out().contains(drill.toString()), ran::toString);
    var json = JsonDocument.of(cluster.run("drill", "run", "--list", "-o", "json").out());
    assertEquals("drain", json.text(Drill.values().length - 1 + ".drill"));
  }

  @Test
  void listsAvailableDrillsForAnUnknownName() {
    var ran = drill("leader-kil");
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains("did you mean 'leader-kill'"), ran::toString);
    assertTrue(ran.err().contains("partition-leader"), ran::toString);
  }

  @Test
  void stepDownWorksOnARemoteClusterAndMatchesTheHistory() throws Exception {
    var report = directory.resolve("report.json");
    var ran = drill("step-down", "-o", "json", "--seed", "5", "--report", report.toString());
    assertEquals(ExitCode.OK, ran.code(), ran::toString);
    var json = JsonDocument.of(ran.out());
    assertEquals("step-down", json.text("drill"));
    assertEquals(5L, json.get("seed"));
    assertEquals(5L, json.get("detected_ms"));
    assertEquals(7L, json.get("elected_ms"));
    assertEquals(true, json.get("passed"));
    assertEquals(true, json.get("linearizable"));
    assertEquals("n1", json.text("faults.0.node"));
    assertEquals(true, json.get("faults.0.was_leader"));
    assertEquals(ran.out(), Files.readString(report));
    assertEquals(history().toString(), json.text("history"));
    assertMatchesHistory(json);
    assertEquals(
        "",
        cluster.run("kv", "scan", "quorate-drill/").out(),
        "the drill's keys should be deleted");
  }

  /**
   * Recomputes the drill's timings from the recorded history of client operations, and asserts that
   * they match the drill's JSON report.
   */
  private static void assertMatchesHistory(JsonDocument json) throws Exception {
    var injectedAt = (long) json.get("faults.0.time_ns");
    var acknowledged =
        History.read(Path.of(json.text("history"))).operations().stream()
            .filter(operation -> operation.ok() && operation.f().equals(OperationKind.WRITE))
            .filter(operation -> json.text("probe_key").equals(operation.key()))
            .map(Operation::returnedAt)
            .sorted(Comparator.naturalOrder())
            .toList();
    assertTrue(acknowledged.size() > 20, acknowledged.size() + " probe writes");
    var longest = 0L;
    for (var i = 1; i < acknowledged.size(); i++) {
      if (acknowledged.get(i) > injectedAt) {
        longest = Math.max(longest, acknowledged.get(i) - acknowledged.get(i - 1));
      }
    }
    assertEquals(longest / 1e6, ((Number) json.get("client_gap_ms.max")).doubleValue(), 10);
    var first =
        History.read(Path.of(json.text("history"))).operations().stream()
            .filter(operation ->
                operation.ok() && operation.mutates() && operation.returnedAt() >= injectedAt)
            .filter(operation -> !"n1".equals(operation.details().node()))
            .mapToLong(Operation::returnedAt)
            .min()
            .orElseThrow();
    assertEquals(
        (first - injectedAt) / 1e6, ((Number) json.get("first_write_ms")).doubleValue(), 10);
  }

  @Test
  void exitsWithCode1WhenAGapExceedsTheLimit() {
    var ran = drill("transfer", "--max-gap", "1ms");
    assertEquals(ExitCode.FAILED, ran.code(), ran::toString);
    assertTrue(ran.out().contains("drill transfer: FAILED"), ran::toString);
    assertTrue(ran.out().contains("more than 1ms"), ran::toString);
  }

  @Test
  void rejectsAClusterWithAnUnreachableVoter() {
    cluster.admin().disconnect("n2");
    var ran = drill("step-down");
    assertEquals(ExitCode.REFUSED, ran.code(), ran::toString);
    assertTrue(ran.err().contains("n2 is unreachable"), ran::toString);
    assertFalse(Files.exists(history()), "the drill should not have started");
  }

  @Test
  void rejectsAClusterWithoutQuorum() {
    cluster.admin().loseQuorum();
    var ran = drill("step-down", "-o", "json");
    assertEquals(ExitCode.REFUSED, ran.code(), ran::toString);
    assertEquals("REFUSED", JsonDocument.of(ran.err()).text("code"));
  }

  @Test
  void rejectsAnUnreachableCluster() {
    var ran = drill("step-down", "--endpoints", "127.0.0.1:1", "--timeout", "300ms");
    assertEquals(ExitCode.REFUSED, ran.code(), ran::toString);
  }

  @Test
  void suggestsRemoteDrillsWithoutALocalCluster() {
    for (var drill : Drill.values()) {
      if (!drill.needsHost()) continue;
      var ran = drill(drill.toString());
      assertEquals(ExitCode.REFUSED, ran.code(), ran::toString);
      assertTrue(
          ran.err()
              .contains(
                  "any cluster: step-down, leader-isolate, noisy-neighbor, transfer, promote,"
                      + " drain"),
          ran::toString);
    }
  }

  @Test
  void ignoresALocalClusterWithOtherEndpoints() throws Exception {
    Files.writeString(
        directory.resolve("cluster.json"),
        "{\"nodes\":[{\"id\":\"n1\",\"grpc\":\"127.0.0.1:9\"}]}");
    var ran =
        cluster.run(
            "drill",
            "run",
            "leader-kill",
            "--data",
            directory.toString(),
            "--history",
            history().toString());
    assertEquals(ExitCode.REFUSED, ran.code(), ran::toString);
    assertTrue(ran.err().contains("do not belong to the local cluster in"), ran::toString);
  }

  @Test
  void validatesOutputFilesBeforeStarting() throws Exception {
    assertEquals(ExitCode.USAGE, drill("step-down", "--report", "report.pdf").code());
    Files.createFile(history());
    var ran = drill("step-down");
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains("exists"), ran::toString);
  }
}
