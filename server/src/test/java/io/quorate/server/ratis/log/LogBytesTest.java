package io.quorate.server.ratis.log;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.server.raftlog.segmented.LogBytes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class LogBytesTest {
  private static final int ENTRIES = 20;
  private static final int BYTES = 10_000;

  @Test
  void countsBytesInAllLaterSegmentsIncludingTheOpenOne(@TempDir Path directory) throws Exception {
    try (RatisLog log = new RatisLog(directory, 64 << 10)) {
      long first = log.append(BYTES);
      long last = first;
      for (int i = 0; i < ENTRIES; i++) {
        last = log.append(BYTES);
      }
      long after =
          assertTimeoutPreemptively(
              Duration.ofSeconds(30), () -> LogBytes.after(log.log(), first).orElseThrow());
      assertTrue(after >= ENTRIES * BYTES && after < (ENTRIES + 1) * BYTES, "found " + after);
      assertTrue(
          LogBytes.after(log.log(), last).orElseThrow() < BYTES,
          "only Ratis' small metadata entries may follow");
    }
  }
}
