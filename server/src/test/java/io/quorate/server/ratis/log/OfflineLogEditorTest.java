package io.quorate.server.ratis.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.command.TermIndex;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests the truncation of logs that Ratis wrote. */
@Tag("integration")
class OfflineLogEditorTest {
  @TempDir static Path ratis;
  private static Path written;

  @TempDir Path temp;
  private Path log;
  private TermIndex last;

  @BeforeAll
  static void ratisWritesALogOfSeveralSegments() throws Exception {
    try (RatisLog ratisLog = new RatisLog(ratis.resolve("storage"), 20_000)) {
      for (int i = 0; i < 20; i++) {
        ratisLog.append(3_000);
      }
      written = ratisLog.copy(ratis.resolve("written"));
    }
  }

  @BeforeEach
  void copy() throws IOException {
    log = Files.createDirectories(temp.resolve("current"));
    try (Stream<Path> files = Files.list(written)) {
      for (Path file : files.toList()) {
        Files.copy(file, log.resolve(file.getFileName()));
      }
    }
    last = LogVerifier.verify(log).last();
    assertEquals(last, OfflineLogEditor.end(log));
  }

  @Test
  void theLogStaysValidAfterTruncationAtAnyIndex() throws IOException {
    for (long index = last.index(); index >= 0; index--) {
      OfflineLogEditor.truncateAfter(log, new TermIndex(last.term(), index));
      LogSummary remaining = LogVerifier.verify(log);
      assertEquals(index, remaining.last().index());
      assertEquals(Optional.empty(), remaining.tornRecord());
      assertEquals(index, OfflineLogEditor.end(log).index());
    }
  }

  @Test
  void matchesOnlyAStateThatItContainsOrContinues() throws IOException {
    LogSegmentFile.delete(log, LogSegmentFile.scan(log).getFirst().end().orElseThrow());
    for (long index = LogVerifier.verify(log).first() - 1; index <= last.index(); index++) {
      assertTrue(OfflineLogEditor.matches(log, new TermIndex(last.term(), index)));
      assertFalse(OfflineLogEditor.matches(log, new TermIndex(last.term() + 1, index)));
    }
    assertFalse(OfflineLogEditor.matches(log, new TermIndex(last.term(), last.index() + 1)));
  }

  @Test
  void anInterruptedDiscardIsCompletedAndKeepsTheVoteAndItsFloor() throws IOException {
    var floor = new VoteRestriction(1, last, "damaged");
    floor.raise(log);
    RaftMeta vote = RaftMeta.read(log);
    Path segment = LogSegmentFile.scan(log).get(1).file();
    Files.delete(segment);
    Path obstacle = Files.createDirectories(segment.resolve("obstacle"));
    assertThrows(IOException.class, () -> OfflineLogEditor.discard(log));
    Files.delete(obstacle);

    OfflineLogEditor.repairTail(log);

    assertEquals(List.of(), LogSegmentFile.scan(log));
    assertEquals(vote, RaftMeta.read(log));
    assertEquals(Optional.of(floor), VoteRestriction.read(log));
  }

  @Test
  void readsAnEmptySegmentWithoutDeletingIt() throws IOException {
    Path empty = Files.createFile(log.resolve("log_inprogress_" + (last.index() + 1)));
    assertEquals(Optional.empty(), OfflineLogEditor.lastConfigurationAfter(log, last.index()));
    assertTrue(Files.exists(empty));
  }

  @Test
  void leavesItToTheCallerToReportAnUnreadableSegment() throws IOException {
    Path segment = LogSegmentFile.scan(log).getLast().file();
    Files.delete(segment);
    // Like a file that is deleted concurrently, a directory is listed but cannot be read.
    Files.createDirectories(segment.resolve("content"));
    var logged = new ListAppender<ILoggingEvent>();
    var logger = (Logger) LoggerFactory.getLogger("org.apache.ratis.server.raftlog");
    logged.start();
    logger.addAppender(logged);
    try {
      assertThrows(IOException.class, () -> OfflineLogEditor.lastConfigurationAfter(log, -1));
    } finally {
      logger.detachAppender(logged);
    }
    assertEquals(List.of(), logged.list);
  }

  @Test
  void removesEntriesOfALaterTerm() throws IOException {
    OfflineLogEditor.truncateAfter(log, new TermIndex(last.term() - 1, last.index()));
    assertTrue(OfflineLogEditor.end(log).term() < last.term());
  }
}
