package io.quorate.server.storage.datadir;

import io.quorate.server.api.StartupException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive file lock on a data directory. The operating system releases the lock when the
 * process exits for any reason.
 */
public final class DirectoryLock implements AutoCloseable {
  private final FileChannel channel;

  private DirectoryLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Locks the directory. Throws {@link StartupException} if this or another process holds the lock.
   */
  static DirectoryLock acquire(Path directory) throws IOException {
    Path file = directory.resolve("LOCK");
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    if (tryLock(channel) == null) {
      channel.close();
      throw new StartupException(
          "data directory "
              + directory
              + " is used by a running process (pid "
              + holderPid(file)
              + "); stop it, or give this node a different data directory");
    }
    channel.truncate(0);
    channel.write(
        ByteBuffer.wrap((ProcessHandle.current().pid() + "\n").getBytes(StandardCharsets.US_ASCII)),
        0);
    return new DirectoryLock(channel);
  }

  /**
   * Returns the PID of the process that has locked the directory ({@code "unknown"} if it cannot be
   * read), or empty if the directory is not locked. Must not be called by a process that runs a
   * node in this directory, because closing any channel to the lock file releases the process's
   * lock.
   */
  public static Optional<String> holder(Path directory) throws IOException {
    Path file = directory.resolve("LOCK");
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      return tryLock(channel) == null ? Optional.of(holderPid(file)) : Optional.empty();
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException heldByThisProcess) {
      return null;
    }
  }

  private static String holderPid(Path file) {
    try {
      String pid = Files.readString(file, StandardCharsets.US_ASCII).strip();
      return pid.isEmpty() ? "unknown" : pid;
    } catch (IOException e) {
      return "unknown";
    }
  }

  /**
   * Releases the lock by closing the channel. The lock file is kept, because deleting and
   * recreating it could let two processes each lock a different file.
   */
  @Override
  public void close() throws IOException {
    channel.close();
  }
}
