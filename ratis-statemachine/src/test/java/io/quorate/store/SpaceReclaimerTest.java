package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.CompactionOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.SstFileMetaData;

class SpaceReclaimerTest {
  private static final int KEYS = 6000;
  private static final int VALUE = 4096;
  private static final long ALL = (long) KEYS * VALUE;

  /** A third of what is left when half is deleted. */
  private static final long SPARE = ALL / 6;

  @TempDir Path folder;

  private static Bytes key(int number) {
    return Bytes.utf8("key%05d".formatted(number));
  }

  @Test
  void spaceOfARangeComesBackThoughTheRestIsLargerThanWhatIsFree() {
    assertClears(number -> number < KEYS / 2);
  }

  @Test
  void spaceOfSingleKeysComesBackThoughTheRestIsLargerThanWhatIsFree() {
    assertClears(number -> number % 2 == 0);
  }

  @Test
  void filesOfGrowingKeysAreMovedDownAsTheyAre() {
    try (var store = new StateDirectory(folder).open(StoreOptions.SMALL)) {
      for (int number = 0; number < 4; number++) {
        int at = number;
        write(store, ColumnFamily.CHANGE, each -> each / 1000 == at, true);
      }
      List<String> before = files(store);
      store.moveDown(ColumnFamily.CHANGE, key(KEYS));
      assertEquals(before, files(store));
      store.dropFiles(ColumnFamily.CHANGE, key(KEYS));
      assertEquals(List.of(), files(store));
    }
  }

  private static List<String> files(RocksStore store) {
    return store.use(
        "listing",
        db ->
            db.getColumnFamilyMetaData(store.family(ColumnFamily.CHANGE)).levels().stream()
                .flatMap(level -> level.files().stream())
                .map(SstFileMetaData::fileName)
                .sorted()
                .toList());
  }

  private void assertClears(IntPredicate deleted) {
    try (var store = new StateDirectory(folder).open(StoreOptions.SMALL)) {
      mergeNothingUnasked(store);
      write(store, _ -> true, true);
      settle(store);
      write(store, deleted, false);
      long full = store.diskBytes();
      store.compact(ColumnFamily.KV, () -> SPARE);
      long left = store.diskBytes();
      assertTrue(left < full - ALL / 3, left + " bytes are left of " + full);
      for (int i = 0; i < KEYS; i++) {
        assertEquals(
            deleted.test(i), store.get(ColumnFamily.KV, key(i)) == null, key(i).toString());
      }
    }
  }

  /** Into small files of the last level, where most of a large state is. */
  private static void settle(RocksStore store) {
    var family = store.family(ColumnFamily.KV);
    store.use(
        "settling",
        db -> {
          var files = new ArrayList<String>();
          db.getColumnFamilyMetaData(family)
              .levels()
              .forEach(level -> level.files().forEach(file -> files.add(file.fileName())));
          try (var options = new CompactionOptions().setOutputFileSizeLimit(SPARE / 16)) {
            return db.compactFiles(options, family, files, db.numberLevels(family) - 1, -1, null);
          }
        });
  }

  /** Else RocksDB may hold the very files that are to be merged. */
  private static void mergeNothingUnasked(RocksStore store) {
    var family = store.family(ColumnFamily.KV);
    store.use(
        "setting options",
        db -> {
          db.setOptions(
              family, MutableColumnFamilyOptions.builder().setDisableAutoCompactions(true).build());
          return null;
        });
  }

  private static void write(RocksStore store, IntPredicate which, boolean puts) {
    write(store, ColumnFamily.KV, which, puts);
  }

  private static void write(
      RocksStore store, ColumnFamily space, IntPredicate which, boolean puts) {
    var random = new Random(7); // else it would be compressed away
    for (int i = 0; i < KEYS; i++) {
      if (which.test(i)) {
        var batch = new Batch(store, 1, i + 1, 0, 0, new RecordHasher());
        if (puts) {
          byte[] value = new byte[VALUE];
          random.nextBytes(value);
          batch.put(space, key(i), Bytes.wrap(value));
        } else {
          batch.delete(space, key(i));
        }
        store.write(batch);
      }
    }
    store.flush();
  }
}
