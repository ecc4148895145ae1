package io.quorate.server.backup.repository;

import io.quorate.server.api.ExceptionMessages;
import io.quorate.store.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A backup repository in a directory on any file system. The directory is not created until
 * something is written.
 */
public final class FileRepository implements Repository {
  /**
   * The name suffix that marks a file as incomplete while it is copied from another file system.
   */
  public static final String PARTIAL = "-partial";

  private final Path root;

  public FileRepository(Path root) {
    this.root = root.toAbsolutePath().normalize();
  }

  @Override
  public void put(String name, Path file) throws IOException {
    Path target = root.resolve(name);
    DurableFiles.createDirectories(target.resolveSibling(""));
    DurableFiles.sync(file);
    try {
      DurableFiles.rename(file, target);
    } catch (AtomicMoveNotSupportedException e) {
      // The file is on another mount. Comparing file stores cannot predict this, because two bind
      // mounts of one file system have equal stores.
      Path partial = target.resolveSibling(target.getFileName() + PARTIAL);
      Files.copy(file, partial, StandardCopyOption.REPLACE_EXISTING);
      DurableFiles.sync(partial);
      DurableFiles.rename(partial, target);
    }
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    Path target = root.resolve(name);
    DurableFiles.createDirectories(target.resolveSibling(""));
    // Two processes may write the same object, so each uses its own temporary file.
    Path partial = root.resolve(name + "." + UUID.randomUUID() + PARTIAL);
    try {
      Files.write(partial, content);
      DurableFiles.sync(partial);
      DurableFiles.rename(partial, target);
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  @Override
  public List<String> directories(String prefix) throws IOException {
    try (var files = Files.list(root.resolve(prefix))) {
      return files.filter(Files::isDirectory).map(it -> prefix + it.getFileName() + "/").toList();
    } catch (NoSuchFileException | NotDirectoryException e) {
      return List.of();
    }
  }

  @Override
  public boolean contains(String name) throws IOException {
    try {
      Files.readAttributes(root.resolve(name), BasicFileAttributes.class);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  @Override
  public byte[] read(String name) throws IOException {
    return Files.readAllBytes(root.resolve(name));
  }

  @Override
  public void get(String name, Path target) throws IOException {
    Files.copy(root.resolve(name), target);
  }

  @Override
  public Optional<Path> file(String name) {
    return Optional.of(root.resolve(name));
  }

  @Override
  public SortedMap<String, Long> list(String prefix) throws IOException {
    SortedMap<String, Long> sizes = new TreeMap<>();
    Path directory = root.resolve(prefix);
    // Files.exists() would return false for an unreadable directory and make it look empty.
    if (!Files.notExists(directory)) {
      try (var files = Files.list(directory)) {
        for (Path file : files.toList()) {
          try {
            sizes.put(prefix + file.getFileName(), Files.size(file));
          } catch (NoSuchFileException e) {
            // Another process renamed or deleted the file after the directory was listed.
          }
        }
      }
    }
    return sizes;
  }

  @Override
  public void delete(String name) throws IOException {
    Files.deleteIfExists(root.resolve(name));
  }

  @Override
  public Path scratch() {
    return root.resolve("incoming");
  }

  @Override
  public boolean isInitialized() {
    return Files.exists(root.resolve("LOCK"));
  }

  @Override
  public Closeable lock(Operation work) throws IOException {
    try {
      DurableFiles.createDirectories(root);
    } catch (IOException e) {
      throw new IOException(
          "cannot create backup directory " + root + ": " + ExceptionMessages.of(e), e);
    }
    FileChannel channel =
        FileChannel.open(root.resolve("LOCK"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (channel.tryLock() != null) {
        return channel;
      }
    } catch (OverlappingFileLockException heldByThisProcess) {
      // This process holds the lock; treat that like a lock held by another process.
    }
    channel.close();
    throw new RepositoryLockedException(this);
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
