package io.quorate.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.server.api.RequestException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests backup repositories written by an older release, which kept no catalog of backups. The
 * fixture "plain" has backups at log indexes 1 and 2. The fixture "encrypted" has one backup, whose
 * key is the letter "a" repeated 64 times.
 */
class BackupUpgradeTest {
  @TempDir Path temp;

  @BeforeEach
  void unpack() throws IOException {
    try (var zip = new ZipInputStream(getClass().getResourceAsStream("before-catalog.zip"))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = temp.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
  }

  @Test
  void oldBackupsRestoreFollowTimelinesAndAreLeftAloneByTheSchedule() throws Exception {
    BackupStore backups = open("plain", null);
    BackupManifest second = backups.newest();
    assertEquals(2, second.index());
    backups.verify(second);

    BackupManifest first = backups.newest("--index 1", entry -> entry.index() == 1);
    try (var node = SourceNode.inEpoch(2, temp.resolve("node"), backups, first)) {
      new RestoreJob(backups, first).recordInPlace(2);
      assertEquals(first, backups.newest());
      assertEquals(List.of(second.id()), backups.abandonedSince(first));
      node.put("key", "after the upgrade");
      var run = new BackupJob(backups, node, BackupJob.Options.scheduled(0));
      BackupManifest created = run.run(node.asSource()).backup();

      assertEquals(List.of(), backups.pruneScheduled(1, created).backups());
      assertEquals(List.of(first.id(), second.id()), backups.prune(1, false).backups());
      assertEquals(created, backups.newest());
    }
  }

  @Test
  void detectsAKeyMismatchInAnOldRepository() throws Exception {
    BackupStore encrypted = open("encrypted", "a");
    encrypted.verify(encrypted.newest());
    try (var node = SourceNode.inEpoch(2, temp.resolve("node"), encrypted, encrypted.newest())) {
      node.put("key", "after the upgrade");
      for (BackupStore wrong :
          List.of(open("encrypted", null), open("encrypted", "b"), open("plain", "a"))) {
        assertThrows(RequestException.class, () -> new BackupJob(wrong, node).run(node.asSource()));
      }
      BackupStore changed = open("encrypted", "b");
      var run = new BackupJob(changed, node, new BackupJob.Options(false, true, 0));
      BackupManifest created = run.run(node.asSource()).backup();

      assertEquals(created, changed.newest());
      assertEquals(0, changed.prune(1, false).files());
      assertEquals(1, changed.prune(1, true).backups().size());
      changed.verify(created);
    }
  }

  private BackupStore open(String name, @Nullable String digit) throws IOException {
    Path key = digit == null ? null : Files.writeString(temp.resolve("key"), digit.repeat(64));
    return BackupStore.open(temp.resolve(name).toString(), key, ProgressListener.NONE);
  }
}
