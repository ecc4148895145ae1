package io.quorate.chaos.fault;

import io.quorate.command.Bytes;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.Objects;

/** Intact files with the wrong data in them, as a bug or a hand would leave them. */
public final class Tampering {
  /** Of a key's record: see {@link io.quorate.store.Keyspace}. */
  private static final int VERSION_AT = 16;

  private Tampering() {}

  /**
   * Raises the version of a key in the state of a node that does not run.
   *
   * @param group the node's folder of its group
   */
  public static void raiseVersion(Path group, String key) {
    change(group, key, VERSION_AT);
  }

  /** Changes the last byte of a key's value. */
  public static void changeValue(Path group, String key) {
    change(group, key, -1);
  }

  private static void change(Path group, String key, int at) {
    try (RocksStore store = new StateDirectory(group.resolve("state")).open(StoreOptions.SMALL)) {
      Bytes name = Bytes.utf8(key);
      byte[] record = Objects.requireNonNull(store.get(ColumnFamily.KV, name)).array().clone();
      record[at < 0 ? record.length + at : at] ^= 1;
      var batch = new Batch(store, 0, 0, 0, 0, new RecordHasher());
      batch.put(ColumnFamily.KV, name, Bytes.wrap(record));
      var _ = store.write(batch);
      store.flush();
    }
  }
}
