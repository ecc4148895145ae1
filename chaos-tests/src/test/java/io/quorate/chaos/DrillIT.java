package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.CliRunner.Result;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.checker.history.History;
import io.quorate.checker.history.Operation;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.history.OperationKind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests {@code quorate drill}, the command that rehearses failures, against a local cluster of real
 * processes. The tests are ordered because they share one cluster and change its timeouts partway
 * through. Starting a second cluster would take longer than the drills themselves.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag(Tier.CONSENSUS)
class DrillIT {
  /**
   * The longest time without an acknowledged write that the tests accept. It is far above any
   * documented bound, because tighter timing checks are unreliable on a shared machine.
   */
  private static final String GENEROUS_MAX_GAP = "20s";

  /** The minimum election timeout of nodes that use the {@code ci} configuration preset. */
  private static final int CI_TIMEOUT_MS = 1000;

  private static final int LAN_TIMEOUT_MS = 150;

  /**
   * The heartbeat interval of the {@code ci} configuration preset. When a leader fails, up to this
   * much of the followers' election timeout may already have elapsed.
   */
  private static final int CI_HEARTBEAT_MS = 250;

  private static final int LAN_HEARTBEAT_MS = 50;

  /**
   * How long {@code quorate drill} leaves an injected fault in place after the new leader has
   * acknowledged its first writes.
   */
  private static final long FAULT_HOLD_NS = 1_000_000_000;

  // The cluster keeps a setting until it is replaced.
  private static final String FIXED_TIMEOUTS = "raft.election_timeout_limit=300ms";
  private static final String ADAPTIVE_TIMEOUTS = "raft.election_timeout_limit=2s";

  private static final int BASE_PORT = 16_400;
  private static Path directory;
  private static CliRunner quorate;
  private static QuorateClient client;
  private static int runs;

  @RegisterExtension
  static final LocalClusterInvariants INVARIANTS =
      new LocalClusterInvariants(() -> directory.resolve(".quorate"));

  @BeforeAll
  static void up() throws Exception {
    directory =
        Files.createDirectories(
            Path.of("target", "chaos", "drill-" + ProcessHandle.current().pid()).toAbsolutePath());
    quorate = new CliRunner(directory);
    client =
        QuorateClient.builder()
            .endpoints("127.0.0.1:" + BASE_PORT, "127.0.0.1:" + (BASE_PORT + 10))
            .build();
    // Use the `ci` configuration preset, whose long timeouts avoid spurious elections on a busy
    // machine.
    up("ci");
  }

  private static void up(String preset, String... settings) {
    var command = new ArrayList<>(List.of("up", "--base-port", "" + BASE_PORT, "--timeout", "90s"));
    command.addAll(List.of("--set", "preset=" + preset));
    for (var setting : settings) {
      command.addAll(List.of("--set", setting));
    }
    quorate.run(command.toArray(String[]::new)).expect(0);
    awaitHealthy();
  }

  private static void restartCluster(String preset, String... settings) {
    quorate.run("down", "--grace", "5s").expect(0);
    up(preset, settings);
  }

  private static void awaitHealthy() {
    Await.until(
        "all nodes serve",
        Cluster.TIMEOUT,
        () ->
            client.admin().status().nodes().stream()
                .allMatch(node -> node.voter() && node.state() == NodeStatus.State.RUNNING),
        () -> client.admin().status().toString());
  }

  @AfterAll
  static void down() throws Exception {
    client.close();
    quorate.run("down", "--wipe", "--grace", "1s");
    try (var files = Files.list(directory)) {
      for (var file : files.toList()) Files.delete(file);
    }
    Files.delete(directory);
  }

  private static Result drill(String name) {
    var history = directory.resolve("history-" + ++runs + ".jsonl").toString();
    return quorate.run(
        "drill",
        "run",
        name,
        "-o",
        "json",
        "--max-gap",
        GENEROUS_MAX_GAP,
        "--seed",
        "11",
        "--timeout",
        "10s",
        "--history",
        history);
  }

  /**
   * Runs {@code quorate drill} with the given failure scenario and requires it to pass. Checks the
   * report fields that all scenarios share, and returns the JSON report.
   */
  private static JsonNode runPassingDrill(String name) throws Exception {
    var result = drill(name);
    var json = result.expect(0).json();
    TestLog.line("drill %s: %s", name, result.out().strip());
    assertEquals(name, json.get("drill").asText());
    assertEquals(11, json.get("seed").asLong());
    assertTrue(
        json.get("passed").asBoolean() && json.get("linearizable").asBoolean(), result::toString);
    assertEquals(0, json.get("acknowledged_lost").asLong() + json.get("duplicated").asLong());
    assertTrue(json.get("requests").get("ok").asLong() > 100, result::toString);
    assertReportMatchesHistory(json);
    assertCleanedUp(name);
    return json;
  }

  private static void assertReportMatchesHistory(JsonNode json) throws Exception {
    var history = History.read(Path.of(json.get("history").asText()));
    var injectedAt = json.get("faults").get(0).get("time_ns").asLong();
    var last = 0L;
    var longest = 0L;
    var all = new ArrayList<>(history.byKey().get(json.get("probe_key").asText()));
    all.removeIf(operation -> !operation.ok() || !operation.f().equals(OperationKind.WRITE));
    all.sort(Comparator.comparingLong(Operation::returnedAt));
    for (var write : all) {
      if (write.returnedAt() > injectedAt && last > 0) {
        longest = Math.max(longest, write.returnedAt() - last);
      }
      last = write.returnedAt();
    }
    assertEquals(longest / 1e6, json.get("client_gap_ms").get("max").asDouble(), 10);
    for (var fault : json.get("faults")) {
      assertEquals(firstWriteMs(history, fault), fault.get("first_write_ms").asDouble(), 10);
    }
  }

  /**
   * Returns the time in milliseconds from injecting the fault to the next acknowledged write. If
   * the fault caused a leader change, writes acknowledged by the old leader are ignored.
   */
  private static double firstWriteMs(History history, JsonNode fault) {
    var at = fault.get("time_ns").asLong();
    var byAnother = fault.get("new_leader").asBoolean();
    return history.operations().stream()
            .filter(operation -> operation.ok() && operation.mutates())
            .filter(operation ->
                byAnother
                    ? operation.returnedAt() >= at
                        && !fault.get("node").asText().equals(operation.details().node())
                    : operation.invokedAt() >= at)
            .mapToLong(operation -> operation.returnedAt() - at)
            .min()
            .orElseThrow()
        / 1e6;
  }

  private static void assertCleanedUp(String name) {
    var status = client.admin().status();
    assertEquals(1, status.health().failureTolerance(), name);
    assertTrue(status.nodes().stream().allMatch(NodeStatus::voter), status::toString);
    var leftovers = client.kv().scanPage(ScanOptions.prefix("quorate-drill/")).kvs();
    assertTrue(leftovers.isEmpty(), leftovers::toString);
  }

  /**
   * Checks the election details in the JSON report of a {@code quorate drill} run that caused a
   * leader change.
   */
  private static void assertElected(JsonNode json) {
    var fault = json.get("faults").get(json.get("faults").size() - 1);
    assertTrue(
        fault.get("was_leader").asBoolean() && fault.get("new_leader").asBoolean(), json::toString);
    assertTrue(json.get("elections").size() > 0, json::toString);
    assertTrue(
        json.get("detected_ms").isNumber() && json.get("elected_ms").isNumber(), json::toString);
    assertTrue(json.get("first_write_ms").asLong() > 0, json::toString);
  }

  @Test
  @Order(1)
  void leaderKill() throws Exception {
    assertElected(runPassingDrill("leader-kill"));
  }

  @Test
  @Order(2)
  void stepDown() throws Exception {
    assertElected(runPassingDrill("step-down"));
  }

  @Test
  @Order(3)
  void followerKill() throws Exception {
    var json = runPassingDrill("follower-kill");
    assertFalse(json.get("faults").get(0).get("new_leader").asBoolean());
  }

  @Test
  @Order(4)
  void followerWipe() throws Exception {
    var before = identities();
    var victim = runPassingDrill("follower-wipe").get("faults").get(0).get("node").asText();
    var after = identities();
    assertTrue(before.size() == 3 && after.size() == 3);
    before.removeAll(after);
    assertEquals(1, before.size(), "exactly one node should have a new identity: " + before);
    assertTrue(
        before.getFirst().startsWith(victim + " "),
        before + " changed identity, but the drill wiped " + victim);
  }

  private static List<String> identities() {
    return new ArrayList<>(
        client.admin().status().nodes().stream()
            .map(node -> node.name() + " " + node.id())
            .toList());
  }

  @Test
  @Order(5)
  void partitionLeader() throws Exception {
    Privileged.require("partitioning the leader of a local cluster", missingForPartition());
    JsonNode json;
    List<StatusResponse> responses;
    try (var poller = new StatusPoller()) {
      json = runPassingDrill("partition-leader");
      responses = List.copyOf(poller.responses);
    }
    assertElected(json);
    var fault = json.get("faults").get(0);
    var cut = fault.get("time_ns").asLong() + fault.get("first_write_ms").asLong() * 1_000_000;
    assertTrue(
        responses.stream()
            .filter(response -> response.node().equals(fault.get("node").asText()))
            .anyMatch(
                response -> response.requestedAt() > cut && response.at() < cut + FAULT_HOLD_NS),
        () -> "the partitioned leader should remain reachable by clients: " + json);
    assertGap(json, CI_TIMEOUT_MS - CI_HEARTBEAT_MS);
  }

  /** A successful local status call, with the times of its request and response. */
  private record StatusResponse(String node, long requestedAt, long at) {}

  /** Polls the local status of each node in turn on a background thread until closed. */
  private static final class StatusPoller implements AutoCloseable {
    final Queue<StatusResponse> responses = new ConcurrentLinkedQueue<>();
    private volatile boolean closed;
    private final Thread thread = Thread.ofPlatform().start(this::poll);

    private void poll() {
      var admin = client.admin().withTimeout(Duration.ofMillis(500));
      while (!closed) {
        for (var port = BASE_PORT; port <= BASE_PORT + 20; port += 10) {
          var requestedAt = System.nanoTime();
          try {
            var node = admin.localStatus("127.0.0.1:" + port).name();
            responses.add(new StatusResponse(node, requestedAt, System.nanoTime()));
          } catch (QuorateException e) {
            // The node is unreachable, which is expected during a fault. It is polled again in the
            // next round.
          }
        }
      }
    }

    @Override
    public void close() {
      closed = true;
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  // Returns why the network partition drill cannot run on this machine, or empty if it can. The
  // drill needs real root privileges, because the root user of a user namespace cannot create
  // cgroups.
  private static Optional<String> missingForPartition() {
    return FaultInjectionPrivileges.missingForNetworks()
        .or(FaultInjectionPrivileges::missingForMounts);
  }

  @Test
  @Order(6)
  void rejectsADrillWhileANodeIsDown() {
    quorate.run("kill", "n2").expect(0);
    var rejected = drill("leader-kill").expect(5);
    assertTrue(rejected.err().contains("n2"), rejected::toString);
    up("ci");
  }

  @Test
  @Order(7)
  void pausedLeaderGapTracksTheElectionTimeout() throws Exception {
    var ciReport = runPassingDrill("leader-pause");
    assertElected(ciReport);
    up("lan", FIXED_TIMEOUTS);
    assertEquals(3, runPassingDrill("rolling-restart").get("faults").size());
    var lanReport = runPassingDrill("leader-pause");
    assertElected(lanReport);
    TestLog.line(
        "leader-pause: gap %s ms with preset ci, %s ms with preset lan",
        ciReport.get("client_gap_ms").get("max"), lanReport.get("client_gap_ms").get("max"));
    assertTrue(ciReport.get("detected_ms").asLong() >= CI_TIMEOUT_MS, ciReport::toString);
    assertGap(ciReport, CI_TIMEOUT_MS - CI_HEARTBEAT_MS);
    assertTrue(lanReport.get("detected_ms").asLong() >= LAN_TIMEOUT_MS, lanReport::toString);
    assertGap(lanReport, LAN_TIMEOUT_MS - LAN_HEARTBEAT_MS);
  }

  @Test
  @Order(9)
  void leaderSurvivesCpuStarvationWithTheDefaultTimeouts() throws Exception {
    restartCluster("lan", ADAPTIVE_TIMEOUTS, "election.fast_failover=true");
    var json = runPassingDrill("cpu-starvation");
    assertEquals(0, json.get("elections").size(), json::toString);
  }

  @Test
  @Order(10)
  void aNoisyNeighborTakesNoLockAndCausesNoElection() throws Exception {
    var json = runPassingDrill("noisy-neighbor");
    assertEquals(0, json.get("elections").size(), json::toString);
  }

  /**
   * With fast failover disabled, followers detect a dead leader only through the election timeout.
   */
  @Test
  @Order(8)
  void killedLeaderGapTracksTheElectionTimeoutWithoutFastFailover() throws Exception {
    restartCluster("ci", ADAPTIVE_TIMEOUTS, "election.fast_failover=false");
    var ciReport = runPassingDrill("leader-kill");
    restartCluster("lan", FIXED_TIMEOUTS, "election.fast_failover=false");
    var lanReport = runPassingDrill("leader-kill");
    TestLog.line(
        "leader-kill without fast failover: first write after %s ms with preset ci, %s ms with"
            + " lan",
        ciReport.get("first_write_ms"), lanReport.get("first_write_ms"));
    assertTrue(ciReport.get("detected_ms").asLong() >= CI_TIMEOUT_MS, ciReport::toString);
    assertTrue(
        ciReport.get("first_write_ms").asLong() >= CI_TIMEOUT_MS - CI_HEARTBEAT_MS,
        ciReport::toString);
    assertTrue(lanReport.get("detected_ms").asLong() >= LAN_TIMEOUT_MS, lanReport::toString);
    assertTrue(
        lanReport.get("first_write_ms").asLong() >= LAN_TIMEOUT_MS - LAN_HEARTBEAT_MS,
        lanReport::toString);
  }

  private static void assertGap(JsonNode json, int minMs) {
    assertTrue(json.get("client_gap_ms").get("max").asLong() >= minMs, json::toString);
  }
}
