package io.quorate.chaos.fault;

import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.nio.file.Path;

/** A tmpfs of a few megabytes that is mounted on a directory and can be filled and freed again. */
public final class TmpfsDisk implements AutoCloseable {
  private final Path directory;
  private final DiskFiller filler;

  private TmpfsDisk(Path directory) {
    this.directory = directory;
    this.filler = new DiskFiller(directory);
  }

  public static TmpfsDisk mount(Path directory, int megabytes) {
    Shell.run(
        "mount", "-t", "tmpfs", "-o", "size=" + megabytes + "m", "none", directory.toString());
    return new TmpfsDisk(directory);
  }

  /** Writes until the file system is full. */
  public void fill() throws IOException {
    filler.fill();
  }

  /** Writes until about the given number of bytes is left. */
  public void fillLeaving(long bytes) throws IOException {
    filler.fillLeaving(bytes);
  }

  /** Releases the space that {@link #fill} allocated. */
  public void free() throws IOException {
    filler.free();
  }

  @Override
  public void close() {
    Shell.run("umount", directory.toString());
  }
}
