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
  @TempDir private Path directory;

  @Test
  void aPortConflictLeavesNoFilesBehind() throws Exception {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var port = socket.getLocalPort();
      var data = directory.resolve("cluster");
      var ran =
          CliResult.of(
              "up", "--data", data.toString(), "--nodes", "1", "--base-port", String.valueOf(port));
      assertEquals(ExitCode.FAILED, ran.code(), ran::toString);
      assertTrue(ran.err().contains("port " + port), ran::toString);
      assertTrue(Files.notExists(data), ran::toString);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--mode=primary-replica, requires consensus mode",
    "--set=replication.mode=async, requires consensus mode",
    "--set=etcd.enabled=false, --etcd conflicts",
    "--unset=etcd.enabled, --etcd conflicts",
  })
  void rejectsOptionsThatConflictWithEtcd(String option, String expectedError) {
    var data = directory.resolve("cluster");
    var ran = CliResult.of("up", "--data", data.toString(), "--etcd", option);
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains(expectedError), ran::toString);
    assertTrue(Files.notExists(data), ran::toString);
  }

  @Test
  void rejectsTopologyChangesToAnExistingCluster() throws Exception {
    ClusterFile.of(directory, 3, 0, 7400, Map.of()).save();
    for (var other : List.of("--nodes=5", "--learners=1")) {
      var ran = CliResult.of("up", "--data", directory.toString(), other);
      assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
      assertTrue(ran.err().contains("--data DIR"), ran::toString);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "cluster=other, was created with cluster \"quorate\"",
    "replication.mode=async, was created with replication.mode \"consensus\"",
  })
  void rejectsSettingsThatConflictWithExistingData(String setting, String expectedError)
      throws Exception {
    ClusterFile.of(directory, 3, 0, 7400, Map.of()).save();
    var ran = CliResult.of("up", "--data", directory.toString(), "--set", setting);
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains(expectedError), ran::toString);
  }

  @ParameterizedTest
  @CsvSource({
    "raft.election_timeout_min=fast, raft.election_timeout_min: expected a duration",
    "raft.heartbeat_interval=200ms, must be below half of raft.election_timeout_min",
    "raft.hartbeat_interval=20ms, did you mean raft.heartbeat_interval?",
    "node.name=n7, node.name must be different on each node",
    "listen.base_port=7500, listen.base_port must be different on each node",
    "members=n1=127.0.0.1:7400, members is derived from the nodes",
    "mirror.upstreams=127.0.0.1:7400, mirror.upstreams is derived from the nodes",
    "replication.role=primary, replication.role is derived from the nodes",
  })
  void anInvalidSettingChangesNothing(String setting, String expectedError) throws Exception {
    ClusterFile.of(directory, 3, 0, 7400, Map.of("preset", "wan")).save();
    var before = Files.readString(directory.resolve("cluster.json"));
    for (var data : List.of(directory, directory.resolve("new"))) {
      var ran =
          CliResult.of("up", "--data", data.toString(), "--set", "preset=lan", "--set", setting);
      assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
      assertTrue(ran.err().contains(expectedError), ran::toString);
      assertFalse(ran.err().contains("wipe"), ran::toString);
    }
    assertEquals(before, Files.readString(directory.resolve("cluster.json")));
    try (var files = Files.list(directory)) {
      assertEquals(List.of(directory.resolve("cluster.json")), files.toList());
    }
  }

  @ParameterizedTest
  @CsvSource({"1, has 2 mirrors", "-1, from 0 to 31", "32, from 0 to 31"})
  void rejectsAnInvalidNumberOfMirrors(int count, String expectedError) throws Exception {
    var file = ClusterFile.of(directory, 1, 0, 7400, Map.of()).withMirrors(2);
    file.save();
    var ran = CliResult.of("up", "--data", directory.toString(), "--mirrors=" + count);
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains(expectedError), ran::toString);
    assertEquals(file, ClusterFile.load(directory).orElseThrow());
  }

  @Test
  void aWitnessDoesNotCountTowardTheSyncQuorum() {
    var up =
        List.of("up", "--nodes", "2", "--witness", "--data", directory.resolve("new").toString());
    var settings = List.of("--set", "replication.mode=sync", "--set", "replication.sync_quorum=2");
    var ran = CliResult.of(Stream.concat(up.stream(), settings.stream()).toArray(String[]::new));
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains("a witness does not count"), ran::toString);
  }

  @Test
  void rejectsASyncQuorumAboveTheReplicaCount() {
    var data = directory.resolve("new");
    var ran =
        CliResult.of(
            "up",
            "--data=" + data,
            "--set=replication.mode=sync",
            "--set=replication.sync_quorum=3");
    assertEquals(ExitCode.USAGE, ran.code(), ran::toString);
    assertTrue(ran.err().contains("lower it, or use --nodes 4"), ran::toString);
    assertTrue(Files.notExists(data));
  }

  @Test
  void unsetRemovesASetting() throws Exception {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      // The port is in use, so the cluster never starts. That is fine, because this test only
      // checks the saved settings.
      var kept = Map.of("preset", "wan", "raft.heartbeat_interval", "10m");
      var file = ClusterFile.of(directory, 1, 0, socket.getLocalPort(), kept);
      assertEquals(
          Map.of("preset", "ci"),
          file.withSettings(Map.of("preset", "ci"), List.of("raft.heartbeat_interval")).settings());
      file.save();
      var data = directory.toString();
      var unknown = CliResult.of("up", "--data", data, "--unset", "raft.request_timeout");
      assertEquals(ExitCode.USAGE, unknown.code(), unknown::toString);
      assertTrue(unknown.err().contains("preset, raft.heartbeat_interval"), unknown::toString);
      var fixed = CliResult.of("up", "--data", data, "--unset", "raft.heartbeat_interval");
      assertTrue(fixed.err().contains("is in use"), fixed::toString);
    }
  }

  @Test
  void reportsUnknownNodesAndDirectories() throws Exception {
    var nowhere = CliResult.of("down", "--data", directory.resolve("nowhere").toString());
    assertEquals(ExitCode.FAILED, nowhere.code());
    assertTrue(nowhere.err().contains("no local cluster"), nowhere::toString);
    ClusterFile.of(directory, 3, 0, 7400, Map.of()).save();
    var unknown = CliResult.of("kill", "n9", "--data", directory.toString());
    assertEquals(ExitCode.FAILED, unknown.code());
    assertTrue(unknown.err().contains("expected one of n1, n2, n3"), unknown::toString);
    var down = CliResult.of("kill", "n1", "--signal=STOP", "--data", directory.toString());
    assertEquals(ExitCode.FAILED, down.code());
    assertTrue(down.err().contains("n1 is not running"), down::toString);
  }

  @Test
  void wipeDeletesOnlyFilesCreatedByUp() throws Exception {
    var file = ClusterFile.of(directory, 2, 0, 7400, Map.of()).withMirrors(1);
    file.save();
    for (var node : file.allNodes()) {
      Files.createDirectories(node.data());
      NodeConfigFile.write(file, node);
    }
    var userFile = Files.writeString(directory.resolve("mine.txt"), "x");
    assertEquals(
        ExitCode.OK, CliResult.of("down", "--wipe", "--data", directory.toString()).code());
    try (var rest = Files.list(directory)) {
      assertEquals(List.of(userFile), rest.toList());
    }
  }
}
