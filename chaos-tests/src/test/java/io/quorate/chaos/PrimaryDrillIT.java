package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.client.QuorateClient;
import io.quorate.client.Rollback;
import io.quorate.client.ScanOptions;
import io.quorate.harness.os.Shell;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the primary-replica failure scenarios of {@code quorate drill} against a local cluster of
 * real processes.
 */
@Tag(Tier.PRIMARY)
class PrimaryDrillIT {
  private static final int BASE_PORT = 16_700;

  private final Path directory =
      Path.of("target", "chaos", "primary-drill-" + ProcessHandle.current().pid()).toAbsolutePath();
  private final CliRunner quorate = new CliRunner(directory);
  private final QuorateClient client =
      QuorateClient.builder()
          .endpoints("127.0.0.1:" + BASE_PORT, "127.0.0.1:" + (BASE_PORT + 10))
          .build();

  @RegisterExtension
  final LocalClusterInvariants invariants =
      new LocalClusterInvariants(() -> directory.resolve(".quorate"));

  private void up(String mode, String... options) throws IOException {
    Files.createDirectories(directory);
    var all =
        "up --mode primary-replica --base-port %d --timeout 90s --set preset=ci %s"
            .formatted(
                BASE_PORT, "--set replication.mode=" + mode + " " + String.join(" ", options));
    quorate.run(all.strip().split(" ", -1)).expect(0);
    Await.until(
        "both replicas are connected",
        Cluster.TIMEOUT,
        () -> client.replication().status().connectedReplicas() == 2,
        () -> client.admin().status().toString());
  }

  @AfterEach
  void down() throws IOException {
    client.close();
    quorate.run("down", "--wipe", "--grace", "1s");
    DurableFiles.deleteTree(directory);
  }

  @Test
  void switchoverAndPrimaryKillLoseNoWrites() throws IOException {
    up("semi-sync");
    assertNothingLost(runPassingDrill("promote", 1));
    assertNothingLost(runPassingDrill("primary-kill", 1));
  }

  @Test
  void twoPrimaryKillsLoseNoWrites() throws IOException {
    up("semi-sync");
    assertNothingLost(runPassingDrill("primary-kill-twice", 2));
  }

  @Test
  void lostWritesOfAnAsyncPrimaryAreReportedAndReplayed() throws IOException {
    Privileged.require(
        "blocking replication traffic", FaultInjectionPrivileges.missingForNetworks());
    // `quorate drill` refuses to run if a replica is reported as disconnected or lagging, so raise
    // the thresholds for both states.
    up(
        "async",
        "--set raft.election_timeout_min=2m",
        "--set raft.election_timeout_max=3m",
        "--set replication.lag_threshold=2m",
        "--set replication.max_lag=3m",
        "--set replication.replica_timeout=4m");
    nft("add table inet drill");
    CompletableFuture<JsonNode> drill;
    try {
      nft("add chain inet drill raft { type filter hook input priority 0; }");
      nft(
          "add rule inet drill raft tcp dport { %d, %d } reject with tcp reset"
              .formatted(BASE_PORT + 11, BASE_PORT + 21));
      drill =
          CompletableFuture.supplyAsync(
              () -> runPassingDrill("primary-kill", 1), Thread.ofPlatform().daemon()::start);
      Await.until(
          "the primary is killed",
          Duration.ofMinutes(3),
          () -> drill.isDone() || !listens(BASE_PORT),
          drill::toString);
    } finally {
      nft("delete table inet drill");
    }
    var json = drill.join();
    var lost = json.get("acknowledged_lost").asLong();
    var rollback = json.get("rollbacks").get(0);
    assertTrue(lost >= 20 && lost <= rollback.get("operations").asLong(), json::toString);
    assertEquals(json.get("faults").get(0).get("node"), rollback.get("node"));
    assertTrue(rollback.get("keys").asLong() > 0, json::toString);
    assertTrue(client.replication().rollbacks().stream().allMatch(Rollback::replayed));
  }

  private static void nft(String command) {
    Shell.run("nft", command);
  }

  private static boolean listens(int port) {
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private JsonNode runPassingDrill(String drill, int promotions) {
    var before = client.admin().status().epoch();
    var result =
        quorate.run(
            "drill run %s -o json --max-gap 60s --seed 11 --timeout 10s --history %s.jsonl"
                .formatted(drill, drill)
                .split(" ", -1));
    TestLog.line("drill %s: %s", drill, result.out().strip());
    var json = result.expect(0).json();
    assertTrue(json.get("passed").asBoolean(), result::toString);
    assertEquals(0, json.get("duplicated").asLong());
    assertTrue(json.get("faults").get(0).get("new_leader").asBoolean(), result::toString);
    assertTrue(client.admin().status().epoch() >= before + promotions);
    assertTrue(client.kv().scanPage(ScanOptions.prefix("quorate-drill/")).kvs().isEmpty());
    return json;
  }

  private static void assertNothingLost(JsonNode json) {
    assertEquals(0, json.get("acknowledged_lost").asLong(), json::toString);
    assertTrue(json.get("linearizable").asBoolean(), json::toString);
  }
}
