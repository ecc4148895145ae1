package io.quorate.server.storage.state;

import io.quorate.command.TermIndex;
import io.quorate.proto.v1.AuthPolicy;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * An access control policy and a log position at which it was in effect. The file format is {@code
 * format:4 term:8 index:8 AuthPolicy crc32c:4}, where the numbers are sizes in bytes.
 */
record AuthPolicyRecord(TermIndex position, AuthPolicy policy) {
  private static final int FORMAT = 1;
  private static final int HEADER_BYTES = 20;

  /** Reads the file. Returns empty if it was cleared, is damaged or has an unknown format. */
  static Optional<AuthPolicyRecord> read(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    int end = bytes.length - Integer.BYTES;
    if (end < HEADER_BYTES || buffer.getInt(end) != checksum(bytes) || buffer.getInt() != FORMAT) {
      return Optional.empty();
    }
    var position = new TermIndex(buffer.getLong(), buffer.getLong());
    return Optional.of(new AuthPolicyRecord(position, AuthPolicy.parseFrom(buffer.limit(end))));
  }

  /** Replaces the file atomically and durably. */
  void write(Path file) throws IOException {
    ByteBuffer buffer =
        ByteBuffer.allocate(HEADER_BYTES + policy.getSerializedSize() + Integer.BYTES)
            .putInt(FORMAT)
            .putLong(position.term())
            .putLong(position.index())
            .put(policy.toByteArray());
    DurableFiles.replace(file, buffer.putInt(checksum(buffer.array())).array());
  }

  /** Durably truncates the file, or creates an empty one. */
  static void clear(Path file) throws IOException {
    Files.write(file, new byte[0]);
    DurableFiles.sync(file);
    DurableFiles.sync(file.resolveSibling("."));
  }

  private static int checksum(byte[] bytes) {
    var crc = new CRC32C();
    crc.update(bytes, 0, bytes.length - Integer.BYTES);
    return (int) crc.getValue();
  }
}
