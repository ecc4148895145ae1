package io.quorate.server.storage.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.engine.Engine;
import io.quorate.server.TestOperations;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a counter with a limit of 5 keys, and a clock by which every count takes 1 ms. */
class KeyCounterTest {
  private final LocalState state = new LocalState(Runnable::run);
  private final AtomicLong nanos = new AtomicLong();
  private final KeyCounter counter = new KeyCounter(state, 5, () -> nanos.addAndGet(1_000_000));

  @TempDir private Path directory;
  private Engine engine;

  @BeforeEach
  void open() {
    engine = Engine.open(directory.resolve("first"), StoreOptions.SMALL);
    state.onOpened(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void put(String... keys) {
    for (String key : keys) {
      long index = Math.max(0, engine.applied().index()) + 1;
      var put = TestOperations.put(Bytes.utf8(key), Bytes.utf8("value"));
      engine.apply(1, index, new Entry(index, index, List.of(ProposedCommand.of(put))));
      // A view passes the buffered write to RocksDB, which then counts it even if it is replaced.
      engine.view().close();
    }
  }

  private long keysAfter(Duration pause) {
    nanos.addAndGet(pause.toNanos());
    counter.poll();
    return counter.keys(engine);
  }

  @Test
  void countsAnOverwrittenKeyOnceAndPausesBetweenCounts() {
    put("a", "b", "a", "b", "a");
    assertTrue(engine.estimateKeys() > 2);
    assertEquals(2, keysAfter(Duration.ZERO));
    put("c");
    assertEquals(2, keysAfter(Duration.ofMillis(50)));
    assertEquals(3, keysAfter(Duration.ofMillis(50)));
  }

  @Test
  void estimatesTheKeysOfALargeStore() {
    put("a", "b", "c", "d", "e", "a");
    assertEquals(5, keysAfter(Duration.ZERO));
    assertEquals(OptionalLong.empty(), engine.countKeys(5, 20));
    put("f");
    assertEquals(engine.estimateKeys(), keysAfter(Duration.ofSeconds(1)));
  }

  @Test
  void discardsTheCountOfReplacedData() {
    put("a", "b");
    assertEquals(2, keysAfter(Duration.ZERO));
    engine.close();
    engine = Engine.open(directory.resolve("second"), StoreOptions.SMALL);
    state.onOpened(engine);
    assertEquals(0, counter.keys(engine));
    put("c", "c");
    assertEquals(1, keysAfter(Duration.ZERO));
  }
}
