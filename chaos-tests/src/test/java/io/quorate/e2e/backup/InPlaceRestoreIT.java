package io.quorate.e2e.backup;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.client.Consistency;
import io.quorate.client.DiskFullException;
import io.quorate.client.NodeStatus;
import io.quorate.client.PageExpiredException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.Rollback;
import io.quorate.client.RolledBackException;
import io.quorate.client.ScanOptions;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import io.quorate.command.TermIndex;
import io.quorate.e2e.TestBackups;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.node.group.EpochMigration;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.DataDirectory;
import io.quorate.store.Checkpoint;
import io.quorate.store.DurableFiles;
import io.quorate.store.RocksLibrary;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests restoring a running cluster in place from one of its backups. */
@Timeout(300)
class InPlaceRestoreIT {
  private static final WriteConcern ALL = WriteConcern.parse("all:applied");

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path tempDir;

  private static ClusterBuilder builder() {
    return Cluster.named("in-place-restore").inProcess();
  }

  /** Lets two nodes join the first one, which avoids waiting for an election. */
  private Cluster startThreeVoters() {
    var cluster = clusters.start(builder().nodes(1).laterNodes(2));
    cluster.start("n2", "n3");
    awaitThreeVoters(cluster);
    return cluster;
  }

  private static void awaitThreeVoters(Cluster cluster) {
    await()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> cluster.client().admin().status().health().failureTolerance() == 1);
  }

  @Test
  void restoresAConsensusCluster() throws Exception {
    var cluster = startThreeVoters();
    restoreAndVerify(cluster);
    awaitThreeVoters(cluster);
  }

  @Test
  void aRestoreOfIndexZeroIsNotMistakenForAPromotion() {
    var admin = clusters.start(builder().nodes(1)).node("n1").client().admin();

    assertEquals(0, admin.planRestore(new RestorePoint(repository().toString(), "first", 1, 0)));
    assertThrows(IllegalArgumentException.class, () -> new RestorePoint("backups", "first", 0, 0));
  }

  @Test
  void finishesWithoutSpaceForTheDiscardedWrites() throws Exception {
    Privileged.require("a small disk", FaultInjectionPrivileges.missingForMounts());
    var cluster =
        clusters.create(
            builder().nodes(1).set("disk.min_free_bytes", "16MiB").set("disk.ballast_bytes", "0"));
    var node = cluster.node("n1");
    // A library that is loaded from the disk would keep it from being unmounted.
    var _ = RocksLibrary.loadFrom(cluster.directory().resolve("native"));
    var disk = TmpfsDisk.mount(node.data(), 256);
    cluster.onClose(disk::close);
    cluster.start("n1");
    var backup = backup(node.client());
    for (int i = 0; i < 24; i++) {
      node.client().kv().put("later/" + i, "x".repeat(1 << 20));
    }
    cluster.stop("n1");
    cluster.start("n1");
    disk.fillLeaving(32 << 20);

    restore(node.client(), backup);

    var client = node.newClient();
    // The node notices the space that the restore has freed at its next check.
    await().ignoreException(DiskFullException.class).untilAsserted(() -> client.kv().put("k", "v"));
    assertEquals(
        List.of(true),
        client.replication().rollbacks().stream().map(Rollback::incomplete).toList());
  }

  @Test
  void aRollbackIsIncompleteIfTheChangeLogHasNoneOfItsChanges() throws Exception {
    var node = clusters.start(builder().nodes(1).set("change_log.bytes", "1MiB")).node("n1");
    var backup = backup(node.client());
    node.client().kv().put("large", "x".repeat(1_200_000));

    restore(node.client(), backup);

    assertEquals(
        List.of(true),
        node.newClient().replication().rollbacks().stream().map(Rollback::incomplete).toList());
  }

  @Test
  void restoresAPrimaryAndItsReplicas() throws Exception {
    restoreAndVerify(startAPrimaryAndReplicas());
  }

  private Cluster startAPrimaryAndReplicas() {
    var cluster = clusters.start(builder().primary("semi-sync"));
    await().until(() -> cluster.client().replication().status().connectedReplicas() == 2);
    return cluster;
  }

  private void restoreAndVerify(Cluster cluster) throws Exception {
    var client = cluster.node("n1").client();
    var other = cluster.node("n1").newClient();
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
    stopLeaderDuringRestore(startThreeVoters(), copies -> {});
  }

  @Test
  void restoreCompletesWhenTheLeaderDiesAndAFollowerLostItsCopy() throws Exception {
    var cluster = startThreeVoters();
    var follower = cluster.followers().getFirst();
    stopLeaderDuringRestore(
        cluster,
        copies -> {
          if (copies.values().stream().allMatch(copy -> copy.state() == ResyncStatus.State.DONE)) {
            deleteCopy(follower.data());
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
    stopLeaderDuringRestore(startAPrimaryAndReplicas(), copies -> {});
  }

  private void stopLeaderDuringRestore(
      Cluster cluster, Consumer<Map<String, ResyncStatus>> progress) throws Exception {
    var leader = cluster.leader();
    var client = cluster.followers().getFirst().client();
    var backup = backupBeforeTheLastWrite(client);
    var snapshots = leader.data().resolve("snapshots");
    DurableFiles.deleteTree(snapshots);
    // Create a file where the node would create its snapshot directory, so that the node cannot
    // send snapshots to other nodes.
    Files.createFile(snapshots);
    var restored =
        CompletableFuture.runAsync(() -> client.admin().restore(point(backup), progress));
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> restored.isDone() || hasEnteredRestoredEpoch(leader));
    leader.terminate();
    restored.join();
    awaitOldValue(client);
    client.kv().put("next", "2");
  }

  private static boolean hasEnteredRestoredEpoch(ClusterNode node) throws Exception {
    return Files.readString(node.data().resolve("node.json"))
        .replace(" ", "")
        .contains("\"restored\":true");
  }

  @Test
  void nodeThatMissedTheRestoreCatchesUp() throws Exception {
    var cluster = startThreeVoters();
    var leader = cluster.leader();
    var name = cluster.followers().getFirst().name();
    var client = leader.newClient();
    var backup = backupBeforeTheLastWrite(client);
    cluster.stop(name);
    restore(client, backup);
    awaitOldValue(client);
    client.kv().put("next", "2");
    cluster.start(name);
    awaitHealthy(client);
    assertTrue(
        client.replication().rollbacks().stream().anyMatch(lost -> lost.node().equals(name)),
        "the returning node's discarded writes should be in a rollback file");
    // Stop another node, so that the cluster has a quorum only if the restarted node takes part.
    cluster.stop(leader.name());
    awaitOldValue(client);
    assertEquals("2", client.kv().get("next").valueString().orElseThrow());
  }

  @Test
  void restoreKeepsMembershipChangesMadeAfterTheBackup() throws Exception {
    var cluster = startThreeVoters();
    var removed = cluster.addNode("n4");
    cluster.start("n4");
    var client = cluster.node("n1").client();
    awaitVoters(client, "n1", "n2", "n3", "n4");
    var backup = backupBeforeTheLastWrite(client);
    // Stop n4 before it is removed, so that its data directory still lists it as a member.
    cluster.stop("n4");
    client.admin().forceRemoveNode("n4");
    cluster.addNode("n5");
    cluster.start("n5");
    awaitVoters(client, "n1", "n2", "n3", "n5");
    restore(client, backup);
    awaitOldValue(client);
    awaitVoters(client, "n1", "n2", "n3", "n5");
    client.kv().withWriteConcern(ALL).put("next", "2");

    var failure = removed.startExpectingFailure();
    assertTrue(String.valueOf(failure.getMessage()).contains("removed"), failure::toString);
    awaitVoters(client, "n1", "n2", "n3", "n5");
  }

  /**
   * Waits until the named nodes are running voters and are the only nodes in the cluster status.
   */
  private static void awaitVoters(QuorateClient client, String... names) {
    await()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .untilAsserted(() ->
            assertEquals(
                Stream.of(names).map(name -> name + " running true").toList(),
                client.admin().status().nodes().stream()
                    .map(node ->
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
    var cluster = startThreeVoters();
    var offline = cluster.followers().getFirst();
    var client = cluster.leader().client();
    var first = backupBeforeTheLastWrite(client);
    var second = backup(client);
    restore(client, first);
    awaitOldValue(client);
    for (var i = 0; i < 20; i++) {
      client.kv().withWriteConcern(ALL).put("next", "" + i);
    }
    cluster.stop(offline.name());
    stopWithTheStateOf(second, offline);
    client.replication().setAutoFailover(false);
    // Toggling automatic failover increments the cluster's epoch number. Advance the epoch
    // beyond the one that the simulated restore gave to the stopped node.
    client.replication().setAutoFailover(true);
    cluster.start(offline.name());
    awaitHealthy(client);
    var eventual = offline.client().kv().withConsistency(Consistency.EVENTUAL);
    assertEquals("19", eventual.get("next").valueString().orElseThrow());
    assertEquals("old", eventual.get("key").valueString().orElseThrow());
  }

  private void stopWithTheStateOf(BackupManifest backup, ClusterNode node) throws IOException {
    var copy = tempDir.resolve("copy");
    new RestoreJob(TestBackups.open(repository()), backup).copyTo(copy, 0);
    try (var directory = DataDirectory.open(node.data(), backup.cluster(), node.name())) {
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
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() ->
            client.admin().status().nodes().stream()
                .allMatch(node ->
                    node.state() == NodeStatus.State.RUNNING
                        && node.progress().lag().entries().orElse(-1) == 0));
  }

  private Path repository() {
    return tempDir.resolve("backups");
  }

  private RestorePoint point(BackupManifest backup) {
    return TestBackups.point(repository(), backup);
  }

  private BackupManifest backup(QuorateClient client) throws Exception {
    return TestBackups.create(client, repository());
  }
}
