package io.quorate.server.storage.disk;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Random;

/**
 * A file that reserves disk space and is deleted when the disk is full. It contains random bytes,
 * so that it occupies real blocks even on a compressing file system.
 */
final class Ballast {
  private static final int BLOCK_BYTES = 1 << 20;

  private final Path file;
  private final Path tempFile;
  private final long sizeBytes;

  Ballast(Path file, long sizeBytes) {
    this.file = file;
    this.tempFile = file.resolveSibling(file.getFileName() + ".tmp");
    this.sizeBytes = sizeBytes;
  }

  boolean isPresent() {
    return sizeBytes == 0 || Files.exists(file);
  }

  /**
   * Returns the disk space needed to create this space-reserving file, in bytes, or 0 if the file
   * already exists.
   */
  long missingBytes() {
    return isPresent() ? 0 : sizeBytes;
  }

  /**
   * Creates the ballast file unless it exists. If there is not enough space, throws an exception
   * and leaves no partial file.
   */
  void create() throws IOException {
    if (isPresent()) {
      return;
    }
    byte[] block = new byte[(int) Math.min(BLOCK_BYTES, sizeBytes)];
    new Random(sizeBytes).nextBytes(block);
    try {
      try (FileChannel channel =
          FileChannel.open(
              tempFile,
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.WRITE)) {
        for (long remaining = sizeBytes; remaining > 0; remaining -= block.length) {
          int length = (int) Math.min(remaining, block.length);
          DurableFiles.writeFully(channel, ByteBuffer.wrap(block, 0, length));
          // Fsync after each block, because one large fsync at the end would delay the Raft log's
          // fsyncs.
          channel.force(true);
        }
      }
      Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(tempFile);
    }
  }

  void release() throws IOException {
    Files.deleteIfExists(file);
    deleteTempFile();
  }

  /**
   * Deletes the temporary file that remains if the process was killed while it was creating the
   * space-reserving file.
   */
  void deleteTempFile() throws IOException {
    Files.deleteIfExists(tempFile);
  }
}
