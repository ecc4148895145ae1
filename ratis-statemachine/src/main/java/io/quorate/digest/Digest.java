package io.quorate.digest;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The incrementally maintained digest of the state machine's data: 256 buckets, each a 128-bit sum
 * of record hashes. The buckets are stored as 16 rows of 16, and a batch writes only the rows that
 * it changed. A single 4 KiB row would be too expensive for small entries, and 256 rows of 16 bytes
 * too expensive for large ones.
 *
 * <p>The sums in memory mirror the stored state. If a batch fails to be written, discard this
 * instance and load a new one. Not thread-safe; used only by the apply thread.
 */
public final class Digest {
  static final int BUCKETS = 256;
  private static final int ROWS = 16;
  private static final int ROW_BYTES = BUCKETS / ROWS * Hash128.BYTES;
  private static final int MAX_MARKS = 16;

  private final byte[] sums = new byte[BUCKETS * Hash128.BYTES];

  private Digest() {}

  public static Digest load(StateReader state) {
    var digest = new Digest();
    for (int row = 0; row < ROWS; row++) {
      Bytes stored = state.get(ColumnFamily.DIGEST, Keyspace.digestRow(row));
      if (stored != null) {
        System.arraycopy(stored.array(), 0, digest.sums, row * ROW_BYTES, ROW_BYTES);
      }
    }
    return digest;
  }

  /**
   * Updates the sums for the records that the batch writes or deletes, and adds the changed rows to
   * the batch.
   */
  public void update(Batch batch) {
    var dirty = new BitSet(ROWS);
    batch.forEachDigestChange((bucket, before, after) -> replace(bucket, before, after, dirty));
    for (int row = dirty.nextSetBit(0); row >= 0; row = dirty.nextSetBit(row + 1)) {
      byte[] stored = Arrays.copyOfRange(sums, row * ROW_BYTES, (row + 1) * ROW_BYTES);
      batch.put(ColumnFamily.DIGEST, Keyspace.digestRow(row), Bytes.wrap(stored));
    }
  }

  private void replace(
      int bucket, @Nullable Hash128 before, @Nullable Hash128 after, BitSet dirty) {
    Hash128 sum = sum(bucket);
    if (before != null) {
      sum = sum.minus(before);
    }
    if (after != null) {
      sum = sum.plus(after);
    }
    sum.write(sums, bucket * Hash128.BYTES);
    dirty.set(bucket / (BUCKETS / ROWS));
  }

  Hash128 sum(int bucket) {
    return Hash128.read(sums, bucket * Hash128.BYTES);
  }

  /** Returns a single hash of all of this node's data, computed from the hashes of all buckets. */
  public Hash128 root() {
    return RecordHasher.hash(sums);
  }

  /**
   * Stores the root hash of this node's data at the batch's log index, so that replicas can be
   * compared at that index. Only the 16 most recent hashes are retained. Must be called after
   * {@link #update}.
   */
  public void mark(Batch batch) {
    batch.put(ColumnFamily.META, Keyspace.digestMark(batch.index()), Bytes.wrap(root().bytes()));
    List<DigestMark> marks = marks(batch);
    for (DigestMark old : marks.subList(0, Math.max(0, marks.size() - MAX_MARKS))) {
      batch.delete(ColumnFamily.META, Keyspace.digestMark(old.index()));
    }
  }

  /**
   * Returns the root hashes of the data that were recorded for comparing replicas, oldest first.
   */
  public static List<DigestMark> marks(StateReader state) {
    var marks = new ArrayList<DigestMark>();
    state.scanPrefix(
        ColumnFamily.META,
        Keyspace.DIGEST_MARKS,
        (key, value) ->
            marks.add(
                new DigestMark(Keyspace.firstNumber(key), Hash128.read(value.bytes().array(), 0))));
    return marks;
  }
}
