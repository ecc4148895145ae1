package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.Snapshot;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Repeats several searches of one collection exactly, in a single pass over its vectors. The pass
 * can be interrupted, and continued on a newer snapshot. Not thread-safe.
 */
public final class RecallScan {
  private final List<RecallSample> samples;
  private final Bytes prefix;
  private final byte[] vector;
  private Bytes next;

  public RecallScan(RecallTarget target, List<RecallSample> samples) {
    this.samples = List.copyOf(samples);
    this.prefix = Keyspace.vectors(target.collection());
    this.vector = new byte[Float.BYTES * target.dimension()];
    this.next = prefix;
  }

  /**
   * Continues the scan without filling the block cache with vectors.
   *
   * @param shouldPause a condition that is checked before each vector but the first
   * @return whether the scan is complete
   */
  public boolean advance(Snapshot state, BooleanSupplier shouldPause) {
    Bytes start = next;
    Bytes end = prefix.prefixEnd();
    boolean[] hasProgressed = {false};
    next = end;
    state.scanOnce(
        ColumnFamily.VECTOR,
        start,
        end,
        (key, value) -> {
          if (hasProgressed[0] && shouldPause.getAsBoolean()) {
            next = key;
            return false;
          }
          Bytes id = key.from(prefix.size());
          value.copyTo(vector);
          samples.forEach(sample -> sample.compare(state, id, vector));
          hasProgressed[0] = true;
          return true;
        });
    return next.equals(end);
  }

  /**
   * Returns the recall of each search, from 0 to 1, once the scan is complete. Searches whose hits
   * have all changed are omitted.
   */
  public double[] recalls() {
    return samples.stream().flatMapToDouble(sample -> sample.recall().stream()).toArray();
  }
}
