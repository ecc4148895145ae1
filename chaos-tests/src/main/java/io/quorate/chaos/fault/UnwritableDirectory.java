package io.quorate.chaos.fault;

import io.quorate.harness.os.Shell;
import java.nio.file.Path;

/**
 * Makes a directory and its contents reject all writes, even through files that are already open.
 * To a process, this looks like a file system that was remounted read-only.
 */
public final class UnwritableDirectory implements AutoCloseable {
  private final Path directory;

  private UnwritableDirectory(Path directory) {
    this.directory = directory;
  }

  public static UnwritableDirectory make(Path directory) {
    chattrRecursively("+i", directory);
    return makeWithoutFiles(directory);
  }

  /**
   * Prevents creating, renaming and deleting files in the directory. Existing files remain
   * writable.
   */
  public static UnwritableDirectory makeWithoutFiles(Path directory) {
    Shell.run("chattr", "+i", directory.toString());
    return new UnwritableDirectory(directory);
  }

  /**
   * Returns whether the test file system supports the immutable attribute and this process may set
   * it.
   */
  static boolean isPossible() {
    return Shell.works(
        "sh", "-c", "d=$(mktemp -d -p target) && chattr +i $d && chattr -i $d && rmdir $d");
  }

  /** Makes the directory and its contents writable again. */
  @Override
  public void close() {
    chattrRecursively("-i", directory);
    Shell.run("chattr", "-i", directory.toString());
  }

  /**
   * Runs {@code chattr} recursively. Ignores the exit status, because {@code chattr} fails if a
   * file is deleted concurrently.
   */
  private static void chattrRecursively(String flag, Path directory) {
    var _ = Shell.works("chattr", "-Rf", flag, directory.toString());
  }
}
