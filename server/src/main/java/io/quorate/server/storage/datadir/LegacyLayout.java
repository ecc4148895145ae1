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
 * Until 0.1.0 a data directory was that of its only group: {@code raft/GROUP/} beside {@code
 * state/}. Here they move into {@code groups/GROUP/}, by renaming. A crash on the way is carried on
 * from at the next start.
 */
final class LegacyLayout {
  private static final Logger LOG = LoggerFactory.getLogger(LegacyLayout.class);

  private LegacyLayout() {}

  static boolean isIn(Path root) {
    return Files.exists(root.resolve("raft")) || Files.exists(root.resolve("state"));
  }

  /**
   * Its node.json must say already that it is of format 2: an older version would take the log for
   * lost, and end the identity.
   */
  static void leave(Path root, GroupDirectory group) throws IOException {
    Path raft = root.resolve("raft");
    DurableFiles.createDirectories(root.resolve("groups"));
    move(raft.resolve(group.root().getFileName()), group.root());
    DurableFiles.createDirectories(group.root());
    move(raft.resolve("DAMAGED"), group.damaged());
    move(root.resolve("installed-checkpoint"), group.installedCheckpoint());
    move(root.resolve("transfer"), group.root().resolve("transfer"));
    move(root.resolve("state"), group.state());
    try {
      Files.deleteIfExists(raft);
    } catch (DirectoryNotEmptyException somebodys) {
      DurableFiles.moveIfPresent(raft, group.root().resolve("raft"));
    }
    LOG.info("The data of group {} is now in {}", group.root().getFileName(), group.root());
  }

  private static void move(Path from, Path to) throws IOException {
    if (!Files.exists(from)) {
      return;
    }
    if (Files.exists(to)) {
      throw new StartupException(
          "there are both %s and %s, where it belongs from this version on: one of them may be a copy that was not finished; delete that one"
              .formatted(from, to));
    }
    try {
      if (Files.isSymbolicLink(from)) { // a relative one would point nowhere from there
        Files.createSymbolicLink(to, from.toRealPath());
        DurableFiles.sync(Objects.requireNonNull(to.getParent()));
        DurableFiles.delete(from);
      } else {
        DurableFiles.moveIfPresent(from, to);
      }
    } catch (FileSystemException e) {
      throw new StartupException(
          "%s belongs in %s from this version on, and cannot be renamed (%s): it is on a file system of its own. Nothing is lost: copy its content there, delete it here, and start this node again"
              .formatted(from, to, e.getMessage()),
          e);
    }
  }
}
