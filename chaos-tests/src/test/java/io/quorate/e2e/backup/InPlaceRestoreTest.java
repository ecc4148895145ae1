package io.quorate.e2e.backup;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Consistency;
import io.quorate.client.NodeStatus;
import io.quorate.client.PageExpiredException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.RolledBackException;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.command.TermIndex;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.e2e.TestBackups;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.node.group.EpochMigration;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.DataDirectory;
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
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests restoring a running cluster in place from one of its backups. */
@Timeout(300)
@Tag("integration")
class InPlaceRestoreTest {
  private static final WriteConcern ALL = WriteConcern.parse("all:applied");

  private final List<EmbeddedNode> nodes = new ArrayList<>();
  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();
  @TempDir private Path tempDir;

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    var node = invariants.start(builder.name(name), tempDir.resolve(name));
    nodes.add(node);
    return node;
  }

  @AfterEach
  void close() {
    nodes.parallelStream().forEach(EmbeddedNode::close);
  }

  private void startThreeVoters() {
    var first = start("n1", Quorate.embedded());
    start("n2", Quorate.embedded().join(first.address()));
    start("n3", Quorate.embedded().join(first.address()));
    awaitThreeVoters();
  }

  private void awaitThreeVoters() {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> nodes.getFirst().client().admin().status().health().failureTolerance() == 1);
  }

  @Test
  void restoresAConsensusCluster() throws Exception {
    startThreeVoters();
    restoreAndVerify();
    awaitThreeVoters();
  }

  @Test
  void aRestoreOfIndexZeroIsNotMistakenForAPromotion() {
    var admin = start("n1", Quorate.embedded()).client().admin();

    assertEquals(0, admin.planRestore(new RestorePoint(repository().toString(), "first", 1, 0)));
    assertThrows(IllegalArgumentException.class, () -> new RestorePoint("backups", "first", 0, 0));
  }

  @Test
  void restoresAPrimaryAndItsReplicas() throws Exception {
    startAPrimaryAndReplicas();
    restoreAndVerify();
  }

  private void startAPrimaryAndReplicas() {
    var primary = start("n1", Quorate.embedded().primary());
    start("n2", Quorate.embedded().replicaOf(primary.address()));
    start("n3", Quorate.embedded().replicaOf(primary.address()));
    await().until(() -> primary.client().replication().status().connectedReplicas() == 2);
  }

  private void restoreAndVerify() throws Exception {
    try (var client = clientOf(nodes);
        var other = clientOf(nodes)) {
      client.kv().withWriteConcern(ALL).put("key", "old");
      var backup = backup(client);
      for (var i = 0; i < 100; i++) {
        client.kv().put("later/" + i, "lost");
      }
      var token = client.kv().withWriteConcern(ALL).put("key", "new").write().token();
      assertEquals("new", other.kv().get("key").valueString().orElseThrow());
      var scan = ScanOptions.prefix("later/").withPageBytes(100);
      var page = other.kv().scanPage(scan).next().orElseThrow();
      assertDamagedBackupIsRejected(client, backup);
      var later = backup(client);

      restore(client, backup);
      assertThrows(WriteLostException.class, () -> client.kv().put("next", "1"));
      client.kv().withWriteConcern(ALL).put("next", "2");
      assertThrows(RolledBackException.class, () -> other.kv().get("key"));
      for (var reader : List.of(client, other)) {
        assertEquals("old", reader.kv().get("key").valueString().orElseThrow());
        assertEquals(Optional.empty(), reader.kv().get("later/7").value());
        assertEquals("2", reader.kv().get("next").valueString().orElseThrow());
      }
      assertThrows(PageExpiredException.class, () -> other.kv().scanPage(scan, page));
      assertThrows(WriteLostException.class, () -> other.kv().withToken(token).get("key"));
      awaitHealthy(client);

      assertEquals(backup.index(), client.admin().planRestore(point(later)));
      // Restore a newer backup, which contains writes that the first restore discarded.
      restore(client, later);
      await()
          .ignoreExceptionsInstanceOf(WriteLostException.class)
          .untilAsserted(
              () -> assertEquals("new", client.kv().get("key").valueString().orElseThrow()));
      assertEquals("lost", client.kv().get("later/7").valueString().orElseThrow());
      assertEquals(Optional.empty(), client.kv().get("next").value());
      client.kv().withWriteConcern(ALL).put("next", "3");
      awaitHealthy(client);
    }
  }

  private void assertDamagedBackupIsRejected(QuorateClient client, BackupManifest backup)
      throws Exception {
    var file = repository().resolve("objects").resolve(backup.files().getLast().sha256());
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
  void restoreCompletesWhenTheLeaderDies() throws Exception {
    startThreeVoters();
    stopLeaderDuringRestore(copies -> {});
  }

  @Test
  void restoreCompletesWhenTheLeaderDiesAndAFollowerLostItsCopy() throws Exception {
    startThreeVoters();
    stopLeaderDuringRestore(
        copies -> {
          if (copies.values().stream().allMatch(copy -> copy.state() == ResyncStatus.State.DONE)) {
            var follower =
                nodes.stream().filter(node -> !node.isLeader()).findFirst().orElseThrow();
            deleteCopy(tempDir.resolve(follower.name()));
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
  void restoreCompletesWhenThePrimaryDies() throws Exception {
    startAPrimaryAndReplicas();
    stopLeaderDuringRestore(copies -> {});
  }

  private void stopLeaderDuringRestore(Consumer<Map<String, ResyncStatus>> progress)
      throws Exception {
    var leader = nodes.stream().filter(EmbeddedNode::isLeader).findFirst().orElseThrow();
    var others = nodes.stream().filter(node -> !node.equals(leader)).toList();
    try (var client = clientOf(others)) {
      var backup = backupBeforeTheLastWrite(client);
      var snapshots = tempDir.resolve(leader.name()).resolve("snapshots");
      DurableFiles.deleteTree(snapshots);
      // Create a file where the node would create its snapshot directory, so that the node cannot
      // send snapshots to other nodes.
      Files.createFile(snapshots);
      var restored =
          CompletableFuture.runAsync(() -> client.admin().restore(point(backup), progress));
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> restored.isDone() || hasEnteredRestoredEpoch(leader));
      leader.close();
      restored.join();
      awaitOldValue(client);
      client.kv().put("next", "2");
    }
  }

  private boolean hasEnteredRestoredEpoch(EmbeddedNode node) throws Exception {
    return Files.readString(tempDir.resolve(node.name()).resolve("node.json"))
        .replace(" ", "")
        .contains("\"restored\":true");
  }

  @Test
  void nodeThatMissedTheRestoreCatchesUp() throws Exception {
    startThreeVoters();
    var offline = nodes.stream().filter(node -> !node.isLeader()).findFirst().orElseThrow();
    var others = nodes.stream().filter(node -> !node.equals(offline)).toList();
    var name = offline.name();
    try (var client = clientOf(others)) {
      var backup = backupBeforeTheLastWrite(client);
      offline.close();
      nodes.remove(offline);
      restore(client, backup);
      awaitOldValue(client);
      client.kv().put("next", "2");
      start(name, Quorate.embedded().join(others.getFirst().address()));
      awaitHealthy(client);
      assertTrue(
          client.replication().rollbacks().stream().anyMatch(lost -> lost.node().equals(name)),
          "the returning node's discarded writes should be in a rollback file");
      // Stop another node, so that the cluster has a quorum only if the restarted node takes part.
      others.getFirst().close();
      awaitOldValue(client);
      assertEquals("2", client.kv().get("next").valueString().orElseThrow());
    }
  }

  @Test
  void restoreKeepsMembershipChangesMadeAfterTheBackup() throws Exception {
    startThreeVoters();
    var removed = start("n4", Quorate.embedded().join(nodes.getFirst().address()));
    try (var client = clientOf(nodes.subList(0, 3))) {
      awaitVoters(client, "n1", "n2", "n3", "n4");
      var backup = backupBeforeTheLastWrite(client);
      // Stop n4 before it is removed, so that its data directory still lists it as a member.
      removed.close();
      nodes.remove(removed);
      client.admin().forceRemoveNode("n4");
      start("n5", Quorate.embedded().join(nodes.getFirst().address()));
      awaitVoters(client, "n1", "n2", "n3", "n5");
      restore(client, backup);
      awaitOldValue(client);
      awaitVoters(client, "n1", "n2", "n3", "n5");
      client.kv().withWriteConcern(ALL).put("next", "2");

      var again = Quorate.embedded().join(nodes.getFirst().address());
      var failure = assertThrows(RuntimeException.class, () -> start("n4", again));
      assertTrue(String.valueOf(failure.getMessage()).contains("removed"), failure::toString);
      awaitVoters(client, "n1", "n2", "n3", "n5");
    }
  }

  /**
   * Waits until the named nodes are running voters and are the only nodes in the cluster status.
   */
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
                                        node.name(),
                                        node.state(),
                                        Set.of(NodeStatus.Role.LEADER, NodeStatus.Role.FOLLOWER)
                                            .contains(node.role())))
                        .sorted()
                        .toList()));
  }

  /**
   * Simulates a node that was killed in the middle of a restore, after replacing its data with the
   * backup but before deleting its old Raft log. The other nodes have not restored that backup.
   */
  @Test
  void doesNotReplayTheLogOntoABackupFromAnotherTimeline() throws Exception {
    startThreeVoters();
    var offline = nodes.stream().filter(node -> !node.isLeader()).findFirst().orElseThrow();
    var others = nodes.stream().filter(node -> !node.equals(offline)).toList();
    try (var client = clientOf(others)) {
      var first = backupBeforeTheLastWrite(client);
      var second = backup(client);
      restore(client, first);
      awaitOldValue(client);
      for (var i = 0; i < 20; i++) {
        client.kv().withWriteConcern(ALL).put("next", "" + i);
      }
      offline.close();
      nodes.remove(offline);
      stopWithTheStateOf(second, offline.name());
      client.replication().setAutoFailover(false);
      // Toggling automatic failover increments the cluster's epoch number. Advance the epoch
      // beyond the one that the simulated restore gave to the stopped node.
      client.replication().setAutoFailover(true);
      var restarted = start(offline.name(), Quorate.embedded().join(others.getFirst().address()));
      awaitHealthy(client);
      try (var restartedClient = clientOf(List.of(restarted))) {
        var eventual = restartedClient.kv().withConsistency(Consistency.EVENTUAL);
        assertEquals("19", eventual.get("next").valueString().orElseThrow());
        assertEquals("old", eventual.get("key").valueString().orElseThrow());
      }
    }
  }

  private void stopWithTheStateOf(BackupManifest backup, String name) throws IOException {
    var copy = tempDir.resolve("copy");
    new RestoreJob(BackupStore.open(repository().toString(), null, ProgressListener.NONE), backup)
        .copyTo(copy, 0);
    try (var directory = DataDirectory.open(tempDir.resolve(name), backup.cluster(), name)) {
      var last = directory.enteredGroup().orElseThrow();
      var end = new TermIndex(backup.term(), backup.index());
      var history =
          new EpochHistory(
              UUID.randomUUID().toString(),
              EpochHistory.ancestorsUpTo(end, last).orElseThrow(),
              Objects.requireNonNull(last.history()).initialSet(),
              List.of(),
              true);
      var next = new GroupSpec(last.groupId(), last.epoch() + 1, last.peers(), history);
      directory.enterEpoch(next);
      var group = directory.groupDirectory(last.groupId());
      group.markInstalled(end.index());
      new StateDirectory(group.state()).install(Checkpoint.read(copy));
      assertEquals(
          end,
          EpochMigration.participantState(directory, next).end(),
          "the old log should be ignored");
    }
  }

  private BackupManifest backupBeforeTheLastWrite(QuorateClient client) throws Exception {
    client.kv().withWriteConcern(ALL).put("key", "old");
    var backup = backup(client);
    client.kv().withWriteConcern(ALL).put("key", "new");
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

  private void awaitHealthy(QuorateClient client) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(
            () ->
                client.admin().status().nodes().stream()
                    .allMatch(
                        node ->
                            node.state() == NodeStatus.State.RUNNING
                                && node.progress().lag().entries().orElse(-1) == 0));
  }

  private Path repository() {
    return tempDir.resolve("backups");
  }

  private RestorePoint point(BackupManifest backup) {
    return new RestorePoint(repository().toString(), backup.id(), backup.term(), backup.index());
  }

  private BackupManifest backup(QuorateClient client) throws Exception {
    return TestBackups.create(client, repository());
  }

  private static QuorateClient clientOf(List<EmbeddedNode> nodes) {
    return QuorateClient.builder()
        .endpoints(nodes.stream().map(EmbeddedNode::address).toArray(String[]::new))
        .timeout(Duration.ofMinutes(1))
        .build();
  }
}
