package io.quorate.store;

import io.quorate.store.SpaceReclaimer.Table;
import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Keeps compactions within the spare disk space, and starts those that free space. RocksDB's own
 * compactions of a column family are suspended while the largest possible one might not fit, which
 * also turns off its write stalls. {@link SpaceReclaimer} then compacts the family instead. See
 * docs/development/design/storage.md. No method may be called on the apply thread.
 */
public final class CompactionControl {
  /** The families that can be large, except for the change log, whose files are only moved. */
  private static final List<ColumnFamily> FAMILIES =
      Arrays.stream(ColumnFamily.values()).filter(ColumnFamily::digested).toList();

  /** RocksDB's limit for a compaction's input with 64 MiB files. Level 0 is exempt. */
  private static final long MAX_COMPACTION_BYTES = 1600L << 20;

  /** The least deleted data for which a family is compacted before the disk is full. */
  private static final long MIN_DELETED_BYTES = 4 << 20;

  /** The output after which merging pauses, so that new tombstones are handled first. */
  private static final long MAX_MERGE_BYTES = 1L << 30;

  private static final int MAX_LEVEL_0_FILES = 8;

  private final RocksStore store;
  private final Set<ColumnFamily> suspended = ConcurrentHashMap.newKeySet();

  /** The last compaction of each family that freed little space. Guarded by this object. */
  private final Map<ColumnFamily, FutileRun> futileRuns = new EnumMap<>(ColumnFamily.class);

  /** Whether a suspended family may still have a compaction running. Used by {@link #limit}. */
  private boolean mayOverrun;

  /** Whether {@link #limit} has replaced the estimate of {@link #suspendedAtOpen}. */
  private boolean hasMeasured;

  /** The tombstones that a compaction removed and kept, and the oldest snapshot at its start. */
  private record FutileRun(long removed, long kept, long oldestSnapshot) {
    boolean wouldRepeat(long deletions, long snapshot, boolean isFull) {
      return kept > 0
          ? deletions == kept && snapshot == oldestSnapshot && snapshot != 0
          : !isFull && deletions < 2 * removed;
    }
  }

  CompactionControl(RocksStore store, List<ColumnFamily> suspended) {
    this.store = store;
    this.suspended.addAll(suspended);
  }

  /** Returns the families to open suspended, because RocksDB starts to compact immediately. */
  static List<ColumnFamily> suspendedAtOpen(Path directory) {
    File[] files = directory.toFile().listFiles();
    long bytes = files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
    long needed = 4 * Math.min(bytes, MAX_COMPACTION_BYTES);
    return directory.toFile().getUsableSpace() < needed ? FAMILIES : List.of();
  }

  boolean isSuspended(ColumnFamily family) {
    return suspended.contains(family);
  }

  /**
   * Suspends or resumes RocksDB's compactions. Called frequently, always by the same thread.
   *
   * @param spareBytes the most that one compaction may write
   * @param isFull whether the disk is full, which aborts the compactions that started before a
   *     suspension
   * @return whether any family is suspended
   */
  public boolean limit(long spareBytes, boolean isFull) {
    return store.use(
        "limiting compactions",
        db -> {
          for (ColumnFamily family : FAMILIES) {
            limit(db, family, spareBytes);
          }
          hasMeasured = true;
          if (isFull && mayOverrun) {
            mayOverrun = false;
            db.abortAllCompactions();
            db.resumeAllCompactions();
          }
          return !suspended.isEmpty();
        });
  }

  private void limit(RocksDB db, ColumnFamily family, long spareBytes) throws RocksDBException {
    var files = db.getColumnFamilyMetaData(store.family(family));
    long largest = Math.min(files.size(), files.levels().getFirst().size() + MAX_COMPACTION_BYTES);
    // The margin keeps the space that an aborted compaction returns from starting it again.
    boolean suspend = (hasMeasured && isSuspended(family) ? 2 * largest : largest) > spareBytes;
    if (suspend ? suspended.add(family) : suspended.remove(family)) {
      mayOverrun |= suspend;
      db.setOptions(
          store.family(family),
          MutableColumnFamilyOptions.builder().setDisableAutoCompactions(suspend).build());
      if (suspend) {
        store.cancelManualCompactions();
      }
    }
  }

  /**
   * Runs the compactions that are due: of families in which a quarter of the records is deleted, or
   * any record if the disk is full, and those that RocksDB would run if it were not suspended. A
   * compaction that freed little is repeated only after more deletes or the release of a snapshot.
   *
   * @return whether deleted records were found, which a snapshot may have kept from being removed
   */
  public synchronized boolean reclaim(LongSupplier spareBytes, boolean isFull) {
    boolean found = false;
    for (ColumnFamily family : FAMILIES) {
      var reclaimer = new SpaceReclaimer(store, family, spareBytes);
      found |= removeDeleted(family, reclaimer, isFull);
      if (isSuspended(family)) {
        List<List<Table>> levels = reclaimer.levels();
        long lastBytes = SpaceReclaimer.bytes(levels.getLast());
        long upperBytes = levels.stream().mapToLong(SpaceReclaimer::bytes).sum() - lastBytes;
        if (upperBytes > lastBytes / (isFull ? 16 : 4)) {
          reclaimer.moveDown(_ -> true, MAX_MERGE_BYTES);
        } else if (levels.getFirst().size() >= MAX_LEVEL_0_FILES) {
          reclaimer.emptyLevel0();
        }
      }
    }
    return found;
  }

  private boolean removeDeleted(ColumnFamily family, SpaceReclaimer reclaimer, boolean isFull) {
    List<Table> tables = reclaimer.tables();
    long deletions = SpaceReclaimer.sum(tables, Table::deletions);
    double share = (double) deletions / Math.max(1, SpaceReclaimer.sum(tables, Table::values));
    long bytes = SpaceReclaimer.bytes(tables);
    double expectedBytes = Math.min(1, share) * bytes;
    if (isFull ? deletions == 0 : expectedBytes < bytes / 4 + MIN_DELETED_BYTES) {
      return false;
    }
    long snapshot =
        store.use(
            "reading a property", db -> db.getLongProperty("rocksdb.oldest-snapshot-sequence"));
    FutileRun last = futileRuns.get(family);
    if (last != null && last.wouldRepeat(deletions, snapshot, isFull)) {
      return last.kept > 0;
    }
    futileRuns.remove(family);
    boolean isComplete = compact(family, reclaimer, false);
    tables = reclaimer.tables();
    if (isComplete && bytes - SpaceReclaimer.bytes(tables) < expectedBytes / 8) {
      long kept = SpaceReclaimer.sum(tables, Table::deletions);
      futileRuns.put(family, new FutileRun(deletions - kept, kept, snapshot));
    }
    return true;
  }

  /** Removes all flushed records that are obsolete. Returns false if some files were skipped. */
  public synchronized boolean compactAll(LongSupplier spareBytes) {
    boolean isComplete = true;
    for (ColumnFamily family : FAMILIES) {
      isComplete &= compact(family, new SpaceReclaimer(store, family, spareBytes), true);
    }
    return isComplete;
  }

  private boolean compact(ColumnFamily family, SpaceReclaimer reclaimer, boolean allFiles) {
    return (!isSuspended(family) && store.compact(family))
        || reclaimer.moveDown(table -> allFiles || table.deletions() > 0, Long.MAX_VALUE);
  }
}
