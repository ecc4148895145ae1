package io.quorate.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.NodeConfigFile;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalCommandsTest {
  @TempDir private Path folder;

  @Test
  void aTakenPortLeavesNothingBehind() throws Exception {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var port = taken.getLocalPort();
      var data = folder.resolve("cluster");
      var ran =
          CliResult.of(
              "up", "--data", data.toString(), "--nodes", "1", "--base-port", String.valueOf(port));
      assertEquals(ExitCode.FAILED, ran.code(), ran::toString);
      assertTrue(ran.err().contains("port " + port), ran::toString);
      assertTrue(Files.notExists(data), ran::toString);
    }
  }

  @Test
  void anExistingClusterKeepsItsShape() throws Exception {
    ClusterFile.of(folder, 3, 0, 7400, Map.of()).save();
    for (var other : List.of("--nodes=5", "--learners=1")) {
      var ran = CliResult.of("up", "--data", folder.toString(), other);
      assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
      assertTrue(ran.err().contains("--data DIR"), ran::toString);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "cluster=other, is of cluster \"quorate\"",
    "replication.mode=async, is of replication.mode \"consensus\"",
  })
  void anExistingClusterKeepsWhatItsDataSays(String setting, String why) throws Exception {
    ClusterFile.of(folder, 3, 0, 7400, Map.of()).save();
    var ran = CliResult.of("up", "--data", folder.toString(), "--set", setting);
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains(why), ran::toString);
  }

  @ParameterizedTest
  @CsvSource({
    "raft.election_timeout_min=fast, raft.election_timeout_min: expected a duration",
    "raft.heartbeat_interval=200ms, must be below half of raft.election_timeout_min",
    "raft.hartbeat_interval=20ms, did you mean raft.heartbeat_interval?",
    "node.name=n7, each has a node.name of its own",
    "listen.base_port=7500, each has a listen.base_port of its own",
    "members=n1=127.0.0.1:7400, members follows from the nodes",
    "replication.role=primary, replication.role follows from the nodes",
  })
  void aWrongSettingChangesNothing(String setting, String why) throws Exception {
    ClusterFile.of(folder, 3, 0, 7400, Map.of("preset", "wan")).save();
    var before = Files.readString(folder.resolve("cluster.json"));
    for (var data : List.of(folder, folder.resolve("new"))) {
      var ran =
          CliResult.of("up", "--data", data.toString(), "--set", "preset=lan", "--set", setting);
      assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
      assertTrue(ran.err().contains(why), ran::toString);
      assertFalse(ran.err().contains("wipe"), ran::toString);
    }
    assertEquals(before, Files.readString(folder.resolve("cluster.json")));
    try (var files = Files.list(folder)) {
      assertEquals(List.of(folder.resolve("cluster.json")), files.toList());
    }
  }

  @Test
  void aWitnessIsNoneOfTheReplicasThatWritesWaitFor() {
    var up = List.of("up", "--nodes", "2", "--witness", "--data", folder.resolve("new").toString());
    var settings = List.of("--set", "replication.mode=sync", "--set", "replication.sync_quorum=2");
    var ran = CliResult.of(Stream.concat(up.stream(), settings.stream()).toArray(String[]::new));
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains("a witness is none"), ran::toString);
  }

  @Test
  void aQuorumAboveTheNumberOfReplicasStartsNothing() {
    var data = folder.resolve("new");
    var ran =
        CliResult.of(
            "up",
            "--data=" + data,
            "--set=replication.mode=sync",
            "--set=replication.sync_quorum=3");
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains("lower it, or ask for --nodes 4"), ran::toString);
    assertTrue(Files.notExists(data));
  }

  @Test
  void aSettingIsTakenBack() throws Exception {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      // The cluster does not start, which is not what is looked at here.
      var kept = Map.of("preset", "wan", "raft.heartbeat_interval", "10m");
      var file = ClusterFile.of(folder, 1, 0, taken.getLocalPort(), kept);
      assertEquals(
          Map.of("preset", "ci"),
          file.withSettings(Map.of("preset", "ci"), List.of("raft.heartbeat_interval")).settings());
      file.save();
      var data = folder.toString();
      var unknown = CliResult.of("up", "--data", data, "--unset", "raft.request_timeout");
      assertEquals(ExitCode.USAGE, unknown.code(), unknown::toString);
      assertTrue(unknown.err().contains("preset, raft.heartbeat_interval"), unknown::toString);
      var mended = CliResult.of("up", "--data", data, "--unset", "raft.heartbeat_interval");
      assertTrue(mended.err().contains("is in use"), mended::toString);
    }
  }

  @Test
  void unknownNodesAndFoldersAreNamed() throws Exception {
    var nowhere = CliResult.of("down", "--data", folder.resolve("nowhere").toString());
    assertEquals(ExitCode.FAILED, nowhere.code());
    assertTrue(nowhere.err().contains("no local cluster"), nowhere::toString);
    ClusterFile.of(folder, 3, 0, 7400, Map.of()).save();
    var unknown = CliResult.of("kill", "n9", "--data", folder.toString());
    assertEquals(ExitCode.FAILED, unknown.code());
    assertTrue(unknown.err().contains("there are n1, n2, n3"), unknown::toString);
    var down = CliResult.of("pause", "n1", "--data", folder.toString());
    assertEquals(ExitCode.FAILED, down.code());
    assertTrue(down.err().contains("n1 is not running"), down::toString);
  }

  @Test
  void wipeDeletesOnlyWhatUpHasMade() throws Exception {
    var file = ClusterFile.of(folder, 2, 0, 7400, Map.of());
    file.save();
    for (var node : file.nodes()) {
      Files.createDirectories(node.data());
      NodeConfigFile.write(file, node);
    }
    var mine = Files.writeString(folder.resolve("mine.txt"), "x");
    assertEquals(ExitCode.OK, CliResult.of("down", "--wipe", "--data", folder.toString()).code());
    try (var rest = Files.list(folder)) {
      assertEquals(List.of(mine), rest.toList());
    }
  }
}
