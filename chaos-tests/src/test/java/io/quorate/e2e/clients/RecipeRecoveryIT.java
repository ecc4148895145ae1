package io.quorate.e2e.clients;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.CheckedCache;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Op;
import io.quorate.client.QuorateClient;
import io.quorate.client.Transaction;
import io.quorate.client.WriteLostException;
import io.quorate.client.recipes.LeaderSelector;
import io.quorate.client.recipes.Registration;
import io.quorate.e2e.TestBackups;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the recipes recover from the faults that end leases and watches. */
@Timeout(180)
class RecipeRecoveryIT {
  private static final Duration TTL = Duration.ofSeconds(3);

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path repository;

  @Test
  void theRecipesRecoverFromKillsALongOutageAndARestore() throws Exception {
    var cluster = clusters.start(Cluster.named("recipe-recovery").inProcess());
    var tokens = new CopyOnWriteArrayList<Long>();
    LeaderSelector.Task task =
        leadership -> {
          tokens.add(leadership.fencingToken());
          new CountDownLatch(1).await();
        };
    var admin = connect(cluster);
    var app = connect(cluster);
    try (var checked = new CheckedCache(app, "k/", _ -> {});
        var brief = Registration.start(app, "k/brief", "up", TTL);
        var lasting = Registration.start(app, "k/lasting", "up", Duration.ofHours(1));
        var selector = LeaderSelector.start(app, "k/leader", "", TTL, task)) {
      Runnable awaitRecovery =
          () -> {
            await()
                .until(() -> brief.isRegistered() && lasting.isRegistered() && selector.isLeader());
            checked.awaitEqualsScan(connect(cluster));
          };
      List.of("k/same", "k/updated", "k/deleted", "k/recreated")
          .forEach(key -> admin.kv().put(key, "old"));
      awaitRecovery.run();
      var backup = TestBackups.create(admin, repository);

      var first = cluster.leader();
      first.kill();
      admin
          .kv()
          .transaction(
              Transaction.when()
                  .then(
                      Op.put("k/updated", "new"),
                      Op.put("k/created", "new"),
                      Op.delete("k/deleted"),
                      Op.delete("k/recreated")));
      admin.kv().put("k/recreated", "new");
      awaitRecovery.run();

      // The outage lasts until the leases have run out.
      var second = cluster.leader();
      second.kill();
      await()
          .until(() -> !brief.isRegistered() && !selector.isLeader() && !checked.cache.isCurrent());
      assertEquals("new", checked.cache.get("k/updated").orElseThrow().valueString());
      cluster.start(first.name(), second.name());
      awaitRecovery.run();

      // The restore brings back this lease, which would not expire during the test.
      admin.leases().revoke(checked.cache.get("k/lasting").orElseThrow().leaseId().orElseThrow());
      await().until(() -> admin.kv().get("k/lasting").found());
      // The restore discards this registration, which must then write its key again.
      var late = Registration.start(app, "k/late", "up", Duration.ofHours(1));
      await().until(late::isRegistered);
      awaitRecovery.run();
      cluster.awaitAllServing();
      app.kv().put("lost", "");
      var runs = tokens.size();
      assertTrue(admin.admin().restore(TestBackups.point(repository, backup), _ -> {}).done());
      var reader = connect(cluster);
      await().until(() -> reader.kv().get("k/late").found());
      await().until(() -> tokens.size() > runs);
      awaitRecovery.run();

      assertEquals(List.of("old"), checked.history("k/same"));
      assertEquals(List.of("old", "new", "old"), checked.history("k/updated"));
      assertEquals(List.of("old", "-", "old"), checked.history("k/deleted"));
      assertEquals(List.of("new", "-"), checked.history("k/created"));
      assertEquals(List.of("old", "-", "new", "-", "old"), checked.history("k/recreated"));
      assertEquals(tokens.stream().sorted().distinct().toList(), tokens);
      // The recipes have not consumed the application's notification.
      assertThrows(WriteLostException.class, () -> app.kv().get("lost"));
      late.close();
    }
  }

  private static QuorateClient connect(Cluster cluster) {
    var client = cluster.clientBuilder().timeout(Duration.ofSeconds(30)).build();
    cluster.onClose(client::close);
    return client;
  }
}
