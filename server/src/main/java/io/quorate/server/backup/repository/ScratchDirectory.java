package io.quorate.server.backup.repository;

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
 * A private local temporary directory for files that must not be staged in the repository, such as
 * unencrypted data.
 *
 * <p>The owning process holds a file lock next to the directory. If that process is killed, the
 * next process that needs a scratch directory deletes the leftover files.
 */
public final class ScratchDirectory implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(ScratchDirectory.class);
  private static final String PREFIX = "quorate-backup-";
  private static final String LOCK = "lock";

  /**
   * The scratch directories of this process. Cleanup must skip them, because opening and closing
   * one of their lock files would release the lock.
   */
  private static final Set<Path> OWNED = ConcurrentHashMap.newKeySet();

  private final Path parent;

  /**
   * The temporary directory, and the lock file that keeps other processes from deleting it while it
   * is in use.
   */
  private record Open(Path root, FileChannel lock) {}

  @GuardedBy("this")
  private @Nullable Open open;

  public ScratchDirectory() {
    this(Path.of(System.getProperty("java.io.tmpdir")));
  }

  ScratchDirectory(Path parent) {
    this.parent = parent;
  }

  public synchronized Path directory() throws IOException {
    if (open == null) {
      deleteAbandoned();
      // Lock the directory before giving it its final name, so that cleanup never sees it
      // unlocked.
      Path root = Files.createTempDirectory(parent, "quorate-new-");
      FileChannel lock =
          FileChannel.open(
              root.resolve(LOCK), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
      var _ = lock.lock();
      Path owned = parent.resolve(root.getFileName().toString().replace("new", "backup"));
      OWNED.add(owned);
      Files.move(root, owned, StandardCopyOption.ATOMIC_MOVE);
      open = new Open(owned, lock);
    }
    return Files.createDirectories(open.root.resolve("files"));
  }

  private void deleteAbandoned() throws IOException {
    try (var all = Files.newDirectoryStream(parent, PREFIX + "*")) {
      for (Path candidate : all) {
        if (!OWNED.contains(candidate)) {
          deleteIfAbandoned(candidate);
        }
      }
    }
  }

  private static void deleteIfAbandoned(Path root) {
    try (FileChannel lock = FileChannel.open(root.resolve(LOCK), StandardOpenOption.WRITE)) {
      if (lock.tryLock() != null) {
        // Delete the contents first, so that the lock file protects them until they are gone.
        DurableFiles.deleteTree(root.resolve("files"));
        DurableFiles.deleteTree(root);
      }
    } catch (IOException e) {
      // The failure is harmless: the directory belongs to another user or is already gone.
      LOG.debug("could not delete {}", root, e);
    }
  }

  /** Deletes the temporary directory. A new one is created if this object is used again. */
  @Override
  public synchronized void close() throws IOException {
    if (open != null) {
      DurableFiles.deleteTree(open.root);
      open.lock.close();
      OWNED.remove(open.root);
      open = null;
    }
  }
}
