package io.quorate.e2e.mirror;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Consistency;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.Kv;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnsafeOperationException;
import io.quorate.e2e.TestBackups;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlanner;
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
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node that serves a copy of a backup repository. */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test starts its own kind of cluster.
class FileReplicaIT {
  @RegisterExtension final Clusters clusters = new Clusters();
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  @TempDir private Path directory;
  private ClusterNode source;
  private ClusterNode replica;

  private Path repository() {
    return directory.resolve("repository");
  }

  private Path copy() {
    return directory.resolve("copy");
  }

  private static ClusterBuilder singleNode() {
    return Cluster.named("file-replica").inProcess().nodes(1);
  }

  private void startSource(ClusterBuilder builder) {
    var cluster = clusters.start(builder);
    source = cluster.node("n1");
    replica = cluster.addNode("replica", "mirror.repository=" + copy());
  }

  private void startReplica(String... settings) {
    replica.start(settings);
    replica.awaitReady();
  }

  private void backUpAnotherClusterIntoTheCopy() throws Exception {
    TestBackups.create(clusters.start(singleNode()).node("n1").client(), copy());
  }

  private BackupManifest backUp(String value) throws Exception {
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

  private String send(ClusterNode node, String method, String path) {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.http() + path))
            .method(method, HttpRequest.BodyPublishers.noBody());
    var response = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    return response.statusCode() + " " + response.body().replace("\": ", "\":");
  }

  private static void assertContains(String text, String... parts) {
    for (String part : parts) assertTrue(text.contains(part), () -> part + " is not in " + text);
  }

  private void assertReload(String... parts) {
    assertContains(send(replica, "POST", "/reload"), parts);
  }

  private void assertServes(String value) {
    assertContains(send(replica, "GET", "/kv/get/k"), "200 ", "\"" + value + "\"");
  }

  private long fullCopies() {
    return replica.status().mirror().orElseThrow().fullSyncs();
  }

  @Test
  void switchesToNewerBackupsWithoutFailingReads() throws Exception {
    startSource(singleNode());
    IntStream.range(0, 100)
        .mapToObj(i -> source.client().kv().async().put("scan/" + i, "x".repeat(100_000)))
        .toList()
        .forEach(CompletableFuture::join);
    var first = backUp("one");
    startReplica();
    assertServes("one");
    assertReload("200 ", "\"changed\":false", first.id(), "\"index\":" + first.index());
    assertEquals(1, fullCopies());
    assertContains(send(source, "POST", "/reload"), "409 ", "not a file-based replica");
    assertContains(send(replica, "GET", "/kv/get/k?consistency=linearizable"), "400 ", "eventual");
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
        CompletableFuture.runAsync(() -> {
          while (!done.get()) assertContains(send(replica, "GET", "/kv/get/k"), "200 ");
        });
    try (var scan = reads.scan(ScanOptions.prefix("scan/").withPageBytes(100_000))) {
      var records = scan.iterator();
      records.next();
      source.client().kv().deletePrefix("scan/");
      for (String value : List.of("two", "three")) {
        var backup = backUp(value);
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
    var generations = replica.data().resolve("mirror/state").toFile();
    await()
        .until(() -> generations.list((_, name) -> name.startsWith("gen-")), it -> it.length == 1);
  }

  @Test
  void aHalfCopiedDamagedOrOlderRepositoryHarmsNothing() throws Exception {
    startSource(singleNode());
    backUp("one");
    startReplica();
    var second = backUp("two");
    var third = backUp("three");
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
    replica.terminate();
    startReplica();
    assertServes("three");

    backUpAnotherClusterIntoTheCopy();
    assertReload("409 ", "belongs to the cluster with ID");
    assertServes("three");
  }

  @Test
  void aFullDiskStopsReloadsButNotReads() throws Exception {
    startSource(singleNode());
    backUp("one");
    startReplica();
    replica.terminate();
    backUp("two");

    startReplica("disk.min_free_bytes=1024TiB");

    assertReload("409 ", "the disk is full", "keeps serving");
    assertServes("one");
  }

  @Test
  void followsAnInPlaceRestoreBeforeTheNextBackup() throws Exception {
    startSource(singleNode());
    var good = backUp("good");
    backUp("bad");
    startReplica();
    assertServes("bad");

    var restored = source.client().admin().restore(TestBackups.point(repository(), good), _ -> {});
    new RestoreJob(TestBackups.open(repository()), good).recordInPlace(restored.epoch());
    synchronize();

    assertReload("200 ", "\"changed\":true", good.id(), "has discarded writes");
    assertServes("good");
    assertReload("200 ", "\"changed\":false");
  }

  @Test
  void appliesOnlyTheNewSegmentsOfAnArchive() throws Exception {
    startSource(TestBackups.archivingCluster("file-replica", repository()));
    archive("one");
    startReplica();
    assertServes("one");
    archive("two");
    var older = files(copy().resolve("log"));
    archive("three");
    for (Path segment : files(copy().resolve("log"))) {
      if (!older.contains(segment)) Files.write(segment, new byte[] {1});
    }
    assertReload("200 ", "\"changed\":true", "\"latest\":false", "is damaged");
    assertServes("two");
    synchronize();
    assertReload("200 ", "\"changed\":true", "\"latest\":true");
    assertServes("three");
    assertEquals(1, fullCopies());

    archive("four");
    backUpAnotherClusterIntoTheCopy();
    var clusterId = BackupStore.shortId(source.client().admin().status().groupId());
    assertReload("409 ", "mirror.cluster_id: " + clusterId);
    replica.terminate();
    startReplica("mirror.cluster_id=" + clusterId);
    assertReload("200 ", "\"latest\":true");
    assertServes("four");
  }

  private void archive(String value) throws IOException {
    long index = source.client().kv().put("k", value).write().token().index();
    var store = TestBackups.open(repository());
    await()
        .ignoreExceptionsInstanceOf(RequestException.class)
        .until(() -> RestorePlanner.of(store).latest().target().index() >= index);
    synchronize();
  }
}
