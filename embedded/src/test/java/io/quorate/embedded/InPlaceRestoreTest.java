package io.quorate.embedded;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Consistency;
import io.quorate.client.PageExpiredException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.command.TermIndex;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.RestoreJob;
import io.quorate.server.node.group.GroupManager;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.server.transport.peer.BackupSource;
import io.quorate.store.Checkpoint;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A running cluster goes back to one of its backups. */
@Timeout(300)
@Tag("integration")
class InPlaceRestoreTest {
  private static final WriteConcern ALL = WriteConcern.parse("all:applied");

  private final List<EmbeddedNode> nodes = new ArrayList<>();
  @TempDir private Path folder;

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    var node = builder.name(name).dataDir(folder.resolve(name)).start();
    nodes.add(node);
    return node;
  }

  @AfterEach
  void close() {
    nodes.parallelStream().forEach(EmbeddedNode::close);
  }

  private void startThreeThatElect() {
    var first = start("n1", Quorate.embedded());
    start("n2", Quorate.embedded().join(first.address()));
    start("n3", Quorate.embedded().join(first.address()));
    awaitThreeVoters();
  }

  private void awaitThreeVoters() {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> nodes.getFirst().client().admin().status().failureTolerance() == 1);
  }

  @Test
  void membersThatElectTheirLeaderGoBack() throws Exception {
    startThreeThatElect();
    goBack();
    awaitThreeVoters();
  }

  @Test
  void aPrimaryAndItsReplicasGoBack() throws Exception {
    startAPrimaryAndReplicas();
    goBack();
  }

  private void startAPrimaryAndReplicas() {
    var primary = start("n1", Quorate.embedded().primary());
    start("n2", Quorate.embedded().replicaOf(primary.address()));
    start("n3", Quorate.embedded().replicaOf(primary.address()));
    await().until(() -> primary.client().replication().status().connectedReplicas() == 2);
  }

  private void goBack() throws Exception {
    try (var client = clientOf(nodes);
        var other = clientOf(nodes)) {
      client.kv().withConcern(ALL).put("key", "old");
      var backup = backup(client);
      for (var i = 0; i < 100; i++) {
        client.kv().put("later/" + i, "lost");
      }
      var token = client.kv().withConcern(ALL).put("key", "new").write().token();
      assertEquals("new", other.kv().get("key").valueString().orElseThrow());
      var scan = ScanOptions.prefix("later/").withPageBytes(100);
      var page = other.kv().scanPage(scan).next().orElseThrow();
      requireDamageIsFoundBefore(client, backup);
      var later = backup(client);

      restore(client, backup);
      assertThrows(WriteLostException.class, () -> client.kv().put("next", "1"));
      client.kv().withConcern(ALL).put("next", "2");
      for (var each : List.of(client, other)) {
        assertEquals("old", each.kv().get("key").valueString().orElseThrow());
        assertEquals(Optional.empty(), each.kv().get("later/7").value());
        assertEquals("2", each.kv().get("next").valueString().orElseThrow());
      }
      assertThrows(PageExpiredException.class, () -> other.kv().scanPage(scan, page));
      assertThrows(WriteLostException.class, () -> other.kv().withToken(token).get("key"));
      awaitWell(client);

      assertEquals(backup.index(), client.admin().planRestore(point(later)));
      restore(client, later); // which was given up
      await()
          .ignoreExceptionsInstanceOf(WriteLostException.class)
          .untilAsserted(
              () -> assertEquals("new", client.kv().get("key").valueString().orElseThrow()));
      assertEquals("lost", client.kv().get("later/7").valueString().orElseThrow());
      assertEquals(Optional.empty(), client.kv().get("next").value());
      client.kv().withConcern(ALL).put("next", "3");
      awaitWell(client);
    }
  }

  private void requireDamageIsFoundBefore(QuorateClient client, BackupManifest backup)
      throws Exception {
    var file = place().resolve("objects").resolve(backup.files().getLast().sha256());
    var good = Files.readAllBytes(file);
    var bad = good.clone();
    bad[bad.length / 2]++;
    Files.write(file, bad);
    var copies = new HashMap<String, ResyncStatus>();
    assertThrows(
        UnsafeOperationException.class,
        () -> client.admin().restore(point(backup), copies::putAll));
    assertEquals(3, copies.size());
    assertTrue(
        copies.values().stream().allMatch(copy -> copy.message().contains("is damaged")),
        copies::toString);
    assertEquals("new", client.kv().get("key").valueString().orElseThrow());
    Files.write(file, good);
  }

  @Test
  void theOthersServeTheBackupWhenItsFounderDies() throws Exception {
    startThreeThatElect();
    founderDies(copies -> {});
  }

  @Test
  void oneOfThemMayHaveLostItsCopy() throws Exception {
    startThreeThatElect();
    founderDies(
        copies -> {
          if (copies.values().stream().allMatch(copy -> copy.state() == ResyncStatus.State.DONE)) {
            var loser = nodes.stream().filter(node -> !node.isLeader()).findFirst().orElseThrow();
            deleteCopy(folder.resolve(loser.name()));
          }
        });
  }

  private static void deleteCopy(Path dataDir) {
    try (var files = Files.walk(dataDir)) {
      for (var copy : files.filter(file -> file.endsWith("restored")).toList()) {
        DurableFiles.deleteTree(copy);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aReplicaGoesOnWhenThePrimaryDies() throws Exception {
    startAPrimaryAndReplicas();
    founderDies(copies -> {});
  }

  private void founderDies(Consumer<Map<String, ResyncStatus>> progress) throws Exception {
    var founder = nodes.stream().filter(EmbeddedNode::isLeader).findFirst().orElseThrow();
    var others = nodes.stream().filter(node -> !node.equals(founder)).toList();
    try (var client = clientOf(others)) {
      var backup = backupBeforeTheLastWrite(client);
      var given = folder.resolve(founder.name()).resolve("checkpoints");
      DurableFiles.deleteTree(given);
      Files.createFile(given); // so nobody gets the state from it before it is gone
      var restored =
          CompletableFuture.runAsync(() -> client.admin().restore(point(backup), progress));
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> restored.isDone() || isInSecondEpoch(founder));
      founder.close();
      restored.join();
      awaitOldValue(client);
      client.kv().put("next", "2");
    }
  }

  private boolean isInSecondEpoch(EmbeddedNode node) throws Exception {
    return Files.readString(folder.resolve(node.name()).resolve("node.json"))
        .replace(" ", "")
        .contains("\"restored\":true");
  }

  @Test
  void aNodeThatWasAwayFollows() throws Exception {
    startThreeThatElect();
    var away = nodes.stream().filter(node -> !node.isLeader()).findFirst().orElseThrow();
    var others = nodes.stream().filter(node -> !node.equals(away)).toList();
    var name = away.name();
    try (var client = clientOf(others)) {
      var backup = backupBeforeTheLastWrite(client);
      away.close();
      nodes.remove(away);
      restore(client, backup);
      awaitOldValue(client);
      client.kv().put("next", "2");
      start(name, Quorate.embedded().join(others.getFirst().address()));
      awaitWell(client);
      assertTrue(
          client.replication().rollbacks().stream().anyMatch(lost -> lost.node().equals(name)),
          "what it had is written down");
      others.getFirst().close(); // now its vote is needed, and what it has
      awaitOldValue(client);
      assertEquals("2", client.kv().get("next").valueString().orElseThrow());
    }
  }

  @Test
  void whoCameOrWentSinceTheBackupIsKnown() throws Exception {
    startThreeThatElect();
    var gone = start("n4", Quorate.embedded().join(nodes.getFirst().address()));
    try (var client = clientOf(nodes.subList(0, 3))) {
      awaitVoters(client, "n1", "n2", "n3", "n4");
      var backup = backupBeforeTheLastWrite(client);
      gone.close(); // its folder has it as a member
      nodes.remove(gone);
      client.admin().removeNode("n4", true);
      start("n5", Quorate.embedded().join(nodes.getFirst().address()));
      awaitVoters(client, "n1", "n2", "n3", "n5");
      restore(client, backup);
      awaitOldValue(client);
      awaitVoters(client, "n1", "n2", "n3", "n5");
      client.kv().withConcern(ALL).put("next", "2");

      var again = Quorate.embedded().join(nodes.getFirst().address());
      var failure = assertThrows(RuntimeException.class, () -> start("n4", again));
      assertTrue(String.valueOf(failure.getMessage()).contains("removed"), failure::toString);
      awaitVoters(client, "n1", "n2", "n3", "n5");
    }
  }

  /** And nobody else is known. */
  private static void awaitVoters(QuorateClient client, String... names) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .untilAsserted(
            () ->
                assertEquals(
                    Stream.of(names).map(name -> name + " running true").toList(),
                    client.admin().status().nodes().stream()
                        .map(
                            node ->
                                "%s %s %s"
                                    .formatted(
                                        node.id(),
                                        node.state(),
                                        Set.of("leader", "follower").contains(node.role())))
                        .sorted()
                        .toList()));
  }

  /** It was killed when the backup was its state and the log still there; the others stayed. */
  @Test
  void noLogIsAppliedToTheBackupOfAnotherHistory() throws Exception {
    startThreeThatElect();
    var away = nodes.stream().filter(node -> !node.isLeader()).findFirst().orElseThrow();
    var others = nodes.stream().filter(node -> !node.equals(away)).toList();
    try (var client = clientOf(others)) {
      var first = backupBeforeTheLastWrite(client);
      var second = backup(client);
      restore(client, first);
      awaitOldValue(client);
      for (var i = 0; i < 20; i++) {
        client.kv().withConcern(ALL).put("next", "" + i);
      }
      away.close();
      nodes.remove(away);
      stopWithTheStateOf(second, away.name());
      client.replication().autoFailover(false);
      client.replication().autoFailover(true); // in an epoch later than that one
      var back = start(away.name(), Quorate.embedded().join(others.getFirst().address()));
      awaitWell(client);
      try (var its = clientOf(List.of(back))) {
        var eventual = its.kv().withConsistency(Consistency.EVENTUAL);
        assertEquals("19", eventual.get("next").valueString().orElseThrow());
        assertEquals("old", eventual.get("key").valueString().orElseThrow());
      }
    }
  }

  private void stopWithTheStateOf(BackupManifest backup, String name) throws IOException {
    var copy = folder.resolve("copy");
    new RestoreJob(BackupStore.at(place().toString(), null, ProgressListener.NONE), backup)
        .copyTo(copy, 0);
    try (var directory = DataDirectory.open(folder.resolve(name), backup.cluster(), name)) {
      var last = directory.formed().orElseThrow();
      var end = new TermIndex(backup.term(), backup.index());
      var lineage =
          new EpochHistory(
              UUID.randomUUID().toString(),
              EpochHistory.upTo(end, last).orElseThrow(),
              Objects.requireNonNull(last.lineage()).founding(),
              List.of(),
              true,
              true);
      var next = new GroupSpec(last.groupId(), last.epoch() + 1, last.peers(), lineage);
      directory.succeed(next);
      var group = directory.folder(last.groupId());
      group.markInstalled(end.index());
      new StateDirectory(group.state()).install(Checkpoint.read(copy));
      assertEquals(end, GroupManager.standing(directory, next).end(), "the log does not count");
    }
  }

  private BackupManifest backupBeforeTheLastWrite(QuorateClient client) throws Exception {
    client.kv().withConcern(ALL).put("key", "old");
    var backup = backup(client);
    client.kv().withConcern(ALL).put("key", "new");
    return backup;
  }

  private static void awaitOldValue(QuorateClient client) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .untilAsserted(
            () -> assertEquals("old", client.kv().get("key").valueString().orElseThrow()));
  }

  private void restore(QuorateClient client, BackupManifest backup) {
    var copies = new HashMap<String, ResyncStatus>();
    var restored = client.admin().restore(point(backup), copies::putAll);
    assertTrue(restored.done(), restored::message);
    assertTrue(
        copies.values().stream().allMatch(copy -> copy.state() == ResyncStatus.State.DONE),
        copies::toString);
  }

  private void awaitWell(QuorateClient client) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(
            () ->
                client.admin().status().nodes().stream()
                    .allMatch(node -> node.state().equals("running") && node.lagEntries() == 0));
  }

  private Path place() {
    return folder.resolve("backups");
  }

  private RestorePoint point(BackupManifest backup) {
    return new RestorePoint(place().toString(), backup.id(), backup.term(), backup.index());
  }

  private BackupManifest backup(QuorateClient client) throws Exception {
    var status = client.admin().status();
    var node = status.nodes().getLast();
    try (var source = new BackupSource()) {
      return new BackupJob(BackupStore.at(place().toString(), null, ProgressListener.NONE), source)
          .run(
              new BackupJob.Source(
                  status.cluster(),
                  status.groupId(),
                  node.id(),
                  node.address(),
                  status.commitIndex()))
          .backup();
    }
  }

  private static QuorateClient clientOf(List<EmbeddedNode> nodes) {
    return QuorateClient.builder()
        .endpoints(nodes.stream().map(EmbeddedNode::address).toArray(String[]::new))
        .timeout(Duration.ofMinutes(1))
        .build();
  }
}
