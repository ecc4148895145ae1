package io.quorate.server.backup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.store.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A folder on this machine that only its user can read, for what a place must not have as it is.
 * Beside it lies a file that is locked while the process lives: what one has left that was killed
 * is deleted by the next that needs such a folder.
 */
final class ScratchDirectory implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(ScratchDirectory.class);
  private static final String PREFIX = "quorate-backup-";
  private static final String LOCK = "lock";

  /** Of this process. To open and close the lock of one of them would give it up. */
  private static final Set<Path> OWN = ConcurrentHashMap.newKeySet();

  private final Path parent;

  /** What there is while the folder is needed. */
  private record Open(Path root, FileChannel lock) {}

  @GuardedBy("this")
  private @Nullable Open open;

  ScratchDirectory() {
    this(Path.of(System.getProperty("java.io.tmpdir")));
  }

  ScratchDirectory(Path parent) {
    this.parent = parent;
  }

  synchronized Path folder() throws IOException {
    if (open == null) {
      deleteLeft();
      // Under its final name it is locked from the start.
      Path root = Files.createTempDirectory(parent, "quorate-new-");
      FileChannel lock =
          FileChannel.open(
              root.resolve(LOCK), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      var _ = lock.lock();
      Path own = parent.resolve(root.getFileName().toString().replace("new", "backup"));
      OWN.add(own);
      Files.move(root, own, StandardCopyOption.ATOMIC_MOVE);
      open = new Open(own, lock);
    }
    return Files.createDirectories(open.root.resolve("files"));
  }

  private void deleteLeft() throws IOException {
    try (var all = Files.newDirectoryStream(parent, PREFIX + "*")) {
      for (Path each : all) {
        if (!OWN.contains(each)) {
          deleteIfLeft(each);
        }
      }
    }
  }

  private static void deleteIfLeft(Path root) {
    try (FileChannel lock = FileChannel.open(root.resolve(LOCK), StandardOpenOption.WRITE)) {
      if (lock.tryLock() != null) {
        DurableFiles.deleteTree(root.resolve("files")); // before the lock, or nobody could tell
        DurableFiles.deleteTree(root);
      }
    } catch (IOException e) {
      LOG.debug("{} stays", root, e); // another user's, or another process deletes it now
    }
  }

  /** Deletes it; another one is made when it is needed. */
  @Override
  public synchronized void close() throws IOException {
    if (open != null) {
      DurableFiles.deleteTree(open.root);
      open.lock.close();
      OWN.remove(open.root);
      open = null;
    }
  }
}
