package io.quorate.server.ratis.log;

import com.google.protobuf.CodedInputStream;
import io.quorate.command.TermIndex;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * One entry in a log segment file. On disk it consists of a varint length, a serialized Ratis
 * {@code LogEntryProto} of that length (field 1 is the term, field 2 the index), and a big-endian
 * CRC32C of both.
 *
 * @param entry the serialized entry, as a view of the segment's bytes
 * @param endOffset the offset in the segment of the first byte after the record
 */
record LogRecord(TermIndex position, ByteBuffer entry, int endOffset) {
  private static final int CHECKSUM_BYTES = 4;
  private static final int MAX_VARINT_BYTES = 5;

  /** The extent of a record according to its length prefix, before its checksum is verified. */
  record Frame(int dataOffset, int dataLength) {
    long endOffset() {
      return (long) dataOffset + dataLength + CHECKSUM_BYTES;
    }
  }

  /**
   * Parses the length prefix at the offset. Returns empty if the length is missing or not positive.
   */
  static Optional<Frame> frame(ByteBuffer segment, int offset) {
    int length = 0;
    for (int i = 0; i < MAX_VARINT_BYTES && offset + i < segment.limit(); i++) {
      byte next = segment.get(offset + i);
      length |= (next & 0x7f) << (7 * i);
      if (next >= 0) {
        return length > 0 ? Optional.of(new Frame(offset + i + 1, length)) : Optional.empty();
      }
    }
    return Optional.empty();
  }

  /** Returns the bytes that store an entry in a segment. */
  static byte[] encode(LogEntryProto entry) throws IOException {
    var record = new ByteArrayOutputStream();
    entry.writeDelimitedTo(record);
    CRC32C crc = new CRC32C();
    crc.update(record.toByteArray());
    record.write(ByteBuffer.allocate(CHECKSUM_BYTES).putInt((int) crc.getValue()).array());
    return record.toByteArray();
  }

  /** Returns the record at the offset, or empty if there is no intact record there. */
  static Optional<LogRecord> read(ByteBuffer segment, int offset) {
    Optional<Frame> frame = frame(segment, offset);
    if (frame.isEmpty() || frame.get().endOffset() > segment.limit()) {
      return Optional.empty();
    }
    int end = (int) frame.get().endOffset();
    CRC32C crc = new CRC32C();
    crc.update(segment.slice(offset, end - CHECKSUM_BYTES - offset));
    if ((int) crc.getValue() != segment.getInt(end - CHECKSUM_BYTES)) {
      return Optional.empty();
    }
    ByteBuffer data = segment.slice(frame.get().dataOffset(), frame.get().dataLength());
    return position(data).map(position -> new LogRecord(position, data, end));
  }

  /**
   * Parses the term and index, which are the first two fields of the entry. An absent field is 0.
   */
  private static Optional<TermIndex> position(ByteBuffer data) {
    try {
      CodedInputStream in = CodedInputStream.newInstance(data);
      long term = 0;
      long index = 0;
      int tag = in.readTag();
      if (tag == 1 << 3) {
        term = in.readUInt64();
        tag = in.readTag();
      }
      if (tag == 2 << 3) {
        index = in.readUInt64();
      }
      return Optional.of(new TermIndex(term, index));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
