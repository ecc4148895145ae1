package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.ManifestFile;
import java.io.IOException;

/**
 * Thrown when all chunks of a file arrived intact but the file does not match the checksum in the
 * manifest, which indicates that the source is corrupt.
 */
final class CorruptFileException extends IOException {
  private static final long serialVersionUID = 1;

  CorruptFileException(ManifestFile file, int found) {
    super(
        "%s has CRC32C %08x, but the manifest specifies %08x"
            .formatted(file.name(), found, file.crc32c()));
  }
}
