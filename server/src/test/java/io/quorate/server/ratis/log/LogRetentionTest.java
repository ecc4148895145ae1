package io.quorate.server.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRetentionTest {
  private static final Instant NOW = Instant.parse("2026-01-02T00:00:00Z");

  /**
   * A log with three closed segments of 100 entries and 1000 bytes each, which are 3, 2 and 1 hours
   * old, and an open segment with entries 300 to 349.
   */
  private static final List<LogSegmentFile> LOG =
      List.of(closed(0, 99, 3), closed(100, 199, 2), closed(200, 299, 1), open(300, 1000, NOW));

  private static LogSegmentFile closed(long start, long end, int hours) {
    return new LogSegmentFile(
        Path.of("log_" + start + "-" + end),
        start,
        OptionalLong.of(end),
        1000,
        NOW.minus(Duration.ofHours(hours)));
  }

  private static LogSegmentFile open(long start, long bytes, Instant modified) {
    return new LogSegmentFile(
        Path.of("log_inprogress_" + start), start, OptionalLong.empty(), bytes, modified);
  }

  @ParameterizedTest(name = "{5}: durable {0}, min match index {1}, keep {2} bytes, {3} min -> {4}")
  @CsvSource({
    "349,  -1, 10000, 600,  -1, a small and recent log is retained",
    "349,  -1,  3999, 600,  99, too big by a byte",
    "349,  -1,  4000, 600,  -1, exactly at the size limit",
    "349,  -1,  1000, 600, 299, too big by three segments",
    "349,  -1,     0, 600, 299, the open segment is always retained",
    "349,  -1, 10000, 150,  99, too old",
    "349,  -1, 10000,  30, 299, all too old",
    "300,  -1,     0,   0, 299, durable beyond the end of a segment",
    "299,  -1,     0,   0, 199, a snapshot would lack the first remaining entry",
    " 50,  -1,     0,   0,  -1, no segment is entirely durable",
    " -1,  -1,     0,   0,  -1, nothing is durable",
    "349, 349, 10000, 600, 199, fully replicated: 2000 bytes are retained",
    "349, 200, 10000, 600, 199, every member has the purged entries",
    "349, 199, 10000, 600,  99, the last fully replicated entry is retained",
    "349, 199,  1500, 600, 299, the size limit overrides a lagging member",
    "349, 198, 10000, 600,  99, a member lacks the end of a segment",
    "349, 198,  2500, 600, 199, a member lags by more than the size limit",
    "100, 349, 10000, 600,  99, fully replicated but not durable on this node",
  })
  void computesThePurgeIndex(
      long durable,
      long minMatchIndex,
      long bytes,
      long minutes,
      long expected,
      String description) {
    LogRetention retention = new LogRetention(bytes, 2000, Duration.ofMinutes(minutes));
    assertEquals(
        expected,
        retention.purgeUpTo(LOG, durable, minMatchIndex, -1, Long.MAX_VALUE, NOW),
        description);
  }

  @Test
  void onlyTheSizeLimitOverridesAHold() {
    assertEquals(
        99, new LogRetention(10_000, 0, Duration.ZERO).purgeUpTo(LOG, 349, 349, 349, 198, NOW));
    assertEquals(
        199, new LogRetention(10_000, 0, Duration.ZERO).purgeUpTo(LOG, 349, 349, 349, 199, NOW));
    assertEquals(
        199, new LogRetention(2_500, 0, Duration.ZERO).purgeUpTo(LOG, 349, 349, 349, 50, NOW));
  }

  @Test
  void purgesWholeSegmentsBeyondTheOperationLimit() {
    LogRetention generous = new LogRetention(10_000, 10_000, Duration.ofDays(1));
    assertEquals(LogRetention.NOTHING, generous.purgeUpTo(LOG, 349, -1, 98, Long.MAX_VALUE, NOW));
    assertEquals(99, generous.purgeUpTo(LOG, 349, -1, 198, Long.MAX_VALUE, NOW));
    assertEquals(
        199, generous.purgeUpTo(LOG, 250, -1, 349, Long.MAX_VALUE, NOW), "durable only up to 250");
  }

  @Test
  void retainsAtLeastTheConfiguredNumberOfOperations() {
    AtomicLong index = new AtomicLong();
    LogRetentionByCount retention =
        new LogRetentionByCount(1000, index::get, () -> 10 * index.get());
    long known = 0;
    for (; index.get() < 1000; index.addAndGet(7)) {
      long upTo = retention.purgeableUpTo();
      assertTrue(
          upTo <= Math.max(-1, index.get() - 100),
          "only " + (index.get() - upTo) + " entries are kept");
      known = Math.max(known, upTo);
    }
    assertTrue(known > 800, "up to " + known);
  }

  @Test
  void anEmptyLogHasNothingToPurge() {
    assertEquals(
        LogRetention.NOTHING,
        new LogRetention(0, 0, Duration.ZERO)
            .purgeUpTo(List.of(), 10, 10, 10, Long.MAX_VALUE, NOW));
  }

  @Test
  void scanSortsSegmentsAndIgnoresOtherFiles(@TempDir Path current) throws IOException {
    for (String name :
        List.of(
            "log_inprogress_12", "log_0-9", "log_10-11", "raft-meta", "log_x", "log_1-2.corrupt")) {
      Files.writeString(current.resolve(name), name);
    }
    List<LogSegmentFile> segments = LogSegmentFile.scan(current);
    assertEquals(List.of(0L, 10L, 12L), segments.stream().map(LogSegmentFile::start).toList());
    assertEquals(OptionalLong.of(9), segments.getFirst().end());
    assertEquals(OptionalLong.empty(), segments.getLast().end());
    assertEquals("log_0-9".length(), segments.getFirst().sizeBytes());
  }
}
