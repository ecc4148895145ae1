package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import java.util.ArrayList;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The remaining work on one index position of a collection. If the position has an index, that
 * index is being built; otherwise the records of a dropped index are being deleted. The stored
 * value is {@code nameLength:1 name next}.
 *
 * @param collection the collection number
 * @param name the collection name
 * @param next the key at which the task continues
 */
record IndexTask(long collection, int position, String name, Bytes next) {
  /** The most tasks that {@link #due} reads. Changing it requires a new entry version. */
  private static final int MAX_SCANNED = 1024;

  /** Returns whether there is any task. */
  static boolean exists(StateReader state) {
    return select(state, 1) != null;
  }

  /**
   * Returns the task that an entry of the given version processes, or null if there is none. From
   * version 3 on, deletions precede builds, which are paused while the disks are full.
   */
  static @Nullable IndexTask due(StateReader state, int entryVersion) {
    return select(state, entryVersion >= 3 ? MAX_SCANNED : 1);
  }

  /** Returns the first deletion among the first {@code limit} tasks, or else the first task. */
  private static @Nullable IndexTask select(StateReader state, int limit) {
    var found = new ArrayList<IndexTask>();
    state.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.INDEX_TASKS,
        (key, value) -> {
          found.add(decode(key, value.bytes()));
          return found.getLast().isBuild() && found.size() < limit;
        });
    if (found.isEmpty()) {
      return null;
    }
    return found.getLast().isBuild() ? found.getFirst() : found.getLast();
  }

  private static IndexTask decode(Bytes key, Bytes stored) {
    int nameEnd = 1 + Byte.toUnsignedInt(stored.array()[0]);
    return new IndexTask(
        Keyspace.firstNumber(key),
        key.array()[key.size() - 1],
        Bytes.wrap(Arrays.copyOfRange(stored.array(), 1, nameEnd)).utf8(),
        stored.from(nameEnd));
  }

  boolean isBuild() {
    return Keyspace.isDocument(next);
  }

  IndexTask continuingAt(Bytes key) {
    return new IndexTask(collection, position, name, key);
  }

  void write(Batch batch) {
    Bytes text = Bytes.utf8(name);
    batch.put(
        ColumnFamily.DOCUMENT,
        Keyspace.indexTask(collection, position),
        Bytes.wrap(new byte[] {(byte) text.size()}).concat(text).concat(next));
  }

  void delete(Batch batch) {
    batch.delete(ColumnFamily.DOCUMENT, Keyspace.indexTask(collection, position));
  }
}
