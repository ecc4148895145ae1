package io.quorate.digest;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The result of recomputing the digest from all records and comparing it with the incrementally
 * maintained digest.
 *
 * @param differingBuckets the buckets whose recomputed sum differs from the maintained sum, which
 *     means that a record was lost, added or modified
 * @param damagedKeys the records whose content does not match their stored hash
 */
public record DigestVerification(List<Integer> differingBuckets, List<DamagedKey> damagedKeys) {
  /** The maximum number of damaged keys reported. */
  private static final int MAX_DAMAGED_KEYS = 1000;

  /** Identifies a damaged record by its column family and key. */
  public record DamagedKey(ColumnFamily family, Bytes key) {}

  public DigestVerification {
    differingBuckets = List.copyOf(differingBuckets);
    damagedKeys = List.copyOf(damagedKeys);
  }

  public boolean isClean() {
    return differingBuckets.isEmpty() && damagedKeys.isEmpty();
  }

  /**
   * Recomputes the digest (the hash of the node's data) by scanning all records, and compares it
   * with the stored digest.
   */
  public static DigestVerification of(StateReader state) {
    var hasher = new RecordHasher();
    var sums = new Hash128[Digest.BUCKETS];
    Arrays.fill(sums, Hash128.ZERO);
    var damaged = new ArrayList<DamagedKey>();
    for (ColumnFamily family : ColumnFamily.values()) {
      if (!family.digested()) {
        continue;
      }
      state.scan(
          family,
          Bytes.EMPTY,
          Bytes.EMPTY,
          (key, value) -> {
            byte[] record = value.bytes().array();
            Hash128 hash = hasher.compute(family, key, record);
            if (family == ColumnFamily.KV
                && !hash.equals(Hash128.read(record, 0))
                && damaged.size() < MAX_DAMAGED_KEYS) {
              damaged.add(new DamagedKey(family, key));
            }
            int bucket = RecordHasher.bucket(key);
            sums[bucket] = sums[bucket].plus(hash);
            return true;
          });
    }
    Digest maintained = Digest.load(state);
    var differing = new ArrayList<Integer>();
    for (int bucket = 0; bucket < sums.length; bucket++) {
      if (!sums[bucket].equals(maintained.sum(bucket))) {
        differing.add(bucket);
      }
    }
    return new DigestVerification(differing, damaged);
  }
}
