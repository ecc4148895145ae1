package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.command.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotTest {
  private static final int KEYS = 500;

  /** A lower bound on the size of one record in an SST file. */
  private static final int MIN_RECORD_BYTES = 180;

  @TempDir Path directory;

  private static Bytes key(int number) {
    return Bytes.utf8("key" + number);
  }

  private static Bytes value(int number) {
    return Bytes.utf8(("value " + number + ' ').repeat(20));
  }

  private RocksStore open() {
    return new StateDirectory(directory).open(StoreOptions.SMALL);
  }

  private static void write(RocksStore store, int from, int to) {
    var batch = new Batch(store, 1, from + 1, 0, 0, new RecordHasher());
    for (int i = from; i < to; i++) {
      batch.put(ColumnFamily.KV, key(i), value(i));
    }
    store.write(batch);
  }

  @Test
  void batchedReadCombinesFilesAndMemtables() {
    try (RocksStore store = open()) {
      write(store, 0, KEYS / 2);
      store.flush();
      write(store, KEYS / 2, KEYS);
      try (Snapshot snapshot = store.snapshot()) {
        write(store, KEYS, KEYS + 1);
        List<Bytes> keys =
            List.of(key(1), key(KEYS - 1), key(KEYS), Bytes.utf8("none"), key(1), key(0));
        assertEquals(
            Arrays.asList(value(1), value(KEYS - 1), null, null, value(1), value(0)),
            snapshot.getAll(ColumnFamily.KV, keys));
        assertEquals(List.of(), snapshot.getAll(ColumnFamily.KV, List.of()));
      }
    }
  }

  /** Corruption must cause an exception, and must not look like missing keys. */
  @Test
  void reportsCorruptionInAnyBlock() throws IOException {
    try (RocksStore store = open()) {
      write(store, 0, KEYS);
      store.flush();
    }
    List<Bytes> keys = IntStream.range(0, KEYS).mapToObj(SnapshotTest::key).toList();
    Path file = dataFile();
    byte[] intact = Files.readAllBytes(file);
    for (int offset = 100; offset < KEYS * MIN_RECORD_BYTES; offset += 4096) {
      byte[] damaged = intact.clone();
      damaged[offset] ^= 1;
      Files.write(file, damaged);
      try (RocksStore store = open();
          Snapshot snapshot = store.snapshot()) {
        assertThrows(
            CorruptStateException.class,
            () -> snapshot.getAll(ColumnFamily.KV, keys),
            "byte " + offset);
      }
    }
  }

  /** Returns the largest SST file, which is the one that contains the keys. */
  private Path dataFile() throws IOException {
    try (var files = Files.walk(directory)) {
      return files
          .filter(file -> file.toString().endsWith(".sst"))
          .max((a, b) -> Long.compare(a.toFile().length(), b.toFile().length()))
          .orElseThrow();
    }
  }

  /**
   * Every read opens and closes a snapshot, so closing one must not cause the entire state to be
   * rewritten.
   */
  @Test
  void closingASnapshotDoesNotRewriteFiles() throws IOException {
    try (RocksStore store = open()) {
      write(store, 0, KEYS);
      store.flush();
      Path file = dataFile();
      write(store, KEYS, KEYS + 1);
      store.snapshot().close();
      while (!compactions(store).equals("00")) {
        Thread.onSpinWait();
      }
      assertEquals(file, dataFile());
    }
  }

  /** Returns the compaction-pending flag followed by the number of running compactions. */
  private static String compactions(RocksStore store) {
    return store.use(
        "reading compaction properties",
        db ->
            db.getProperty(store.family(ColumnFamily.KV), "rocksdb.compaction-pending")
                + db.getProperty("rocksdb.num-running-compactions"));
  }

  @Test
  void closedSnapshotRejectsReads() {
    try (RocksStore store = open()) {
      write(store, 0, 1);
      Snapshot snapshot = store.snapshot();
      snapshot.close();
      assertThrows(
          StateReplacedException.class, () -> snapshot.getAll(ColumnFamily.KV, List.of(key(0))));
    }
  }
}
