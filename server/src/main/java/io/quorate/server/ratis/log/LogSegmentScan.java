package io.quorate.server.ratis.log;

import io.quorate.command.TermIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/*
 * The open segment is preallocated with zeros and filled with records, which are acknowledged
 * after an fsync. After a crash, the data written since the last fsync may be cut off by the end
 * of the file, or contain sectors that read as zeros. If no intact record follows, the tail is
 * torn and can be removed (etcd's WAL uses the same rule).
 *
 * Any other unreadable data is reported as damage, because it may have been acknowledged. That
 * includes a hole followed by intact records. A power failure leaves such a hole when later pages
 * reach the disk first, but so does a disk that loses a sector, and the two cases are
 * indistinguishable.
 */
/** Reads one segment of the Raft log and determines where its intact records end. */
final class LogSegmentScan {
  static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
  static final int HEADER_BYTES = HEADER.length;
  private static final int SECTOR_BYTES = 512;

  /**
   * The largest file that is read into memory as a segment. This is far above any configured
   * segment size.
   */
  private static final int MAX_BYTES = 1 << 30;

  private final LogSegmentFile segment;
  private final ByteBuffer bytes;
  private TermIndex last;

  /**
   * The result of scanning a segment.
   *
   * @param last the position of the last intact record, or the given previous position if there is
   *     none
   * @param tornAt the offset of a partially written record, if any; the file must be truncated
   *     there before Ratis can open it
   */
  record Result(TermIndex last, OptionalLong tornAt) {}

  private LogSegmentScan(LogSegmentFile segment, ByteBuffer bytes, TermIndex previous) {
    this.segment = segment;
    this.bytes = bytes;
    this.last = previous;
  }

  /**
   * Reads and verifies the entire segment.
   *
   * @param previous the position of the entry that precedes the segment; its term is 0 if unknown
   * @throws LogDamagedException if the segment is corrupt; the exception gives the offset
   */
  static Result scan(LogSegmentFile segment, TermIndex previous) throws IOException {
    return new LogSegmentScan(segment, read(segment.file()), previous).scan(_ -> {});
  }

  /**
   * Reads and verifies the entire segment, and returns its records without a torn one.
   *
   * @throws LogDamagedException if the segment is corrupt
   */
  static List<LogRecord> records(LogSegmentFile segment) throws IOException {
    List<LogRecord> records = new ArrayList<>();
    var before = new TermIndex(0, segment.start() - 1);
    new LogSegmentScan(segment, read(segment.file()), before).scan(records::add);
    return records;
  }

  /**
   * Reads the file into the heap. With a memory-mapped file, an unreadable sector would cause a JVM
   * error instead of an exception.
   */
  private static ByteBuffer read(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      if (channel.size() > MAX_BYTES) {
        throw new LogDamagedException(
            file, 0, "too large for a log segment: " + channel.size() + " bytes");
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) channel.size());
      try {
        while (bytes.hasRemaining() && channel.read(bytes) >= 0) {
          // Read until the buffer is full or the file ends.
        }
      } catch (IOException e) {
        throw new LogDamagedException(file, bytes.position(), "cannot be read: " + e.getMessage());
      }
      return bytes.flip();
    }
  }

  /**
   * Returns the offset of the first entry whose index or term is greater than that of {@code end},
   * or empty if there is none.
   */
  static OptionalLong offsetOfFirstEntryAbove(LogSegmentFile segment, TermIndex end)
      throws IOException {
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
   * Returns an upper bound on the term and index of the entries that a log segment contained before
   * any damage. The index is {@link VoteRestriction#UNKNOWN_INDEX} if the segment was still open
   * for writing and ends in an unknown number of damaged records.
   *
   * @param currentTerm the term in {@code raft-meta}, which is assumed if no record can be read
   */
  static TermIndex maxPosition(LogSegmentFile segment, long currentTerm) throws IOException {
    try {
      var before = new TermIndex(0, segment.start() - 1);
      return new LogSegmentScan(segment, read(segment.file()), before).maxPosition(currentTerm);
    } catch (LogDamagedException e) {
      return new TermIndex(currentTerm, segment.end().orElse(VoteRestriction.UNKNOWN_INDEX));
    }
  }

  private TermIndex maxPosition(long currentTerm) {
    int end = Math.min(HEADER.length, bytes.limit());
    boolean contiguous = true;
    for (int offset = end; offset < bytes.limit(); ) {
      Optional<LogRecord> record =
          isRecordAfter(offset) ? LogRecord.read(bytes, offset) : Optional.empty();
      // After an unreadable region, bytes that parse as a log record may actually be part of a
      // user's value.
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
    return new TermIndex(term, endIsKnown ? last.index() : VoteRestriction.UNKNOWN_INDEX);
  }

  private Result scan(Consumer<LogRecord> consumer) throws LogDamagedException {
    int offset = verifyHeader();
    while (offset < bytes.limit()) {
      Optional<LogRecord> record = LogRecord.read(bytes, offset);
      if (record.isEmpty()) {
        break;
      }
      accept(record.get().position(), offset);
      consumer.accept(record.get());
      offset = record.get().endOffset();
    }
    if (!segment.isOpen()) {
      verifyClosedSegmentEnd(offset);
      return new Result(last, OptionalLong.empty());
    }
    if (isZero(offset, bytes.limit())) {
      return new Result(last, OptionalLong.empty());
    }
    checkTorn(offset);
    return new Result(last, OptionalLong.of(offset));
  }

  /**
   * Verifies the header and returns the offset of the first record, or the end of the file if a
   * crash left the header incomplete.
   */
  private int verifyHeader() throws LogDamagedException {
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
      throw damaged(
          offset, "entries are out of order: %s is followed by %s".formatted(last, position));
    }
    last = position;
  }

  private void verifyClosedSegmentEnd(int offset) throws LogDamagedException {
    long expected = segment.end().getAsLong();
    // Allow trailing zeros: a closed segment's preallocated padding can reappear after a power
    // failure.
    if (last.index() != expected || !isZero(offset, bytes.limit())) {
      throw damaged(
          offset,
          "closed segment should end at index %d, but its last intact record is %s, followed by %d bytes"
              .formatted(expected, last, bytes.limit() - offset));
    }
  }

  /**
   * Checks that the data from this offset onward looks like a torn write, which was never fsynced.
   * Throws an exception if it looks like corruption instead.
   */
  private void checkTorn(int offset) throws LogDamagedException {
    for (int later = offset + 1; later < bytes.limit(); later++) {
      if (isRecordAfter(later)) {
        throw damaged(
            offset, "the record is unreadable, but an intact record follows at byte " + later);
      }
    }
    if (!isTorn(offset)) {
      throw damaged(offset, "the record after %s has a CRC32C checksum mismatch".formatted(last));
    }
  }

  /**
   * Returns whether the record at this offset was only partially written: it extends past the end
   * of the file, or one of its sectors is all zeros.
   */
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
   * Returns whether an intact record with a higher index than the last one starts at this offset.
   * The check is cheap enough to run at every offset, because most offsets fail on the first data
   * byte, which must be the protobuf tag of the term.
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
