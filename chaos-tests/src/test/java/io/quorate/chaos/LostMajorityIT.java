package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.OperationId;
import io.quorate.client.WriteConcern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the {@code recover} and {@code rollback} commands on a Raft cluster that has lost a
 * majority of its nodes.
 */
@Tag(Tier.CONSENSUS)
class LostMajorityIT {
  /** The tolerated difference between log timestamps and the test's clock. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(1);

  private record Written(String operation, String key, OperationId id, Instant at, Instant done) {}

  private final List<Written> lost = new ArrayList<>();
  private String endpoint = "";

  @Test
  void lastVoterRecoversAndRejoiningNodesReportTheirRolledBackWrites() throws Exception {
    Cluster.named("lost-majority")
        // Use a long election timeout, so that the leader does not step down immediately after
        // it loses its followers.
        .set("raft.election_timeout_min", "3s")
        .set("raft.election_timeout_max", "4s")
        .run(cluster -> {
          var survivor = cluster.leader();
          var majority = cluster.followers();
          endpoint = survivor.address();
          leavePendingWrite(cluster, survivor, majority);
          writeWithoutTheSurvivor(cluster, majority);
          survivor.start();
          plan();
          quorate("recover", "quorum").expect(5);
          var recovery = json("recover", "quorum", "--accept-loss");
          assertTrue(recovery.get("done").asBoolean());
          assertTrue(
              recovery
                  .get("message")
                  .asText()
                  .endsWith("Voters after the recovery: " + survivor.name()),
              recovery::toString);
          assertEquals("never acknowledged", value("pending"));
          quorate("kv", "put", "taken", "newer").expect(0);
          var verification = quorate("status", "--check", "-o", "json").expect(3).json();
          assertTrue(verification.get("writable").asBoolean(), verification::toString);
          var missing =
              verification
                  .get("nodes")
                  .valueStream()
                  .filter(node -> !node.get("reachable").asBoolean());
          assertEquals(2, missing.count(), verification::toString);

          majority.forEach(ClusterNode::start);
          cluster.recreateClient().awaitAllServing();
          awaitDone("status", "--check").expect(0);
          list();
          show();
          replay();
        });
  }

  private static void leavePendingWrite(
      Cluster cluster, ClusterNode leader, List<ClusterNode> followers) {
    cluster.client().kv().withWriteConcern(WriteConcern.parse("all")).put("gone", "old");
    followers.forEach(ClusterNode::pause);
    assertThrows(
        StatusRuntimeException.class,
        () -> leader.direct().put("pending", "never acknowledged", Duration.ofSeconds(3)));
    followers.forEach(ClusterNode::kill);
    leader.kill();
  }

  private void writeWithoutTheSurvivor(Cluster cluster, List<ClusterNode> majority) {
    majority.forEach(ClusterNode::start);
    cluster.leader();
    try (var one = cluster.clientBuilder().build();
        var other = cluster.clientBuilder().build()) {
      for (var key : List.of("new", "taken")) {
        var at = Instant.now();
        var id = one.kv().put(key, "lost").write().operationId();
        lost.add(new Written("put", key, id, at, Instant.now()));
      }
      var at = Instant.now();
      var id = other.kv().delete("gone").write().operationId();
      lost.add(new Written("delete", "gone", id, at, Instant.now()));
      majority.forEach(ClusterNode::kill);
    }
  }

  private void plan() {
    var text = awaitDone("recover", "quorum", "--dry-run").out();
    TestLog.line("%s", text);
    assertTrue(text.contains("may be lost") && text.contains("\n  pending\n"), text);
    assertTrue(text.contains("quorate rollback show"), text);
    var plan = json("recover", "quorum", "--dry-run");
    assertFalse(plan.get("done").asBoolean());
    assertTrue(plan.get("uncommitted").findValuesAsText("key").contains("pending"), plan::toString);
  }

  private void list() throws IOException {
    var rollbacks = json("rollback", "list").get("rollbacks");
    assertEquals(2, rollbacks.size(), rollbacks::toString);
    for (var rollback : rollbacks) {
      assertEquals(3, rollback.get("operations").asInt(), rollback::toString);
      assertEquals(3, rollback.get("keys").asInt(), rollback::toString);
      var lines = Files.readAllLines(Path.of(rollback.get("file").asText()));
      for (var i = 0; i < lost.size(); i++) {
        assertLineDescribes(lost.get(i), new ObjectMapper().readTree(lines.get(i)));
      }
      var table = quorate("rollback", "list").expect(0).out();
      assertTrue(table.contains(rollback.get("file").asText()), table);
    }
  }

  private static void assertLineDescribes(Written write, JsonNode line) {
    assertEquals(write.operation(), line.get("operation").asText());
    assertEquals(write.key(), line.get("key").asText());
    assertEquals(
        write.id(), new OperationId(line.get("session").asLong(), line.get("sequence").asLong()));
    var time = Instant.parse(line.get("time").asText());
    assertTrue(
        time.isAfter(write.at().minus(CLOCK_TOLERANCE))
            && time.isBefore(write.done().plus(CLOCK_TOLERANCE)),
        () -> line + " for " + write);
  }

  /**
   * Checks that {@code quorate rollback show}, which lists discarded writes, prints each key once
   * even though two nodes have saved the same discarded write.
   */
  private void show() {
    assertEquals(
        List.of(
            "KEY LOST NOW REPLAY",
            "new lost (absent) yes",
            "taken lost newer no: superseded",
            "gone (absent) old yes"),
        quorate("rollback", "show")
            .expect(0)
            .out()
            .lines()
            .map(line -> line.strip().replaceAll(" +", " "))
            .toList());
    assertEquals(
        List.of("false", "true", "false"), json("rollback", "show").findValuesAsText("conflict"));
  }

  private void replay() {
    assertEquals(
        List.of(
            "Restored 2 keys and documents.",
            "Skipped taken (superseded). Current: newer; lost: lost"),
        quorate("rollback", "replay").expect(5).out().lines().toList());
    assertEquals("lost", value("new"));
    assertEquals("newer", value("taken"));
    assertFalse(quorate("kv", "export").expect(0).out().contains("gone"));
    assertEquals(List.of("true", "true"), json("rollback", "list").findValuesAsText("replayed"));
    quorate("rollback", "replay", "--key", "taken").expect(0);
    assertEquals("lost", value("taken"));
  }

  private String value(String key) {
    return json("kv", "get", key).get("value").asText();
  }

  private JsonNode json(String... args) {
    var line = new ArrayList<>(List.of(args));
    line.addAll(List.of("-o", "json"));
    return quorate(line.toArray(String[]::new)).expect(0).json();
  }

  private Result awaitDone(String... args) {
    return Await.value(
        String.join(" ", args),
        Cluster.TIMEOUT,
        () -> Optional.of(quorate(args)).filter(result -> result.code() == 0),
        () -> quorate(args).toString());
  }

  private Result quorate(String... args) {
    var line = new ArrayList<>(List.of(args));
    line.addAll(List.of("--endpoints", endpoint, "--timeout", "30s"));
    return InProcessCli.run(line.toArray(String[]::new));
  }
}
