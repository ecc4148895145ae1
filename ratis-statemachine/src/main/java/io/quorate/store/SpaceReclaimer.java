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
 * Gives the space of deleted records back while little is free. RocksDB merges deletions downwards,
 * level by level, and files go only once what replaces them is written. So this merges one file
 * with deletions after the other, each if what is left of it and of the files that it meets below
 * fits into the spare space twice: others write meanwhile. A file that meets too many, as deletions
 * of every other key do, is cut into small ones first; into no less than some 200 deletions each,
 * so that with large records, deleted here and there, the space comes back with later writes only.
 *
 * <p>Closing the store waits for one merge at most.
 */
final class SpaceReclaimer {
  /** Of one file, at most; as RocksDB makes them by itself. */
  private static final long FILE_BYTES = 64 << 20;

  private final RocksStore store;
  private final ColumnFamilyHandle family;
  private final LongSupplier spare;
  private final Map<String, TableProperties> properties = new TreeMap<>();

  /**
   * @param spare bytes that may be written now; negative = nothing has to be given back any more
   */
  SpaceReclaimer(RocksStore store, ColumnFamily space, LongSupplier spare) {
    this.store = store;
    this.family = store.family(space);
    this.spare = spare;
  }

  void run() {
    int levels = store.use("compacting", db -> db.numberLevels(family));
    for (int level = 0; level < levels; level++) {
      int at = level;
      List<String> files = store.use("compacting", db -> names(levels(db).get(at).files()));
      List<String> due = store.use("compacting", db -> withDeletions(db, files));
      if (level == 0 && !due.isEmpty()) { // They overlap, so they only go together.
        clear(0, files, true);
      } else {
        due.forEach(file -> clear(at, List.of(file), true));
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

  private void clear(int level, List<String> files, boolean mayCut) {
    Pieces cut = store.use("compacting", db -> mergeOrCut(db, level, files, mayCut));
    cut.files.forEach(piece -> clear(cut.level, List.of(piece), false));
  }

  /** Files that are to be merged next. */
  private record Pieces(int level, List<String> files) {
    static final Pieces NONE = new Pieces(0, List.of());
  }

  private Pieces mergeOrCut(RocksDB db, int level, List<String> files, boolean mayCut)
      throws RocksDBException {
    long spareBytes = spare.getAsLong(); // what was merged stays on the disk while it is linked
    if (spareBytes < 0) {
      return Pieces.NONE;
    }
    List<LevelMetaData> levels = levels(db);
    int below = Math.min(level + 1, levels.size() - 1);
    while (below < levels.size() - 1 && levels.get(below).files().isEmpty()) {
      below++;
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
    if (first == null || last == null) { // merged by RocksDB since
      return Pieces.NONE;
    }
    var inputs = new ArrayList<>(files);
    for (SstFileMetaData file : levels.get(below).files()) {
      if (below > level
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
        return Pieces.NONE;
      }
      upperBytes += files.contains(name) ? table.getDataSize() : 0;
      values += table.getNumEntries() - table.getNumDeletions();
      deletions += table.getNumDeletions();
      bytes += table.getDataSize();
    }
    double left = bytes * Math.max(0, values - deletions) / Math.max(1, values);
    if (2 * left < spareBytes) {
      // The next merge meets the last of these again.
      compact(db, inputs, below, Math.clamp(spareBytes / 16, 1, FILE_BYTES));
    } else if (mayCut && below - 1 >= Math.max(1, level) && 2 * upperBytes < spareBytes) {
      long size = (long) (upperBytes * (spareBytes / (4 * left)));
      return new Pieces(below - 1, compact(db, files, below - 1, Math.max(1, size)));
    }
    return Pieces.NONE;
  }

  /** The files that are there now instead; none if RocksDB is merging one of these itself. */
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

  /** Null if it has just been merged. */
  private @Nullable TableProperties properties(RocksDB db, String file) throws RocksDBException {
    if (!properties.containsKey(file)) { // Asking for some only does not work in Java.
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

  private static int compare(byte[] one, byte[] other) {
    return Arrays.compareUnsigned(one, other);
  }
}
