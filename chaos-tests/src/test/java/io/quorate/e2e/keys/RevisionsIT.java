package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Compare;
import io.quorate.client.Document;
import io.quorate.client.NotFoundException;
import io.quorate.client.Op;
import io.quorate.client.PreconditionFailedException;
import io.quorate.client.PutOptions;
import io.quorate.client.ReplayStatus;
import io.quorate.client.RolledBackException;
import io.quorate.client.Transaction;
import io.quorate.client.WriteLostException;
import io.quorate.e2e.KeyedPuts;
import io.quorate.e2e.TestBackups;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests revisions and the time to live of keys through the client of a real node. */
@Timeout(120)
class RevisionsIT {
  private static final PutOptions PUT = PutOptions.defaults();

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path repository;

  private static ClusterBuilder singleNode() {
    return Cluster.named("revisions").inProcess().nodes(1);
  }

  @Test
  void everyWriteHasItsOwnRevision() {
    var node = clusters.start(singleNode()).node("n1");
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
    assertEquals(recreated, stale.observedRevision());
    assertEquals(recreated, kv.delete("absent").write().observedRevision());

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
  void repeatedJumpsFollowTheClockAndAWatchStartsAtEachOfThem() throws Exception {
    var node = clusters.start(singleNode()).node("n1");
    long last = node.client().kv().put("k", "kept").revision();
    var point = TestBackups.point(repository, TestBackups.create(node.client(), repository));
    for (int i = 0; i < 2; i++) {
      assertTrue(node.newClient().admin().restore(point, _ -> {}).done());
      var kv = node.newClient().kv();
      kv.delete("absent");
      long read = kv.get("k").header().revision();
      assertTrue(read > last);
      // If revisions ran ahead, a restore into a new cluster would now assign lower ones.
      assertTrue(read <= System.currentTimeMillis() * 1000, "ahead of the clock: " + read);
      try (var watch = kv.watch("k").startAtRevision(read).open()) {
        last = kv.put("k", "lost").revision();
        assertEquals(last, watch.poll(Duration.ofSeconds(30)).orElseThrow().revision());
      }
    }
  }

  @Test
  void aKeyExpiresWithoutALease() {
    var node = clusters.start(singleNode()).node("n1");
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
    var node = clusters.start(singleNode()).node("n1");
    var writer = node.newClient();
    var reader = node.newClient();
    var unaffected = node.newClient();
    var holder = node.newClient();
    var kept = writer.kv().put("balance", "100").revision();
    unaffected.kv().get("balance");
    var backup = TestBackups.create(writer, repository);
    writer.kv().put("balance", "150");
    writer.kv().put("session", "v", PUT.withTtl(Duration.ofHours(1)));
    var seen = reader.kv().get("balance").kv().orElseThrow();
    var keepAlive = holder.leases().autoKeepAlive(holder.leases().grant(Duration.ofHours(1)));
    var fencingToken =
        holder.kv().put("lock", "a", PUT.ifAbsent().withLeaseId(keepAlive.lease().id())).revision();

    assertTrue(writer.admin().restore(TestBackups.point(repository, backup), _ -> {}).done());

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
        skipped.stream().filter(key -> key.status() == ReplayStatus.LEASED).findAny().orElseThrow();
    assertThrows(IllegalArgumentException.class, () -> writer.replication().replay(leased));
    assertFalse(writer.kv().get("lock").found());
    var replayed = writer.kv().get("session").kv().orElseThrow();
    assertTrue(replayed.ttl().isPresent());
    assertTrue(replayed.revision() > rewritten.revision());
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void aRestoreKeepsRevisionsTimesToLiveAndIdempotencyKeys(boolean inPlace, boolean fromArchive)
      throws Exception {
    var builder =
        fromArchive ? TestBackups.archivingCluster("revisions", repository) : singleNode();
    var node = clusters.start(builder).node("n1");
    if (fromArchive) TestBackups.awaitBaseBackup(repository);
    var kv = node.client().kv();
    assertTrue(KeyedPuts.isApplied(node.address(), "kept"));
    var lasting = kv.put("lasting", "v", PUT.withTtl(Duration.ofHours(1)));
    var index = kv.put("brief", "v", PUT.withTtl(Duration.ofMillis(500))).write().token().index();
    var plan =
        fromArchive
            ? TestBackups.awaitArchived(repository, index)
            : RestorePlan.of(TestBackups.create(node.client(), repository));
    assertTrue(KeyedPuts.isApplied(node.address(), "lost"));
    var lostRevision = kv.get("lost").kv().orElseThrow().revision();

    if (inPlace) {
      assertTrue(
          node.client().admin().restore(TestBackups.point(repository, plan), _ -> {}).done());
    } else {
      node.terminate();
      node = clusters.create(singleNode()).node("n1");
      new RestoreJob(TestBackups.open(repository), plan).into(List.of(node.effectiveConfig()));
      node.start();
      node.awaitReady();
    }

    var client = node.newClient();
    // Keys expire although no client has written yet.
    await().ignoreExceptions().until(() -> !client.kv().get("brief").found());
    var found = client.kv().get("lasting").kv().orElseThrow();
    assertEquals(lasting.revision(), found.revision());
    assertEquals(59, found.ttl().orElseThrow().minusMillis(1).toMinutes());
    assertFalse(KeyedPuts.isApplied(node.address(), "kept"));
    assertTrue(KeyedPuts.isApplied(node.address(), "lost"));
    assertTrue(client.kv().get("lost").kv().orElseThrow().revision() > lostRevision);
  }
}
