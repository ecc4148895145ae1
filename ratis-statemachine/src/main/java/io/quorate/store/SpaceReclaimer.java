package io.quorate.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionOptions;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.Status;
import org.rocksdb.TableProperties;

/**
 * Reclaims the disk space of deleted records when the disk is nearly full. RocksDB compacts
 * tombstones downward one level at a time, and removes input files only after the output is
 * written. This class therefore compacts the files that contain tombstones one by one. It compacts
 * a file only if the spare space is at least twice the expected output, since other writers use the
 * disk too.
 *
 * <p>A file that overlaps too many lower-level files, as when every other key is deleted, is first
 * split into smaller files. Each of these has at least about 200 tombstones, so the space of large,
 * sparsely deleted records is reclaimed only after later writes.
 *
 * <p>Closing the store waits for at most one compaction.
 */
final class SpaceReclaimer {
  /** The maximum size of an output file, which matches RocksDB's default. */
  private static final long MAX_FILE_BYTES = 64 << 20;

  private final RocksStore store;
  private final ColumnFamilyHandle family;
  private final LongSupplier spare;
  private final Map<String, TableProperties> properties = new TreeMap<>();

  /**
   * Creates a reclaimer for one column family.
   *
   * @param spare the number of bytes that may currently be written, or a negative number if no more
   *     space needs to be reclaimed
   */
  SpaceReclaimer(RocksStore store, ColumnFamily columnFamily, LongSupplier spare) {
    this.store = store;
    this.family = store.family(columnFamily);
    this.spare = spare;
  }

  void run() {
    int levels = store.use("compacting", db -> db.numberLevels(family));
    for (int level = 0; level < levels; level++) {
      int currentLevel = level;
      List<String> files =
          store.use("compacting", db -> names(levels(db).get(currentLevel).files()));
      List<String> candidates = store.use("compacting", db -> withDeletions(db, files));
      // The key ranges of level 0 files overlap, so these files must be compacted together.
      if (level == 0 && !candidates.isEmpty()) {
        reclaim(0, files, true);
      } else {
        candidates.forEach(file -> reclaim(currentLevel, List.of(file), true));
      }
    }
  }

  private List<String> withDeletions(RocksDB db, List<String> files) throws RocksDBException {
    var found = new ArrayList<String>();
    for (String file : files) {
      TableProperties table = properties(db, file);
      if (table != null && table.getNumDeletions() > 0) {
        found.add(file);
      }
    }
    return found;
  }

  private void reclaim(int level, List<String> files, boolean maySplit) {
    SplitFiles split = store.use("compacting", db -> compactOrSplit(db, level, files, maySplit));
    split.files.forEach(piece -> reclaim(split.level, List.of(piece), false));
  }

  /**
   * The smaller SST files that a large file was split into, so that each can be compacted with
   * little free disk space.
   */
  private record SplitFiles(int level, List<String> files) {
    static final SplitFiles NONE = new SplitFiles(0, List.of());
  }

  private SplitFiles compactOrSplit(RocksDB db, int level, List<String> files, boolean maySplit)
      throws RocksDBException {
    // Check the free disk space every time, because the last compaction may have freed none.
    long spareBytes = spare.getAsLong();
    if (spareBytes < 0) {
      return SplitFiles.NONE;
    }
    List<LevelMetaData> levels = levels(db);
    int outputLevel = Math.min(level + 1, levels.size() - 1);
    while (outputLevel < levels.size() - 1 && levels.get(outputLevel).files().isEmpty()) {
      outputLevel++;
    }
    byte[] first = null;
    byte[] last = null;
    for (SstFileMetaData file : levels.get(level).files()) {
      if (files.contains(name(file.fileName()))) {
        first =
            first == null || compare(file.smallestKey(), first) < 0 ? file.smallestKey() : first;
        last = last == null || compare(file.largestKey(), last) > 0 ? file.largestKey() : last;
      }
    }
    if (first == null || last == null) {
      // RocksDB has already compacted these files, so there is nothing to do.
      return SplitFiles.NONE;
    }
    var inputs = new ArrayList<>(files);
    for (SstFileMetaData file : levels.get(outputLevel).files()) {
      if (outputLevel > level
          && compare(file.smallestKey(), last) <= 0
          && compare(first, file.largestKey()) <= 0) {
        inputs.add(name(file.fileName()));
      }
    }
    long upperBytes = 0;
    long values = 0;
    long deletions = 0;
    double bytes = 0;
    for (String name : inputs) {
      TableProperties table = properties(db, name);
      if (table == null) {
        return SplitFiles.NONE;
      }
      upperBytes += files.contains(name) ? table.getDataSize() : 0;
      values += table.getNumEntries() - table.getNumDeletions();
      deletions += table.getNumDeletions();
      bytes += table.getDataSize();
    }
    double outputBytes = bytes * Math.max(0, values - deletions) / Math.max(1, values);
    if (2 * outputBytes < spareBytes) {
      // Keep the output files small, because the last of them is rewritten by the next compaction.
      compact(db, inputs, outputLevel, Math.clamp(spareBytes / 16, 1, MAX_FILE_BYTES));
    } else if (maySplit && outputLevel - 1 >= Math.max(1, level) && 2 * upperBytes < spareBytes) {
      long size = (long) (upperBytes * (spareBytes / (4 * outputBytes)));
      return new SplitFiles(
          outputLevel - 1, compact(db, files, outputLevel - 1, Math.max(1, size)));
    }
    return SplitFiles.NONE;
  }

  /**
   * Compacts files into the given level and returns the output files. Returns an empty list if
   * RocksDB is already compacting one of the inputs.
   */
  private List<String> compact(RocksDB db, List<String> files, int level, long fileBytes)
      throws RocksDBException {
    try (var options = new CompactionOptions().setOutputFileSizeLimit(fileBytes)) {
      return db.compactFiles(options, family, files, level, -1, null).stream()
          .map(SpaceReclaimer::name)
          .toList();
    } catch (RocksDBException e) {
      Status.Code code = Objects.requireNonNull(e.getStatus()).getCode();
      if (code == Status.Code.Aborted || code == Status.Code.InvalidArgument) {
        return List.of();
      }
      throw e;
    }
  }

  /** Returns the table properties of a file, or null if compaction has just removed it. */
  private @Nullable TableProperties properties(RocksDB db, String file) throws RocksDBException {
    // Reload the properties of all files, because the Java API cannot fetch those of one file.
    if (!properties.containsKey(file)) {
      properties.clear();
      db.getPropertiesOfAllTables(family)
          .forEach((path, table) -> properties.put(name(path), table));
    }
    return properties.get(file);
  }

  private List<LevelMetaData> levels(RocksDB db) {
    return db.getColumnFamilyMetaData(family).levels();
  }

  private static List<String> names(List<SstFileMetaData> files) {
    return files.stream().map(file -> name(file.fileName())).toList();
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private static int compare(byte[] a, byte[] b) {
    return Arrays.compareUnsigned(a, b);
  }
}
