package io.quorate.store;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * Copies files with direct I/O where the file system supports it. This is meant for files that will
 * not be read soon, and saves the kernel from allocating and filling page cache for them.
 */
final class DirectIoCopy {
  private static final int BUFFER_BYTES = 2 << 20;

  /**
   * The alignment for direct I/O. Writes must start and end on disk block boundaries, and blocks
   * are at most this large.
   */
  private static final int BLOCK_BYTES = 4096;

  private DirectIoCopy() {}

  /**
   * Copies a file to a target that must not exist. Does not fsync.
   *
   * @return the CRC32C checksum of the content
   */
  static int copy(Path from, Path to) throws IOException {
    try (FileChannel target =
        FileChannel.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, direct())) {
      return copy(from, target);
    } catch (IOException | UnsupportedOperationException e) {
      // Fall back to a plain copy on any error, because file systems reject direct I/O in many
      // different ways. An unrelated error will occur again there.
      Files.deleteIfExists(to);
      Files.copy(from, to);
      return Checkpoint.crc32c(to);
    }
  }

  private static int copy(Path from, FileChannel target) throws IOException {
    var crc = new CRC32C();
    try (FileChannel source = FileChannel.open(from);
        Arena memory = Arena.ofConfined()) {
      ByteBuffer buffer = memory.allocate(BUFFER_BYTES, BLOCK_BYTES).asByteBuffer();
      for (boolean more = true; more; buffer.clear()) {
        while (more && buffer.hasRemaining()) {
          more = source.read(buffer) >= 0;
        }
        crc.update(buffer.flip());
        int blocks = Math.ceilDiv(buffer.limit(), BLOCK_BYTES);
        DurableFiles.writeFully(target, buffer.rewind().limit(blocks * BLOCK_BYTES));
      }
      target.truncate(source.position());
    }
    return (int) crc.getValue();
  }

  /**
   * Returns the direct I/O option. Uses reflection, because a direct reference causes a compiler
   * warning that cannot be suppressed.
   */
  private static OpenOption direct() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new UnsupportedOperationException(e);
    }
  }
}
