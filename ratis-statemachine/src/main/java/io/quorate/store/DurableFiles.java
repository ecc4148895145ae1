package io.quorate.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import org.jspecify.annotations.Nullable;

/**
 * File operations that survive a power failure. Unless documented otherwise, each one is durable
 * when it returns.
 */
public final class DurableFiles {
  private DurableFiles() {}

  /**
   * Replaces a file atomically. Even after a crash, a reader sees either the old content or the new
   * content.
   */
  public static void replace(Path file, byte[] content) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".new");
    try (FileChannel channel =
        FileChannel.open(
            temporary,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      writeFully(channel, ByteBuffer.wrap(content));
      channel.force(true);
    }
    rename(temporary, file);
  }

  /** Writes the entire buffer at the channel's position. Does not fsync. */
  public static void writeFully(FileChannel channel, ByteBuffer buffer) throws IOException {
    while (buffer.hasRemaining()) {
      channel.write(buffer);
    }
  }

  /**
   * Renames a file or directory within one file system, replacing an existing file, and fsyncs the
   * directories involved. The caller must have fsynced the content.
   */
  public static void rename(Path from, Path to) throws IOException {
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    sync(parent(to));
    if (!parent(from).equals(parent(to))) {
      sync(parent(from));
    }
  }

  /** Deletes a file if it exists, and fsyncs its directory. */
  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      sync(parent(file));
    }
  }

  /** Truncates a file to {@code sizeBytes} and fsyncs it. */
  public static void truncate(Path file, long sizeBytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(sizeBytes);
      channel.force(true);
    }
  }

  /**
   * Moves a file or directory within one file system, or does nothing if it does not exist. If the
   * target exists, for example from an earlier attempt, a numeric suffix is added to the target
   * name.
   */
  public static void moveIfPresent(Path from, Path to) throws IOException {
    if (!Files.exists(from)) {
      return;
    }
    Path target = to;
    for (int attempt = 1; Files.exists(target); attempt++) {
      target = to.resolveSibling(to.getFileName() + "." + attempt);
    }
    rename(from, target);
  }

  /**
   * Creates the directory and its missing parents.
   *
   * @param attributes the attributes of the directory, if it is created; the parents get none
   */
  public static void createDirectories(Path directory, FileAttribute<?>... attributes)
      throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    Path parent = parent(directory);
    createDirectories(parent);
    Files.createDirectories(directory, attributes);
    sync(parent);
  }

  /**
   * Fsyncs every file in a directory and then the directory itself, which makes earlier creations,
   * renames and deletions durable.
   */
  public static void syncAll(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      for (Path file : files.toList()) {
        sync(file);
      }
    }
    sync(directory);
  }

  /** Fsyncs a file or a directory. */
  public static void sync(Path path) throws IOException {
    // A directory can only be opened for reading, which is sufficient for fsync.
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Deletes a directory recursively, or does nothing if it does not exist. Does not fsync. */
  public static void deleteTree(Path root) throws IOException {
    if (!Files.exists(root)) {
      return;
    }
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.deleteIfExists(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException e)
              throws IOException {
            if (e != null) {
              throw e;
            }
            Files.deleteIfExists(directory);
            return FileVisitResult.CONTINUE;
          }
        });
  }

  private static Path parent(Path path) {
    Path parent = path.toAbsolutePath().getParent();
    if (parent == null) {
      throw new IllegalArgumentException(path + " is a root directory");
    }
    return parent;
  }
}
