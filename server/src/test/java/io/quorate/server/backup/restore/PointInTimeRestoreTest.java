package io.quorate.server.backup.restore;

import static io.quorate.server.backup.restore.RestorableRange.Kind.ABANDONED;
import static io.quorate.server.backup.restore.RestorableRange.Kind.CURRENT;
import static io.quorate.server.backup.restore.RestorableRange.Kind.GAP;
import static io.quorate.server.backup.restore.ScriptedArchive.tick;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.proto.internal.v1.LogEntry;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.server.TestOperations;
import io.quorate.server.api.RequestException;
import io.quorate.server.backup.BackupJob;
import io.quorate.server.backup.BackupManifest;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.SourceNode;
import io.quorate.server.backup.repository.SegmentInfo;
import io.quorate.server.backup.restore.ScriptedArchive.Mark;
import io.quorate.server.config.NodeConfig;
import io.quorate.store.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests planning and replaying restores from an encrypted repository with an archive. */
class PointInTimeRestoreTest {
  @TempDir Path temp;
  private BackupStore store;
  private ScriptedArchive cluster;
  private Instant beforeBase;
  private BackupManifest base;

  @BeforeEach
  void start() throws Exception {
    store = open("a");
    cluster = new ScriptedArchive(temp, store);
    beforeBase = tick();
    base = cluster.backup();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void anArchiveWithoutABaseBackupSaysWhatIsMissing() throws Exception {
    var bare = BackupStore.open(temp.resolve("bare").toString(), null, ProgressListener.NONE);
    try (var other = new ScriptedArchive(temp.resolve("other"), bare)) {
      other.put("a");
      other.archive();
    }
    var failure = assertThrows(RequestException.class, () -> RestorePlanner.of(bare).latest());
    String message = failure.error().getMessage();
    assertTrue(message.contains("cannot be restored without one"), message);
  }

  @Test
  void restoresEveryIndexAndTimeAcrossTermsAndBackups() throws Exception {
    List<Mark> marks = new ArrayList<>(List.of(cluster.put("a"), cluster.put("b")));
    cluster.archive();
    marks.add(cluster.put("c"));
    BackupManifest second = cluster.backup();
    cluster.startTerm(2);
    marks.add(cluster.put("d"));
    // These entries are decoded in several chunks.
    for (int i = 0; i < 3; i++) {
      marks.add(cluster.write(TestOperations.put(Bytes.utf8("e"), Bytes.wrap(new byte[300_000]))));
    }
    cluster.archive();

    for (Mark mark : marks) {
      RestorePlan plan = planner().atIndex(mark.index());
      assertRestores(mark, plan);
      assertEquals(mark.index() < second.index() ? base : second, plan.backup());
      assertEquals(mark.position(), planner().atTime(mark.time()).target());
      assertEquals(
          mark.position(), RestorePlanner.atPosition(store, base, mark.position()).target());
      assertTrue(plan.entries() == 0 || plan.time().isBefore(mark.time()));
    }
    assertEquals(marks.getLast().position(), planner().latest().target());
    assertEquals(List.of(CURRENT + " 1-9"), ranges());
  }

  @Test
  void stopsAtTheFirstLaterEntryIfTheClockWentBack() throws Exception {
    Mark before = cluster.put("a");
    cluster.put("b");
    cluster.archive();
    RestorePlan plan = planner().atTime(before.time());
    assertTrue(planner().lastSkippedBefore(plan, before.time()).isEmpty());
    Mark backdated = cluster.write(beforeBase, List.of(ProposedCommand.of(new Command.Noop())));
    cluster.archive();
    assertEquals(before.position(), planner().atTime(before.time()).target());
    assertEquals(
        backdated.position(), planner().lastSkippedBefore(plan, before.time()).orElseThrow());
  }

  @Test
  void restoresATimeAfterTheLastChangeOnlyIfAnIdleSegmentCoversIt() throws Exception {
    Mark last = cluster.put("a");
    cluster.archive();
    Instant idle = tick();
    assertFails(ErrorCode.NOT_FOUND, () -> planner().atTime(idle), "ranges are: index 1 (");
    cluster.archive();
    assertEquals(last.position(), planner().atTime(idle).target());
  }

  @Test
  void refusesTargetsBeforeAQuietBackupInAGapAndAfterTheEnd() throws Exception {
    cluster.put("a");
    cluster.archive();
    Mark lost = cluster.put("b");
    cluster.put("c");
    cluster.skip();
    cluster.backup();
    Mark last = cluster.put("d");
    cluster.archive();

    assertEquals(List.of(CURRENT + " 1-2", GAP + " 3-3", CURRENT + " 4-5"), ranges());
    for (Executable outside :
        List.<Executable>of(
            () -> planner().atTime(beforeBase),
            () -> planner().atTime(lost.time()),
            () -> planner().atIndex(0),
            () -> planner().atIndex(lost.index()),
            () -> planner().atIndex(last.index() + 1))) {
      assertFails(ErrorCode.NOT_FOUND, outside, "to index 2 (", "; index 4 (");
    }
    for (RestorableRange range : planner().ranges()) {
      if (range.kind() == CURRENT) {
        assertEquals(range.fromIndex(), indexAt(range.fromMs()));
        assertEquals(range.toIndex(), indexAt(range.toMs()));
      }
    }
  }

  @Test
  void aDefaultRestoreDoesNotStopShortOfAMissingSegment() throws Exception {
    Mark reachable = cluster.put("a");
    cluster.archive();
    cluster.put("b");
    Files.delete(file(cluster.archive()));
    Mark orphaned = cluster.put("c");
    SegmentInfo next = cluster.archive();

    assertFails(ErrorCode.DATA_CORRUPT, () -> planner().latest(), next.name(), "--index 2");
    assertEquals(List.of(CURRENT + " 1-2", GAP + " 3-4"), ranges());

    cluster.restoreInPlace(planner().atIndex(reachable.index()), 2);
    cluster.put("d");
    cluster.archive();
    assertFails(ErrorCode.NOT_FOUND, () -> planner().atTime(orphaned.time()));
  }

  @Test
  void aDamagedSegmentIsNamedAndLeavesTheDataDirectoryEmpty() throws Exception {
    Mark intact = cluster.put("a");
    cluster.archive();
    Mark inside = cluster.put("b");
    cluster.put("c");
    SegmentInfo damaged = cluster.archive();
    byte[] content = Files.readAllBytes(file(damaged));
    content[content.length - 1] ^= 1;
    Files.write(file(damaged), content);

    var job = new RestoreJob(store, planner().latest());
    for (Executable action :
        List.<Executable>of(() -> job.into(node()), () -> planner().atTime(inside.time()))) {
      assertFails(ErrorCode.DATA_CORRUPT, action, damaged.name(), "before it is index 2");
    }
    try (var files = Files.list(temp.resolve("data"))) {
      assertEquals(List.of(), files.toList());
    }
    assertRestores(intact, planner().atIndex(intact.index()));

    cluster.backup();
    RestorePlan latest = planner().latest();
    new RestoreJob(store, latest).verify();
    assertFails(
        ErrorCode.DATA_CORRUPT, () -> planner().verifySegmentsOutside(latest), damaged.name());
  }

  @Test
  void comparesTheDigestAtTheEndOfEachSegment() throws Exception {
    cluster.put("a");
    SegmentInfo wrong = cluster.archive(batch -> batch.setDigest("0".repeat(32)));
    cluster.put("b");
    cluster.archive();
    var job = new RestoreJob(store, planner().latest());
    assertFails(ErrorCode.DATA_CORRUPT, job::verify, wrong.name(), "digest", "it is index 1");
  }

  @Test
  void refusesANewerEntryButRestoresTheEntriesBeforeIt() throws Exception {
    Mark before = cluster.put("a");
    cluster.put("b");
    var newer = LogEntry.newBuilder().setVersion(Entry.VERSION + 1).build().toByteString();
    cluster.archive(batch -> batch.getEntriesBuilder(1).setData(newer));
    var job = new RestoreJob(store, planner().latest());
    assertFails(ErrorCode.REFUSED, job::verify, "newer version", "before it is index 2");
    assertRestores(before, planner().atIndex(before.index()));
  }

  @Test
  void explainsAWrongKeyAndALackOfSpace() throws Exception {
    Mark mark = cluster.put("a");
    cluster.archive();
    var wrong = RestorePlanner.of(open("b"));
    assertFails(ErrorCode.REFUSED, wrong::latest, "another key");
    assertFails(ErrorCode.REFUSED, () -> wrong.atTime(mark.time()), "another key");
    assertFails(ErrorCode.REFUSED, () -> wrong.atIndex(mark.index()), "another key");

    Path copy = temp.resolve("full").resolve("copy");
    new RestoreJob(store, base).copyTo(copy, 0);
    RestorePlan plan = planner().latest();
    var full =
        assertThrows(
            IOException.class,
            () -> ArchiveReplay.advance(store, plan, copy, 1L << 60, ArchiveReplay.Applier.PLAIN));
    assertTrue(full.toString().contains("not enough disk space"), full::toString);
    try (var files = Files.list(temp.resolve("full"))) {
      assertEquals(List.of(), files.toList());
    }
  }

  @Test
  void anInPlaceRestoreBranchesTheArchiveAndCanBeUndone() throws Exception {
    Mark fork = cluster.put("a");
    Mark discarded = cluster.put("b");
    cluster.archive();
    BackupManifest abandoned = cluster.backup();
    Mark end = cluster.put("c");
    cluster.archive();
    Instant unarchived = tick();

    RestorePlan mistake = planner().atIndex(fork.index());
    cluster.restoreInPlace(mistake, 2);
    new RestoreJob(store, mistake).recordInPlace(2);
    assertEquals(fork.position(), planner().latest().target());
    assertEquals(List.of(abandoned.id()), new BackupFinder(store).abandonedSince(base));

    Mark branched = cluster.put("d");
    cluster.archive();
    assertEquals(List.of(CURRENT + " 1-4", ABANDONED + " 3-4"), ranges());
    assertRestores(branched, planner().latest());
    assertEquals(branched.position(), planner().atIndex(end.index()).target());
    assertEquals(end.position(), RestorePlanner.from(store, abandoned).atIndex(4).target());
    for (Mark mark : List.of(fork, discarded, end, branched)) {
      assertEquals(mark.position(), planner().atTime(mark.time()).target());
    }
    assertFails(ErrorCode.NOT_FOUND, () -> planner().atTime(unarchived), ", abandoned");

    store.prune(1, false);
    RestorePlan undo = planner().atTime(end.time());
    cluster.restoreInPlace(undo, 3);
    new RestoreJob(store, undo).recordInPlace(3);
    assertRestores(end, planner().latest());
    assertFalse(store.list().stream().anyMatch(BackupStore.Listed::abandoned));
    Mark resumed = cluster.put("e");
    cluster.archive();
    assertRestores(resumed, planner().latest());
    assertRestores(branched, planner().atTime(branched.time()));
    assertEquals(discarded.position(), planner().atIndex(discarded.index()).target());
  }

  @Test
  void followsARestoreThatWasNotRecorded() throws Exception {
    Mark fork = cluster.put("a");
    cluster.put("b");
    cluster.archive();
    cluster.backup();
    cluster.restoreInPlace(planner().atIndex(fork.index()), 2);
    Mark branched = cluster.put("c");
    cluster.archive();
    assertRestores(branched, planner().latest());
    assertEquals(branched.position().term(), planner().atIndex(3).target().term());
  }

  @Test
  void aNewClusterContinuesTheTimelineFromTheRestoredPosition() throws Exception {
    Mark target = cluster.put("a");
    Mark later = cluster.put("b");
    cluster.archive();
    assertFalse(new RestoreJob(store, planner().latest()).recordNewCluster("test"));

    var job = new RestoreJob(store, planner().atIndex(target.index()));
    String groupId = job.into(node());
    assertTrue(job.recordNewCluster(groupId));
    assertEquals(target.digest(), job.contents().orElseThrow().digest());
    assertEquals(target.position(), planner().latest().target());
    assertTrue(planner().hasEntriesAfter(planner().latest()));

    try (var restored = new SourceNode(temp.resolve("data/groups/" + groupId), groupId, 2)) {
      restored.put("c", "in the new cluster");
      BackupManifest first = new BackupJob(store, restored).run(restored.asSource()).backup();
      assertEquals(first, planner().latest().backup());
    }
    assertEquals(List.of(CURRENT + " 1-2", ABANDONED + " 3-3"), ranges());
    assertEquals(target.position(), planner().atIndex(target.index()).target());
    assertRestores(later, planner().atTime(later.time()));
  }

  private BackupStore open(String digit) throws IOException {
    Path key = Files.writeString(temp.resolve("key"), digit.repeat(64));
    return BackupStore.open(temp.resolve("repository").toString(), key, ProgressListener.NONE);
  }

  private RestorePlanner planner() throws IOException {
    return RestorePlanner.of(store);
  }

  private long indexAt(long timeMs) throws IOException {
    return planner().atTime(Instant.ofEpochMilli(timeMs)).target().index();
  }

  private List<String> ranges() throws IOException {
    return planner().ranges().stream()
        .map(range -> range.kind() + " " + range.fromIndex() + "-" + range.toIndex())
        .toList();
  }

  private Path file(SegmentInfo segment) {
    return temp.resolve("repository").resolve(segment.name());
  }

  private List<NodeConfig> node() {
    var settings = Map.of("node.name", "n1", "node.data_dir", temp.resolve("data").toString());
    return List.of(NodeConfig.load(null, Map.of(), settings));
  }

  private void assertRestores(Mark expected, RestorePlan plan) throws IOException {
    var job = new RestoreJob(store, plan);
    job.copyTo(temp.resolve("copy"), 0);
    assertEquals(expected.position(), Checkpoint.read(temp.resolve("copy")).applied());
    assertEquals(expected.digest(), job.contents().orElseThrow().digest());
  }

  private static void assertFails(ErrorCode code, Executable action, String... parts) {
    var error = assertThrows(RequestException.class, action).error();
    assertEquals(code, error.getCode(), error::getMessage);
    for (String part : parts) {
      assertTrue(error.getMessage().contains(part), error::getMessage);
    }
  }
}
