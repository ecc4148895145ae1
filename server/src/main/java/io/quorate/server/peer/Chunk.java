package io.quorate.server.peer;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A contiguous part of a snapshot file.
 *
 * @param offset the file offset of the first byte
 * @param data the bytes between the buffer's position and limit, which the recipient may consume
 *     once
 * @param crc32c the checksum that the sender computed over the data
 */
public record Chunk(long offset, ByteBuffer data, int crc32c) {
  public static Chunk of(long offset, ByteBuffer data) {
    return new Chunk(offset, data, crc32c(data));
  }

  /** Returns whether the data matches the sender's checksum. */
  public boolean isIntact() {
    return crc32c(data) == crc32c;
  }

  private static int crc32c(ByteBuffer data) {
    CRC32C crc = new CRC32C();
    crc.update(data.duplicate());
    return (int) crc.getValue();
  }
}
