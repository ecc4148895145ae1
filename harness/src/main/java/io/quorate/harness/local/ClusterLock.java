package io.quorate.harness.local;

import io.quorate.store.DurableFiles;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * An exclusive lock on a local cluster, which serializes updates of {@code cluster.json} across
 * threads and processes. The lock is not reentrant, and must be closed by the thread that acquired
 * it. The operating system releases it if the process exits.
 *
 * <p>The lock file is deleted on release, so that a rejected command or a wipe leaves nothing
 * behind. A waiting process may already have opened that file. The holder therefore extends the
 * deleted file to one byte, and a process that acquires a non-empty file starts over.
 */
public final class ClusterLock implements AutoCloseable {
  /** Excludes the other threads of this JVM, because a file lock belongs to the whole process. */
  private static final ReentrantLock THREADS = new ReentrantLock();

  private final Path path;
  private final RandomAccessFile file;
  private final List<Path> createdDirectories;

  private ClusterLock(Path path, RandomAccessFile file, List<Path> createdDirectories) {
    this.path = path;
    this.file = file;
    this.createdDirectories = createdDirectories;
  }

  /**
   * Blocks until the lock is available. If the cluster directory does not exist, it is created, and
   * deleted again on release if it is still empty.
   */
  public static ClusterLock acquire(Path directory) throws IOException {
    THREADS.lock();
    try {
      return lockFile(directory.toAbsolutePath());
    } catch (IOException | RuntimeException e) {
      THREADS.unlock();
      throw e;
    }
  }

  private static ClusterLock lockFile(Path directory) throws IOException {
    var path = directory.resolve("cluster.lock");
    var created = new ArrayList<Path>();
    while (true) {
      for (var each = directory; each != null && Files.notExists(each); each = each.getParent()) {
        created.add(each);
      }
      DurableFiles.createDirectories(directory);
      RandomAccessFile file;
      try {
        file = new RandomAccessFile(path.toFile(), "rw");
      } catch (FileNotFoundException e) {
        if (Files.notExists(directory)) continue; // another process has just deleted it
        throw e;
      }
      var acquired = false;
      try {
        var _ = file.getChannel().lock();
        acquired = file.length() == 0;
        if (acquired) return new ClusterLock(path, file, created);
      } finally {
        if (!acquired) file.close();
      }
      if (path.toFile().length() > 0) {
        throw new IOException(path + " is not empty, so it is not a lock file; delete it");
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (file) {
      Files.deleteIfExists(path);
      file.setLength(1); // needs no free disk space
      for (var directory : createdDirectories) deleteIfEmpty(directory);
    } finally {
      THREADS.unlock();
    }
  }

  static void deleteIfEmpty(Path directory) throws IOException {
    try {
      Files.deleteIfExists(directory);
    } catch (DirectoryNotEmptyException e) {
      // The directory is still in use.
    }
  }
}
