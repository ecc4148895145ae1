package io.quorate.server.ratis.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.TermIndex;
import io.quorate.server.raft.GroupSpec;
import io.quorate.store.DurableFiles;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests verification and recovery of logs that Ratis wrote and that were then damaged as a crash or
 * a faulty disk would damage them.
 */
@Tag("integration")
class LogVerifierTest {
  private static final int SEGMENT_BYTES = 20_000;
  private static final int PAYLOAD_BYTES = 3_000;

  @TempDir static Path ratis;
  private static Path written;
  private static long appended;

  @TempDir Path temp;
  private Path log;

  @BeforeAll
  static void ratisWritesALogOfSeveralSegments() throws Exception {
    try (RatisLog ratisLog = new RatisLog(ratis.resolve("storage"), SEGMENT_BYTES)) {
      for (int i = 0; i < 20; i++) {
        appended = ratisLog.append(PAYLOAD_BYTES);
      }
      written = ratisLog.copy(ratis.resolve("written"));
    }
  }

  @BeforeEach
  void copy() throws IOException {
    log = temp.resolve("current");
    Files.createDirectories(log);
    try (Stream<Path> files = Files.list(written)) {
      for (Path file : files.toList()) {
        Files.copy(file, log.resolve(file.getFileName()));
      }
    }
    assertTrue(closed().size() >= 2, "segments: " + LogSegmentFile.scan(log));
  }

  @Test
  void acceptsALogThatRatisWroteWithAZeroPaddedOpenSegment() throws IOException {
    byte[] content = Files.readAllBytes(open().file());
    assertEquals(0, content[content.length - 1]);

    LogSummary summary = LogVerifier.verify(log);

    assertEquals(0, summary.first());
    assertTrue(summary.last().index() >= appended, summary.toString());
    assertTrue(summary.last().term() >= 1);
    assertEquals(summary.last().term(), summary.term());
    assertEquals(Optional.empty(), summary.tornRecord());
    assertTrue(summary.canReplayFrom(-1));
  }

  @Test
  void treatsAMissingDirectoryAsAnEmptyLog() throws IOException {
    LogSummary summary = LogVerifier.verify(temp.resolve("absent"));
    assertTrue(summary.isEmpty());
    assertTrue(summary.canReplayFrom(17));
  }

  @Test
  void acceptsAPurgedLogButReportsAGapForAnOlderState() throws IOException {
    LogSegmentFile first = closed().getFirst();
    Files.delete(first.file());
    long start = first.end().getAsLong() + 1;

    LogSummary summary = LogVerifier.verify(log);

    assertEquals(start, summary.first());
    assertTrue(summary.canReplayFrom(start - 1));
    assertFalse(summary.canReplayFrom(start - 2));
  }

  @Test
  void aMissingSegmentInTheMiddleIsDamage() throws IOException {
    LogSegmentFile second = closed().get(1);
    Files.delete(second.file());
    assertDamagedAt(LogSegmentFile.scan(log).get(1).file(), 0);
  }

  @Test
  void aFlippedBitInAClosedSegmentIsDamageAtThatRecord() throws IOException {
    Path file = closed().getFirst().file();
    long second = recordOffset(file, 1);
    flip(file, second + 20);
    assertDamagedAt(file, second);
  }

  @Test
  void aTruncatedClosedSegmentIsDamage() throws IOException {
    Path file = closed().getFirst().file();
    long second = recordOffset(file, 1);
    truncate(file, second + 10);
    assertDamagedAt(file, second);
    truncate(file, second);
    assertDamagedAt(file, second);
    truncate(file, 0);
    assertDamagedAt(file, 0);
  }

  @Test
  void aFlippedBitBeforeIntactRecordsOfTheOpenSegmentIsDamage() throws IOException {
    Path file = open().file();
    long offset = recordOffset(file, 0);
    flip(file, offset + 20);
    assertDamagedAt(file, offset);
  }

  @Test
  void aFlippedLengthThatReachesBeyondTheFileDoesNotHideTheRecordsBehindIt() throws IOException {
    Path file = open().file();
    long offset = recordOffset(file, 0);
    overwrite(file, offset, new byte[] {(byte) 0xff, (byte) 0xff, (byte) 0xff, 0x07});
    assertDamagedAt(file, offset);
  }

  @Test
  void aFlippedBitInTheVeryLastRecordIsDamage() throws IOException {
    Path file = open().file();
    long offset = recordOffset(file, records(file) - 1);
    flip(file, offset + 5);
    assertDamagedAt(file, offset);
  }

  @Test
  void aZeroedRecordBeforeIntactOnesIsDamage() throws IOException {
    Path file = open().file();
    long offset = recordOffset(file, 0);
    overwrite(file, offset, new byte[600]);
    assertDamagedAt(file, offset);
  }

  @Test
  void aDamagedHeaderIsDamage() throws IOException {
    Path file = open().file();
    flip(file, 3);
    assertDamagedAt(file, 3);
  }

  @Test
  void aRecordCutOffByTheEndOfTheFileIsARemovableTornWrite() throws IOException {
    Path file = open().file();
    int last = largeRecord(file);
    long offset = recordOffset(file, last);
    truncate(file, offset + 100);
    assertTornAndTruncate(file, offset);
  }

  @Test
  void aRecordWithUnwrittenSectorsIsARemovableTornWrite() throws IOException {
    Path file = open().file();
    int last = largeRecord(file);
    long offset = recordOffset(file, last);
    long rest = Files.size(file) - (offset + 600);
    overwrite(file, offset + 600, new byte[(int) rest]);
    assertTornAndTruncate(file, offset);
  }

  @Test
  void aHalfWrittenHeaderIsAnEmptySegment() throws IOException {
    Path file = open().file();
    long before = open().start() - 1;
    truncate(file, 5);
    assertEquals(before, LogVerifier.verify(log).last().index());
  }

  @Test
  void aMissingOrUnreadableRaftMetaIsDamage() throws IOException {
    Path meta = log.resolve("raft-meta");
    String content = Files.readString(meta);
    Files.writeString(meta, "");
    assertDamagedAt(meta, 0);
    Files.writeString(meta, content.replace("term=", "tern="));
    assertDamagedAt(meta, 0);
    Files.writeString(meta, content.replaceAll("term=\\d+", "term=x"));
    assertDamagedAt(meta, 0);
    Files.delete(meta);
    assertDamagedAt(meta, 0);
  }

  @Test
  void recoveryRaisesATermThatAPowerFailureRolledBack() throws IOException {
    Path meta = log.resolve("raft-meta");
    Files.writeString(meta, Files.readString(meta).replaceAll("term=\\d+", "term=0"));

    LogSummary summary = recover(-1);

    assertEquals(new RaftMeta(summary.last().term(), "unknown"), RaftMeta.read(log));
  }

  @Test
  void recoveryClosesSegmentsWhoseRenameAndTruncationWereLost() throws Exception {
    TermIndex end = LogVerifier.verify(log).last();
    List<LogSegmentFile> closed = closed();
    for (LogSegmentFile segment : closed) {
      truncate(segment.file(), segment.sizeBytes() + 4096);
    }
    closed.get(0).reopen();
    closed.get(1).reopen();

    assertEquals(end, recover(-1).last());

    assertEquals(closed.size(), closed().size());
    assertEquals(Optional.empty(), VoteRestriction.read(log));
    assertRatisAppendsAfter(end);
  }

  @Test
  void recoveryFinishesAnInterruptedTruncation() throws Exception {
    // Simulate an interrupted truncation. Ratis deletes the closed segments first, then the open
    // segment, and finally renames the segment that it shortened.
    LogSegmentFile first = closed().getFirst();
    TruncationMarker.begin(log, 2);
    for (LogSegmentFile later : closed().subList(1, closed().size())) {
      Files.delete(later.file());
    }
    truncate(first.file(), recordOffset(first.file(), 3));

    TermIndex end = recover(-1).last();

    assertEquals(2, end.index());
    assertEquals(Optional.empty(), VoteRestriction.read(log));
    assertRatisAppendsAfter(end);
  }

  @Test
  void recoveryKeepsTheFileWithAHoleAndStoresAFloor() throws Exception {
    TermIndex end = LogVerifier.verify(log).last();
    LogSegmentFile open = open();
    overwrite(open.file(), recordOffset(open.file(), 0), new byte[600]);
    byte[] damaged = Files.readAllBytes(open.file());

    TermIndex remainingEnd = recover(-1).last();

    assertEquals(open.start() - 1, remainingEnd.index());
    assertEquals(end, VoteRestriction.read(log).orElseThrow().position());
    Path kept = temp.resolve("damaged-log").resolve(open.file().getFileName());
    assertArrayEquals(damaged, Files.readAllBytes(kept));
    assertEquals(remainingEnd, recover(-1).last());
    assertEquals(
        end, VoteRestriction.read(log).orElseThrow().position(), "the floor survives a restart");
    recover(end.index());
    assertEquals(
        Optional.empty(), VoteRestriction.read(log), "the applied index has reached the floor");
  }

  @Test
  void aDamagedLastRecordLeavesAFloorThatOnlyALaterTermReaches() throws IOException {
    long term = LogVerifier.verify(log).term();
    Path file = open().file();
    flip(file, recordOffset(file, records(file) - 1) + 5);

    recover(-1);
    recover(-1);

    assertEquals(
        new TermIndex(term, VoteRestriction.UNKNOWN_INDEX),
        VoteRestriction.read(log).orElseThrow().position());
    assertEquals(term + 1, RaftMeta.read(log).term());
  }

  @Test
  void damageToAppliedEntriesLosesNothing() throws IOException {
    TermIndex end = LogVerifier.verify(log).last();
    LogSegmentFile first = closed().getFirst();
    flip(first.file(), 100);
    Files.delete(closed().get(2).file());

    LogSummary summary = recover(end.index());

    assertEquals(end, summary.last());
    assertEquals(Optional.empty(), VoteRestriction.read(log));
  }

  /**
   * After any damage, recovery must either keep the whole log or record a position at or beyond the
   * log's original end. The node's voting is restricted until its log reaches that position again.
   */
  @Test
  void recoveryNeverUnderstatesHowFarTheLogReached() throws IOException {
    long seed = TestSeed.value();
    var random = new Random(seed);
    TermIndex end = LogVerifier.verify(log).last();
    for (int round = 0; round < 20; round++) {
      DurableFiles.deleteTree(log);
      copy();
      List<LogSegmentFile> segments = LogSegmentFile.scan(log);
      LogSegmentFile victim = segments.get(random.nextInt(segments.size()));
      // Do not damage the last record, because zeros there are always treated as a torn write.
      int offset =
          random.nextInt((int) recordOffset(victim.file(), records(victim.file()) - 2) + 1);
      switch (random.nextInt(victim.isOpen() || victim.start() == 0 ? 2 : 3)) {
        case 0 -> flip(victim.file(), offset);
        case 1 -> overwrite(victim.file(), offset, new byte[16]);
        default -> Files.delete(victim.file());
      }

      TermIndex remainingEnd = recover(-1).last();

      TermIndex reached =
          VoteRestriction.read(log).map(VoteRestriction::position).orElse(remainingEnd);
      assertTrue(reached.compareTo(end) >= 0, "round " + round + " of -Dquorate.seed=" + seed);
    }
  }

  private LogSummary recover(long applied) throws IOException {
    var recovery = new LogRecovery(log, new GroupSpec("group", 0, List.of(), null));
    LogSummary summary = recovery.repairSegments(() -> applied);
    var state = new TermIndex(summary.term(), applied);
    recovery.repairMetadata(summary, applied > summary.last().index() ? state : summary.last());
    return summary;
  }

  private void assertRatisAppendsAfter(TermIndex end) throws Exception {
    Path storage = temp.resolve("storage");
    Path group = Files.createDirectories(storage.resolve(RatisLog.GROUP.getUuid().toString()));
    Files.move(log, group.resolve("current"));
    try (RatisLog ratisLog = new RatisLog(storage, SEGMENT_BYTES)) {
      assertTrue(ratisLog.append(1) > end.index());
    }
  }

  private void assertDamagedAt(Path file, long offset) {
    LogDamagedException e = assertThrows(LogDamagedException.class, () -> LogVerifier.verify(log));
    assertEquals(file.toString(), e.file(), e.getMessage());
    assertEquals(offset, e.offset(), e.getMessage());
  }

  private void assertTornAndTruncate(Path file, long offset) throws IOException {
    LogSummary torn = LogVerifier.verify(log);
    assertEquals(Optional.of(new LogSummary.TornRecord(file, offset)), torn.tornRecord());
    LogVerifier.truncate(torn.tornRecord().get());
    LogSummary repaired = LogVerifier.verify(log);
    assertEquals(Optional.empty(), repaired.tornRecord());
    assertEquals(torn.last(), repaired.last());
    assertEquals(offset, Files.size(file));
  }

  private List<LogSegmentFile> closed() throws IOException {
    return LogSegmentFile.scan(log).stream().filter(segment -> !segment.isOpen()).toList();
  }

  private LogSegmentFile open() throws IOException {
    return LogSegmentFile.scan(log).getLast();
  }

  private static long recordOffset(Path file, int number) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    int offset = 8;
    for (int i = 0; i < number; i++) {
      offset = LogRecord.read(bytes, offset).orElseThrow().endOffset();
    }
    return offset;
  }

  private static int records(Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    int count = 0;
    Optional<LogRecord> record = LogRecord.read(bytes, 8);
    for (; record.isPresent(); count++) {
      record = LogRecord.read(bytes, record.get().endOffset());
    }
    return count;
  }

  /** Zeroes everything after the last record with a payload and returns that record's number. */
  private static int largeRecord(Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    for (int i = records(file) - 1; i >= 0; i--) {
      int offset = (int) recordOffset(file, i);
      int end = LogRecord.read(bytes, offset).orElseThrow().endOffset();
      if (end - offset > PAYLOAD_BYTES) {
        overwrite(file, end, new byte[bytes.limit() - end]);
        return i;
      }
    }
    throw new AssertionError("no record with a payload in " + file);
  }

  private static void flip(Path file, long offset) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[(int) offset] ^= 0x10;
    Files.write(file, bytes);
  }

  private static void overwrite(Path file, long offset, byte[] bytes) throws IOException {
    try (RandomAccessFile random = new RandomAccessFile(file.toFile(), "rw")) {
      random.seek(offset);
      random.write(bytes);
    }
  }

  private static void truncate(Path file, long size) throws IOException {
    try (RandomAccessFile random = new RandomAccessFile(file.toFile(), "rw")) {
      random.setLength(size);
    }
  }

  @Test
  void ratisReopensATruncatedLog() throws Exception {
    Path storage = temp.resolve("storage");
    Path current;
    try (RatisLog ratisLog = new RatisLog(storage, SEGMENT_BYTES)) {
      long last = ratisLog.append(PAYLOAD_BYTES);
      current = ratisLog.directory();
      assertTrue(last > 0);
    }
    Path file = LogSegmentFile.scan(current).getLast().file();
    int last = largeRecord(file);
    long offset = recordOffset(file, last);
    overwrite(file, offset + 600, new byte[(int) (Files.size(file) - offset - 600)]);
    LogVerifier.truncate(LogVerifier.verify(current).tornRecord().orElseThrow());
    TermIndex before = LogVerifier.verify(current).last();
    try (RatisLog ratisLog = new RatisLog(storage, SEGMENT_BYTES)) {
      assertTrue(ratisLog.append(1) > before.index());
    }
  }
}
