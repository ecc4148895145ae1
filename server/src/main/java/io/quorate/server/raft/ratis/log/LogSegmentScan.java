package io.quorate.server.raft.ratis.log;

import io.quorate.command.TermIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.OptionalLong;

/*
 * The open segment is extended with zeros and filled with records, which are acknowledged after an
 * fsync. A crash can leave the data written since the last fsync cut off by the end of the file, or
 * with sectors that read as zeros. If no intact record follows, the tail is torn and can be removed
 * (etcd's WAL uses the same rule).
 *
 * Anything else that cannot be read is reported as damage, because it may have been acknowledged.
 * That includes a hole with intact records after it. A power cut leaves one when later pages reach
 * the disk first, but so does a disk that loses a sector, and the file does not tell which it was.
 */
/** Reads one segment of the Raft log and determines where its intact records end. */
final class LogSegmentScan {
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
  static final int HEADER_BYTES = HEADER.length;
  private static final int SECTOR_BYTES = 512;

  /** Far above what a segment is configured to be; it is read into memory. */
  private static final int MAX_BYTES = 1 << 30;

  private final LogSegmentFile segment;
  private final ByteBuffer bytes;
  private TermIndex last;

  /**
   * What was found.
   *
   * @param last of the records; the given previous one when there is none
   * @param tornAt offset of a half-written record, which Ratis would stumble over: cut the file
   *     there
   */
  record Found(TermIndex last, OptionalLong tornAt) {}

  private LogSegmentScan(LogSegmentFile segment, ByteBuffer bytes, TermIndex previous) {
    this.segment = segment;
    this.bytes = bytes;
    this.last = previous;
  }

  /**
   * Reads the whole file.
   *
   * @param previous position of the entry before the segment's first; its term may be unknown (0)
   * @throws LogDamagedException naming the offset
   */
  static Found scan(LogSegmentFile segment, TermIndex previous) throws IOException {
    return new LogSegmentScan(segment, read(segment.file()), previous).scan();
  }

  /**
   * Not mapped: a sector that cannot be read would be an error of the JVM then, not an exception.
   */
  private static ByteBuffer read(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      if (channel.size() > MAX_BYTES) {
        throw new LogDamagedException(file, 0, "longer than any segment: " + channel.size());
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) channel.size());
      try {
        while (bytes.hasRemaining() && channel.read(bytes) >= 0) {
          // Until it is full or the file ends.
        }
      } catch (IOException e) {
        throw new LogDamagedException(file, bytes.position(), "cannot be read: " + e.getMessage());
      }
      return bytes.flip();
    }
  }

  /**
   * Where the first entry begins that is above the position by its index or its term; empty = none
   * is.
   */
  static OptionalLong startAbove(LogSegmentFile segment, TermIndex end) throws IOException {
    ByteBuffer bytes = read(segment.file());
    int offset = Math.min(HEADER.length, bytes.limit());
    while (offset < bytes.limit()) {
      Optional<LogRecord> record = LogRecord.read(bytes, offset);
      if (record.isEmpty()) {
        break;
      }
      TermIndex position = record.get().position();
      if (position.index() > end.index() || position.term() > end.term()) {
        return OptionalLong.of(offset);
      }
      offset = record.get().endOffset();
    }
    return OptionalLong.empty();
  }

  /**
   * Returns the highest position that a possibly damaged segment may have held. The index is {@link
   * VoteFloor#UNKNOWN_INDEX} if an open segment ends in an unknown number of damaged records.
   *
   * @param currentTerm the term in {@code raft-meta}, assumed when no record can be read
   */
  static TermIndex reach(LogSegmentFile segment, long currentTerm) throws IOException {
    try {
      var before = new TermIndex(0, segment.start() - 1);
      return new LogSegmentScan(segment, read(segment.file()), before).reach(currentTerm);
    } catch (LogDamagedException unreadable) {
      return new TermIndex(currentTerm, segment.end().orElse(VoteFloor.UNKNOWN_INDEX));
    }
  }

  private TermIndex reach(long currentTerm) {
    int end = Math.min(HEADER.length, bytes.limit());
    boolean contiguous = true;
    for (int offset = end; offset < bytes.limit(); ) {
      Optional<LogRecord> record =
          isRecordAfter(offset) ? LogRecord.read(bytes, offset) : Optional.empty();
      // After a hole, what looks like a record may be part of a value.
      if (record.isPresent()
          && (contiguous || record.get().position().term() <= Math.max(currentTerm, last.term()))
          && record.get().position().index() < segment.start() + offset) {
        TermIndex position = record.get().position();
        last = new TermIndex(Math.max(last.term(), position.term()), position.index());
        end = record.get().endOffset();
        offset = end;
      } else {
        contiguous = false;
        offset++;
      }
    }
    boolean found = last.index() >= segment.start();
    long term = found ? last.term() : currentTerm;
    if (!segment.isOpen()) {
      return new TermIndex(term, segment.end().getAsLong());
    }
    boolean endIsKnown = isZero(end, bytes.limit()) || isTorn(end);
    return new TermIndex(term, endIsKnown ? last.index() : VoteFloor.UNKNOWN_INDEX);
  }

  private Found scan() throws LogDamagedException {
    int offset = header();
    while (offset < bytes.limit()) {
      Optional<LogRecord> record = LogRecord.read(bytes, offset);
      if (record.isEmpty()) {
        break;
      }
      accept(record.get().position(), offset);
      offset = record.get().endOffset();
    }
    if (!segment.isOpen()) {
      closedEndsAt(offset);
      return new Found(last, OptionalLong.empty());
    }
    if (isZero(offset, bytes.limit())) {
      return new Found(last, OptionalLong.empty());
    }
    checkTorn(offset);
    return new Found(last, OptionalLong.of(offset));
  }

  /**
   * Returns the offset of the first record; the end of the file when a crash came before the header
   * was whole.
   */
  private int header() throws LogDamagedException {
    int match =
        bytes.slice(0, Math.min(HEADER.length, bytes.limit())).mismatch(ByteBuffer.wrap(HEADER));
    if (match < 0) {
      return HEADER.length;
    }
    if (!segment.isOpen() || !isZero(match, bytes.limit())) {
      throw damaged(match, "expected the header \"RaftLog1\"");
    }
    return bytes.limit();
  }

  private void accept(TermIndex position, int offset) throws LogDamagedException {
    if (position.index() != last.index() + 1 || position.term() < last.term()) {
      throw damaged(offset, "after %s comes %s".formatted(last, position));
    }
    last = position;
  }

  private void closedEndsAt(int offset) throws LogDamagedException {
    long expected = segment.end().getAsLong();
    // A power cut can undo the removal of the padding.
    if (last.index() != expected || !isZero(offset, bytes.limit())) {
      throw damaged(
          offset,
          "a closed segment up to %d reads to %s and has %d bytes left"
              .formatted(expected, last, bytes.limit() - offset));
    }
  }

  /** Returns when the tail from here on looks like one that was never fsynced. */
  private void checkTorn(int offset) throws LogDamagedException {
    for (int later = offset + 1; later < bytes.limit(); later++) {
      if (isRecordAfter(later)) {
        throw damaged(offset, "unreadable, and an intact record follows at byte " + later);
      }
    }
    if (!isTorn(offset)) {
      throw damaged(offset, "the record after %s has a wrong CRC32C".formatted(last));
    }
  }

  /** Returns whether the record at this offset is cut off or lacks a sector. */
  private boolean isTorn(int offset) {
    Optional<LogRecord.Frame> frame = LogRecord.frame(bytes, offset);
    if (frame.isEmpty() || frame.get().endOffset() > bytes.limit()) {
      return true;
    }
    int end = (int) frame.get().endOffset();
    for (int from = offset; from < end; ) {
      int to = Math.min(end, (from / SECTOR_BYTES + 1) * SECTOR_BYTES);
      if (isZero(from, to)) {
        return true;
      }
      from = to;
    }
    return false;
  }

  /**
   * Cheap enough for every offset: most fail at the first byte of the data, which is the tag of the
   * term.
   */
  private boolean isRecordAfter(int offset) {
    Optional<LogRecord.Frame> frame =
        bytes.get(offset) == 0 ? Optional.empty() : LogRecord.frame(bytes, offset);
    return frame.isPresent()
        && frame.get().endOffset() <= bytes.limit()
        && bytes.get(frame.get().dataOffset()) == 1 << 3
        && LogRecord.read(bytes, offset)
            .filter(record -> record.position().index() > last.index())
            .isPresent();
  }

  private boolean isZero(int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes.get(i) != 0) {
        return false;
      }
    }
    return true;
  }

  private LogDamagedException damaged(long offset, String reason) {
    return new LogDamagedException(segment.file(), offset, reason);
  }
}
