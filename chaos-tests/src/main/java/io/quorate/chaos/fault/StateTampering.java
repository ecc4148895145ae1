package io.quorate.chaos.fault;

import io.quorate.command.Bytes;
import io.quorate.digest.Digest;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Writes incorrect data into a stopped node's database without corrupting the database files, as a
 * bug or a manual edit would.
 */
public final class StateTampering {
  /** The offset of the version in a key's stored record; see {@link io.quorate.store.Keyspace}. */
  private static final int VERSION_OFFSET = 16;

  private StateTampering() {}

  /**
   * Increases the version number of a key in the database of a stopped node.
   *
   * @param group the directory that holds the node's Raft log and state machine data
   */
  public static void raiseVersion(Path group, String key) {
    change(group, key, VERSION_OFFSET);
  }

  /** Changes the last byte of a key's value. */
  public static void changeValue(Path group, String key) {
    change(group, key, -1);
  }

  /**
   * Cuts the last byte off every document, and updates the digest. The node then looks as if it had
   * itself stored documents that it cannot decode.
   */
  public static void truncateDocuments(Path group) {
    try (RocksStore store = new StateDirectory(group.resolve("state")).open(StoreOptions.SMALL)) {
      var documents = new TreeMap<Bytes, Bytes>();
      store.scan(
          ColumnFamily.DOCUMENT,
          Bytes.EMPTY,
          Bytes.EMPTY,
          (key, value) -> {
            if (Keyspace.isDocument(key)) documents.put(key, value.head(value.size() - 1));
            return true;
          });
      var batch = new Batch(store, 0, 0, 0, 0, new RecordHasher());
      documents.forEach((key, value) -> batch.put(ColumnFamily.DOCUMENT, key, value));
      Digest.load(store).update(batch);
      var _ = store.write(batch);
      store.flush();
    }
  }

  private static void change(Path group, String key, int offset) {
    try (RocksStore store = new StateDirectory(group.resolve("state")).open(StoreOptions.SMALL)) {
      Bytes name = Bytes.utf8(key);
      byte[] record = Objects.requireNonNull(store.get(ColumnFamily.KV, name)).array().clone();
      record[offset < 0 ? record.length + offset : offset] ^= 1;
      var batch = new Batch(store, 0, 0, 0, 0, new RecordHasher());
      batch.put(ColumnFamily.KV, name, Bytes.wrap(record));
      var _ = store.write(batch);
      store.flush();
    }
  }
}
