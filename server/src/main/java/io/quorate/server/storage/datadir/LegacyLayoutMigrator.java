package io.quorate.server.storage.datadir;

import io.quorate.server.api.StartupException;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Migrates a data directory from the single-group layout used up to 0.1.0, with {@code raft/GROUP/}
 * next to {@code state/}, to {@code groups/GROUP/}. The migration only renames files, and resumes
 * at the next startup after a crash.
 */
final class LegacyLayoutMigrator {
  private static final Logger LOG = LoggerFactory.getLogger(LegacyLayoutMigrator.class);

  private LegacyLayoutMigrator() {}

  static boolean isUsedIn(Path root) {
    return Files.exists(root.resolve("raft")) || Files.exists(root.resolve("state"));
  }

  /**
   * Moves the files from the legacy layout into the Raft group's directory. The caller must first
   * upgrade {@code node.json} to format 2. Otherwise, an older Quorate version would conclude that
   * the log is lost and give the node a new ID.
   */
  static void migrate(Path root, GroupDirectory group) throws IOException {
    Path raft = root.resolve("raft");
    DurableFiles.createDirectories(root.resolve("groups"));
    move(raft.resolve(group.root().getFileName()), group.root());
    DurableFiles.createDirectories(group.root());
    move(raft.resolve("DAMAGED"), group.damagedMarker());
    move(root.resolve("installed-checkpoint"), group.installedCheckpoint());
    move(root.resolve("transfer"), group.root().resolve("transfer"));
    move(root.resolve("state"), group.state());
    try {
      Files.deleteIfExists(raft);
    } catch (DirectoryNotEmptyException e) {
      DurableFiles.moveIfPresent(raft, group.root().resolve("raft"));
    }
    LOG.info("Moved the data of group {} to {}", group.root().getFileName(), group.root());
  }

  private static void move(Path from, Path to) throws IOException {
    if (!Files.exists(from)) {
      return;
    }
    if (Files.exists(to)) {
      throw new StartupException(
          "both %s and its new location %s exist; one of them may be a copy that was not finished; delete the incomplete one"
              .formatted(from, to));
    }
    try {
      // Recreate a symbolic link instead of moving it, because a relative link would break in its
      // new location.
      if (Files.isSymbolicLink(from)) {
        Files.createSymbolicLink(to, from.toRealPath());
        DurableFiles.sync(Objects.requireNonNull(to.getParent()));
        DurableFiles.delete(from);
      } else {
        DurableFiles.moveIfPresent(from, to);
      }
    } catch (FileSystemException e) {
      throw new StartupException(
          "cannot move %s to its new location %s (%s) because it is on a separate file system; no data is lost: copy its contents to the new location, delete the original, and restart this node"
              .formatted(from, to, e.getMessage()),
          e);
    }
  }
}
