package io.quorate.server.storage.disk;

import io.quorate.proto.v1.DirectoryUsage;
import io.quorate.server.api.RequestException;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RocksLibrary;
import io.quorate.store.RocksStore;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;

/**
 * Measures the parts of a data directory. It reads only files, so it also works on a node that has
 * halted, or has closed its database because the disk is full. Thread-safe.
 */
public final class DirectoryMeter {
  /** A file with several hard links counts toward the first of their parts. */
  private enum Part {
    CHANGE_LOG,
    STATE,
    RAFT_LOG,
    INDEX,
    SNAPSHOT,
    BALLAST,
    OTHER
  }

  private record FileSize(Part part, long bytes) {}

  private record TableFile(Path path, long bytes, FileTime modified) {}

  private final String node;
  private final Path directory;
  private final Path nativeLibrary;

  /** Limits the threads that a stalled disk can block. */
  private final Semaphore callers = new Semaphore(8);

  /** Whether each SST file belongs to the change log, which only its content shows. */
  private final Map<TableFile, Boolean> changeLogFiles = new HashMap<>();

  public DirectoryMeter(String node, Path directory, Path nativeLibrary) {
    this.node = node;
    this.directory = directory;
    this.nativeLibrary = nativeLibrary;
  }

  /** Lists all files and adds up their sizes. Blocks, and runs for one caller at a time. */
  public DirectoryUsage measure() {
    if (!callers.tryAcquire()) {
      throw RequestException.overloaded(
          1000, "too many measurements of the data directory are waiting; retry later");
    }
    try {
      return addUpFiles();
    } finally {
      callers.release();
    }
  }

  private synchronized DirectoryUsage addUpFiles() {
    // A node that is starting may not have loaded the library, which reads the SST files.
    var _ = RocksLibrary.loadFrom(nativeLibrary);
    var parts = new EnumMap<Part, Long>(Part.class);
    try {
      files(directory.toRealPath())
          .values()
          .forEach(file -> parts.merge(file.part, file.bytes, Long::sum));
    } catch (IOException e) {
      throw RequestException.unavailable("cannot measure the data directory: " + e);
    }
    changeLogFiles.keySet().removeIf(table -> Files.notExists(table.path));
    return DirectoryUsage.newBuilder()
        .setNode(node)
        .setTotalBytes(parts.values().stream().mapToLong(Long::longValue).sum())
        .setStateBytes(parts.getOrDefault(Part.STATE, 0L))
        .setChangeLogBytes(parts.getOrDefault(Part.CHANGE_LOG, 0L))
        .setRaftLogBytes(parts.getOrDefault(Part.RAFT_LOG, 0L))
        .setIndexBytes(parts.getOrDefault(Part.INDEX, 0L))
        .setSnapshotBytes(parts.getOrDefault(Part.SNAPSHOT, 0L))
        .setBallastBytes(parts.getOrDefault(Part.BALLAST, 0L))
        .setOtherBytes(parts.getOrDefault(Part.OTHER, 0L))
        .setAvailableBytes(directory.toFile().getUsableSpace())
        .setCapacityBytes(directory.toFile().getTotalSpace())
        .build();
  }

  /** Returns the files by inode. */
  private Map<Object, FileSize> files(Path root) throws IOException {
    var files = new HashMap<Object, FileSize>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            Part part = partOf(root.relativize(file));
            if (part == Part.STATE && isChangeLog(file, attributes)) {
              part = Part.CHANGE_LOG;
            }
            files.merge(
                Objects.requireNonNullElse(attributes.fileKey(), file),
                new FileSize(part, attributes.size()),
                (a, b) -> a.part.compareTo(b.part) <= 0 ? a : b);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            // Compactions delete files at any time, and only root can read lost+found.
            if (e instanceof NoSuchFileException || e instanceof AccessDeniedException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    return files;
  }

  private boolean isChangeLog(Path file, BasicFileAttributes attributes) {
    return file.toString().endsWith(".sst")
        && changeLogFiles.computeIfAbsent(
            new TableFile(file, attributes.size(), attributes.lastModifiedTime()),
            _ -> RocksStore.isTableOf(ColumnFamily.CHANGE, file));
  }

  private static Part partOf(Path relative) {
    int level = relative.startsWith("groups") ? 2 : relative.startsWith("mirror") ? 1 : 0;
    return switch (relative.getName(Math.min(level, relative.getNameCount() - 1)).toString()) {
      case "state" -> Part.STATE;
      case "current", "log" -> Part.RAFT_LOG;
      case "vectors", "text" -> Part.INDEX;
      case "snapshots", "transfer", "received", "restored", "promotion" -> Part.SNAPSHOT;
      case "ballast", "ballast.tmp" -> Part.BALLAST;
      default -> Part.OTHER;
    };
  }
}
