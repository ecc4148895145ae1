package io.quorate.store;

import static io.quorate.store.ColumnFamily.KV;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.testing.TestSeed;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class CompactionControlTest {
  private static final long AMPLE_BYTES = 1L << 40;
  private static final long SPARE_BYTES = 2 << 20;
  private static final int FLUSH_BYTES = 400_000;

  private final SplittableRandom random = TestSeed.random("compaction-control");
  private final Map<Bytes, Bytes> model = new HashMap<>();
  private RocksStore store;
  private long index;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = new StateDirectory(directory).open(StoreOptions.DEFAULT);
  }

  @AfterEach
  void close() {
    store.close();
  }

  /** RocksDB stops all writes at 44 files in level 0, unless its compactions are disabled. */
  @Test
  void suspendedCompactionsStallNoWriteAndResumeWhenThereIsRoom() {
    suspend();
    put(keys(50), FLUSH_BYTES);
    assertTrue(level0Files() >= 50);
    assertFalse(store.compactions().limit(AMPLE_BYTES, false));
    await().until(() -> level0Files() < 16);
  }

  @Test
  void compactionsResumeOnlyWithAMargin() {
    put(keys(4), FLUSH_BYTES);
    long bytes = store.diskBytes(KV);
    assertFalse(store.compactions().limit(bytes, false));
    assertTrue(store.compactions().limit(bytes - 1, false));
    assertTrue(store.compactions().limit(2 * bytes - 1, false));
    assertFalse(store.compactions().limit(2 * bytes, false));
  }

  @Test
  void aFullDiskAbortsARunningCompactionWithoutFailingTheStore() {
    suspend();
    put(keys(200), FLUSH_BYTES / 2);
    store.compactions().limit(AMPLE_BYTES, false);
    await().until(() -> property("num-running-compactions") > 0 || level0Files() < 16);
    store.compactions().limit(0, true);
    assertEquals(0, property("num-running-compactions"));
    put(keys(1), 1);
    assertEquals(0, property("background-errors"));
    assertMatchesModel();
  }

  /** The tombstones of the largest values fit in one block, and overlap all of the data. */
  @ParameterizedTest
  @CsvSource({"100, 200000", "5000, 4000", "100000, 200"})
  @Tag("integration") // slow
  void reclaimsScatteredDeletesInStepsThatFit(int count, int valueBytes) {
    suspend();
    List<Bytes> keys = keys(count);
    put(keys, valueBytes);
    reclaimWithinSpareBytes();
    long before = store.diskBytes(KV);
    delete(keys.subList(0, count / 2));
    reclaimWithinSpareBytes();
    assertTrue(store.diskBytes(KV) < 0.55 * before, store.diskBytes(KV) + " of " + before);
    assertTrue(store.liveFiles().size() < 200, store.liveFiles().size() + " files");
    assertMatchesModel();
  }

  @Test
  @Tag("integration") // slow
  void reclaimsOverwrittenValuesWhileSuspended() {
    suspend();
    List<Bytes> keys = keys(1000);
    for (int round = 0; round < 4; round++) {
      put(keys, 5000);
    }
    reclaimWithinSpareBytes();
    assertTrue(store.diskBytes(KV) < 6_000_000, store.diskBytes(KV) + " bytes");
    assertMatchesModel();
  }

  @Test
  void writesNothingIfNoStepFits() {
    suspend();
    List<Bytes> keys = keys(100);
    put(keys, 10_000);
    delete(keys.subList(0, 50));
    List<Path> files = store.liveFiles();
    store.compactions().reclaim(() -> 1000, true);
    assertFalse(store.compactions().compactAll(() -> 1000));
    assertEquals(files, store.liveFiles());
  }

  @Test
  void reclaimsManyDeletesButNotAFewBeforeTheDiskIsFull() {
    List<Bytes> keys = keys(1000);
    put(keys, 20_000);
    assertTrue(store.compactions().compactAll(() -> AMPLE_BYTES));
    delete(keys.subList(0, 100));
    assertFalse(store.compactions().reclaim(() -> AMPLE_BYTES, false));
    delete(keys.subList(100, 900));
    assertTrue(store.compactions().reclaim(() -> AMPLE_BYTES, false));
    assertTrue(store.diskBytes(KV) < 2_200_000, store.diskBytes(KV) + " bytes");
    assertFalse(store.compactions().reclaim(() -> AMPLE_BYTES, false));
  }

  @Test
  void rewritesNoFileThatACheckpointKeeps(@TempDir Path other) {
    suspend();
    List<Bytes> keys = keys(100);
    put(keys, 10_000);
    reclaimWithinSpareBytes();
    List<Path> files = store.liveFiles();
    store.linkFiles(other.resolve("checkpoint"));
    delete(keys.subList(0, 50));
    reclaimWithinSpareBytes();
    assertTrue(store.liveFiles().containsAll(files));
    StateDirectory.delete(other.resolve("checkpoint"));
    reclaimWithinSpareBytes();
    assertTrue(store.diskBytes(KV) < 550_000, store.diskBytes(KV) + " bytes");
  }

  @Test
  void waitsForTheSnapshotThatKeepsDeletedRecords() {
    suspend();
    List<Bytes> keys = keys(100);
    put(keys, 10_000);
    try (var _ = store.snapshot()) {
      delete(keys.subList(0, 50));
      reclaimWithinSpareBytes();
      List<Path> files = store.liveFiles();
      reclaimWithinSpareBytes();
      assertEquals(files, store.liveFiles());
    }
    reclaimWithinSpareBytes();
    assertTrue(store.diskBytes(KV) < 550_000, store.diskBytes(KV) + " bytes");
  }

  @Test
  void doesNotKeepRewritingLargeValuesBecauseSmallOnesAreDeleted() {
    put(keys(1000), 20_000);
    for (boolean expected : List.of(true, false)) {
      List<Bytes> small = keys(2000);
      put(small, 100);
      delete(small);
      assertEquals(expected, store.compactions().reclaim(() -> AMPLE_BYTES, false));
    }
  }

  @Test
  void reclaimsTheFilesThatRocksDbWroteWhileThereWasRoom(@TempDir Path directory) {
    store.close();
    var options = new StoreOptions(1 << 20, 4 << 20, 1 << 20, 0, 0, SPARE_BYTES / 2, 64, 1);
    store = new StateDirectory(directory).open(options);
    List<Bytes> keys = keys(400);
    put(keys, 20_000);
    assertTrue(store.compactions().compactAll(() -> AMPLE_BYTES));
    suspend();
    delete(keys.subList(0, 200));
    reclaimWithinSpareBytes();
    assertTrue(store.diskBytes(KV) < 4_400_000, store.diskBytes(KV) + " bytes");
    assertMatchesModel();
  }

  private void suspend() {
    put(keys(1), 1);
    assertTrue(store.compactions().limit(0, false));
  }

  private void reclaimWithinSpareBytes() {
    // The margin covers the manifest, and the metadata of split files.
    long limit = store.diskBytes() + SPARE_BYTES + SPARE_BYTES / 2;
    var run =
        CompletableFuture.runAsync(() -> store.compactions().reclaim(() -> SPARE_BYTES, true));
    while (!run.isDone()) {
      long bytes = store.diskBytes();
      assertTrue(bytes <= limit, bytes + " bytes exceed " + limit);
    }
    run.join();
  }

  private List<Bytes> keys(int count) {
    return Stream.generate(() -> randomBytes(12)).limit(count).toList();
  }

  private Bytes randomBytes(int size) {
    var bytes = new byte[size];
    random.nextBytes(bytes);
    return Bytes.wrap(bytes);
  }

  private void put(List<Bytes> keys, int valueBytes) {
    int perFlush = FLUSH_BYTES / valueBytes;
    for (int from = 0; from < keys.size(); from += perFlush) {
      var batch = new Batch(store, 1, ++index, 0, 0, new RecordHasher());
      for (Bytes key : keys.subList(from, Math.min(keys.size(), from + perFlush))) {
        Bytes value = randomBytes(valueBytes);
        model.put(key, value);
        batch.put(KV, key, value);
      }
      store.write(batch);
      store.flush();
    }
  }

  private void delete(List<Bytes> keys) {
    var batch = new Batch(store, 1, ++index, 0, 0, new RecordHasher());
    for (Bytes key : keys) {
      model.remove(key);
      batch.delete(KV, key);
    }
    store.write(batch);
    store.flush();
  }

  private void assertMatchesModel() {
    var found = new HashMap<Bytes, Bytes>();
    store.scan(KV, Bytes.EMPTY, Bytes.EMPTY, (key, value) -> found.put(key, value.bytes()) == null);
    assertTrue(model.equals(found), "the records differ");
  }

  private int level0Files() {
    return new SpaceReclaimer(store, KV, () -> 0).levels().getFirst().size();
  }

  private long property(String name) {
    return store.use("reading a property", db -> db.getLongProperty("rocksdb." + name));
  }
}
