package io.quorate.e2e.monitoring;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.QuorateClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code quorate usage}, {@code quorate lock list} and {@code quorate lease show}. */
@Timeout(120)
class UsageIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(Cluster.named("usage").inProcess().nodes(1).mirror("m1", "n1"));

  private final Cluster cluster = SHARED.get();
  private final ClusterNode node = cluster.node("n1");
  private final QuorateClient client = cluster.client();

  @Test
  void theChangeLogAccountsForAKeyThatWasOverwrittenAndDeleted() throws Exception {
    cluster.start("m1");
    for (int i = 0; i < 80; i++) {
      client.kv().put("overwritten", "x".repeat(800_000));
    }
    client.kv().delete("overwritten");
    assertEquals(0, json("usage overwritten").at("/keys/count").asLong(-1));
    assertTrue(run("usage").err().contains("The logs keep recent writes"));
    // A snapshot links the files of the state, which takes no space.
    Path link = Files.createLink(node.data().resolve("link"), node.data().resolve("FORMAT"));
    await()
        .atMost(Cluster.TIMEOUT)
        .untilAsserted(() -> {
          JsonNode disks = json("usage").get("disks");
          assertEquals(List.of("n1", "m1"), disks.findValuesAsText("node"));
          for (JsonNode disk : disks) {
            long sum = 0;
            for (String part :
                "state change_log raft_log index snapshot ballast other".split(" ", -1)) {
              sum += disk.get(part + "_bytes").asLong();
            }
            Path data = cluster.node(disk.get("node").asText()).data();
            assertEquals(du(data), sum);
            assertEquals(sum, disk.get("total_bytes").asLong());
            Path library = data.resolve("native");
            long unexplained =
                disk.get("other_bytes").asLong() - (Files.exists(library) ? du(library) : 0);
            assertTrue(unexplained < 1 << 20, disk::toString);
          }
          assertEquals(du(node.group().resolve("current")), disks.at("/0/raft_log_bytes").asLong());
          long changeLog = disks.at("/0/change_log_bytes").asLong();
          assertTrue(changeLog > 32_000_000 && changeLog < 65_000_000, disks::toString);
          String metric = "(?s).*\nquorate_change_log_size_bytes\\S* (\\S+).*";
          assertEquals(
              changeLog,
              (long) Double.parseDouble(node.httpGet("/metrics").replaceAll(metric, "$1")));
        });
    Files.delete(link);
  }

  @Test
  void oneCommandFindsADeepPrefix() throws Exception {
    for (int i = 10; i < 40; i++) {
      client.kv().put("app/prod/t" + i + "/config", "v");
      client.kv().put("app/prod/t17/cache:img:" + i, "x".repeat(1023));
    }
    String table = run("usage").expect(0).out();
    assertTrue(table.matches("(?s).* app/prod/t17/cache:img: +30 +30.7 KiB .*"), table);
    JsonNode usage = json("usage app/ --limit 2").get("keys");
    assertEquals(30 * (20 + 25 + 1023), usage.get("bytes").asLong());
    assertEquals(List.of("app/prod/", "app/prod/t17/"), usage.findValuesAsText("prefix"));
    assertEquals(usage.get("prefixes"), http("/v1/usage?prefix=app/&limit=2").get("prefixes"));
    JsonNode keys = http("/v1/keys?prefix=app/prod/t17/cache&keys_only=true");
    assertEquals(1023, keys.at("/items/0/value_bytes").asInt());
  }

  @Test
  void theSizeOfACollectionIncludesItsVectors() {
    run("collection create vectors --dimension 3").expect(0);
    run("doc insert vectors a --vector [1,2,3]").expect(0);
    run("doc insert vectors bc").expect(0);
    assertEquals(
        "[{\"name\":\"vectors\",\"count\":2,\"bytes\":15}]",
        json("usage").get("collections").toString());
  }

  @Test
  void locksAreListedWithTheirWaitersInOrder() throws Exception {
    try (var lock = client.locks().acquire("jobs/a");
        var _ = client.locks().acquire("other")) {
      for (int lease : List.of(9, 8)) {
        run("lease grant 1h --lease-id " + lease).expect(0);
        run("kv put jobs/a/.waiters/%d host --lease-id %d".formatted(lease, lease)).expect(0);
      }
      client.kv().put("jobs/without-lease/.lock", "");
      JsonNode locks = json("lock list jobs/").get("items");
      assertEquals(List.of("jobs/a"), locks.findValuesAsText("name"));
      assertEquals(lock.fencingToken(), locks.at("/0/fencing_token").asLong());
      assertEquals(
          List.of(Long.toUnsignedString(lock.leaseId()), "9", "8"),
          locks.findValuesAsText("lease_id"));
      String table = run("lock list").expect(0).out();
      assertTrue(table.matches("(?s).*jobs/a +waiter 2 +8 .*other +holder.*"), table);
      String page = http("/v1/locks?limit=1").get("next_page").asText();
      assertEquals(List.of("other"), http("/v1/locks?page=" + page).findValuesAsText("name"));
    }
    assertTrue(json("lock list").at("/items/0/holder").isMissingNode());
  }

  @Test
  void lockListDoesNotAcquireALock() {
    run("lock list").expect(0);
    run("lock run list -- true").expect(0);
  }

  @Test
  void aLeaseShowsItsKeys() throws Exception {
    run("lease grant 1h --lease-id 7").expect(0);
    run("kv put workers/1 up --lease-id 7").expect(0);
    assertTrue(run("lease show 7").expect(0).out().endsWith("\nworkers/1\n"));
    assertEquals(List.of("workers/1"), http("/v1/leases/7?keys=true").findValuesAsText("key"));
    assertTrue(run("lease show 6").err().contains("lease 6 does not exist"));
  }

  /** Returns the size of the files in a directory according to du(1). */
  private static long du(Path directory) throws IOException {
    String script = "find . -type f -print0 | du -bc --files0-from=- | tail -1 | cut -f1";
    var process = new ProcessBuilder("sh", "-c", script).directory(directory.toFile()).start();
    try (var output = process.inputReader()) {
      return Long.parseLong(output.readLine());
    }
  }

  private CliRunner.Result run(String line) {
    return InProcessCli.run(Map.of("QUORATE_ENDPOINTS", node.address()), "", line.split(" ", -1));
  }

  private JsonNode json(String line) {
    return run(line + " -o json").expect(0).json();
  }

  private JsonNode http(String path) throws IOException, InterruptedException {
    String response = node.httpGet(path);
    assertTrue(response.startsWith("200 "), response);
    return new ObjectMapper().readTree(response.substring(4));
  }
}
