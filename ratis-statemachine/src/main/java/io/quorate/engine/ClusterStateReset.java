package io.quorate.engine;

import io.quorate.change.ChangeLog;
import io.quorate.cluster.ClusterTable;
import io.quorate.cluster.TermHistory;
import io.quorate.command.Bytes;
import io.quorate.command.TermIndex;
import io.quorate.store.AppliedPosition;
import io.quorate.store.Batch;
import io.quorate.store.Checkpoint;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.Keyspace;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;

/** Converts a copy of one cluster's state into the initial state of a new cluster. */
public final class ClusterStateReset {
  private ClusterStateReset() {}

  /**
   * Returns whether {@link #begin} discards the given database file when it prepares the data for a
   * new cluster. Such a file does not have to be writable.
   */
  public static boolean drops(Path file) {
    return RocksStore.isTableOf(ColumnFamily.CHANGE, file);
  }

  /**
   * Removes the old cluster's nodes, Raft configuration, terms and elections from the state, along
   * with its change log, which no consumer can resume. The data, applied index, cluster time and
   * digest are preserved. The revision jumps at the first entry of the new cluster.
   *
   * @param copy the directory of the copied state, which must not be used afterward
   * @param target the directory to create for the state that the new cluster's log starts from;
   *     must not exist
   * @param origin a description of where the state came from, which {@link
   *     StateVerification#origin} returns
   * @throws CorruptStateException if the copy cannot be opened
   */
  public static Checkpoint begin(Path copy, Path target, Bytes origin) {
    return begin(copy, target, (_, _) -> origin);
  }

  /**
   * Converts a state like {@link #begin(Path, Path, Bytes)}.
   *
   * @param describeOrigin computes the new origin from the state's term history and from its
   *     current origin, which is empty if it has none
   */
  public static Checkpoint begin(
      Path copy, Path target, BiFunction<List<TermHistory.Span>, Bytes, Bytes> describeOrigin) {
    try (RocksStore store = RocksStore.open(copy, StoreOptions.SMALL)) {
      AppliedPosition last =
          AppliedPosition.read(store.get(ColumnFamily.META, Keyspace.APPLIED_KEY));
      Bytes origin =
          describeOrigin.apply(
              TermHistory.load(store).spans(last.applied()),
              Objects.requireNonNullElse(
                  store.get(ColumnFamily.META, Keyspace.ORIGIN_KEY), Bytes.EMPTY));
      // Reset the stored Raft term to 1, because the new cluster starts counting terms from the
      // beginning. Otherwise its terms would be lower than the stored term, as if log entries had
      // been lost.
      var start = new TermIndex(1, last.applied().index());
      var batch =
          new Batch(store, start.term(), start.index(), last.timeMs(), 0, new RecordHasher());
      ClusterTable.clearMembership(batch);
      new RevisionCounter(store).markRestored(batch);
      long next = ChangeLog.open(store).clear(batch);
      batch.put(
          ColumnFamily.META,
          Keyspace.APPLIED_KEY,
          new AppliedPosition(start, last.timeMs()).write());
      batch.put(ColumnFamily.META, Keyspace.ORIGIN_KEY, origin);
      store.write(batch);
      store.moveOutOfLevel0(ColumnFamily.CHANGE, Keyspace.change(next));
      store.dropFiles(ColumnFamily.CHANGE, Keyspace.change(next));
      return Checkpoint.create(store, target);
    }
  }
}
