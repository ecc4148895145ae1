package io.quorate.store;

import io.quorate.store.SpaceReclaimer.Table;
import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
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
 * docs/design/storage.md. No method may be called on the apply thread.
 */
public final class CompactionControl {
  /** The families that can be large, except for the change log, whose files are only moved. */
  private static final List<ColumnFamily> FAMILIES =
      Arrays.stream(ColumnFamily.values()).filter(ColumnFamily::digested).toList();

  /** RocksDB's limit for the input of a compaction, which does not apply to level 0. */
  private static final long MAX_COMPACTION_BYTES = 1600L << 20;

  /** The least deleted data for which a family is compacted before the disk is full. */
  private static final long MIN_DELETED_BYTES = 4 << 20;

  /** The output after which merging pauses, so that new tombstones are handled first. */
  private static final long MAX_MERGE_BYTES = 1L << 30;

  private static final int MAX_LEVEL_0_FILES = 8;

  private final RocksStore store;
  private final Set<ColumnFamily> suspended = ConcurrentHashMap.newKeySet();

  /** Whether a compaction may have outlasted its suspension. Used only by {@link #limit}. */
  private boolean mayOverrun;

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
   * @param isFull whether the disk is full, which aborts a compaction that has outlasted its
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
    boolean suspend = (isSuspended(family) ? 2 * largest : largest) > spareBytes;
    if (suspend ? suspended.add(family) : suspended.remove(family)) {
      mayOverrun |= suspend;
      db.setOptions(
          store.family(family),
          MutableColumnFamilyOptions.builder().setDisableAutoCompactions(suspend).build());
    }
  }

  /**
   * Runs the compactions that are due: of families in which a quarter of the records is deleted, or
   * any record if the disk is full, and those that RocksDB would run if it were not suspended.
   *
   * @return whether deleted records were found, which a snapshot may have kept from being removed
   */
  public synchronized boolean reclaim(LongSupplier spareBytes, boolean isFull) {
    boolean found = false;
    for (ColumnFamily family : FAMILIES) {
      var reclaimer = new SpaceReclaimer(store, family, spareBytes);
      List<Table> tables = reclaimer.levels().stream().flatMap(List::stream).toList();
      double share =
          (double) SpaceReclaimer.sum(tables, Table::deletions)
              / Math.max(1, SpaceReclaimer.sum(tables, Table::values));
      long bytes = SpaceReclaimer.bytes(tables);
      if (isFull ? share > 0 : Math.min(1, share) * bytes >= bytes / 4 + MIN_DELETED_BYTES) {
        found = true;
        compact(family, reclaimer, false);
      }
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
