package io.quorate.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.command.Bytes;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.CorruptStateException;
import io.quorate.store.RecordHasher;
import io.quorate.store.StateReader;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeaderTableTest {
  private static final int KEYS = 1_000;
  private static final Bytes RECORD = Bytes.wrap(new byte[KvRecord.HEADER]);

  /** The table is disabled, much too small, slightly too small, or large enough. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 4, 14, 1_000})
  void agreesWithTheStoreWhileItIsLoadedAndWritten(int pages) {
    Seeds.check(
        3,
        random -> {
          try (var table = new HeaderTable((long) pages * HeaderPage.BYTES)) {
            var model = new Model(table, random);
            model.checkAll();
            table.load(model::scanWhileWriting);
            for (int round = 0; round < 4; round++) {
              model.checkAll();
              IntStream.range(0, KEYS).forEach(_ -> model.write());
            }
            assertTrue(table.stats().bytes() <= (long) pages * HeaderPage.BYTES);
            assertEquals(pages == 1_000, table.stats().complete());
          }
        });
  }

  /** A store whose writes are passed to a table, as the engine does. */
  private static final class Model {
    private final NavigableMap<Bytes, Bytes> store = new TreeMap<>();
    private final HeaderTable table;
    private final Random random;

    Model(HeaderTable table, Random random) {
      this.table = table;
      this.random = random;
      IntStream.range(0, KEYS).forEach(number -> store.put(key(number), record()));
    }

    /** Keys have up to 200 bytes. Many are prefixes of others, or differ only at their end. */
    private static Bytes key(int number) {
      return Bytes.utf8("k".repeat(1 + number % 200) + (number < 200 ? "" : number / 200));
    }

    /** The fields have random lengths, so that a write often changes the size of an item. */
    private Bytes record() {
      byte[] record = new byte[KvRecord.HEADER + random.nextInt(200)];
      for (int field = 0; field < KvRecord.HEADER; field += Long.BYTES) {
        BigEndianLongs.put(record, field, random.nextLong() >>> random.nextInt(Long.SIZE));
      }
      return Bytes.wrap(record);
    }

    void write() {
      Bytes key = key(random.nextInt(KEYS));
      Bytes record = random.nextInt(4) == 0 ? null : record();
      if (record == null) {
        store.remove(key);
      } else {
        store.put(key, record);
      }
      table.update(key, record);
      check(key);
    }

    void scanWhileWriting(
        ColumnFamily family, Bytes start, Bytes end, StateReader.Visitor visitor) {
      assertEquals(ColumnFamily.KV, family);
      assertEquals(Bytes.EMPTY, end);
      for (var stored : new TreeMap<>(store.tailMap(start, true)).entrySet()) {
        for (int i = random.nextInt(4); i > 0; i--) {
          write();
        }
        boolean more = visitor.visit(stored.getKey(), new StoredValue(stored.getValue()));
        check(stored.getKey());
        if (!more) {
          return;
        }
      }
    }

    void checkAll() {
      long held = IntStream.range(0, KEYS).filter(number -> check(key(number))).count();
      assertEquals(held, table.stats().keys());
    }

    /** Returns whether the table has a header for the key. */
    private boolean check(Bytes key) {
      RecordHeader found = table.find(key);
      if (found != null || table.stats().complete()) {
        assertEquals(header(store.get(key)), found, key::toString);
      }
      return found != null && found.exists();
    }
  }

  private static RecordHeader header(@Nullable Bytes record) {
    return record == null
        ? RecordHeader.ABSENT
        : new RecordHeader(record.head(KvRecord.HEADER), record.size());
  }

  private record StoredValue(Bytes bytes) implements StateReader.Value {
    @Override
    public Bytes head(int length) {
      return bytes.head(length);
    }
  }

  @Test
  void memoryGrowsWithTheKeys() {
    try (HeaderTable table = loadedEmpty(1L << 30)) {
      assertEquals(new HeaderTable.Stats(0, HeaderPage.BYTES, true), table.stats());
      IntStream.range(0, 50_000).forEach(i -> table.update(Bytes.utf8("k" + i), RECORD));
      assertEquals(50_000, table.stats().keys());
      assertTrue(table.stats().bytes() < 50_000 * 64, table.stats()::toString);
      assertEquals(
          50_000,
          IntStream.range(0, 50_000)
              .filter(i -> header(RECORD).equals(table.find(Bytes.utf8("k" + i))))
              .count());
    }
  }

  @Test
  void keysWithCollidingHashesOverflowOnlyTheirOwnPage() {
    try (HeaderTable table = loadedEmpty(32 * HeaderPage.BYTES)) {
      collidingKeys().forEach(key -> table.update(key, RECORD));
      assertFalse(table.stats().complete());
      assertEquals(10 * HeaderPage.BYTES, table.stats().bytes());
      assertEquals(RecordHeader.ABSENT, table.find(Bytes.utf8("other")));
    }
  }

  @Test
  void theLoaderDoesNotRestoreTheOldHeaderOfAnEvictedKey() {
    List<Bytes> keys = collidingKeys();
    try (var table = new HeaderTable(32 * HeaderPage.BYTES)) {
      table.load((_, _, _, visitor) -> {
        keys.forEach(key -> table.update(key, Bytes.wrap(new byte[KvRecord.HEADER + 1])));
        assertTrue(visitor.visit(keys.getFirst(), new StoredValue(RECORD)));
      });
      assertNull(table.find(keys.getFirst()));
    }
  }

  /** Returns more keys than fit in a page. The table hashes a key together with its length. */
  private static List<Bytes> collidingKeys() {
    return IntStream.iterate(1_000_000, i -> i + 1)
        .filter(i -> (RecordHasher.hash64(Bytes.utf8("\7" + i)) & 0x3ff) == 0)
        .limit(200)
        .mapToObj(i -> Bytes.utf8(Integer.toString(i)))
        .toList();
  }

  @Test
  void loadingStopsWhenTheTableIsFull() {
    try (var table = new HeaderTable(8 * HeaderPage.BYTES)) {
      table.load((_, _, _, visitor) -> {
        for (int i = 0; visitor.visit(Bytes.utf8("k" + i), new StoredValue(RECORD)); i++) {
          assertTrue(i < 10_000, "the scan should have been stopped");
        }
      });
      assertFalse(table.stats().complete());
    }
  }

  @Test
  void aTableThatFailedToLoadOrIsClosedKnowsOfNoAbsentKey() {
    Bytes key = Bytes.utf8("key");
    try (var table = new HeaderTable(HeaderPage.BYTES)) {
      StateReader.Scanner damaged =
          (_, _, _, _) -> {
            throw new CorruptStateException("damaged");
          };
      assertThrows(CorruptStateException.class, () -> table.load(damaged));
      assertNull(table.find(key));
    }
    var table = new HeaderTable(HeaderPage.BYTES);
    table.load((_, _, _, _) -> table.close());
    table.update(key, RECORD);
    assertNull(table.find(key));
    assertEquals(new HeaderTable.Stats(0, 0, false), table.stats());
  }

  private static HeaderTable loadedEmpty(long maxBytes) {
    var table = new HeaderTable(maxBytes);
    table.load((_, _, _, _) -> {});
    return table;
  }
}
