package io.quorate.server.storage.datadir;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps a data directory private to the node's user, which also protects the files in it. File
 * systems without POSIX permissions keep their defaults.
 */
final class PrivateDirectory {
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rwx------");

  private PrivateDirectory() {}

  /** Durably creates a directory with mode 0700. An existing directory keeps its mode. */
  static void create(Path directory) throws IOException {
    if (isPosix(directory)) {
      DurableFiles.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
    } else {
      DurableFiles.createDirectories(directory);
    }
  }

  /** Returns a warning if other users have any permission on the directory. */
  static Optional<String> warning(Path directory) throws IOException {
    Set<PosixFilePermission> permissions =
        isPosix(directory) ? Files.getPosixFilePermissions(directory) : OWNER_ONLY;
    return OWNER_ONLY.containsAll(permissions)
        ? Optional.empty()
        : Optional.of(
            "data directory %1$s has the permissions %2$s, so other users may be able to read all data; run `chmod 700 %1$s`"
                .formatted(directory, PosixFilePermissions.toString(permissions)));
  }

  private static boolean isPosix(Path directory) {
    return directory.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
