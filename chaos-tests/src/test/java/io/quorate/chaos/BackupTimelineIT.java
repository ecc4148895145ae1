package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests through the command line how a backup repository handles encryption keys and timelines (the
 * branches of history that restores create).
 */
class BackupTimelineIT {
  private static final String RESTORED_PORT = "16700";
  private static Cluster cluster;

  @TempDir Path temp;

  @BeforeAll
  static void start() {
    cluster = Cluster.named("backup-timeline").inProcess().nodes(1).start();
  }

  @AfterAll
  static void stop() {
    ClusterBuilder.discard(cluster);
  }

  @Test
  void backupAbandonedByAnInPlaceRestoreIsNotTheLatest() {
    var good = putAndBackUp("good");
    var bad = putAndBackUp("damaged");
    backup("restore", "--in-place", "--accept-loss", "--id", good).expect(0);

    assertEquals(good, latest());
    assertEquals(good, id(backup("verify", "--at", "2999-01-01T00:00:00Z", "-o=json")));
    assertEquals(
        good,
        id(
            backup(
                "restore", "--in-place", "--dry-run", "--at", "2999-01-01T00:00:00Z", "-o=json")));
    var table = backup("list").expect(0).out();
    assertTrue(table.lines().anyMatch(row -> row.matches(bad + ".* manual .* abandoned")), table);
    backup("prune", "--keep", "1").expect(0);
    assertEquals(good, id(backup("restore", "--in-place", "--dry-run", "-o=json")));

    var restored = "--endpoints=127.0.0.1:" + RESTORED_PORT;
    try {
      new CliRunner(temp)
          .run(
              "up",
              "--nodes=1",
              "--set=preset=ci",
              "--base-port",
              RESTORED_PORT,
              "--restore",
              repository())
          .expect(0);
      assertEquals("good", InProcessCli.run("kv", "get", "k", restored).expect(0).out().strip());
      var first = id(InProcessCli.run("backup", "create", repository(), restored, "-o=json"));
      assertEquals(first, latest());
      backup("prune", "--keep", "1").expect(0);
      assertEquals(List.of(first), list().findValuesAsText("id"));
    } finally {
      InProcessCli.run("down", "--data=" + temp.resolve(".quorate"));
    }
  }

  @Test
  void restoringAnOlderBackupIntoANewClusterSwitchesTimelinesUnlessDetached() {
    var good = putAndBackUp("good");
    var bad = putAndBackUp("damaged");
    var config = "--config=" + cluster.node(1).config();

    backup("restore", "--id", good, config, "--set=node.data_dir=" + temp.resolve("a")).expect(0);
    assertEquals(good, latest());
    assertTrue(
        backup("verify").expect(0).err().contains(bad),
        "the output should name the skipped backup");

    var next = putAndBackUp("the original cluster is still in use");
    assertEquals(next, latest());
    backup(
            "restore",
            "--id",
            good,
            config,
            "--set=node.data_dir=" + temp.resolve("b"),
            "--detached")
        .expect(0);
    assertEquals(next, latest());
  }

  @Test
  void atOptionAcceptsOffsetsAndMatchesTheListedTimestamp() {
    var id = putAndBackUp("value");
    var time = Instant.parse(list().get(0).get("created").asText()).truncatedTo(ChronoUnit.SECONDS);
    for (var at :
        List.of(time.toString(), time.atOffset(ZoneOffset.ofHours(9)) + "", "2999-01-01T14:00Z")) {
      assertEquals(id, id(backup("verify", "--at", at, "-o=json")));
    }
    var understood = backup("verify", "--at", "2999-01-01T14:00+01:00").expect(0).err();
    assertTrue(understood.contains("2999-01-01T13:00:00Z"), understood);
    assertTrue(backup("list").out().contains(time.toString()));
  }

  @Test
  void encryptionKeyChangesOnlyOnRequest() throws IOException {
    var key = "--key-file=" + Files.writeString(temp.resolve("key"), "a".repeat(64));
    var other = "--key-file=" + Files.writeString(temp.resolve("other"), "b".repeat(64));
    backup("create", key).expect(0);
    backup("create").expect(5);
    backup("create", other).expect(5);
    backup("create", other, "--change-key").expect(0);
    backup("create", key).expect(5);
    backup("verify", other).expect(0);
  }

  private String putAndBackUp(String value) {
    InProcessCli.run("kv", "put", "k", value, endpoints()).expect(0);
    return id(backup("create", "-o=json"));
  }

  private String latest() {
    return id(backup("verify", "-o=json"));
  }

  private JsonNode list() {
    return backup("list", "-o=json").expect(0).json();
  }

  private static String id(CliRunner.Result command) {
    return command.expect(0).json().get("id").asText();
  }

  private CliRunner.Result backup(String subcommand, String... options) {
    var command = Stream.of("backup", subcommand, repository(), endpoints(), "--timeout=60s");
    return InProcessCli.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private String repository() {
    return temp.resolve("repository").toString();
  }

  private static String endpoints() {
    return "--endpoints=" + cluster.node(1).address();
  }
}
