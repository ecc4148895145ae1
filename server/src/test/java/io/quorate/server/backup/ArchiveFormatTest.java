package io.quorate.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores an archive in format 1, with entries of version 8, that a real node wrote. It has puts,
 * a range delete, sessions and a document with a vector. Never regenerate the fixture; add another
 * one for a new format or entry version.
 */
class ArchiveFormatTest {
  @Test
  void restoresFormat1(@TempDir Path repository) throws Exception {
    try (var zip = new ZipInputStream(getClass().getResourceAsStream("archive-format-1.zip"))) {
      for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = repository.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
    BackupStore store = BackupStore.open(repository.toString(), null, ProgressListener.NONE);
    RestorePlanner planner = RestorePlanner.of(store);
    assertEquals(16, planner.atTime(Instant.parse("2026-12-27T00:49:27.145Z")).target().index());

    var job = new RestoreJob(store, planner.latest());
    job.verify();
    assertEquals(
        new RestoreJob.Contents(1, 1, "ba17c251db380e3709f8dc632e816ba9"),
        job.contents().orElseThrow());
  }
}
