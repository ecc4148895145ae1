package io.quorate.chaos.fault;

import io.quorate.harness.os.Shell;
import java.nio.file.Path;

/**
 * A folder that takes no writes, with all that is in it, also through files that are open already:
 * what a disk that was remounted read-only looks like to a process.
 */
public final class UnwritableDirectory implements AutoCloseable {
  private final Path folder;

  private UnwritableDirectory(Path folder) {
    this.folder = folder;
  }

  public static UnwritableDirectory make(Path folder) {
    withAllInIt("+i", folder);
    return makeWithoutFiles(folder);
  }

  /** No file can be created, renamed or deleted there; those that exist take writes. */
  public static UnwritableDirectory makeWithoutFiles(Path folder) {
    Shell.run("chattr", "+i", folder.toString());
    return new UnwritableDirectory(folder);
  }

  /** Whether the file system of the tests knows such folders, and we may make them. */
  static boolean isPossible() {
    return Shell.works(
        "sh", "-c", "d=$(mktemp -d -p target) && chattr +i $d && chattr -i $d && rmdir $d");
  }

  /** Takes writes again. */
  @Override
  public void close() {
    withAllInIt("-i", folder);
    Shell.run("chattr", "-i", folder.toString());
  }

  /** It complains of files that vanish meanwhile. */
  private static void withAllInIt(String flag, Path folder) {
    var _ = Shell.works("chattr", "-Rf", flag, folder.toString());
  }
}
