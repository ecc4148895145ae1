package io.quorate.server.raft.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.server.raft.ratis.log.LogSegmentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Of a node whose disk is full, as Ratis names the files. */
class DroppedLogTest {
  @TempDir Path folder;

  @Test
  void onlyFilesGoThatTheStateHasWhole() throws IOException {
    for (var name :
        List.of("raft-meta", "log_0-9", "log_10-19", "log_20-29", "log_inprogress_30")) {
      Files.createFile(folder.resolve(name));
    }
    LogSegmentFile.delete(folder, -1);
    assertEquals(5, names().size());
    LogSegmentFile.delete(folder, 25);
    assertEquals(List.of("log_20-29", "log_inprogress_30", "raft-meta"), names());
    LogSegmentFile.delete(folder, 40);
    assertEquals(List.of("log_inprogress_30", "raft-meta"), names());
  }

  private List<String> names() throws IOException {
    try (var files = Files.list(folder)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }
}
