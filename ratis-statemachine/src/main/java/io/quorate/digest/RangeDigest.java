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
 * What the records of a range come to, computed from the records themselves.
 *
 * @param end the key after the last one that was read; empty = there are no more
 * @param bytes of their keys and values
 * @param sum of their hashes
 * @param listed each of them, if asked for
 */
public record RangeDigest(
    Bytes end, long records, long bytes, Hash128 sum, List<ReadRecord> listed) {
  /**
   * One record.
   *
   * @param sound false = its content does not match the hash that it carries; known of keys only
   */
  public record ReadRecord(Bytes key, Hash128 hash, boolean sound) {}

  public RangeDigest {
    listed = List.copyOf(listed);
  }

  /**
   * Reads [start, end), an empty end meaning to the last key, and stops after the record that
   * reaches so many bytes.
   *
   * @param list whether to name the records
   */
  public static RangeDigest of(
      Snapshot state, ColumnFamily space, Bytes start, Bytes end, long mostBytes, boolean list) {
    var reading = new Reading(space, end, mostBytes, list);
    state.scanOnce(space, start, end, reading);
    return new RangeDigest(
        reading.reached, reading.records, reading.bytes, reading.sum, reading.listed);
  }

  private static final class Reading implements StateReader.Visitor {
    private final RecordHasher hasher = new RecordHasher();
    private final List<ReadRecord> listed = new ArrayList<>();
    private final ColumnFamily space;
    private final long mostBytes;
    private final boolean list;
    private Bytes reached;
    private long records;
    private long bytes;
    private Hash128 sum = Hash128.ZERO;

    Reading(ColumnFamily space, Bytes end, long mostBytes, boolean list) {
      this.space = space;
      this.reached = end;
      this.mostBytes = mostBytes;
      this.list = list;
    }

    @Override
    public boolean visit(Bytes key, StateReader.Value value) {
      byte[] record = value.bytes().array();
      Hash128 content = hasher.compute(space, key, record);
      Hash128 carried = space == ColumnFamily.KV ? Hash128.read(record, 0) : content;
      Hash128 hash = content.plus(carried); // what it carries may be wrong, too
      records++;
      bytes += key.size() + record.length;
      sum = sum.plus(hash);
      if (list) {
        listed.add(new ReadRecord(key, hash, carried.equals(content)));
      }
      if (bytes >= mostBytes) {
        reached = key.plus(Bytes.wrap(new byte[1]));
        return false;
      }
      return true;
    }
  }
}
