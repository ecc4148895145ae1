package io.quorate.bench.micro;

import io.quorate.command.EntryCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Supplies one client's puts as encoded Raft log entries. The entries are encoded before the
 * measurement and then reused. On each reuse, only the client's request sequence numbers are
 * overwritten, which takes a few nanoseconds per put.
 */
final class PreEncodedEntries {
  private static final int PUTS = 100_000;
  private static final byte SEQUENCE_TAG = 0x10;
  private static final byte ACKNOWLEDGED_TAG = 0x18;

  /**
   * The size in bytes of an encoded request sequence number, including its protobuf tag. {@link
   * SessionSequenceGenerator} produces only numbers of this size.
   */
  private static final int NUMBER_BYTES = 6;

  private static final class Template {
    private final byte[] bytes;

    /**
     * The byte offset of each put's request sequence number within its encoded log entry. The next
     * field in the entry is the highest sequence number for which the client has received a
     * response.
     */
    private final int[] offsets;

    Template(byte[] bytes, int operations) {
      this.bytes = bytes;
      this.offsets = offsets(bytes, operations);
    }

    byte[] with(long first, long acknowledged) {
      for (var i = 0; i < offsets.length; i++) {
        writeSequences(first + i, acknowledged, bytes, offsets[i]);
      }
      return bytes;
    }
  }

  private final List<Template> templates = new ArrayList<>();
  private final SessionSequenceGenerator sequences = new SessionSequenceGenerator();
  private int nextTemplate;

  /** Encodes entries of {@code count} puts each, about 100,000 puts in total. */
  void fill(long sessionId, int count, PutGenerator puts) {
    for (var left = PUTS; left > 0; left -= count) {
      var bytes = EntryCodec.encode(new EntryBatcher(sessionId).next(count, puts::next));
      templates.add(new Template(bytes, count));
    }
  }

  /**
   * Returns the next encoded log entry. The returned array is reused, so a later call overwrites
   * it.
   */
  byte[] next() {
    var template = templates.get(nextTemplate);
    nextTemplate = nextTemplate + 1 == templates.size() ? 0 : nextTemplate + 1;
    var first = sequences.begin(template.offsets.length);
    return template.with(first, sequences.acknowledged());
  }

  private static int[] offsets(byte[] entry, int count) {
    var written = new SessionSequenceGenerator();
    var first = written.begin(count);
    var offsets = new int[count];
    var pattern = new byte[2 * NUMBER_BYTES];
    for (var i = 0; i < count; i++) {
      writeSequences(first + i, written.acknowledged(), pattern, 0);
      offsets[i] = find(pattern, entry, i == 0 ? 0 : offsets[i - 1] + pattern.length);
    }
    return offsets;
  }

  private static int find(byte[] pattern, byte[] entry, int from) {
    for (var at = from; at + pattern.length <= entry.length; at++) {
      if (Arrays.equals(pattern, 0, pattern.length, entry, at, at + pattern.length)) return at;
    }
    throw new IllegalStateException(
        "cannot find the sequence fields; the encoding of LogCommand in log.proto has changed");
  }

  private static void writeSequences(long sequence, long acknowledged, byte[] to, int offset) {
    writeVarint(SEQUENCE_TAG, sequence, to, offset);
    writeVarint(ACKNOWLEDGED_TAG, acknowledged, to, offset + NUMBER_BYTES);
  }

  /** Writes a tag and a Protocol Buffers varint: seven bits per byte, least significant first. */
  private static void writeVarint(byte tag, long number, byte[] to, int offset) {
    to[offset] = tag;
    for (var i = 1; i < NUMBER_BYTES; i++) {
      var more = i + 1 < NUMBER_BYTES ? 0x80 : 0;
      to[offset + i] = (byte) ((number >>> (7 * (i - 1)) & 0x7f) | more);
    }
  }
}
