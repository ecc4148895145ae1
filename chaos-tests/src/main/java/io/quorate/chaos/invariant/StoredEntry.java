package io.quorate.chaos.invariant;

import io.quorate.command.TermIndex;
import io.quorate.server.ratis.log.LogSegmentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * An entry in a node's log files.
 *
 * @param configuration the members, or null unless this is a configuration entry
 */
record StoredEntry(TermIndex position, int checksum, @Nullable Configuration configuration) {
  private static final int HEADER_BYTES = "RaftLog1".length();

  /**
   * Reads each segment up to its first record that is not intact, so the result may have gaps. The
   * node may change the files meanwhile.
   */
  static List<StoredEntry> readAll(Path logDirectory) throws IOException {
    var entries = new ArrayList<StoredEntry>();
    for (var segment : LogSegmentFile.scan(logDirectory)) {
      try (var file = Files.newInputStream(segment.file())) {
        var in = CodedInputStream.newInstance(file, 1 << 16);
        in.skipRawBytes(HEADER_BYTES);
        for (var entry = read(in); entry != null; entry = read(in)) {
          entries.add(entry);
        }
      } catch (IOException ignored) {
        // The segment ends in an incomplete record, or the node has renamed or purged it.
      }
    }
    return entries;
  }

  /** Reads a record: a varint length, the entry, and a big-endian CRC32C of both. */
  private static @Nullable StoredEntry read(CodedInputStream in) throws IOException {
    int length = in.isAtEnd() ? 0 : in.readUInt32();
    if (length <= 0) return null;
    var prefix = new byte[CodedOutputStream.computeUInt32SizeNoTag(length)];
    CodedOutputStream.newInstance(prefix).writeUInt32NoTag(length);
    var data = in.readRawBytes(length);
    var crc = new CRC32C();
    crc.update(prefix);
    crc.update(data);
    int checksum = Integer.reverseBytes(in.readFixed32());
    if (checksum != (int) crc.getValue()) return null;
    var entry = LogEntryProto.parseFrom(data);
    return new StoredEntry(
        new TermIndex(entry.getTerm(), entry.getIndex()),
        checksum,
        entry.hasConfigurationEntry() ? Configuration.of(entry.getConfigurationEntry()) : null);
  }

  /**
   * Returns a value that is equal for all copies of this entry. It omits addresses, because each
   * member writes the first configuration after a restore with the addresses that it knows.
   */
  Object content() {
    return configuration == null ? (Object) checksum : configuration;
  }
}
