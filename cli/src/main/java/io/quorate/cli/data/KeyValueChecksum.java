package io.quorate.cli.data;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Computes a running CRC32C over key-value pairs. The lengths are included, so moving a byte from a
 * key to its value changes the checksum.
 */
final class KeyValueChecksum {
  private final CRC32C crc = new CRC32C();

  void add(KeyValueSource.Pair pair) {
    crc.update(ByteBuffer.allocate(8).putInt(pair.key().size()).putInt(pair.value().size()).flip());
    crc.update(pair.key().asByteBuffer());
    crc.update(pair.value().asByteBuffer());
  }

  long value() {
    return crc.getValue();
  }
}
