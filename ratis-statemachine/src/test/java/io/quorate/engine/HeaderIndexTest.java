package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.TestOperations;
import io.quorate.command.AppliedCommand;
import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.Results;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.Batch;
import io.quorate.store.Checkpoint;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the life cycle of the header index. {@link ModelTest}, {@link ReplayTest} and {@link
 * KillTest} check that it does not affect the results of random commands.
 */
class HeaderIndexTest {
  private static final String LARGE = "x".repeat(200);

  @TempDir Path directory;

  @Test
  void indexesLargeRecordsThatAreWrittenAfterItIsEnabled() {
    run(driver -> driver.put("before", LARGE));
    run(
        driver -> {
          driver.engine.enableHeaderIndex();
          List.of("kept", "shrunk", "deleted").forEach(key -> driver.put(key, LARGE));
          driver.put("small", "x");
          driver.put("shrunk", "x");
          driver.run(TestOperations.delete(Bytes.utf8("deleted")));
        });
    run(
        driver -> {
          driver.put("later", LARGE);
          assertEquals(Set.of(Bytes.utf8("kept"), Bytes.utf8("later")), entries(driver).keySet());
          assertEquals(2, put(driver, "before"));
          assertEquals(2, put(driver, "kept"));
          assertEquals(3, put(driver, "shrunk"));
          assertEquals(1, put(driver, "deleted"));
          assertClean(driver);
        });
  }

  @Test
  void isEnabledByTheNumberOfKeysAndNotOfWrites() {
    try (Engine engine = Engine.open(directory.resolve("state"), StoreOptions.DEFAULT)) {
      for (int round = 0; round < 2; round++) {
        load(engine, 0, 130_000);
        assertFalse(indexesWrites(engine));
      }
      load(engine, 130_000, 400_000);
      assertTrue(indexesWrites(engine));
    }
  }

  private static void load(Engine engine, int from, int to) {
    for (int first = from; first < to; first += 1000) {
      apply(engine, puts(first, first + 1000, _ -> ""));
    }
    engine.flush();
  }

  private static boolean indexesWrites(Engine engine) {
    apply(engine, puts(0, 1, _ -> LARGE));
    try (StateView view = engine.view()) {
      return view.read(state -> state.get(ColumnFamily.HEADER, key(0)) != null);
    }
  }

  @Test
  void deferredCommandsAreTheSameWithAndWithoutTheIndex() {
    ProposedCommand[] initial = puts(0, 500, key -> "x".repeat(100 + 20 * key));
    ProposedCommand[] tooMany = puts(0, 2000, _ -> LARGE);
    try (var plain = new Driver(directory.resolve("plain"))) {
      plain.entry(initial);
      List<AppliedCommand> expected = plain.entry(tooMany);
      assertEquals(Results.DEFERRED, expected.getLast().result());
      run(
          driver -> {
            driver.engine.enableHeaderIndex();
            driver.entry(initial);
          });
      run(
          driver -> {
            driver.timeMs++;
            assertEquals(expected, driver.entry(tooMany));
            assertEquals(plain.engine.digest(), driver.engine.digest());
          });
    }
  }

  @Test
  void survivesAFullSyncAndARestoreIntoANewCluster() {
    try (var source = new Driver(directory.resolve("source"))) {
      source.engine.enableHeaderIndex();
      source.put("key", LARGE);
      Checkpoint copy = source.engine.checkpoint(directory.resolve("copy"));
      Consumer<Checkpoint> check =
          checkpoint -> {
            new StateDirectory(directory.resolve("state")).install(checkpoint);
            run(
                driver -> {
                  assertEquals(entries(source), entries(driver));
                  assertEquals(2, put(driver, "key"));
                  assertClean(driver);
                });
          };
      check.accept(copy);
      check.accept(
          ClusterStateReset.begin(copy.directory(), directory.resolve("reset"), Bytes.utf8("{}")));
    }
  }

  @Test
  void isNotPartOfACheckpointWithoutData() {
    try (var source = new Driver(directory.resolve("source"))) {
      source.engine.enableHeaderIndex();
      source.put("key", LARGE);
      new StateDirectory(directory.resolve("state"))
          .install(source.engine.checkpointWithoutData(directory.resolve("copy")));
    }
    run(
        driver -> {
          assertEquals(1, put(driver, "key"));
          assertEquals(Map.of(), entries(driver));
        });
  }

  @Test
  void scrubsAndBackupVerificationDetectAWrongEntry() {
    int keys = 5000;
    run(
        driver -> {
          driver.engine.enableHeaderIndex();
          for (int first = 0; first < keys; first += 500) {
            driver.entry(puts(first, first + 500, _ -> LARGE));
          }
          assertClean(driver);
        });
    assertEquals(keys, verifyAsBackup().keys());
    Bytes entry = read(ColumnFamily.HEADER, key(0));

    // The first of these keys has a different record, and the second has none.
    for (Bytes key : List.of(key(keys - 1), key(keys))) {
      edit(batch -> batch.put(ColumnFamily.HEADER, key, entry));
      assertThrows(CorruptStateException.class, this::verifyAsBackup);
      try (var driver = new Driver(directory.resolve("state"));
          StateView view = driver.engine.view()) {
        assertThrows(CorruptStateException.class, view::scrub);
        Bytes middle = view.digest(ColumnFamily.KV, Bytes.EMPTY, Bytes.EMPTY, 1000, false).end();
        assertThrows(
            CorruptStateException.class,
            () -> view.digest(ColumnFamily.KV, middle, Bytes.EMPTY, Long.MAX_VALUE, false));
      }
      edit(batch -> batch.delete(ColumnFamily.HEADER, key));
    }
    run(HeaderIndexTest::assertClean);
  }

  /** Opens the engine, with an empty header cache, and flushes and closes it after the steps. */
  private void run(Consumer<Driver> steps) {
    try (var driver = new Driver(directory.resolve("state"))) {
      steps.accept(driver);
      driver.engine.flush();
    }
  }

  private RocksStore openStore() {
    return new StateDirectory(directory.resolve("state")).open(StoreOptions.SMALL);
  }

  private void edit(Consumer<Batch> writes) {
    try (RocksStore store = openStore()) {
      var batch = new Batch(store, 0, 0, 0, 0, new RecordHasher());
      writes.accept(batch);
      store.write(batch);
      store.flush();
    }
  }

  private Bytes read(ColumnFamily columnFamily, Bytes key) {
    try (RocksStore store = openStore()) {
      return Objects.requireNonNull(store.get(columnFamily, key));
    }
  }

  private StateVerification verifyAsBackup() {
    return StateVerification.of(directory.resolve("state/gen-1"), _ -> {}, _ -> {});
  }

  private static Map<Bytes, Bytes> entries(Driver driver) {
    var entries = new TreeMap<Bytes, Bytes>();
    try (StateView view = driver.engine.view()) {
      return view.read(
          state -> {
            state.scan(
                ColumnFamily.HEADER,
                Bytes.EMPTY,
                Bytes.EMPTY,
                (key, entry) -> entries.put(key, entry.bytes()) == null);
            return entries;
          });
    }
  }

  private static void assertClean(Driver driver) {
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean());
    }
  }

  /** Puts a large value, and returns the key's new version. */
  private static long put(Driver driver, String key) {
    OperationResult result = driver.run(TestOperations.put(Bytes.utf8(key), Bytes.utf8(LARGE)));
    return result.getPut().getVersion();
  }

  private static void apply(Engine engine, ProposedCommand[] commands) {
    long index = Math.max(0, engine.applied().index()) + 1;
    engine.apply(1, index, new Entry(index, index, List.of(commands)));
  }

  private static ProposedCommand[] puts(int from, int to, IntFunction<String> values) {
    return IntStream.range(from, to)
        .mapToObj(i -> ProposedCommand.of(TestOperations.put(key(i), Bytes.utf8(values.apply(i)))))
        .toArray(ProposedCommand[]::new);
  }

  private static Bytes key(int number) {
    return Bytes.utf8("k" + (1_000_000 + number));
  }
}
