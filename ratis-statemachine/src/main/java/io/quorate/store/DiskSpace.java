package io.quorate.store;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures free disk space. */
public final class DiskSpace {
  private DiskSpace() {}

  /**
   * Returns the number of bytes that this process can write to the file system of a path.
   *
   * @throws IOException if the path does not exist or the file system has failed
   */
  public static long usable(Path path) throws IOException {
    // A FileStore needs an entry in /proc/mounts, which a chroot may lack. File needs none, but it
    // returns 0 for every error, so the FileStore is still used to report those.
    File file = path.toFile();
    long bytes = file.getUsableSpace();
    return bytes > 0 || file.getTotalSpace() > 0
        ? bytes
        : Files.getFileStore(path).getUsableSpace();
  }
}
