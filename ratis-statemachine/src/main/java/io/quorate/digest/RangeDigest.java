package io.quorate.digest;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.RecordHasher;
import io.quorate.store.Snapshot;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.List;

/**
 * The digest of a key range, computed by reading the records in it.
 *
 * @param end the exclusive end of the range that was read, or empty if it extends through the last
 *     key
 * @param bytes the total size of the keys and values read
 * @param sum the sum of the record hashes
 * @param listed the individual records, if they were requested
 */
public record RangeDigest(
    Bytes end, long records, long bytes, Hash128 sum, List<RecordHash> listed) {
  /**
   * The key and hash of one record in the range.
   *
   * @param intact whether the record's content matches its stored hash; only key-value records
   *     store a hash, so this is always true for other records
   */
  public record RecordHash(Bytes key, Hash128 hash, boolean intact) {}

  public RangeDigest {
    listed = List.copyOf(listed);
  }

  /**
   * Computes the digest of [start, end), where an empty {@code end} means no upper bound. Stops
   * early after the record that reaches the byte limit.
   *
   * @param listRecords whether to include the key and hash of each record in the result
   */
  public static RangeDigest of(
      Snapshot state,
      ColumnFamily family,
      Bytes start,
      Bytes end,
      long maxBytes,
      boolean listRecords) {
    var accumulator = new Accumulator(family, end, maxBytes, listRecords);
    state.scanOnce(family, start, end, accumulator);
    return new RangeDigest(
        accumulator.scannedEnd,
        accumulator.records,
        accumulator.bytes,
        accumulator.sum,
        accumulator.listed);
  }

  private static final class Accumulator implements StateReader.Visitor {
    private final RecordHasher hasher = new RecordHasher();
    private final List<RecordHash> listed = new ArrayList<>();
    private final ColumnFamily family;
    private final long maxBytes;
    private final boolean listRecords;
    private Bytes scannedEnd;
    private long records;
    private long bytes;
    private Hash128 sum = Hash128.ZERO;

    Accumulator(ColumnFamily family, Bytes end, long maxBytes, boolean listRecords) {
      this.family = family;
      this.scannedEnd = end;
      this.maxBytes = maxBytes;
      this.listRecords = listRecords;
    }

    @Override
    public boolean visit(Bytes key, StateReader.Value value) {
      byte[] record = value.bytes().array();
      Hash128 computedHash = hasher.compute(family, key, record);
      Hash128 storedHash = family == ColumnFamily.KV ? Hash128.read(record, 0) : computedHash;
      // Include the stored hash, so that a corrupt stored hash changes the digest too.
      Hash128 hash = computedHash.plus(storedHash);
      records++;
      bytes += key.size() + record.length;
      sum = sum.plus(hash);
      if (listRecords) {
        listed.add(new RecordHash(key, hash, storedHash.equals(computedHash)));
      }
      if (bytes >= maxBytes) {
        scannedEnd = key.successor();
        return false;
      }
      return true;
    }
  }
}
