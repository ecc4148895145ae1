package io.quorate.server.replication.snapshot;

import io.quorate.server.peer.Chunk;
import io.quorate.server.peer.ChunkStream;
import io.quorate.server.peer.ManifestFile;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Downloads one file of a snapshot, resuming where an earlier attempt stopped. */
final class FileDownload {
  private static final int BUFFER_BYTES = 64 << 10;

  /** Opens a stream of the file, starting at a given offset. */
  @FunctionalInterface
  interface Opener {
    ChunkStream open(long offset) throws IOException;
  }

  /** Receives the size of each chunk after it has been written, and may end the download. */
  @FunctionalInterface
  interface Listener {
    void onReceived(int bytes) throws IOException;
  }

  private final StagingDirectory staging;
  private final ManifestFile file;
  private final Listener listener;

  FileDownload(StagingDirectory staging, ManifestFile file, Listener listener) {
    this.staging = staging;
    this.file = file;
    this.listener = listener;
  }

  /**
   * Blocks until the file has been downloaded, verified, fsynced and renamed to its final name. On
   * failure the partial file is kept for the next attempt, except after a {@link
   * CorruptFileException}.
   */
  void run(Opener opener) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            staging.partial(file),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      CRC32C crc = new CRC32C();
      resume(channel, crc);
      if (channel.position() < file.sizeBytes()) {
        try (ChunkStream stream = opener.open(channel.position())) {
          receive(stream, channel, crc);
        }
      }
      if ((int) crc.getValue() != file.crc32c()) {
        Files.delete(staging.partial(file));
        throw new CorruptFileException(file, (int) crc.getValue());
      }
      channel.force(true);
    }
    staging.finish(file);
  }

  /**
   * Feeds the bytes of an interrupted download into the checksum, so that the final verification
   * also detects any damage from a crash.
   */
  private void resume(FileChannel channel, CRC32C crc) throws IOException {
    if (channel.size() > file.sizeBytes()) {
      channel.truncate(0);
    }
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    while (channel.read(buffer) >= 0) {
      crc.update(buffer.flip());
      buffer.clear();
    }
  }

  private void receive(ChunkStream stream, FileChannel channel, CRC32C crc) throws IOException {
    while (channel.position() < file.sizeBytes()) {
      Optional<Chunk> next = stream.next();
      if (next.isEmpty()) {
        throw new IOException(
            "%s should have %d bytes, but the stream ended at %d"
                .formatted(file.name(), file.sizeBytes(), channel.position()));
      }
      Chunk chunk = next.get();
      int length = chunk.data().remaining();
      if (chunk.offset() != channel.position()
          || length == 0
          || length > file.sizeBytes() - channel.position()) {
        throw new IOException(
            "expected %s from byte %d of %d, got %d bytes from %d"
                .formatted(
                    file.name(), channel.position(), file.sizeBytes(), length, chunk.offset()));
      }
      if (!chunk.isIntact()) {
        throw new IOException(
            "%s: the chunk at byte %d failed its CRC32C check"
                .formatted(file.name(), chunk.offset()));
      }
      crc.update(chunk.data().duplicate());
      DurableFiles.writeFully(channel, chunk.data());
      listener.onReceived(length);
    }
  }

  /**
   * Thrown when all chunks of a file arrived intact but the file does not match the checksum in the
   * manifest, which indicates that the source is corrupt.
   */
  static final class CorruptFileException extends IOException {
    private static final long serialVersionUID = 1;

    CorruptFileException(ManifestFile file, int found) {
      super(
          "%s has CRC32C %08x, but the manifest specifies %08x"
              .formatted(file.name(), found, file.crc32c()));
    }
  }
}
