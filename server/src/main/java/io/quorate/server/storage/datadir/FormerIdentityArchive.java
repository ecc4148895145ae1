package io.quorate.server.storage.datadir;

import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the {@code old-ID/} directories, where a node's data is moved when the node gets a new ID
 * after losing its Raft log. Data found on a node that has never joined a cluster is moved there
 * too. The newest directory is kept for inspection, and the others are deleted to save disk space.
 */
final class FormerIdentityArchive {
  private static final Logger LOG = LoggerFactory.getLogger(FormerIdentityArchive.class);
  private static final Pattern NAME = Pattern.compile("old-\\p{XDigit}{8}(-\\p{XDigit}{4,12}){4}");

  private record OldDirectory(Path directory, FileTime modified) {}

  private FormerIdentityArchive() {}

  static Path of(Path root, String id) {
    return root.resolve("old-" + id);
  }

  /**
   * Deletes all {@code old-ID/} directories except the newest. A failed deletion is retried at the
   * next startup.
   */
  static void prune(Path root) throws IOException {
    List<OldDirectory> directories = new ArrayList<>();
    try (Stream<Path> entries = Files.list(root)) {
      for (Path entry : entries.toList()) {
        if (NAME.matcher(entry.getFileName().toString()).matches()
            && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
          directories.add(new OldDirectory(entry, Files.getLastModifiedTime(entry)));
        }
      }
    }
    directories.sort(Comparator.comparing(OldDirectory::modified).reversed());
    for (OldDirectory older :
        directories.subList(Math.min(1, directories.size()), directories.size())) {
      try {
        DurableFiles.deleteTree(older.directory);
        LOG.info("Deleted {}: {} is newer", older.directory, directories.getFirst().directory);
      } catch (IOException e) {
        LOG.warn("Cannot delete the obsolete directory {}: {}", older.directory, e.toString());
      }
    }
  }
}
