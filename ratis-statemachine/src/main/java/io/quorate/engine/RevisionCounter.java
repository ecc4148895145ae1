package io.quorate.engine;

import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.nio.ByteBuffer;
import java.util.OptionalLong;

/**
 * Assigns a revision to each operation that changes a key, a document or a collection.
 *
 * <p>A promotion or a restore may discard writes whose revisions clients have seen. The counter
 * therefore jumps in each new epoch, to the wall-clock time in microseconds or to the entry's
 * {@link Entry#revisionBase}, whichever is higher. A history that makes less than one write per
 * microsecond cannot have reached that number, provided that the clock has advanced since its own
 * jump. Every jump is recorded, so a revision within one is known to belong to a discarded history.
 *
 * <p>If a batch fails to be written, replace this instance. Used only by the apply thread.
 */
final class RevisionCounter {
  private static final long REVISIONS_PER_MS = 1_000;

  /**
   * The shortest jump. It equals only 10 ms, because revisions that run ahead of the clock would be
   * reused by a later leader that has not seen them.
   */
  private static final long MIN_JUMP = 10_000;

  /** The number of lost writes, unknown to the leader, that a jump covers without the clock. */
  private static final long JUMP_WITHOUT_CLOCK = 10_000_000;

  /** The latest time used for a jump, so that a double holds revisions even if a clock is wrong. */
  private static final long MAX_WALL_MS = 8_000_000_000_000L;

  /** The epoch of a state that was restored, which differs from every real epoch. */
  private static final long RESTORED = 0;

  /** The last revision. As in etcd, an empty store has revision 1. */
  private long last = 1;

  private long epoch = 1;

  /** The revision after the jump for {@link #epoch}. Higher revisions belong to that epoch. */
  private long epochBase;

  private boolean dirty;

  /** The revisions before and after the current entry's jump, which are equal if it has none. */
  private long jumpFrom;

  private long jumpTo;

  RevisionCounter(StateReader state) {
    Bytes stored = state.get(ColumnFamily.META, Keyspace.REVISION_KEY);
    if (stored != null) {
      last = BigEndianLongs.get(stored.array(), 0);
      epoch = BigEndianLongs.get(stored.array(), 8);
      epochBase = BigEndianLongs.get(stored.array(), 16);
    }
  }

  long last() {
    return last;
  }

  /** See {@link Engine#revisionBase}. */
  static long base(long last, boolean newEpoch, long wallMs, long discarded) {
    if (!newEpoch && last >= discarded) {
      return 0;
    }
    long known = Math.max(last, discarded);
    return known + (newEpoch && known < revisionAt(wallMs) ? MIN_JUMP : JUMP_WITHOUT_CLOCK);
  }

  private static long revisionAt(long wallMs) {
    return Math.clamp(wallMs, 0, MAX_WALL_MS) * REVISIONS_PER_MS;
  }

  /** See {@link StateView#skipJumps}. */
  static OptionalLong skipJumps(StateReader state, long revision) {
    long[] reached = {revision};
    boolean[] skipped = {false};
    state.scan(
        ColumnFamily.META,
        Keyspace.revisionJump(revision + 1),
        Keyspace.REVISION_JUMPS.prefixEnd(),
        (key, value) -> {
          long from = BigEndianLongs.get(value.bytes().array(), 0);
          if (from != reached[0]) {
            skipped[0] = from < reached[0];
            return false;
          }
          reached[0] = Keyspace.firstNumber(key);
          return true;
        });
    return skipped[0] ? OptionalLong.empty() : OptionalLong.of(reached[0]);
  }

  /** Returns whether a revision is within a jump, including that of the current entry. */
  boolean isDiscarded(long revision, Batch batch) {
    return (revision > jumpFrom && revision < jumpTo) || skipJumps(batch, revision).isEmpty();
  }

  /** Returns the last epoch whose jump has been made, or that needed none. */
  long epoch() {
    return epoch;
  }

  long epochBase() {
    return epochBase;
  }

  void beginEntry(Entry entry, Batch batch) {
    jumpFrom = last;
    raise(entry.revisionBase());
    long current = TermHistory.epochOf(batch.term());
    // The entry that starts an epoch has no time and no writes.
    if (current != epoch && entry.wallMs() != 0) {
      raise(revisionAt(entry.wallMs()));
      epoch = current;
      epochBase = last;
      dirty = true;
    }
    jumpTo = last;
    batch.setRevision(last + 1);
  }

  private void raise(long revision) {
    if (revision > last) {
      last = revision;
      dirty = true;
    }
  }

  /** Assigns {@link Batch#revision} to the current operation, and returns it. */
  long take(Batch batch) {
    long revision = batch.revision();
    raise(revision);
    batch.setRevision(revision + 1);
    return revision;
  }

  void endEntry(Batch batch) {
    if (jumpTo > jumpFrom) {
      Bytes from = Bytes.wrap(ByteBuffer.allocate(8).putLong(jumpFrom).array());
      batch.put(ColumnFamily.META, Keyspace.revisionJump(jumpTo), from);
      jumpFrom = jumpTo;
    }
    if (dirty) {
      batch.put(
          ColumnFamily.META,
          Keyspace.REVISION_KEY,
          Bytes.wrap(
              ByteBuffer.allocate(24).putLong(last).putLong(epoch).putLong(epochBase).array()));
      dirty = false;
    }
  }

  /** Makes the counter jump at the next entry, whatever its epoch is. */
  void markRestored(Batch batch) {
    epoch = RESTORED;
    dirty = true;
    endEntry(batch);
  }
}
