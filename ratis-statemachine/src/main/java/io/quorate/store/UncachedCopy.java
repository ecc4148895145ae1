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
 * Copies a file that nobody reads soon straight to the disk, where the file system can. Through the
 * page cache the kernel would first have to find and fill as much memory.
 */
final class UncachedCopy {
  private static final int BUFFER_BYTES = 2 << 20;

  /** Such writes begin and end at the disk's blocks, which are no larger than this. */
  private static final int BLOCK_BYTES = 4096;

  private UncachedCopy() {}

  /**
   * To a file that does not exist; not durable by itself.
   *
   * @return CRC32C of the content
   */
  static int copy(Path from, Path to) throws IOException {
    try (FileChannel target =
        FileChannel.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, direct())) {
      return copy(from, target);
    } catch (IOException | UnsupportedOperationException e) {
      // File systems refuse it in many ways. Any other reason shows again.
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

  /** By name: the compiler warns of this class, and no annotation silences that. */
  private static OpenOption direct() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new UnsupportedOperationException(e);
    }
  }
}
