package io.quorate.server.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.BackgroundTask;
import io.quorate.server.concurrent.NodeThreads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends audit records to a file on a thread of its own, and rotates the file by size. While the
 * file cannot be written, records wait in a bounded queue. Thread-safe.
 */
public final class AuditFile implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuditFile.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
  private static final long MAX_QUEUED_BYTES = 8 << 20;
  private static final int ROTATED_FILES = 4;

  private final Path path;
  private final long maxBytes;
  private final Queue<byte[]> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AuditLog log;
  private final BackgroundTask writer;
  private long reportedAt = System.nanoTime();
  private long lastRecordAt = System.nanoTime();
  private boolean failing;

  /**
   * Creates the writer. The file is created and the writer's thread starts with the first record.
   *
   * @throws StartupException if the file's directory does not exist or is not writable
   */
  public AuditFile(Path path, long maxBytes, String node) {
    Path file = path.toAbsolutePath();
    if (Files.isDirectory(file)
        || !Files.isWritable(Files.exists(file) ? file : file.getParent())) {
      throw StartupException.misconfigured(
          "cannot write the audit log "
              + file
              + "; set audit.path to a file in a writable directory");
    }
    this.path = path;
    this.maxBytes = maxBytes;
    this.log = new AuditLog(node, this::add);
    this.writer = new BackgroundTask("quorate-audit", this::flush);
  }

  public AuditLog log() {
    return log;
  }

  private boolean add(String record) {
    byte[] line = (record + "\n").getBytes(UTF_8);
    if (queuedBytes.addAndGet(line.length) > MAX_QUEUED_BYTES) {
      queuedBytes.addAndGet(-line.length);
      return false;
    }
    queue.add(line);
    writer.wake();
    return true;
  }

  private synchronized void flush() {
    if (!queue.isEmpty()) {
      lastRecordAt = System.nanoTime();
    }
    // Suppressed denials are reported at most once per interval, so that a flood yields few
    // records.
    if (System.nanoTime() - reportedAt >= RETRY_INTERVAL.toNanos()) {
      reportedAt = System.nanoTime();
      log.reportSuppressed();
    }
    try {
      while (!queue.isEmpty()) {
        if (append()) {
          rotate();
        }
      }
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.warn("cannot write the audit log {}; retrying: {}", path, e.toString());
      }
      failing = true;
    }
    // Denials are suppressed only within a second of a recorded one.
    if (failing
        || log.hasSuppressed()
        || System.nanoTime() - lastRecordAt < RETRY_INTERVAL.toNanos()) {
      writer.wakeIn(RETRY_INTERVAL);
    }
  }

  /**
   * Writes queued records, and returns whether the file is full. The file is opened each time, so
   * that an operator can move or delete it.
   */
  private boolean append() throws IOException {
    try (var file = FileChannel.open(path, Set.of(CREATE, WRITE, APPEND), ownerOnly())) {
      long size = file.size();
      for (byte[] line; size < maxBytes && (line = queue.peek()) != null; ) {
        try {
          for (ByteBuffer buffer = ByteBuffer.wrap(line); buffer.hasRemaining(); ) {
            file.write(buffer);
          }
        } catch (IOException e) {
          file.truncate(size); // A partial line would corrupt the next record.
          throw e;
        }
        size += line.length;
        queuedBytes.addAndGet(-queue.remove().length);
      }
      if (Files.isRegularFile(path)) {
        file.force(false);
      }
      return !queue.isEmpty() && size >= maxBytes;
    }
  }

  private FileAttribute<?>[] ownerOnly() {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
        }
        : new FileAttribute<?>[0];
  }

  private void rotate() throws IOException {
    for (int age = ROTATED_FILES - 1; age >= 0; age--) {
      if (Files.isRegularFile(rotated(age))) {
        Files.move(rotated(age), rotated(age + 1), REPLACE_EXISTING);
      }
    }
  }

  private Path rotated(int age) {
    return age == 0 ? path : Path.of(path + "." + age);
  }

  /** Writes the remaining records and stops the thread. */
  @Override
  public void close() {
    writer.close();
    log.reportSuppressed();
    // The last write runs on another thread, so that a stalled disk cannot block the shutdown.
    try {
      NodeThreads.platform().name("quorate-audit").start(this::flush).join(CLOSE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
