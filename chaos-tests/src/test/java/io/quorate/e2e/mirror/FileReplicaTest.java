package io.quorate.e2e.mirror;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Consistency;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.Kv;
import io.quorate.client.RestorePoint;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnsafeOperationException;
import io.quorate.e2e.TestBackups;
import io.quorate.e2e.TestPorts;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node that serves a copy of a backup repository. */
@Timeout(120)
@Tag("integration")
class FileReplicaTest {
  private final CloseableStack resources = new CloseableStack();
  private final HttpClient http = resources.add(HttpClient.newHttpClient());
  private final int sourcePort = TestPorts.allocate();
  private final int port = TestPorts.allocate();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    resources.close();
  }

  private Path repository() {
    return directory.resolve("repository");
  }

  private Path copy() {
    return directory.resolve("copy");
  }

  private EmbeddedNode startSource(EmbeddedNodeBuilder builder) {
    return resources.add(
        builder.listen("127.0.0.1", sourcePort).set("membership.bootstrap_delay", "0s").start());
  }

  private EmbeddedNode startReplica() {
    return startReplica(Quorate.embedded());
  }

  private EmbeddedNode startReplica(EmbeddedNodeBuilder builder) {
    return resources.add(
        builder
            .dataDir(directory.resolve("replica"))
            .listen("127.0.0.1", port)
            .set("mirror.repository", copy().toString())
            .start());
  }

  private BackupManifest backUp(EmbeddedNode source, String value) throws Exception {
    source.client().kv().put("k", value);
    var backup = TestBackups.create(source.client(), repository());
    synchronize();
    return backup;
  }

  /** Copies the repository, as rsync would. */
  private void synchronize() throws IOException {
    DurableFiles.deleteTree(copy());
    for (String part : List.of("FORMAT", "backups", "catalog", "objects", "log")) {
      for (Path file : files(repository().resolve(part))) {
        Path target = copy().resolve(repository().relativize(file));
        Files.createDirectories(target.resolveSibling(""));
        Files.copy(file, target);
      }
    }
  }

  private static List<Path> files(Path root) throws IOException {
    if (Files.notExists(root)) return List.of();
    try (var files = Files.walk(root)) {
      return files.filter(Files::isRegularFile).sorted().toList();
    }
  }

  private String send(int basePort, String method, String path) {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + (basePort + 2) + path))
            .method(method, HttpRequest.BodyPublishers.noBody());
    var response = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    return response.statusCode() + " " + response.body().replace("\": ", "\":");
  }

  private static void assertContains(String text, String... parts) {
    for (String part : parts) assertTrue(text.contains(part), () -> part + " is not in " + text);
  }

  private void assertReload(String... parts) {
    assertContains(send(port, "POST", "/reload"), parts);
  }

  private void assertServes(String value) {
    assertContains(send(port, "GET", "/kv/get/k"), "200 ", "\"" + value + "\"");
  }

  private static long fullCopies(EmbeddedNode replica) {
    return replica
        .client()
        .admin()
        .localStatus(replica.address())
        .mirror()
        .orElseThrow()
        .fullSyncs();
  }

  @Test
  void switchesToNewerBackupsWithoutFailingReads() throws Exception {
    var source = startSource(Quorate.embedded());
    IntStream.range(0, 100)
        .mapToObj(i -> source.client().kv().async().put("scan/" + i, "x".repeat(100_000)))
        .toList()
        .forEach(CompletableFuture::join);
    var first = backUp(source, "one");
    var replica = startReplica();
    assertServes("one");
    assertReload("200 ", "\"changed\":false", first.id(), "\"index\":" + first.index());
    assertEquals(1, fullCopies(replica));
    assertContains(send(sourcePort, "POST", "/reload"), "409 ", "not a file-based replica");
    assertContains(send(port, "GET", "/kv/get/k?consistency=linearizable"), "400 ", "eventual");
    var refused =
        assertThrows(InvalidArgumentException.class, () -> replica.client().kv().get("k"));
    assertContains(String.valueOf(refused.getMessage()), "consistency(Consistency.EVENTUAL)");
    assertThrows(UnsafeOperationException.class, () -> replica.client().kv().put("k", "v"));
    var watch = replica.client().kv().watch("k");
    assertContains(
        assertThrows(UnsafeOperationException.class, watch::open).toString(),
        "does not follow changes");

    Kv reads = replica.client().kv().withConsistency(Consistency.EVENTUAL);
    var done = new AtomicBoolean();
    var reader =
        CompletableFuture.runAsync(
            () -> {
              while (!done.get()) assertContains(send(port, "GET", "/kv/get/k"), "200 ");
            });
    try (var scan = reads.scan(ScanOptions.prefix("scan/").withPageBytes(100_000))) {
      var records = scan.iterator();
      records.next();
      source.client().kv().deletePrefix("scan/");
      for (String value : List.of("two", "three")) {
        var backup = backUp(source, value);
        var files = files(copy());
        assertReload("200 ", "\"changed\":true", "\"latest\":true", backup.id());
        assertServes(value);
        assertEquals(files, files(copy()));
      }
      int count = 1;
      for (; records.hasNext(); records.next()) count++;
      assertEquals(100, count);
    } finally {
      done.set(true);
    }
    reader.join();
    var generations = directory.resolve("replica/mirror/state").toFile();
    soon()
        .until(() -> generations.list((_, name) -> name.startsWith("gen-")), it -> it.length == 1);
  }

  @Test
  void aHalfCopiedDamagedOrOlderRepositoryHarmsNothing() throws Exception {
    var source = startSource(Quorate.embedded());
    backUp(source, "one");
    var replica = startReplica();
    var second = backUp(source, "two");
    var third = backUp(source, "three");
    var newFile = third.files().stream().filter(it -> !second.files().contains(it)).findFirst();
    Path object = copy().resolve("objects").resolve(newFile.orElseThrow().sha256());

    Files.write(object, new byte[(int) Files.size(object)]);
    assertReload("200 ", "\"changed\":true", "\"latest\":false", second.id(), "is damaged");
    Files.delete(object);
    assertReload("200 ", "\"changed\":false", "\"latest\":false", second.id(), "is missing");
    assertServes("two");

    synchronize();
    assertReload("200 ", "\"latest\":true", third.id());
    Files.delete(object);
    assertReload("409 ", "is older than", "keeps serving index " + third.index());
    DurableFiles.deleteTree(copy());
    assertReload("409 ", "there is no backup");
    replica.close();
    startReplica();
    assertServes("three");

    try (var other = Quorate.embedded().start()) {
      TestBackups.create(other.client(), copy());
    }
    assertReload("409 ", "belongs to the cluster with ID");
    assertServes("three");
  }

  @Test
  void aFullDiskStopsReloadsButNotReads() throws Exception {
    var source = startSource(Quorate.embedded());
    backUp(source, "one");
    startReplica().close();
    backUp(source, "two");

    startReplica(Quorate.embedded().set("disk.min_free_bytes", "1024TiB"));

    assertReload("409 ", "the disk is full", "keeps serving");
    assertServes("one");
  }

  @Test
  void followsAnInPlaceRestoreBeforeTheNextBackup() throws Exception {
    var source = startSource(Quorate.embedded());
    var good = backUp(source, "good");
    backUp(source, "bad");
    startReplica();
    assertServes("bad");

    var point = new RestorePoint(repository().toString(), good.id(), good.term(), good.index());
    var restored = source.client().admin().restore(point, _ -> {});
    new RestoreJob(BackupStore.open(repository().toString(), null, ProgressListener.NONE), good)
        .recordInPlace(restored.epoch());
    synchronize();

    assertReload("200 ", "\"changed\":true", good.id(), "has discarded writes");
    assertServes("good");
    assertReload("200 ", "\"changed\":false");
  }

  @Test
  void appliesOnlyTheNewSegmentsOfAnArchive() throws Exception {
    var source =
        startSource(
            Quorate.embedded()
                .set("backup.repository", repository().toString())
                .set("backup.archive", "true")
                .set("backup.archive_interval", "100ms"));
    archive(source, "one");
    var replica = startReplica();
    assertServes("one");
    archive(source, "two");
    var older = files(copy().resolve("log"));
    archive(source, "three");
    for (Path segment : files(copy().resolve("log"))) {
      if (!older.contains(segment)) Files.write(segment, new byte[] {1});
    }
    assertReload("200 ", "\"changed\":true", "\"latest\":false", "is damaged");
    assertServes("two");
    synchronize();
    assertReload("200 ", "\"changed\":true", "\"latest\":true");
    assertServes("three");
    assertEquals(1, fullCopies(replica));

    archive(source, "four");
    try (var other = Quorate.embedded().start()) {
      TestBackups.create(other.client(), copy());
    }
    var clusterId = BackupStore.shortId(source.clusterStatus().groupId());
    assertReload("409 ", "mirror.cluster_id: " + clusterId);
    replica.close();
    startReplica(Quorate.embedded().set("mirror.cluster_id", clusterId));
    assertReload("200 ", "\"latest\":true");
    assertServes("four");
  }

  private void archive(EmbeddedNode source, String value) throws IOException {
    long index = source.client().kv().put("k", value).write().token().index();
    var store = BackupStore.open(repository().toString(), null, ProgressListener.NONE);
    soon()
        .ignoreExceptionsInstanceOf(RequestException.class)
        .until(() -> RestorePlanner.of(store).latest().target().index() >= index);
    synchronize();
  }
}
