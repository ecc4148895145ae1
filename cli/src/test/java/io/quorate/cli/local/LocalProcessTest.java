package io.quorate.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.harness.local.ClusterFile;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the commands that manage local node processes. A shell process stands in for the node; the
 * commands recognize it because its command line contains the node's configuration file.
 */
// These tests run only on Linux.
@Tag("integration")
class LocalProcessTest {
  @TempDir private Path directory;
  private Process process;

  @BeforeEach
  void start() throws IOException {
    process = start("trap 'exit 0' TERM; echo ready; while :; do sleep 0.05; done");
  }

  @AfterEach
  void tearDown() {
    process.destroyForcibly();
  }

  private Process start(String script) throws IOException {
    var file = ClusterFile.of(directory, 1, 0, 7400, Map.of());
    var node = file.nodes().getFirst();
    Files.createDirectories(node.directory());
    var started = new ProcessBuilder("/bin/sh", "-c", script, node.config().toString()).start();
    // Wait for the script's first line of output, which it prints after installing its signal
    // trap.
    started.inputReader().readLine();
    file.with(node.running(started.pid(), 0)).save();
    return started;
  }

  private CliResult run(String... args) {
    var all = new java.util.ArrayList<>(java.util.List.of(args));
    all.addAll(java.util.List.of("--data", directory.toString()));
    return CliResult.of(all.toArray(String[]::new));
  }

  private char state() throws IOException {
    var stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
    return stat.charAt(stat.lastIndexOf(')') + 2);
  }

  @Test
  void pausesAndResumesANode() throws Exception {
    assertEquals(ExitCode.OK, run("kill", "n1", "--signal", "STOP").code());
    org.awaitility.Awaitility.await().until(this::state, state -> state == 'T');
    assertTrue(run("up", "n1").err().contains("n1 is paused; use `quorate kill n1 --signal CONT`"));
    assertEquals(
        "{\"node\":\"n1\",\"pid\":" + process.pid() + ",\"state\":\"running\"}\n",
        run("kill", "n1", "--signal", "CONT", "-o", "json").out());
    org.awaitility.Awaitility.await().until(this::state, state -> state != 'T');
  }

  @Test
  void restartRejectsUnknownPausedAndStoppedNodes() throws Exception {
    assertRestartFails("unknown node 'n9'; expected one of n1", "restart", "n9");
    run("kill", "n1", "--signal", "STOP");
    org.awaitility.Awaitility.await().until(this::state, state -> state == 'T');
    assertRestartFails("n1 is paused", "restart", "n1");
    assertRestartFails("n1 is paused", "restart");
    run("kill", "n1");
    assertRestartFails("start it with `quorate up n1`", "restart", "n1");
    assertRestartFails("start the cluster with `quorate up`", "restart");
  }

  private void assertRestartFails(String message, String... args) {
    var ran = run(args);
    assertEquals(ExitCode.FAILED, ran.code(), ran::toString);
    assertTrue(ran.err().contains(message), ran::toString);
  }

  @Test
  void killSendsSigkill() throws Exception {
    assertEquals(ExitCode.OK, run("kill", "n1").code());
    assertEquals(128 + 9, process.waitFor());
    assertEquals(0, ClusterFile.load(directory).orElseThrow().nodes().getFirst().pid());
    assertEquals(ExitCode.FAILED, run("kill", "n1").code());
  }

  @Test
  void downStopsAPausedNodeGracefully() throws Exception {
    run("kill", "n1", "--signal", "STOP");
    var ran = run("down", "-o", "json");
    assertEquals(
        "{\"nodes\":[{\"node\":\"n1\",\"end\":\"stopped\"}],\"wiped\":false}\n",
        ran.out(),
        ran::toString);
    assertEquals(0, process.waitFor());
  }

  /**
   * When a node exits during startup, {@code quorate up} must stop the other nodes. This must work
   * even though the command's {@code LocalNode} objects were created before the processes started
   * and therefore contain no PIDs.
   */
  @Test
  void aNodeThatWasLookedUpBeforeItsStartIsStopped() throws Exception {
    var cluster = LocalCluster.open(directory, Map.of());
    var before = cluster.nodes().getFirst().stopped();
    assertEquals(Map.of("n1", "stopped"), cluster.stop(List.of(before), Duration.ofSeconds(10)));
    assertEquals(0, process.waitFor());
  }

  @Test
  void downKillsANodeThatIgnoresSigterm() throws Exception {
    process.destroyForcibly();
    process = start("trap '' TERM; echo ready; while :; do sleep 0.05; done");
    var ran = run("down", "--grace", "200ms");
    assertTrue(ran.out().contains("n1 killed"), ran::toString);
    assertEquals(128 + 9, process.waitFor());
  }

  @Test
  void ignoresAnUnrelatedProcessWithTheSamePid() throws Exception {
    var file = ClusterFile.load(directory).orElseThrow();
    var unrelated = new ProcessBuilder("/bin/sleep", "60").start();
    try {
      file.with(file.nodes().getFirst().running(unrelated.pid(), 0)).save();
      assertEquals(ExitCode.FAILED, run("kill", "n1").code());
      assertTrue(run("down").out().contains("n1 was not running"));
      assertTrue(unrelated.isAlive());
    } finally {
      unrelated.destroyForcibly();
    }
  }

  /**
   * The command line of a process can be unreadable while the launcher replaces itself with the JVM
   * (exec). A node's process must therefore be identifiable by its start time alone.
   */
  @Test
  void identifiesANodeByStartTimeWithoutItsCommandLine() throws Exception {
    var node = ClusterFile.load(directory).orElseThrow().nodes().getFirst();
    var launcher = new ProcessBuilder("/bin/sleep", "60").start();
    try {
      var startedMs = launcher.info().startInstant().orElseThrow().toEpochMilli();
      assertTrue(NodeProcess.find(node.running(launcher.pid(), startedMs)).isPresent());
    } finally {
      launcher.destroyForcibly();
    }
  }

  @Test
  void reportsANodeThatExitsDuringStartup() throws Exception {
    process.destroyForcibly().waitFor();
    var node = ClusterFile.load(directory).orElseThrow().nodes().getFirst();
    Files.writeString(node.config(), "unknown_key_that_no_server_knows: 1\n");
    var ran = run("up", "n1");
    assertEquals(ExitCode.FAILED, ran.code(), ran::toString);
    assertTrue(ran.err().contains("exited during startup"), ran::toString);
    assertFalse(
        NodeProcess.find(ClusterFile.load(directory).orElseThrow().nodes().getFirst()).isPresent());
  }
}
