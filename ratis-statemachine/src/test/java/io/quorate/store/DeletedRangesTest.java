package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that scans get rid of the tombstones that slow them down. */
class DeletedRangesTest {
  private static final int DELETED = RocksStore.SLOW_SCAN_TOMBSTONES;
  private static final Bytes VALUE = Bytes.utf8("a value that is longer than a hash");

  @AutoClose private final RocksStore store;
  private long index;

  DeletedRangesTest(@TempDir Path directory) {
    store = new StateDirectory(directory).open(StoreOptions.DEFAULT);
  }

  @Test
  void compactsTheHeadOfAQueue() {
    put(0, DELETED + 2);
    delete(0, DELETED);
    assertFalse(store.hasDeletedRanges());
    assertEquals(List.of(key(DELETED)), scan(1));
    assertCompacts(List.of(key(DELETED), key(DELETED + 1)));
  }

  @Test
  void compactsARangeWithoutAnUpperBound() {
    put(0, DELETED + 1);
    delete(1, DELETED + 1);
    assertEquals(List.of(key(0)), scan(Integer.MAX_VALUE));
    assertCompacts(List.of(key(0)));
  }

  @Test
  void compactsAgainWhatASnapshotHasKept() {
    put(0, DELETED + 1);
    try (var snapshot = store.snapshot()) {
      delete(0, DELETED);
      scan(1);
      store.compactDeletedRanges();
      assertEquals(VALUE, snapshot.get(ColumnFamily.KV, key(0)));
    }
    scan(1);
    assertCompacts(List.of(key(DELETED)));
  }

  @Test
  void leavesARangeWithManyRecordsAlone() {
    put(0, 2 * DELETED);
    delete(0, DELETED);
    assertEquals(DELETED, scan(Integer.MAX_VALUE).size());
    assertFalse(store.hasDeletedRanges());
  }

  private void assertCompacts(List<Bytes> remaining) {
    assertTrue(store.hasDeletedRanges());
    store.compactDeletedRanges();
    assertEquals(remaining, scan(Integer.MAX_VALUE));
    assertFalse(store.hasDeletedRanges(), "the scan was still slow");
  }

  private List<Bytes> scan(int limit) {
    var keys = new ArrayList<Bytes>();
    store.scan(
        ColumnFamily.KV, key(0), Bytes.EMPTY, (key, _) -> keys.add(key) && keys.size() < limit);
    return keys;
  }

  private void put(int from, int to) {
    var batch = newBatch();
    IntStream.range(from, to).forEach(i -> batch.put(ColumnFamily.KV, key(i), VALUE));
    store.write(batch);
    store.flush();
  }

  private void delete(int from, int to) {
    var batch = newBatch();
    IntStream.range(from, to).forEach(i -> batch.delete(ColumnFamily.KV, key(i)));
    store.write(batch);
  }

  private Batch newBatch() {
    return new Batch(store, 1, ++index, 0, 0, new RecordHasher());
  }

  private static Bytes key(int number) {
    return Bytes.utf8(String.format(Locale.ROOT, "key%05d", number));
  }
}
