package io.quorate.store;

import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The term and index of the last applied log entry, which are stored atomically with every write
 * batch.
 *
 * @param timeMs the cluster time of the last entry that had commands, or 0 if there was none
 */
public record AppliedPosition(TermIndex applied, long timeMs) {
  /** The position of a database to which no log entry has been applied yet. */
  public static final AppliedPosition START = new AppliedPosition(TermIndex.NONE, 0);

  public static AppliedPosition read(@Nullable Bytes stored) {
    if (stored == null) {
      return START;
    }
    ByteBuffer buffer = ByteBuffer.wrap(stored.array());
    return new AppliedPosition(new TermIndex(buffer.getLong(), buffer.getLong()), buffer.getLong());
  }

  public Bytes write() {
    return Bytes.wrap(
        ByteBuffer.allocate(24)
            .putLong(applied.term())
            .putLong(applied.index())
            .putLong(timeMs)
            .array());
  }
}
