package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovers from an accidental delete through the command line. */
class PointInTimeRestoreIT {
  private static final String RESTORED_PORT = "16800";
  private static final ConditionFactory POLL =
      await().atMost(Cluster.TIMEOUT).pollInterval(Duration.ofMillis(200));

  @TempDir Path temp;
  private String endpoints = "";

  @Test
  void findsADeleteRestoresToBeforeItAndUndoesTheRestore() throws Exception {
    Cluster.named("point-in-time")
        .inProcess()
        .set("backup.repository", repository())
        .set("backup.archive", "true")
        .set("backup.archive_interval", "200ms")
        .run(cluster -> {
          endpoints =
              cluster.nodes().stream()
                  .map(node -> node.address())
                  .collect(Collectors.joining(",", "--endpoints=", ""));
          recover();
        });
  }

  private void recover() {
    POLL.until(() -> !backup("list").findValues("to_index").isEmpty());
    run("collection", "create", "c", "--dimension", "2");
    run("doc", "insert", "c", "early", "--vector", "[1,0]");
    run("kv", "put", "user:1", "alice");
    run("kv", "delete", "user:1");
    run("doc", "insert", "c", "late", "--vector", "[0,1]");
    run("kv", "put", "user:2", "bob");
    POLL.until(() -> count(backup("log", "--key=user:2")) == 1);

    var log = backup("log", "--key=user:1");
    assertEquals(List.of("put", "delete"), log.findValuesAsText("action"));
    var index = log.get("restore_index").asLong();
    var dryRun = backup("restore", "--in-place", "--dry-run", "--index=" + index);
    assertEquals(index, dryRun.get("index").asLong());
    assertEquals(1, dryRun.get("documents").asInt());
    assertTrue(dryRun.get("lost_entries").asLong() >= 3, dryRun::toString);

    var restored = backup("restore", "--in-place", "--accept-loss", "--index=" + index);
    assertState(endpoints, "user:1\talice", "early");
    var rollback = run("rollback", "list", "-o=json").json();
    assertEquals(2, rollback.findValue("keys").asInt(), rollback::toString);
    assertEquals(1, rollback.findValue("documents").asInt(), rollback::toString);

    run("kv", "put", "user:3", "carol");
    var betweenRestores = Instant.now();
    run("kv", "put", "user:4", "dave");
    POLL.until(() -> count(backup("log", "--key=user:4")) == 1);
    backup("restore", "--in-place", "--accept-loss", "--at=" + restored.get("undo_at").asText());
    assertState(endpoints, "user:2\tbob", "late");
    assertEquals(2, backup("verify").get("documents").asInt());
    assertEquals(0, count(backup("log", "--key=user:3")));

    try {
      new CliRunner(temp)
          .run(
              "up",
              "--nodes=1",
              "--set=preset=ci",
              "--base-port=" + RESTORED_PORT,
              "--restore=" + repository(),
              "--at=" + betweenRestores)
          .expect(0);
      assertState(
          "--endpoints=127.0.0.1:" + RESTORED_PORT, "user:1\talice\nuser:3\tcarol", "early");
    } finally {
      InProcessCli.run("down", "--data=" + temp.resolve(".quorate"));
    }
  }

  private static void assertState(String cluster, String keys, String nearest) {
    var scan = InProcessCli.run("kv", "scan", "user:", cluster, "--timeout=60s").expect(0);
    assertEquals(keys, scan.out().strip());
    var search = InProcessCli.run("doc", "search", "c", "--vector=[0,1]", "-o=json", cluster);
    assertEquals(nearest, search.expect(0).json().get("hits").get(0).get("id").asText());
  }

  private static int count(JsonNode log) {
    return log.get("count").asInt();
  }

  private JsonNode backup(String subcommand, String... options) {
    var command = Stream.of("backup", subcommand, repository(), "-o=json");
    return run(Stream.concat(command, Stream.of(options)).toArray(String[]::new)).json();
  }

  private CliRunner.Result run(String... arguments) {
    var all = Stream.concat(Stream.of(arguments), Stream.of(endpoints, "--timeout=60s"));
    return InProcessCli.run(all.toArray(String[]::new)).expect(0);
  }

  private String repository() {
    return temp.resolve("repository").toString();
  }
}
