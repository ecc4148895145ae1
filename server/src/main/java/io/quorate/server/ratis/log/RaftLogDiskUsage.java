package io.quorate.server.ratis.log;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Reports the size of this node's Raft log on disk and how much of it may be purged. */
public final class RaftLogDiskUsage {
  private final Path directory;
  private final Supplier<LogRetention> retention;
  private final LongSupplier minMatchIndex;

  /**
   * Creates a view of the log in the given directory.
   *
   * @param minMatchIndex a supplier of the highest index that every member has stored, or -1 if
   *     unknown
   */
  public RaftLogDiskUsage(
      Path directory, Supplier<LogRetention> retention, LongSupplier minMatchIndex) {
    this.directory = directory;
    this.retention = retention;
    this.minMatchIndex = minMatchIndex;
  }

  /**
   * Returns the index up to which the log may be purged, according to {@link
   * LogRetention#purgeUpTo}.
   */
  public long purgeableIndex(long durableIndex, long operationLimitIndex, long heldIndex) {
    try {
      return retention
          .get()
          .purgeUpTo(
              LogSegmentFile.scan(directory),
              durableIndex,
              minMatchIndex.getAsLong(),
              operationLimitIndex,
              heldIndex,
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
