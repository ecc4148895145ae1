package io.quorate.embedded;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.Bytes;
import io.quorate.client.Document;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RolledBackKey;
import io.quorate.client.ScanOptions;
import io.quorate.client.ScrubReport;
import io.quorate.client.SearchResult;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.RestoreJob;
import io.quorate.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that this build reads the files written by commit 748a890b. Do not regenerate the fixture;
 * add another one when a format changes.
 *
 * <p>{@code data-748a890b.zip} contains the data directory {@code n1} of a cleanly stopped
 * single-node cluster, and its backup repository {@code backups}. The cluster's history was:
 *
 * <ol>
 *   <li>It stored the keys "greeting" and "leased", lease 4711, and documents a1 and a2.
 *   <li>A backup was created at index 30.
 *   <li>It overwrote "greeting", and stored a key and a document named "lost".
 *   <li>The backup was restored in place, which started epoch 2 and rolled back these three writes.
 *   <li>It stored the key "after" and document a3, and a second backup was created at index 39.
 * </ol>
 *
 * <p>The lease never expires in the fixture, because cluster time does not advance while the
 * cluster is stopped.
 */
@Timeout(120)
class DiskFormatTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir private Path directory;

  @BeforeEach
  void unpack() throws IOException {
    var fixture = Objects.requireNonNull(getClass().getResourceAsStream("data-748a890b.zip"));
    try (var zip = new ZipInputStream(fixture)) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        var file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
  }

  @Test
  void opensTheDataDirectory() {
    try (var node = Quorate.embedded().name("n1").dataDir(directory.resolve("n1")).start()) {
      var client = node.client();
      assertEquals(2, client.admin().status().epoch());
      assertData(client);
      assertRollback(client);

      // Add a second node, because a scrub compares the data of at least two members. The new node
      // receives the old-format files in a snapshot.
      try (var _ = Quorate.embedded().name("n2").join(node.address()).start()) {
        await()
            .atMost(TIMEOUT)
            .ignoreExceptionsInstanceOf(QuorateException.class)
            .until(() -> scrub(client) == ScrubReport.Result.MATCH);
        assertEquals(3, client.admin().scrubReport().keys());
      }
    }
  }

  @Test
  void verifiesAndRestoresTheBackups() throws IOException {
    var backups =
        BackupStore.open(directory.resolve("backups").toString(), null, ProgressListener.NONE);
    backups.verify(backups.newest("--index 30", entry -> entry.index() == 30));
    var newest = backups.newest();
    assertEquals(39, newest.index());
    backups.verify(newest);

    var restored = directory.resolve("restored");
    var settings = Map.of("node.name", "n1", "node.data_dir", restored.toString());
    new RestoreJob(backups, newest).into(List.of(NodeConfig.load(null, Map.of(), settings)));
    try (var node = Quorate.embedded().name("n1").dataDir(restored).start()) {
      assertData(node.client());
    }
  }

  private static void assertData(QuorateClient client) {
    var values = new HashMap<String, String>();
    for (var pair : client.kv().scanPage(ScanOptions.all()).kvs()) {
      values.put(pair.keyString(), pair.value().utf8() + ", version " + pair.version());
    }
    assertEquals(
        Map.of(
            "greeting", "bonjour, version 2",
            "leased", "held, version 1",
            "after", "restore, version 1"),
        values);
    var lease = client.leases().get(4711).orElseThrow();
    assertEquals(Duration.ofHours(24), lease.lease().ttl());
    assertEquals(1, lease.keys());

    var articles = client.collection("articles");
    var document = articles.get("a2").orElseThrow();
    assertArrayEquals(new float[] {0, 1, 0}, document.vector());
    assertEquals(Map.of("lang", "de", "title", "Log replication"), document.metadata());
    assertEquals(Optional.empty(), articles.get("lost"));
    assertEquals(
        List.of("a1", "a3"),
        articles.query(Filter.eq("lang", "en")).documents().stream().map(Document::id).toList());
    assertEquals(List.of("a3", "a1", "a2"), ids(articles.search(new float[] {2, 1, 3}, 10)));
    assertEquals(List.of("a2", "a3"), ids(articles.search("replication", 10)));
    assertEquals(List.of("a1"), ids(articles.search("leader", 10)));
  }

  private static void assertRollback(QuorateClient client) {
    var rollbacks = client.replication().rollbacks();
    assertEquals(1, rollbacks.size());
    var rollback = rollbacks.getFirst();
    assertEquals(30, rollback.index());
    assertEquals(3, rollback.operations());
    assertEquals(1, rollback.documents());
    var keys = new HashMap<String, Optional<Bytes>>();
    client
        .replication()
        .forEachRolledBack(
            rollback,
            record -> {
              if (record instanceof RolledBackKey key) keys.put(key.key().utf8(), key.rolledBack());
            });
    var lost = Optional.of(Bytes.utf8("lost"));
    assertEquals(Map.of("greeting", lost, "lost", lost), keys);
  }

  private static ScrubReport.Result scrub(QuorateClient client) {
    client.admin().startScrub("");
    return await()
        .atMost(TIMEOUT)
        .until(
            () -> client.admin().scrubReport().result(),
            result -> result != ScrubReport.Result.RUNNING);
  }

  private static List<String> ids(SearchResult result) {
    return result.hits().stream().map(hit -> hit.document().id()).toList();
  }
}
