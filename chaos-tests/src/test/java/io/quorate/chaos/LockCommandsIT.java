package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.QuorateClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code quorate lock run}, {@code quorate lock campaign} and the example of the guide to
 * locks.
 */
@Timeout(180)
class LockCommandsIT {
  @RegisterExtension
  static final SharedCluster CLUSTER =
      new SharedCluster(Cluster.named("lock-commands").inProcess().nodes(1));

  private final QuorateClient client = CLUSTER.get().client();
  private final List<Process> processes = new ArrayList<>();
  @TempDir Path temp;

  @AfterEach
  void killProcesses() {
    processes.forEach(Process::destroyForcibly);
  }

  @Test
  void passesTheFencingTokenAndReturnsTheExitCode() throws IOException {
    var file = temp.resolve("token");
    var before = client.kv().put("before", "").revision();
    run(
            "lock",
            "run",
            "exit",
            "--",
            "sh",
            "-c",
            "echo $QUORATE_FENCING_TOKEN >" + file + "; exit 7",
            "")
        .expect(7);
    assertTrue(Long.parseLong(Files.readString(file).strip()) > before);
    run("lock", "run", "exit", "--no-wait", "--", temp.resolve("missing").toString()).expect(127);
    run("lock", "run", "exit", "--no-wait", "--ttl=30s", "--grace-period=10s", "--", "true")
        .expect(0);
    run("lock", "run", "exit", "--grace-period=0s", "--", "true").expect(0);
    run("lock", "run", "exit", "--grace-period=6s", "--", "true").expect(2);
  }

  @Test
  void doesNotRunTheCommandWithoutTheLock() {
    var file = temp.resolve("ran");
    try (var _ = client.locks().acquire("busy")) {
      run("lock", "run", "busy", "--no-wait", "--", "touch", file.toString()).expect(5);
      run("lock", "run", "busy", "--wait", "50ms", "--", "touch", file.toString()).expect(5);
    }
    assertFalse(Files.exists(file));
  }

  @Test
  void stopsTheCommandAndItsDescendantsWhenTheLockIsLost() {
    var command = "trap '' TERM; sleep 600 & echo $! >" + temp.resolve("pid") + "; wait";
    var result =
        CompletableFuture.supplyAsync(
            () -> run("lock", "run", "lost", "--kill-after", "100ms", "--", "sh", "-c", command));
    var child = awaitLine("pid", "\\d+");
    client.leases().revoke(client.locks().holder("lost").orElseThrow().leaseId());
    assertTrue(result.join().expect(4).err().contains("the command was stopped"));
    awaitExit(child);
  }

  @Test
  void stopsTheCommandAndReleasesTheLockOnASignal() throws Exception {
    var command = "sleep 600 & echo $!; wait";
    var lock =
        start(
            "out",
            "lock",
            "run",
            "signal",
            "--ttl=1h",
            "--kill-after=100ms",
            "--",
            "sh",
            "-c",
            command);
    var child = awaitLine("out", "\\d+");
    lock.destroy();
    assertEquals(143, lock.waitFor());
    assertEquals(Optional.empty(), client.locks().holder("signal"));
    awaitExit(child);
  }

  @Test
  void aCandidateLeadsUntilItIsStopped() throws Exception {
    var listener = start("listener", "lock", "campaign", "chair", "--listen");
    awaitLine("listener", "no leader");
    var candidate = start("candidate", "lock", "campaign", "chair", "host-1", "--ttl=1h");
    assertEquals(awaitLine("candidate", "leader host-1, .*"), awaitLine("listener", "leader .*"));
    candidate.destroy();
    assertEquals(0, candidate.waitFor());
    assertEquals(Optional.empty(), client.elections().leader("chair"));
    listener.destroy();
    assertEquals(0, listener.waitFor());
  }

  @Test
  void theExampleServiceReloadsItsConfigurationAndFailsOver() throws Exception {
    var script = Path.of("..", "examples", "config-and-leader", "run.sh").toRealPath();
    var process = new ProcessBuilder("bash", script.toString()).inheritIO();
    process.environment().put("JAVA_HOME", System.getProperty("java.home"));
    process.environment().put("QUORATE_ENDPOINTS", CLUSTER.get().node(1).address());
    assertEquals(0, process.start().waitFor());
  }

  private static String[] withEndpoint(String... args) {
    return Stream.concat(Stream.of("--endpoints", CLUSTER.get().node(1).address()), Stream.of(args))
        .toArray(String[]::new);
  }

  private static CliRunner.Result run(String... args) {
    return InProcessCli.run(withEndpoint(args));
  }

  private Process start(String output, String... args) throws IOException {
    var out = temp.resolve(output).toFile();
    var err = temp.resolve(output + ".err").toFile();
    processes.add(new CliRunner(temp).start(out, err, withEndpoint(args)));
    return processes.getLast();
  }

  private String awaitLine(String file, String regex) {
    return Await.value(
        file + " has a line that matches " + regex,
        Cluster.TIMEOUT,
        () ->
            Files.readAllLines(temp.resolve(file)).stream()
                .filter(it -> it.matches(regex))
                .findFirst(),
        () -> "no such line");
  }

  /** An orphan can remain a zombie in a container, but a zombie has no command line. */
  private static void awaitExit(String pid) {
    Await.until(
        "process " + pid + " has exited",
        Cluster.TIMEOUT,
        () -> ProcessHandle.of(Long.parseLong(pid)).flatMap(it -> it.info().command()).isEmpty(),
        () -> "running");
  }
}
