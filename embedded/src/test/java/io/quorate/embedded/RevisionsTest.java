package io.quorate.embedded;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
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
import io.quorate.client.RestorePoint;
import io.quorate.client.RolledBackException;
import io.quorate.client.Transaction;
import io.quorate.client.WriteLostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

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

      var _ = writer.replication().replay(writer.replication().rollbacks().getFirst());
      assertTrue(writer.kv().get("session").kv().orElseThrow().ttl().isPresent());
    }
  }
}
