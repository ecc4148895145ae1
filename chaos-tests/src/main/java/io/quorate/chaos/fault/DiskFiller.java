package io.quorate.chaos.fault;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Fills a file system by growing a file until no space is left, and frees the space again. */
final class DiskFiller {
  private static final int BLOCK = 1 << 20;

  private final Path file;

  DiskFiller(Path directory) {
    this.file = directory.resolve("filler");
  }

  /** Writes until the file system is full. */
  void fill() throws IOException {
    try (var channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      for (var size = BLOCK; size > 0; size /= 2) {
        fill(channel, size);
      }
    }
  }

  /** Writes until about the given number of bytes is left. */
  void fillLeaving(long bytes) throws IOException {
    try (var out =
        Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      while (Files.getFileStore(file).getUsableSpace() >= bytes + BLOCK) {
        out.write(new byte[BLOCK]);
      }
    }
  }

  private static void fill(FileChannel channel, int size) {
    try {
      while (channel.write(ByteBuffer.allocate(size)) == size) {
        // Keep writing until the disk is full.
      }
    } catch (IOException e) {
      // This failure is expected. It means that the disk has no room for another block of this
      // size.
    }
  }

  /** Releases the space that {@link #fill} allocated. */
  void free() throws IOException {
    Files.deleteIfExists(file);
  }
}
