package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.command.ProposedCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that cached reads are consistent with a view's snapshot while other entries are applied
 * concurrently.
 */
@Tag("integration") // slow
class CachedReadsTest {
  private static final int KEYS = 40;
  private static final int ENTRIES = 3_000;
  private static final String DELETED = "";

  @TempDir Path directory;
  private int engines;

  /** The history of each key, as a map from log index to the value written there. */
  private final Map<Bytes, NavigableMap<Long, String>> written = new ConcurrentHashMap<>();

  @Test
  void viewReadsTheValuesAsOfItsIndex() {
    Seeds.check(
        3,
        random -> {
          written.clear();
          var done = new AtomicBoolean();
          try (var driver = new Driver(directory.resolve("e" + engines++));
              var threads = Executors.newFixedThreadPool(3)) {
            var readers = new ArrayList<CompletableFuture<Void>>();
            for (int i = 0; i < 3; i++) {
              var readerRandom = new Random(random.nextLong());
              readers.add(
                  CompletableFuture.runAsync(
                      () -> {
                        while (!done.get()) {
                          read(driver.engine, readerRandom);
                        }
                      },
                      threads));
            }
            try {
              write(driver, random);
            } finally {
              done.set(true);
            }
            readers.forEach(CompletableFuture::join);
          }
        });
  }

  private void write(Driver driver, Random random) {
    for (int i = 0; i < ENTRIES; i++) {
      var commands = new ArrayList<ProposedCommand>();
      for (int j = random.nextInt(4); j >= 0; j--) {
        Bytes key = key(random);
        boolean deletes = random.nextInt(6) == 0;
        String value = deletes ? DELETED : "v" + (driver.index + 1) + "." + j;
        // Record the expected value before applying the write, so that a concurrent reader never
        // sees an unrecorded value.
        written
            .computeIfAbsent(key, _ -> new ConcurrentSkipListMap<>())
            .put(driver.index + 1, value);
        commands.add(
            ProposedCommand.of(
                deletes
                    ? TestOperations.delete(key, TestOperations.NONE, false)
                    : TestOperations.put(key, Bytes.utf8(value), TestOperations.NONE, 0, false)));
      }
      driver.entry(commands.toArray(ProposedCommand[]::new));
    }
  }

  private void read(Engine engine, Random random) {
    try (StateView view = engine.view()) {
      List<Bytes> keys = List.of(key(random), key(random), key(random));
      var found = new ArrayList<>(view.getAll(keys));
      found.add(view.get(keys.getFirst()));
      for (int i = 0; i < found.size(); i++) {
        Bytes key = keys.get(i % keys.size());
        assertEquals(
            expected(key, view.applied().index()),
            found.get(i).map(KeyValue::value),
            () -> key + " after entry " + view.applied().index());
      }
    }
  }

  private Optional<Bytes> expected(Bytes key, long index) {
    var history = written.get(key);
    var last = history == null ? null : history.floorEntry(index);
    return last == null || last.getValue().equals(DELETED)
        ? Optional.empty()
        : Optional.of(Bytes.utf8(last.getValue()));
  }

  private static Bytes key(Random random) {
    return Bytes.utf8("k" + random.nextInt(KEYS));
  }
}
