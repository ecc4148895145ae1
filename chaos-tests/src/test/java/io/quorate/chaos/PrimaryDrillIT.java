package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.CommandLine;
import io.quorate.client.QuorateClient;
import io.quorate.client.Replica;
import io.quorate.client.Rollback;
import io.quorate.client.ScanOptions;
import io.quorate.proto.internal.v1.TakeOverRequest;
import io.quorate.server.link.TakeOverCalls;
import io.quorate.server.rpc.NodeChannels;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The drills for one primary, by the command line on a local cluster of real processes. */
@Drawn(tests = 1)
class PrimaryDrillIT {
  private static final int BASE_PORT = 16_700;

  private final Path folder =
      Path.of("target", "chaos", "primary-drill-" + ProcessHandle.current().pid()).toAbsolutePath();
  private final CommandLine quorate = new CommandLine(folder);
  private final QuorateClient client =
      QuorateClient.builder()
          .endpoints("127.0.0.1:" + BASE_PORT, "127.0.0.1:" + (BASE_PORT + 10))
          .build();

  private void up(String mode) throws IOException {
    Files.createDirectories(folder);
    var line =
        "up --mode primary-replica --base-port %d --timeout 90s --set preset=ci --set"
            + " replication.mode=%s";
    quorate.run(line.formatted(BASE_PORT, mode).split(" ")).expect(0);
    Await.until(
        "both replicas follow",
        Cluster.SOON,
        () -> client.replication().status().connectedReplicas() == 2,
        () -> client.admin().status().toString());
  }

  @AfterEach
  void down() throws IOException {
    client.close();
    quorate.run("down", "--wipe", "--grace", "1s");
    DurableFiles.deleteTree(folder);
  }

  @Test
  void aSwitchAndADeathLoseNothing() throws IOException {
    up("semi-sync");
    assertNothingLost(passed("promote", 1));
    assertNothingLost(passed("primary-kill", 1));
  }

  /** The second promotion has one node left, which had to hold each write of the first. */
  @Test
  void twoDeathsLoseNothing() throws IOException {
    up("semi-sync");
    assertNothingLost(passed("primary-kill-twice", 2));
  }

  @Test
  void theTailOfAnAsynchronousPrimaryIsCountedNamedAndReplayed() throws IOException {
    up("async");
    JsonNode json;
    try (var channels = new NodeChannels()) {
      var calls = new TakeOverCalls(channels::to);
      var replicas = client.replication().replicas().stream().map(Replica::address).toList();
      var seal = seal(calls, replicas.getFirst());
      Runnable cutOff = () -> replicas.forEach(each -> calls.ask(each, seal, Cluster.SOON).join());
      cutOff.run();
      var drill =
          CompletableFuture.supplyAsync(
              () -> passed("primary-kill", 1), Thread.ofPlatform().daemon()::start);
      Await.until(
          "the drill is over",
          Duration.ofMinutes(3),
          () -> {
            cutOff.run(); // else they would end their wait; the promotion outbids it
            Thread.sleep(500);
            return drill.isDone();
          },
          drill::toString);
      json = drill.join();
    }
    var lost = json.get("acknowledged_lost").asLong();
    var rollback = json.get("rollbacks").get(0);
    assertTrue(lost >= 20 && lost <= rollback.get("operations").asLong(), json::toString);
    assertEquals(json.get("strikes").get(0).get("node"), rollback.get("node"));
    assertTrue(rollback.get("keys").asLong() > 0, json::toString);
    assertTrue(client.replication().rollbacks().stream().allMatch(Rollback::replayed));
  }

  /** A replica that is sealed takes no more of the log. */
  private static TakeOverRequest seal(TakeOverCalls calls, String member) {
    var request = TakeOverRequest.newBuilder();
    request.getLookBuilder().setBriefly(true);
    var group = calls.ask(member, request.build(), Cluster.SOON).join().getGroup();
    request.setClusterId(group.getGroupId());
    request
        .getSealBuilder()
        .getBallotBuilder()
        .setEpoch(group.getEpoch() + 1)
        .setId(UUID.randomUUID().toString());
    return request.build();
  }

  private JsonNode passed(String drill, int promotions) {
    var before = client.admin().status().epoch();
    var line = "drill run %s -o json --max-gap 60s --seed 11 --timeout 10s --history %s.jsonl";
    var ended = quorate.run(line.formatted(drill, drill).split(" "));
    Report.line("drill %s: %s", drill, ended.out().strip());
    var json = ended.expect(0).json();
    assertTrue(json.get("passed").asBoolean(), ended::toString);
    assertEquals(0, json.get("duplicated").asLong());
    assertTrue(json.get("strikes").get(0).get("new_leader").asBoolean(), ended::toString);
    assertTrue(client.admin().status().epoch() >= before + promotions);
    assertTrue(client.kv().scanPage(ScanOptions.prefix("quorate-drill/")).kvs().isEmpty());
    return json;
  }

  private static void assertNothingLost(JsonNode json) {
    assertEquals(0, json.get("acknowledged_lost").asLong(), json::toString);
    assertTrue(json.get("linearizable").asBoolean(), json::toString);
  }
}
