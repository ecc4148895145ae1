package io.quorate.change;

import io.quorate.proto.internal.v1.Change;
import java.nio.ByteBuffer;

/**
 * Identifies the log entry that made a change. The wall clock distinguishes the entries of two
 * histories that have the same term and index, which two forced promotions can produce.
 *
 * @param wallMs the entry's wall clock, or 0 if the term and index are only an upper bound
 */
public record ChangePosition(long term, long index, long wallMs) {
  /** The position before the first change. */
  public static final ChangePosition NONE = new ChangePosition(0, 0, 0);

  static final int BYTES = 24;

  public static ChangePosition of(Change change) {
    return new ChangePosition(change.getTerm(), change.getIndex(), change.getWallMs());
  }

  /** Reads a position, or returns {@code bound} if an older release wrote the record without it. */
  static ChangePosition read(ByteBuffer buffer, ChangePosition bound) {
    return buffer.hasRemaining()
        ? new ChangePosition(buffer.getLong(), buffer.getLong(), buffer.getLong())
        : bound;
  }

  ByteBuffer writeTo(ByteBuffer buffer) {
    return buffer.putLong(term).putLong(index).putLong(wallMs);
  }
}
