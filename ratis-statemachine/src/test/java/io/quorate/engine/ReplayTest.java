package io.quorate.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.command.TermIndex;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestScale;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplayTest {
  private static final int ENTRIES = 250;
  private static final int RUNS = TestScale.of(1, 3, 3);

  @TempDir Path directory;
  private int engines;

  @Test
  void digestIsIndependentOfFlushesAndRestarts() {
    Seeds.check(
        RUNS,
        random -> {
          List<Entry> log = log(random);
          DigestRoot expected = digestWithoutRestarts(log);
          Path state = directory.resolve("e" + engines++);
          Engine engine = Engine.open(state, StoreOptions.SMALL);
          try {
            for (int index = 1; index <= log.size(); index++) {
              if (random.nextInt(50) == 0) {
                engine.loadHeaders();
              }
              engine.apply(term(index), index, log.get(index - 1));
              if (random.nextInt(10) == 0) {
                engine.flush();
              }
              if (random.nextInt(20) == 0) {
                engine.flush();
                engine.close();
                engine = Engine.open(state, StoreOptions.SMALL);
              }
            }
            assertEquals(expected, engine.digest());
          } finally {
            engine.close();
          }
        });
  }

  @Test
  void replayRestoresWritesLostInACrash() {
    Seeds.check(
        RUNS,
        random -> {
          List<Entry> log = log(random);
          DigestRoot expected = digestWithoutRestarts(log);
          Path state = directory.resolve("e" + engines++);
          Engine engine = Engine.open(state, StoreOptions.SMALL);
          try {
            int crashes = 0;
            for (int index = 1; index <= log.size(); index++) {
              if (random.nextInt(50) == 0) {
                engine.loadHeaders();
              }
              engine.apply(term(index), index, log.get(index - 1));
              if (random.nextInt(30) == 0) {
                engine.flush();
              }
              if (random.nextInt(25) == 0 && crashes++ < 8) {
                TermIndex durable = engine.durable();
                // Closing the engine simulates a crash: RocksDB's write-ahead log is disabled, so
                // unflushed writes are lost.
                engine.close();
                engine = Engine.open(state, StoreOptions.SMALL);
                assertTrue(engine.applied().index() >= durable.index());
                assertEquals(engine.applied(), engine.durable());
                index = (int) Math.max(0, engine.applied().index());
              }
            }
            assertEquals(expected, engine.digest());
            try (StateView view = engine.view()) {
              assertTrue(view.scrub().isClean());
            }
          } finally {
            engine.close();
          }
        });
  }

  @Test
  void rejectsAnEntryThatWasAlreadyApplied() {
    try (var driver = new Driver(directory.resolve("once"))) {
      driver.put("a", "1");
      var duplicate = new Entry(1, 1, List.of(ProposedCommand.of(new Command.Noop())));
      var error =
          assertThrows(IllegalStateException.class, () -> driver.engine.apply(1, 1, duplicate));
      assertTrue(
          error.toString().contains("entry 1 was already applied: the applied index is 1"),
          error.toString());
    }
  }

  @Test
  void anAdvanceIsStoredByTheNextFlush() {
    Path state = directory.resolve("advance");
    try (var driver = new Driver(state)) {
      driver.put("a", "1");
      driver.engine.advance(2, 2);
      assertEquals(new TermIndex(2, 2), driver.engine.applied());
      assertEquals(TermIndex.NONE, driver.engine.durable());
      assertEquals(new TermIndex(2, 2), driver.engine.flush());
      driver.engine.advance(1, 1);
      assertEquals(
          new TermIndex(2, 2), driver.engine.applied(), "the position never moves backward");
      driver.engine.advance(2, 3);
    }
    try (Engine engine = Engine.open(state, StoreOptions.SMALL);
        StateView view = engine.view()) {
      assertEquals(new TermIndex(2, 2), engine.durable());
      assertTrue(view.onHistory(1, 2, 2) && view.onHistory(1, 1, 1));
      assertTrue(!view.onHistory(1, 1, 2), "term 1 never wrote entry 2");
    }
  }

  @Test
  void flushIncludesWritesMadeAfterAMemtableFilled() {
    Path state = directory.resolve("full");
    for (int round = 0; round < 8; round++) {
      TermIndex last;
      try (var driver = new Driver(state)) {
        // This value does not fit in the memtable, so it forces RocksDB to flush.
        driver.put("a", "1".repeat(300_000));
        last = new TermIndex(1, driver.index + 1);
        driver.engine.advance(last.term(), last.index());
        assertEquals(last, driver.engine.flush());
      }
      try (Engine engine = Engine.open(state, StoreOptions.SMALL)) {
        assertEquals(last, engine.applied());
      }
    }
  }

  @Test
  void concurrentFlushesCountFlushedBytesOnce() {
    try (var driver = new Driver(directory.resolve("flushes"))) {
      for (int round = 0; round < 20; round++) {
        driver.put("a", "1");
        assertTrue(driver.engine.unflushedBytes() > 0);
        try (var flushers = Executors.newFixedThreadPool(4)) {
          for (int i = 0; i < 4; i++) {
            flushers.execute(driver.engine::flush);
          }
        }
        assertEquals(0, driver.engine.unflushedBytes());
      }
    }
  }

  @Test
  void clusterTimeIsMonotonic() {
    try (var driver = new Driver(directory.resolve("time"))) {
      driver.put("a", "1");
      long before = driver.engine.timeMs();
      driver.engine.apply(1, 2, new Entry(5, 5, List.of(ProposedCommand.of(new Command.Noop()))));
      assertEquals(before, driver.engine.timeMs());
    }
  }

  private List<Entry> log(Random random) {
    var entries = new RandomEntries(random);
    var log = new ArrayList<Entry>();
    try (Engine engine = Engine.open(directory.resolve("e" + engines++), StoreOptions.SMALL)) {
      for (int index = 1; index <= ENTRIES; index++) {
        Entry entry = entries.next();
        entries.observe(engine.apply(term(index), index, entry));
        log.add(entry);
      }
    }
    return log;
  }

  private static long term(int index) {
    return 1L + index / 40;
  }

  private DigestRoot digestWithoutRestarts(List<Entry> log) {
    try (Engine engine = Engine.open(directory.resolve("e" + engines++), StoreOptions.DEFAULT)) {
      for (int index = 1; index <= log.size(); index++) {
        engine.apply(term(index), index, log.get(index - 1));
      }
      return engine.digest();
    }
  }
}
