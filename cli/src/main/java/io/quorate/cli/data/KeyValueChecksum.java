package io.quorate.cli.data;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Computes a running CRC32C checksum over key-value pairs. The checksum also covers the key and
 * value lengths, so that ("ab", "c") and ("a", "bc") produce different results.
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
