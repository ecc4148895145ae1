package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Results;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Deletes the records of dropped collections in chunks. Only used by the apply thread. */
public final class DroppedCollections {
  private final Batch batch;

  public DroppedCollections(Batch batch) {
    this.batch = batch;
  }

  /**
   * Deletes records of a dropped collection, up to the command's limit. The last deleted key is
   * stored as a cursor, because scanning from the start would get slower with every deleted record.
   */
  public OperationResult deleteDropped(Command.DeleteDropped command) {
    batch.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.DROPPED,
        (key, value) -> {
          deleteDropped(key, value.bytes(), command.limit());
          return false;
        });
    return Results.DONE;
  }

  /**
   * Deletes the next chunk of records of one dropped collection.
   *
   * @param cursor the cursor: an index into {@code prefixes} followed by the last key deleted under
   *     that prefix, or empty for the first chunk
   */
  private void deleteDropped(Bytes droppedKey, Bytes cursor, int limit) {
    long number = Keyspace.firstNumber(droppedKey);
    var prefixes =
        List.of(
            Map.entry(ColumnFamily.DOCUMENT, Keyspace.documents(number)),
            Map.entry(ColumnFamily.DOCUMENT, Keyspace.fieldIndexes(number)),
            Map.entry(ColumnFamily.DOCUMENT, Keyspace.documentsByVector(number)),
            Map.entry(ColumnFamily.VECTOR, Keyspace.vectors(number)));
    int remaining = limit;
    for (int i = cursor.isEmpty() ? 0 : cursor.array()[0]; i < prefixes.size(); i++) {
      ColumnFamily columnFamily = prefixes.get(i).getKey();
      Bytes prefix = prefixes.get(i).getValue();
      boolean isStart = cursor.isEmpty() || cursor.array()[0] < i;
      SortedMap<Bytes, Hash128> keys =
          keys(columnFamily, isStart ? prefix : cursor.from(1), prefix.prefixEnd(), remaining);
      keys.forEach((key, hash) -> batch.delete(columnFamily, key, hash));
      remaining -= keys.size();
      if (remaining == 0 || (!keys.isEmpty() && batch.budget().isExhausted())) {
        batch.put(
            ColumnFamily.DOCUMENT,
            droppedKey,
            Bytes.wrap(new byte[] {(byte) i}).concat(keys.lastKey()));
        return;
      }
    }
    batch.delete(ColumnFamily.DOCUMENT, Keyspace.documentCount(number));
    batch.delete(ColumnFamily.DOCUMENT, droppedKey);
  }

  /**
   * Returns the first keys of a range with their record hashes. Stops after {@code limit} keys, or
   * earlier if the operation reaches its limit on reads and writes.
   */
  private SortedMap<Bytes, Hash128> keys(
      ColumnFamily columnFamily, Bytes start, Bytes end, int limit) {
    var keys = new TreeMap<Bytes, Hash128>();
    batch.scan(
        columnFamily,
        start,
        end,
        (key, value) -> {
          keys.put(key, batch.hasher().compute(columnFamily, key, value.bytes().array()));
          return keys.size() < limit && !batch.budget().isExhausted();
        });
    return keys;
  }
}
