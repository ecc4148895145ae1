package io.quorate.engine;

import io.quorate.change.ChangeLog;
import io.quorate.cluster.ClusterTable;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.store.Batch;
import io.quorate.store.Checkpoint;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.Position;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;

/** Makes the copied state of one cluster the first state of another. */
public final class ClusterStateReset {
  private ClusterStateReset() {}

  /** Whether {@link #begin} drops this file of a state, and needs no more than to read it. */
  public static boolean drops(Path file) {
    return RocksStore.isTableOf(ColumnFamily.CHANGE, file);
  }

  /**
   * Drops what the state knows of the former cluster's nodes, terms and elections, and its change
   * log, which nobody can follow any more. Data, index, time and digest stay.
   *
   * @param copy of the state, which is not to be used afterwards
   * @param first does not exist; gets the state after which the new cluster's log begins
   * @param origin describes where the state came from; {@link StateVerification#origin} returns it
   * @throws CorruptStateException the copy cannot be opened
   */
  public static Checkpoint begin(Path copy, Path first, Bytes origin) {
    try (RocksStore store = RocksStore.open(copy, StoreOptions.SMALL)) {
      Position last = Position.read(store.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
      // Terms begin anew as well: a first term that is lower than one before would look lost.
      var begins = new TermIndex(1, last.applied().index());
      var batch =
          new Batch(store, begins.term(), begins.index(), last.timeMs(), 0, new RecordHasher());
      ClusterTable.forgetMembers(batch);
      long next = ChangeLog.open(store).forget(batch);
      batch.put(
          ColumnFamily.META, Keyspace.APPLIED_KEY, new Position(begins, last.timeMs()).write());
      batch.put(ColumnFamily.META, Keyspace.ORIGIN_KEY, origin);
      store.write(batch);
      store.moveDown(ColumnFamily.CHANGE, Keyspace.change(next));
      store.dropFiles(ColumnFamily.CHANGE, Keyspace.change(next));
      return Checkpoint.take(store, first);
    }
  }
}
