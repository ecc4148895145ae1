package io.quorate.server.backup.archive;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cluster.TermHistory;
import io.quorate.command.TermIndex;
import io.quorate.engine.ClusterStateReset;
import io.quorate.proto.v1.ArchiveStatus;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ClusterOrigin;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.SourceNode;
import io.quorate.server.backup.repository.Repository;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.TestConfigs;
import io.quorate.store.Checkpoint;
import io.quorate.store.DurableFiles;
import io.quorate.store.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the archiver and the pruning of its segments, with a clock that the test controls. */
class ArchiverTest {
  private final List<ArchivingNode> nodes = new ArrayList<>();

  @TempDir Path temp;
  private Path repository;
  private @Nullable Path key;
  private Instant now = Instant.now();
  private ArchivingNode node;

  private boolean shared;

  @BeforeEach
  void open() throws IOException {
    repository = temp.resolve("repository");
    node = start("n1");
    node.put("first");
  }

  @AfterEach
  void close() {
    nodes.forEach(ArchivingNode::close);
  }

  @Test
  void reportsARecoveryPointOnlyOnceThereIsABaseBackup() throws Exception {
    assertTrue(node.archiver.archive(false));
    assertFalse(node.archiver.verify());
    assertFalse(status().hasRecoveryPointMs());
    assertEquals("waiting for a base backup", status().getError());

    node.put("second");
    assertTrue(node.scheduler.poll());
    assertTrue(node.archiver.verify());
    node.put("third");
    assertCompleteAfterSettling(1, 0);
    assertEquals(now.toEpochMilli(), status().getRecoveryPointMs());
  }

  @Test
  void startsFromAnExistingBackupIfTheLogReachesBackToIt() throws Exception {
    backUp();
    node.put("second");
    assertCompleteAfterSettling(1, 0);
  }

  @Test
  void aBackupFromBeforeTheArchiveIsNeitherABaseNorAGap() throws Exception {
    backUp();
    node.put("second");
    node.entries.clear();
    assertCompleteAfterSettling(2, 0);
  }

  @Test
  void anIdleClusterWritesOneSegmentAMinute() throws Exception {
    node.settle();
    int before = segments().size();
    for (int second = 0; second < 120; second++) {
      now = now.plusSeconds(1);
      assertTrue(node.archiver.archive(false));
      assertEquals(0, status().getRecoveryPointAgeMs());
    }
    assertEquals(before + 2, segments().size());
  }

  @Test
  void aNewLeaderContinuesAfterTheLastSegment() throws Exception {
    node.settle();
    ArchivingNode next = start("n2");
    next.put("first");
    for (ArchivingNode each : List.of(node, next)) {
      each.put("second");
    }
    node.settle();
    next.put("not archived by the first leader");
    next.term++;
    next.put("next term");
    node = next;
    assertCompleteAfterSettling(1, 0);
    assertEquals(
        3, segments().stream().mapToLong(it -> it.last().index() - it.previous().index()).sum());
  }

  @Test
  void aFormerLeaderArchivesItsLastEntries() throws Exception {
    node.settle();
    TermIndex last = node.put("second");
    node.leader = false;
    assertTrue(node.archiver.archive(false));
    assertEquals(last, RestorePlanner.of(store()).latest().target());
    assertEquals("", status().getWriter());
    assertTrue(status().hasRecoveryPointMs());
  }

  @Test
  void aFormerLeaderRecordsHowLongItWasIdle() throws Exception {
    node.settle();
    now = now.plusSeconds(30);
    assertTrue(node.archiver.archive(false));
    node.leader = false;
    assertTrue(node.archiver.archive(false));
    assertEquals(now.toEpochMilli(), RestorePlanner.of(store()).latest().chain().completeUntilMs());
  }

  @Test
  void reclaimsTheTimelineAfterATestRestore() throws Exception {
    node.settle();
    RestorePlan earlier = RestorePlanner.of(store()).latest();
    node.put("second");
    node.settle();
    assertTrue(new RestoreJob(store(), earlier.backup()).recordNewCluster("test"));
    node.put("third");
    assertCompleteAfterSettling(2, 0);
  }

  @Test
  void aDefaultRestoreDoesNotIgnoreALiveClusterWhoseCopySharesTheRepository() throws Exception {
    node.settle();
    ArchivingNode copy = startRestoredCopy();
    copy.put("only in the copy");
    copy.settle();
    node.put("only in the original cluster");
    node.settle();
    assertEquals(2, status().getRecoveryPointIndex());
    var failure = assertThrows(RequestException.class, () -> RestorePlanner.of(store()).latest());
    assertTrue(failure.error().getMessage().contains("2 clusters"), failure::toString);
    node.settle();
    assertEquals(3, store().list().size());
  }

  @Test
  void anUnrelatedClusterDoesNotArchiveIntoTheRepository() throws Exception {
    // The first cluster owns the repository even before its base backup is complete.
    assertTrue(node.archiver.archive(false));
    ArchivingNode unrelated = startUnrelated();
    unrelated.settle();
    node.settle();
    unrelated.settle();
    String error = unrelated.archiver.status().getError();
    assertTrue(error.contains("backup.shared_repository"), error);
    assertEquals(List.of(node.groupId()), store().archive().groups());
    assertCompleteAfterSettling(1, 0);
  }

  @Test
  void aClusterOwnsAnEmptyRepositoryBeforeItsFirstSegment() throws Exception {
    ArchivingNode unrelated = startUnrelated();
    node.beforeWrite = () -> assertDoesNotThrow(unrelated::settle);
    node.settle();
    assertEquals(List.of(node.groupId()), store().archive().groups());
    assertCompleteAfterSettling(1, 0);
  }

  @Test
  void aClusterOwnsAnEmptyRepositoryDuringItsFirstBackup() throws Exception {
    store().repository().lock(Repository.Operation.BACKUP).close();
    ArchivingNode unrelated = startUnrelated();
    unrelated.scheduler.request(() -> {});
    node.scheduler.request(() -> {});
    node.beforeWrite = () -> assertDoesNotThrow(unrelated.scheduler::poll);
    assertTrue(node.scheduler.poll());
    assertEquals(1, store().list().size());
    String refusal = unrelated.scheduler.status().orElseThrow().getRefusal();
    assertTrue(refusal.contains("belongs to another cluster"), refusal);
  }

  @Test
  void simultaneousClaimsBlockBothClustersUntilOneIsDeleted() throws Exception {
    ArchivingNode unrelated = startUnrelated();
    for (ArchivingNode each : List.of(node, unrelated)) {
      store().repository().write("claims/" + each.groupId(), new byte[1]);
    }
    assertFalse(node.archiver.archive(false));
    assertFalse(unrelated.archiver.archive(false));
    String claim = "claims/" + unrelated.groupId();
    assertTrue(status().getError().contains("delete " + claim), status().getError());

    store().repository().delete(claim);
    assertFalse(unrelated.archiver.archive(false));
    assertCompleteAfterSettling(1, 0);
  }

  @Test
  void aManualBackupDoesNotMakeTheRepositoryShared() throws Exception {
    node.settle();
    ArchivingNode unrelated = startUnrelated();
    new BackupJob(store(), unrelated.data).run(unrelated.data.asSource());
    assertFalse(unrelated.archiver.archive(false));
    node.term++;
    assertTrue(node.archiver.archive(false));
  }

  @Test
  void clustersThatShareARepositoryAreRestoredAndPrunedSeparately() throws Exception {
    node.settle();
    node.put("only in the archive");
    node.settle();
    shared = true;
    ArchivingNode other = startUnrelated();
    other.settle();
    other.put("second");
    other.put("third");
    other.settle();
    var job = new BackupJob(store(), other.data, BackupJob.Options.scheduled(0));
    assertEquals(
        1, store().pruneScheduled(1, job.run(other.data.asSource()).backup()).backups().size());
    assertEquals(List.of(), store().prune(1, false).backups());

    for (ArchivingNode each : List.of(node, other)) {
      BackupStore selected = store().ofCluster(BackupStore.shortId(each.groupId()));
      var restore = new RestoreJob(selected, RestorePlanner.of(selected).latest());
      restore.verify();
      assertEquals(each.data.engine().digest().root(), restore.contents().orElseThrow().digest());
      assertFalse(restore.recordNewCluster("test"));
    }
    assertThrows(RequestException.class, () -> store().ofCluster("unknown"));

    // A time at which only the other cluster was archived must not select that cluster.
    now = now.plusSeconds(3_600);
    other.put("later");
    other.settle();
    assertEquals(
        4, RestorePlanner.of(store().ofCluster(other.groupId())).atTime(now).target().index());
    var first = RestorePlanner.of(store().ofCluster(node.groupId()));
    assertThrows(RequestException.class, () -> first.atTime(now));
  }

  @Test
  void restoringAReplacedClusterMakesItTheDefaultAgain() throws Exception {
    node.settle();
    ArchivingNode copy = startRestoredCopy();
    copy.put("only in the copy");
    copy.settle();
    BackupStore original = store().ofCluster(node.groupId());
    assertTrue(
        new RestoreJob(original, RestorePlanner.of(original).latest()).recordNewCluster("a"));
    assertEquals(node.groupId(), RestorePlanner.of(store()).latest().backup().groupId());
  }

  @Test
  void aPromotedMirrorContinuesOnlyTheRepositoryOfItsCluster() throws Exception {
    node.settle();
    assertFalse(promoteMirrorOf(startUnrelated()).archiver.archive(false));
    node = promoteMirrorOf(promoteMirrorOf(node));
    assertCompleteAfterSettling(2, 0);
  }

  @Test
  void doesNotContinueTheSegmentsOfACompetingPrimaryWithTheSameTerm() throws Exception {
    node.settle();
    ArchivingNode competitor = start("n2");
    competitor.put("first");
    node.put("written after one forced promotion");
    node.settle();
    now = now.plus(ArchiveWriter.IDLE_INTERVAL);
    node.settle();

    node = competitor;
    assertFalse(node.archiver.archive(false));
    node.put("written after another forced promotion");
    assertFalse(node.archiver.archive(false));
    node.put("third");
    node.archiver.archive(false);
    node.put("fourth");
    assertCompleteAfterSettling(2, 1);
  }

  @Test
  void doesNotArchiveWhileARestoreWouldPreferAHistoryThatTheClusterLacks() throws Exception {
    node.settle();
    ArchivingNode recovered = start("n2");
    recovered.put("first");
    node.term = 2 * TermHistory.TERMS_PER_EPOCH;
    node.put("in an epoch that n2 has missed");
    node.settle();

    node = recovered;
    node.term = TermHistory.TERMS_PER_EPOCH;
    node.put("after the recovery");
    node.put("at a higher index than the lost history");
    node.settle();

    assertFalse(status().hasRecoveryPointMs(), status()::toString);
    assertTrue(status().getError().contains("set backup.repository to a new"), status()::toString);

    node.term = 3 * TermHistory.TERMS_PER_EPOCH;
    node.put("after two more promotions");
    assertCompleteAfterSettling(1, 0);
  }

  @Test
  void aNewLeaderDoesNotContinueADamagedSegment() throws Exception {
    node.settle();
    node.put("second");
    node.settle();
    Files.writeString(repository.resolve(segments().getLast().name()), "damaged");
    node.leader = false;
    node.archiver.archive(false);
    node.leader = true;
    node.term++;
    node.put("next term");
    node.archiver.archive(false);
    node.put("fourth");
    assertCompleteAfterSettling(2, 1);
  }

  @Test
  void aFollowerRemembersTheLeadersRecoveryPointAndWritesNothing() throws Exception {
    node.settle();
    ArchivingNode follower = start("n2");
    follower.leader = false;
    follower.archiver.onLeaderStatus(follower, status());
    int before = segments().size();
    now = now.plusSeconds(90);
    follower.settle();
    assertEquals(90_000, follower.archiver.status().getRecoveryPointAgeMs());
    assertEquals(before, segments().size());
    assertTrue(status().getError().contains("not responding"), status()::toString);
  }

  @Test
  void theRecoveryPointDoesNotAdvanceWithoutAQuorum() throws Exception {
    node.settle();
    node.hasQuorum = false;
    now = now.plusSeconds(5);
    TermIndex last = node.put("second");
    assertFalse(node.archiver.archive(false));
    assertEquals(5_000, status().getRecoveryPointAgeMs());
    assertEquals(last, segments().getLast().last());
    assertEquals(0, segments().getLast().completeUntilMs());
  }

  @Test
  void catchesUpInBoundedSegmentsAfterTheDiskWasUnmounted() throws Exception {
    node.settle();
    Files.move(repository, temp.resolve("unmounted"));
    for (int i = 0; i < 12; i++) {
      node.put("x".repeat(500_000));
    }
    assertFalse(node.archiver.archive(false));
    assertEquals(1, node.archiver.archivedIndex());
    node.term++;
    node.put("next term");
    assertFalse(node.archiver.archive(false));
    assertTrue(status().getError().contains("mounted"), status()::toString);
    assertEquals(2, status().getFailures());
    assertFalse(Files.exists(repository));

    Files.move(temp.resolve("unmounted"), repository);
    assertCompleteAfterSettling(1, 0);
    for (SegmentInfo segment : segments()) {
      assertTrue(segment.sizeBytes() < ArchiveWriter.SEGMENT_BYTES + 600_000);
      boolean inBacklog = segment.last().index() > 1 && segment.last().index() < 14;
      assertEquals(inBacklog, segment.completeUntilMs() == 0, segment::name);
    }
  }

  @Test
  void retriesASegmentThatCouldNotBeWritten() throws Exception {
    node.settle();
    Path log = repository.resolve("log");
    Files.move(log, temp.resolve("log"));
    Files.createFile(log);
    node.put("second");
    assertFalse(node.archiver.archive(false));
    assertEquals(1, status().getRecoveryPointIndex());
    Files.delete(log);
    Files.move(temp.resolve("log"), log);
    assertCompleteAfterSettling(1, 0);
  }

  @Test
  void reportsPurgedEntriesAsAGapAndCreatesABackup() throws Exception {
    node.settle();
    node.put("lost");
    node.put("lost too");
    node.entries.clear();
    node.archiver.archive(false);
    node.archiver.archive(false);
    assertFalse(node.archiver.verify());
    assertTrue(status().getError().contains("log entries 2 to 3"), status()::toString);
    assertEquals(1, status().getRecoveryPointIndex());

    node.put("after the gap");
    assertCompleteAfterSettling(2, 1);
    assertThrows(RequestException.class, () -> RestorePlanner.of(store()).atIndex(2));
  }

  @Test
  void reportsADeletedSegmentAsAGap() throws Exception {
    node.settle();
    node.put("second");
    node.settle();
    Files.delete(repository.resolve(segments().getLast().name()));
    node.put("third");
    now = now.plus(ArchiveVerifier.RECHECK_INTERVAL);
    node.archiver.archive(false);
    assertFalse(node.archiver.verify());
    assertFalse(status().hasRecoveryPointMs());
    assertTrue(status().getLastGap().endsWith("missing after log index 1"), status()::toString);
    assertCompleteAfterSettling(2, 1);
  }

  @Test
  void replacesADeletedBaseBackup() throws Exception {
    node.settle();
    DurableFiles.deleteTree(repository.resolve("backups"));
    node.put("second");
    assertCompleteAfterSettling(1, 0);
  }

  @Test
  void branchesAfterARestoreOrAForcedPromotion() throws Exception {
    node.settle();
    node.put("kept");
    BackupManifest kept = backUp();
    TermIndex discarded = node.put("discarded");
    node.settle();
    backUp();

    Path directory = Files.createDirectory(temp.resolve("restored"));
    node =
        start(
            SourceNode.inEpoch(2, directory, store(), kept),
            directory,
            TermHistory.TERMS_PER_EPOCH + 1);
    node.put("new history");
    node.put("more");
    assertCompleteAfterSettling(3, 0);
    RestorePlan old = RestorePlanner.atPosition(store(), kept, discarded);
    assertEquals(discarded, old.target());
  }

  @Test
  void stopsAtAKeyChangeAndContinuesWithTheNewKey() throws Exception {
    key = Files.writeString(temp.resolve("key"), "a".repeat(64));
    node = start("encrypted");
    node.put("first");
    node.settle();
    node.put("top secret");
    node.settle();
    byte[] stored = Files.readAllBytes(repository.resolve(segments().getLast().name()));
    assertFalse(new String(stored, StandardCharsets.ISO_8859_1).contains("top secret"));

    Path newKey = Files.writeString(temp.resolve("new key"), "b".repeat(64));
    var changed = BackupStore.open(repository.toString(), newKey, ProgressListener.NONE);
    new BackupJob(changed, node.data, new BackupJob.Options(false, true, 0))
        .run(node.data.asSource());
    node.put("archived with the old key before the change is noticed");
    assertTrue(node.archiver.archive(false));
    assertFalse(node.archiver.verify());
    int before = segments().size();
    node.put("later");
    assertFalse(node.archiver.archive(false));
    assertTrue(status().getError().contains("another key"), status()::toString);
    assertEquals(before, segments().size());

    Files.writeString(temp.resolve("key"), "b".repeat(64));
    assertCompleteAfterSettling(2, 0);
  }

  @Test
  void detectsADamagedOrRenamedSegment() throws Exception {
    node.settle();
    node.put("second");
    node.settle();
    SegmentInfo last = segments().getLast();
    Path file = repository.resolve(last.name());
    String renamed = last.name().replace("-" + last.completeUntilMs() + ".", "-1.");
    Files.copy(file, repository.resolve(renamed));
    assertReadFails(SegmentInfo.parse(renamed, 0).orElseThrow(), "renamed");
    Files.writeString(file, "damaged");
    assertReadFails(last, "damaged");
    Files.delete(file);
    assertReadFails(last, "missing");
  }

  @Test
  void pruneDeletesOnlyTheSegmentsBeforeTheOldestBackup() throws Exception {
    node.settle();
    for (int i = 0; i < 3; i++) {
      node.term++;
      node.put("before backup " + i);
      backUp();
      node.put("after backup " + i);
      node.settle();
    }
    assertEquals(0, store().prune(4, false).segments());
    assertEquals(3, store().prune(2, false).segments());
    assertEquals(new TermIndex(9, 5), segments().getFirst().last());
    for (long index = 4; index <= 7; index++) {
      new RestoreJob(store(), RestorePlanner.of(store()).atIndex(index)).verify();
    }
    assertEquals(3, store().archive().directories(SourceNode.GROUP).size());
    node.put("after the prune");
    assertCompleteAfterSettling(2, 0);
  }

  @Test
  void pruneKeepsTheEndOfTheArchiveSoThatAGapIsStillReported() throws Exception {
    node.settle();
    node.put("not archived");
    backUp();
    assertEquals(0, store().prune(1, false).segments());
    node.term++;
    node.put("next term");
    node.entries.clear();
    assertCompleteAfterSettling(2, 1);
  }

  @Test
  void aBackupFromBeforeTheArchiveDoesNotKeepSegments() throws Exception {
    backUp();
    node.put("not archived");
    node.entries.clear();
    node.settle();
    node.put("third");
    node.settle();
    node.put("fourth");
    node.settle();
    var options = BackupJob.Options.scheduled(0);
    BackupManifest latest =
        new BackupJob(store(), node.data, options).run(node.data.asSource()).backup();
    assertEquals(2, store().pruneScheduled(1, latest).segments());
    assertCompleteAfterSettling(2, 0);
  }

  @Test
  void theArchiveOfAReplacedClusterIsDeletedWithItsLastBackup() throws Exception {
    node.settle();
    node.put("second");
    node.settle();
    node = startRestoredCopy();
    node.put("in the new cluster");
    node.settle();

    assertEquals(0, store().prune(2, false).segments());
    assertEquals(2, store().prune(1, false).segments());
    assertEquals(List.of(node.groupId()), store().archive().groups());
  }

  /** Asserts that the status and a real restore both cover everything that the node has applied. */
  private void assertCompleteAfterSettling(int backups, long gaps) throws Exception {
    node.settle();
    ArchiveStatus status = status();
    assertEquals("", status.getError());
    assertEquals(gaps, status.getGaps());
    assertEquals(node.state().applied().index(), status.getRecoveryPointIndex());
    assertFalse(node.scheduler.isRequested());
    assertEquals(backups, store().list().size());
    var restore = new RestoreJob(store(), RestorePlanner.of(store()).latest());
    restore.verify();
    assertEquals(node.data.engine().digest().root(), restore.contents().orElseThrow().digest());
  }

  private void assertReadFails(SegmentInfo segment, String reason) {
    var failure = assertThrows(RequestException.class, () -> store().archive().read(segment));
    assertTrue(failure.error().getMessage().contains(reason), failure::toString);
  }

  /** Restores the latest point into a new cluster that uses the same repository. */
  private ArchivingNode startRestoredCopy() throws IOException {
    var restore = new RestoreJob(store(), RestorePlanner.of(store()).latest());
    Path directory = temp.resolve("replacement");
    var config =
        NodeConfig.load(
            null, Map.of(), Map.of("node.name", "n1", "node.data_dir", directory.toString()));
    String groupId = restore.into(List.of(config));
    Path group = directory.resolve("groups").resolve(groupId);
    return start(new SourceNode(group, groupId, 2), group, 2);
  }

  private ArchivingNode promoteMirrorOf(ArchivingNode source) throws IOException {
    Path directory = Files.createTempDirectory(temp, "promoted");
    Checkpoint initial =
        ClusterStateReset.begin(
            source.data.engine().checkpoint(directory.resolve("copy")).directory(),
            directory.resolve("initial"),
            (history, origin) -> ClusterOrigin.ofPromotion(source.groupId(), history, origin));
    new StateDirectory(directory.resolve("state")).install(initial);
    var data = new SourceNode(directory, UUID.randomUUID().toString(), 2);
    ArchivingNode promoted = start(data, directory, 2);
    promoted.put("promoted");
    return promoted;
  }

  private ArchivingNode startUnrelated() throws IOException {
    Path directory = Files.createTempDirectory(temp, "unrelated");
    var data = new SourceNode(directory, UUID.randomUUID().toString(), 7);
    ArchivingNode unrelated = start(data, directory, 7);
    unrelated.put("unrelated");
    return unrelated;
  }

  private ArchivingNode start(String name) throws IOException {
    Path directory = Files.createDirectory(temp.resolve(name));
    return start(new SourceNode(directory), directory, 7);
  }

  private ArchivingNode start(SourceNode data, Path directory, long term) {
    var config =
        TestConfigs.of(
            Map.of(
                "backup.repository",
                repository.toString(),
                "backup.retention",
                "0",
                "backup.rate_bytes_per_second",
                "0",
                "backup.key_file",
                key == null ? "" : key.toString(),
                "backup.archive",
                "true",
                "backup.shared_repository",
                String.valueOf(shared)));
    nodes.add(new ArchivingNode(data, directory, term, config, () -> now));
    return nodes.getLast();
  }

  private BackupManifest backUp() throws Exception {
    return new BackupJob(store(), node.data).run(node.data.asSource()).backup();
  }

  private BackupStore store() throws IOException {
    return BackupStore.open(repository.toString(), key, ProgressListener.NONE);
  }

  private List<SegmentInfo> segments() throws IOException {
    return store().archive().list(node.groupId());
  }

  private ArchiveStatus status() {
    return node.archiver.status();
  }
}
