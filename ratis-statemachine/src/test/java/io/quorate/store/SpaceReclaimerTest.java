package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.CompactionOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.SstFileMetaData;

class SpaceReclaimerTest {
  private static final int KEYS = 6000;
  private static final int VALUE_BYTES = 4096;
  private static final long TOTAL_BYTES = (long) KEYS * VALUE_BYTES;

  /**
   * The free disk space that compaction may use. It is one third of the data that remains after the
   * test deletes half of the keys.
   */
  private static final long SPARE_BYTES = TOTAL_BYTES / 6;

  @TempDir Path directory;

  private static Bytes key(int number) {
    return Bytes.utf8(String.format(Locale.ROOT, "key%05d", number));
  }

  @Test
  void reclaimsADeletedRangeWhenLiveDataExceedsFreeSpace() {
    assertReclaimsSpace(number -> number < KEYS / 2);
  }

  @Test
  void reclaimsScatteredDeletesWhenLiveDataExceedsFreeSpace() {
    assertReclaimsSpace(number -> number % 2 == 0);
  }

  @Test
  void movesFilesWithIncreasingKeysWithoutRewritingThem() {
    try (var store = new StateDirectory(directory).open(StoreOptions.SMALL)) {
      for (int number = 0; number < 4; number++) {
        int at = number;
        write(store, ColumnFamily.CHANGE, each -> each / 1000 == at, true);
      }
      List<String> before = files(store);
      store.moveOutOfLevel0(ColumnFamily.CHANGE, key(KEYS));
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

  private void assertReclaimsSpace(IntPredicate deleted) {
    try (var store = new StateDirectory(directory).open(StoreOptions.SMALL)) {
      disableAutoCompactions(store);
      write(store, _ -> true, true);
      compactToLastLevel(store);
      write(store, deleted, false);
      long full = store.diskBytes();
      store.compactions().limit(SPARE_BYTES, true);
      store.compactions().reclaim(() -> SPARE_BYTES, true);
      long left = store.diskBytes();
      assertTrue(left < full - TOTAL_BYTES / 3, left + " bytes are left of " + full);
      for (int i = 0; i < KEYS; i++) {
        assertEquals(
            deleted.test(i), store.get(ColumnFamily.KV, key(i)) == null, key(i).toString());
      }
    }
  }

  /** Compacts all data into small files in the last level, where most of a large state resides. */
  private static void compactToLastLevel(RocksStore store) {
    var family = store.family(ColumnFamily.KV);
    store.use(
        "compacting to the last level",
        db -> {
          var files = new ArrayList<String>();
          db.getColumnFamilyMetaData(family)
              .levels()
              .forEach(level -> level.files().forEach(file -> files.add(file.fileName())));
          try (var options = new CompactionOptions().setOutputFileSizeLimit(SPARE_BYTES / 16)) {
            return db.compactFiles(options, family, files, db.numberLevels(family) - 1, -1, null);
          }
        });
  }

  /**
   * Disables automatic compactions, which could otherwise claim the files that the test needs to
   * compact.
   */
  private static void disableAutoCompactions(RocksStore store) {
    var family = store.family(ColumnFamily.KV);
    store.use(
        "setting options",
        db -> {
          db.setOptions(
              family, MutableColumnFamilyOptions.builder().setDisableAutoCompactions(true).build());
          return null;
        });
  }

  private static void write(RocksStore store, IntPredicate selected, boolean puts) {
    write(store, ColumnFamily.KV, selected, puts);
  }

  private static void write(
      RocksStore store, ColumnFamily columnFamily, IntPredicate selected, boolean puts) {
    // Use random values, so that compression does not shrink the files.
    var random = new Random(7);
    for (int i = 0; i < KEYS; i++) {
      if (selected.test(i)) {
        var batch = new Batch(store, 1, i + 1, 0, 0, new RecordHasher());
        if (puts) {
          byte[] value = new byte[VALUE_BYTES];
          random.nextBytes(value);
          batch.put(columnFamily, key(i), Bytes.wrap(value));
        } else {
          batch.delete(columnFamily, key(i));
        }
        store.write(batch);
      }
    }
    store.flush();
  }
}
