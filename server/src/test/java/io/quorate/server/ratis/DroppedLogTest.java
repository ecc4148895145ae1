package io.quorate.server.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.ratis.log.LogSegmentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which log segments a node with a full disk deletes, using Ratis' file names. */
class DroppedLogTest {
  @TempDir Path directory;

  @Test
  void deletesOnlyClosedSegmentsFullyCoveredByTheState() throws IOException {
    for (var name :
        List.of("raft-meta", "log_0-9", "log_10-19", "log_20-29", "log_inprogress_30")) {
      Files.createFile(directory.resolve(name));
    }
    LogSegmentFile.delete(directory, -1);
    assertEquals(5, names().size());
    LogSegmentFile.delete(directory, 25);
    assertEquals(List.of("log_20-29", "log_inprogress_30", "raft-meta"), names());
    LogSegmentFile.delete(directory, 40);
    assertEquals(List.of("log_inprogress_30", "raft-meta"), names());
  }

  private List<String> names() throws IOException {
    try (var files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }
}
