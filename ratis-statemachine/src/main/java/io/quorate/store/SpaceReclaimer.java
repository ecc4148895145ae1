package io.quorate.store;

import io.quorate.command.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.TableProperties;

/**
 * Compacts a column family in steps that fit in the spare disk space. A compaction removes its
 * input only after it has written its output, and RocksDB's own can be as large as the family.
 *
 * <p>Level 0 is moved to an empty level, a few files at a time. Each other level is merged into the
 * next, a key range at a time. A file that overlaps too many lower files is split first. A step
 * that cannot fit, or whose input a checkpoint would keep on the disk, is skipped.
 *
 * <p>An instance serves one run, on one thread. Closing the store waits for at most one step.
 */
final class SpaceReclaimer {
  /** The maximum size of an output file, which matches RocksDB's default. */
  private static final long MAX_FILE_BYTES = 64 << 20;

  /** The size limit that ends a file after one block. A lower one ends it after each key. */
  private static final long ONE_BLOCK_BYTES = 4 << 10;

  /** The most keys that are given a file each, which tombstones of large values may need. */
  private static final long MAX_SINGLE_KEY_FILES = 1024;

  /** An SST file. Its values include those that were overwritten or deleted. */
  record Table(String name, Bytes first, Bytes last, long bytes, long values, long deletions) {}

  private final RocksStore store;
  private final ColumnFamilyHandle family;
  private final LongSupplier spare;
  private final Map<String, TableProperties> properties = new TreeMap<>();
  private long writtenBytes;
  private boolean isComplete = true;

  /** Creates a reclaimer whose steps write at most the current value of {@code spare}. */
  SpaceReclaimer(RocksStore store, ColumnFamily columnFamily, LongSupplier spare) {
    this.store = store;
    this.family = store.family(columnFamily);
    this.spare = spare;
  }

  /**
   * Moves the selected files to the last level, where obsolete records are dropped.
   *
   * @param maxBytes the amount of output after which the run ends early
   * @return whether no step has been skipped
   */
  boolean moveDown(Predicate<Table> selected, long maxBytes) {
    writtenBytes = 0;
    List<List<Table>> levels = levels();
    if (levels.getFirst().stream().anyMatch(selected)) {
      emptyLevel0();
    }
    for (int level = 1; level < levels.size() - 1; level++) {
      mergeLevel(level, selected, maxBytes);
    }
    // The last level keeps the tombstones that a snapshot needed when they arrived there.
    mergeLevel(levels.size() - 1, table -> table.deletions > 0, maxBytes);
    return isComplete;
  }

  /** Moves the current files out of level 0, oldest first, because their key ranges overlap. */
  void emptyLevel0() {
    var remaining = new ArrayDeque<>(levels().getFirst().reversed());
    while (!remaining.isEmpty()) {
      mergeLevel(1, _ -> true, Long.MAX_VALUE);
      List<List<Table>> levels = levels();
      int top = nextLevel(levels, 0);
      int target = levels.get(top).isEmpty() ? top : Math.max(1, top - 1);
      long spareBytes = spare.getAsLong();
      long room = spareBytes - bytes(levels.get(target));
      var step = new ArrayList<>(List.of(remaining.remove()));
      while (!remaining.isEmpty() && bytes(step) + remaining.element().bytes <= room) {
        step.add(remaining.remove());
      }
      // One flushed file cannot be divided, and blocks all later tombstones, so it may take more.
      if (bytes(step) > room + spareBytes / 2) {
        isComplete = false;
        return;
      }
      compact(names(step), target, fileBytes(spareBytes));
      // Stop if these files remain, because RocksDB would add them to the input of the next step.
      if (levels().getFirst().stream().anyMatch(table -> names(step).contains(table.name))) {
        return;
      }
    }
  }

  private void mergeLevel(int level, Predicate<Table> selected, long maxBytes) {
    var remaining =
        new LinkedHashSet<>(names(levels().get(level).stream().filter(selected).toList()));
    while (!remaining.isEmpty() && writtenBytes < maxBytes) {
      mergeFirst(level, remaining);
    }
  }

  /** Compacts the longest run of leading files that fits, or else splits or skips the first. */
  private void mergeFirst(int level, SequencedSet<String> remaining) {
    long spareBytes = spare.getAsLong();
    List<List<Table>> levels = levels();
    int target = nextLevel(levels, level);
    List<Table> lower = target == level ? List.of() : levels.get(target);
    String first = remaining.getFirst();
    List<Table> run =
        levels.get(level).stream()
            .dropWhile(table -> !table.name.equals(first))
            .takeWhile(table -> remaining.contains(table.name))
            .toList();
    List<Table> step = List.of();
    for (int count = 1; count <= run.size(); count++) {
      List<Table> upper = run.subList(0, count);
      List<Table> overlap = overlap(upper, lower);
      if (outputBytes(upper, overlap) <= spareBytes) {
        step = upper;
      } else if (overlap.size() > 1 || bytes(upper) > spareBytes) {
        break;
      }
    }
    remaining.removeFirst();
    if (!step.isEmpty()) {
      step.forEach(table -> remaining.remove(table.name));
      var input = Stream.concat(step.stream(), overlap(step, lower).stream()).toList();
      compact(names(input), target, fileBytes(spareBytes));
    } else if (!run.isEmpty()) {
      List<Table> overlap = overlap(run.subList(0, 1), lower);
      split(run.getFirst(), level, overlap, spareBytes).reversed().forEach(remaining::addFirst);
    }
  }

  /**
   * Returns the size of the input, which bounds the output. A single lower file cannot be divided,
   * so the share that the tombstones are expected to delete is subtracted from it. They may delete
   * nothing, so at most half is subtracted, which keeps the output within twice the spare space.
   */
  private static long outputBytes(List<Table> upper, List<Table> overlap) {
    double deleted =
        overlap.size() == 1
            ? (double) sum(upper, Table::deletions) / Math.max(1, overlap.getFirst().values)
            : 0;
    return bytes(upper) + (long) (bytes(overlap) * Math.max(0.5, 1 - deleted));
  }

  /** Splits a file within its level if that helps, and returns the pieces. */
  private List<String> split(Table table, int level, List<Table> overlap, long spareBytes) {
    List<String> pieces = List.of();
    if (table.bytes <= spareBytes
        && !table.first.equals(table.last)
        && (overlap.size() > 1 || bytes(overlap) < spareBytes / 2)) {
      double share = spareBytes / (2.0 * (table.bytes + bytes(overlap)));
      long pieceBytes = Math.max(ONE_BLOCK_BYTES, (long) (share * table.bytes));
      pieces = compact(List.of(table.name), level, pieceBytes);
      // RocksDB measures only finished blocks, so it never cuts off the last one.
      if (pieces.size() == 1 && table.values + table.deletions <= MAX_SINGLE_KEY_FILES) {
        pieces = compact(pieces, level, 1);
      }
    }
    isComplete &= pieces.size() > 1;
    return pieces.size() > 1 ? pieces : List.of();
  }

  /** Keeps output files small, so that later steps can be small too. */
  private static long fileBytes(long spareBytes) {
    return Math.clamp(spareBytes / 8, 16 * ONE_BLOCK_BYTES, MAX_FILE_BYTES);
  }

  /** Compacts files into a level, and returns the output files. */
  private List<String> compact(List<String> names, int level, long fileBytes) {
    if (names.stream().anyMatch(this::isInCheckpoint)) {
      isComplete = false;
      return List.of();
    }
    return store.use(
        "compacting",
        db -> {
          try (var options = new CompactionOptions()) {
            options.setOutputFileSizeLimit(fileBytes);
            options.setCompression(CompressionType.LZ4_COMPRESSION);
            List<String> output = db.compactFiles(options, family, names, level, -1, null);
            writtenBytes += output.size() * fileBytes;
            return output.stream().map(SpaceReclaimer::name).toList();
          } catch (RocksDBException e) {
            return switch (Objects.requireNonNull(e.getStatus()).getCode()) {
              // Another compaction has or had one of the files, or this one was aborted.
              case Aborted, InvalidArgument, Incomplete -> {
                isComplete = false;
                yield List.of();
              }
              default -> throw e;
            };
          }
        });
  }

  /** Returns whether a file has another hard link, so that deleting it would free no space. */
  private boolean isInCheckpoint(String name) {
    try {
      return (int) Files.getAttribute(store.directory().resolve(name), "unix:nlink") > 1;
    } catch (IOException | UnsupportedOperationException e) {
      // RocksDB reports a file that is missing or unreadable.
      return false;
    }
  }

  List<Table> tables() {
    return levels().stream().flatMap(List::stream).toList();
  }

  /** Returns the files of each level, in key order. Level 0 starts with the newest file. */
  List<List<Table>> levels() {
    return store.use(
        "listing files",
        db -> {
          var levels = new ArrayList<List<Table>>();
          for (var level : db.getColumnFamilyMetaData(family).levels()) {
            var tables = new ArrayList<Table>();
            for (SstFileMetaData file : level.files()) {
              tables.add(table(db, file));
            }
            levels.add(tables);
          }
          return levels;
        });
  }

  private Table table(RocksDB db, SstFileMetaData file) throws RocksDBException {
    String name = name(file.fileName());
    long entries = file.numEntries();
    long deletions = file.numDeletions();
    // RocksDB loads these counts lazily, and the Java API cannot fetch the properties of one file.
    if (entries == 0) {
      if (!properties.containsKey(name)) {
        db.getPropertiesOfAllTables(family).forEach((path, all) -> properties.put(name(path), all));
      }
      TableProperties loaded = properties.get(name);
      entries = loaded == null ? 0 : loaded.getNumEntries();
      deletions = loaded == null ? 0 : loaded.getNumDeletions();
    }
    return new Table(
        name,
        Bytes.wrap(file.smallestKey()),
        Bytes.wrap(file.largestKey()),
        file.size(),
        entries - deletions,
        deletions);
  }

  /** Returns the next level that has files, or the last level. */
  private static int nextLevel(List<List<Table>> levels, int level) {
    int next = Math.min(level + 1, levels.size() - 1);
    while (next < levels.size() - 1 && levels.get(next).isEmpty()) {
      next++;
    }
    return next;
  }

  private static List<Table> overlap(List<Table> upper, List<Table> lower) {
    return lower.stream()
        .filter(table -> table.first.compareTo(upper.getLast().last) <= 0)
        .filter(table -> upper.getFirst().first.compareTo(table.last) <= 0)
        .toList();
  }

  private static List<String> names(List<Table> tables) {
    return tables.stream().map(Table::name).toList();
  }

  static long bytes(List<Table> tables) {
    return sum(tables, Table::bytes);
  }

  static long sum(List<Table> tables, ToLongFunction<Table> value) {
    return tables.stream().mapToLong(value).sum();
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
