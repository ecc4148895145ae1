package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.CollectionOptions;
import io.quorate.client.Compare;
import io.quorate.client.Document;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReplayStatus;
import io.quorate.client.RestorePoint;
import io.quorate.client.RolledBackException;
import io.quorate.client.Transaction;
import io.quorate.client.WriteLostException;
import io.quorate.e2e.KeyedPuts;
import io.quorate.e2e.TestBackups;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.Quorate;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.config.NodeConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests revisions and the time to live of keys through the client of a real node. */
@Timeout(120)
@Tag("integration")
class RevisionsTest {
  private static final PutOptions PUT = PutOptions.defaults();

  @TempDir private Path tempDir;
  private EmbeddedNode node;

  @BeforeEach
  void start() {
    node = Quorate.embedded().name("n1").dataDir(tempDir.resolve("n1")).start();
  }

  @AfterEach
  void close() {
    node.close();
  }

  private QuorateClient connect() {
    return QuorateClient.builder().endpoints(node.address()).timeout(Duration.ofMinutes(1)).build();
  }

  @Test
  void everyWriteHasItsOwnRevision() {
    var kv = node.client().kv();
    var puts = IntStream.range(0, 50).mapToObj(i -> kv.async().put("k" + i, "v")).toList();
    assertEquals(50, puts.stream().map(put -> put.join().createRevision()).distinct().count());

    var read = kv.get("k0");
    var revision = read.kv().orElseThrow().revision();
    assertEquals(puts.getFirst().join().revision(), revision);
    assertEquals(read.header().revision() + 1, kv.delete("k0").revision());
    var recreated = kv.put("k0", "other").revision();
    var stale =
        assertThrows(
            PreconditionFailedException.class, () -> kv.put("k0", "v", PUT.ifRevision(revision)));
    assertEquals(recreated, stale.currentRevision());

    var documents = node.client().collection("c");
    documents.create(CollectionOptions.documents());
    var both =
        kv.transaction(
            Transaction.when(Compare.revision("k0").equalTo(recreated))
                .then(Op.put("k0", "v"), Op.upsert("c", Document.of("d"))));
    assertEquals(both.revision(), kv.get("k0").kv().orElseThrow().revision());
    assertEquals(both.revision(), documents.get("d").orElseThrow().revision());
    documents.replaceIfRevision(Document.of("d"), both.revision());
    assertThrows(
        PreconditionFailedException.class,
        () -> documents.replaceIfRevision(Document.of("d"), both.revision()));

    assertEquals(50, kv.deleteAll().deleted());
    assertEquals(both.revision() + 2, kv.get("k0").header().revision());
  }

  @Test
  void aKeyExpiresWithoutALease() {
    var kv = node.client().kv();
    kv.put("later", "v", PUT.withTtl(Duration.ofHours(1)));
    var ttl = Duration.ofMillis(30);
    var startNanos = System.nanoTime();
    kv.put("soon", "v", PUT.withTtl(ttl));
    await().pollInterval(Duration.ofMillis(1)).until(() -> !kv.get("soon").found());
    assertTrue(System.nanoTime() - startNanos >= ttl.toNanos(), "expired early");
    assertEquals(List.of(), node.client().leases().list());
    // The remaining time also decreases while the cluster is idle.
    var remaining = kv.get("later").kv().orElseThrow().ttl().orElseThrow();
    await()
        .until(
            () -> kv.get("later").kv().orElseThrow().ttl().orElseThrow().compareTo(remaining) < 0);
  }

  @Test
  void aRestoreReusesNoRevisionAndIsReportedToReadersAndLeaseHolders() throws Exception {
    try (var writer = connect();
        var reader = connect();
        var unaffected = connect();
        var holder = connect()) {
      var kept = writer.kv().put("balance", "100").revision();
      unaffected.kv().get("balance");
      var repository = tempDir.resolve("backups");
      var backup = TestBackups.create(writer, repository);
      writer.kv().put("balance", "150");
      writer.kv().put("session", "v", PUT.withTtl(Duration.ofHours(1)));
      var seen = reader.kv().get("balance").kv().orElseThrow();
      var keepAlive = holder.leases().autoKeepAlive(holder.leases().grant(Duration.ofHours(1)));
      var fencingToken =
          holder.kv().put("lock", "a", PUT.ifAbsent().withLease(keepAlive.lease().id())).revision();

      var point =
          new RestorePoint(repository.toString(), backup.id(), backup.term(), backup.index());
      assertTrue(writer.admin().restore(point, _ -> {}).done());

      var lost =
          assertThrows(
              ExecutionException.class, () -> keepAlive.completion().get(30, TimeUnit.SECONDS));
      assertInstanceOf(NotFoundException.class, lost.getCause());
      assertThrows(WriteLostException.class, () -> writer.kv().put("balance", "20"));
      var rewritten = writer.kv().put("balance", "20");
      assertEquals(seen.version(), rewritten.version());
      assertTrue(rewritten.revision() > fencingToken);

      assertThrows(
          RolledBackException.class,
          () -> reader.kv().put("balance", "160", PUT.ifVersion(seen.version())));
      assertThrows(
          PreconditionFailedException.class,
          () -> reader.kv().put("balance", "160", PUT.ifUnchanged(seen)));
      assertEquals("20", reader.kv().get("balance").valueString().orElseThrow());
      assertEquals("20", unaffected.kv().get("balance").valueString().orElseThrow());

      var watch = unaffected.kv().watch("balance");
      assertThrows(RolledBackException.class, watch.startAtRevision(seen.revision() + 1)::open);
      try (var resumed = watch.startAtRevision(kept + 1).open()) {
        assertEquals(
            rewritten.revision(), resumed.poll(Duration.ofSeconds(30)).orElseThrow().revision());
      }

      var skipped = writer.replication().replay(writer.replication().rollbacks().getFirst());
      var leased =
          skipped.stream()
              .filter(key -> key.status() == ReplayStatus.LEASED)
              .findAny()
              .orElseThrow();
      assertThrows(IllegalArgumentException.class, () -> writer.replication().replay(leased));
      assertFalse(writer.kv().get("lock").found());
      var replayed = writer.kv().get("session").kv().orElseThrow();
      assertTrue(replayed.ttl().isPresent());
      assertTrue(replayed.revision() > rewritten.revision());
    }
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aRestoreKeepsRevisionsTimesToLiveAndIdempotencyKeys(boolean inPlace, boolean fromArchive)
      throws Exception {
    var repository = tempDir.resolve("backups");
    var store = BackupStore.open(repository.toString(), null, ProgressListener.NONE);
    if (fromArchive) {
      node.close();
      node =
          Quorate.embedded()
              .name("n1")
              .dataDir(tempDir.resolve("n1"))
              .set("backup.repository", repository.toString())
              .set("backup.archive", "true")
              .set("backup.archive_interval", "100ms")
              .start();
      soon().until(() -> !RestorePlanner.of(store).ranges().isEmpty());
    }
    var kv = node.client().kv();
    assertTrue(KeyedPuts.isApplied(node.address(), "kept"));
    var lasting = kv.put("lasting", "v", PUT.withTtl(Duration.ofHours(1)));
    var index = kv.put("brief", "v", PUT.withTtl(Duration.ofMillis(500))).write().token().index();
    var plan =
        fromArchive
            ? soon().until(() -> RestorePlanner.of(store).atIndex(index), it -> it.entries() > 0)
            : RestorePlan.of(TestBackups.create(node.client(), repository));
    assertTrue(KeyedPuts.isApplied(node.address(), "lost"));
    var lostRevision = kv.get("lost").kv().orElseThrow().revision();

    if (inPlace) {
      var target = plan.target();
      var point =
          new RestorePoint(
              repository.toString(), plan.backup().id(), target.term(), target.index());
      assertTrue(node.client().admin().restore(point, _ -> {}).done());
    } else {
      node.close();
      var restored = tempDir.resolve("restored");
      var settings = Map.of("node.name", "n1", "node.data_dir", restored.toString());
      new RestoreJob(store, plan).into(List.of(NodeConfig.load(null, Map.of(), settings)));
      node = Quorate.embedded().name("n1").dataDir(restored).start();
    }

    try (var client = connect()) {
      // Keys expire although no client has written yet.
      soon().until(() -> !client.kv().get("brief").found());
      var found = client.kv().get("lasting").kv().orElseThrow();
      assertEquals(lasting.revision(), found.revision());
      assertEquals(59, found.ttl().orElseThrow().minusMillis(1).toMinutes());
      assertFalse(KeyedPuts.isApplied(node.address(), "kept"));
      assertTrue(KeyedPuts.isApplied(node.address(), "lost"));
      assertTrue(client.kv().get("lost").kv().orElseThrow().revision() > lostRevision);
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).ignoreExceptions();
  }
}
