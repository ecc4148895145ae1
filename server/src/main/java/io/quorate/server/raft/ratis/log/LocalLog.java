package io.quorate.server.raft.ratis.log;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The files of this node's Raft log: how big they are, and which may go. */
public final class LocalLog {
  private final Path directory;
  private final Supplier<LogRetention> retention;
  private final LongSupplier commonIndex;

  /**
   * @param commonIndex every member has the log up to here; -1 = not known
   */
  public LocalLog(Path directory, Supplier<LogRetention> retention, LongSupplier commonIndex) {
    this.directory = directory;
    this.retention = retention;
    this.commonIndex = commonIndex;
  }

  /** The index up to which the log may be purged, as {@link LogRetention#purgeUpTo} says. */
  public long purgeable(long durable, long surplus) {
    try {
      return retention
          .get()
          .purgeUpTo(
              LogSegmentFile.scan(directory),
              durable,
              commonIndex.getAsLong(),
              surplus,
              Instant.now());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public long bytes() {
    try {
      return LogSegmentFile.scan(directory).stream().mapToLong(LogSegmentFile::sizeBytes).sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
