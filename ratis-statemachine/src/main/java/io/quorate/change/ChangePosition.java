package io.quorate.change;

import io.quorate.proto.internal.v1.Change;
import java.nio.ByteBuffer;

/**
 * Identifies the log entry that made a change. The wall clock distinguishes the entries of two
 * histories that have the same term and index, which two forced promotions can produce.
 *
 * @param wallMs the entry's wall clock, or 0 if the term and index are only an upper bound
 * @param revision the revision of the state after the change's operation
 */
public record ChangePosition(long term, long index, long wallMs, long revision) {
  /** The position before the first change. */
  public static final ChangePosition NONE = new ChangePosition(0, 0, 0, 0);

  static final int BYTES = 32;

  public static ChangePosition of(Change change) {
    return new ChangePosition(
        change.getTerm(), change.getIndex(), change.getWallMs(), change.getRevision());
  }

  static ChangePosition read(ByteBuffer buffer) {
    return new ChangePosition(
        buffer.getLong(), buffer.getLong(), buffer.getLong(), buffer.getLong());
  }

  ByteBuffer writeTo(ByteBuffer buffer) {
    return buffer.putLong(term).putLong(index).putLong(wallMs).putLong(revision);
  }
}
