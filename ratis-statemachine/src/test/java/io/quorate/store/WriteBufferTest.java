package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.command.Bytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class WriteBufferTest {
  private static final List<ColumnFamily> COLUMN_FAMILIES = List.of(ColumnFamily.values());
  private static final Bytes VALUE = Bytes.utf8("value");

  private final WriteBuffer buffer = new WriteBuffer(families());

  /** Returns column family IDs in the order in which RocksDB assigns them. */
  private static Map<ColumnFamily, Integer> families() {
    var families = new EnumMap<ColumnFamily, Integer>(ColumnFamily.class);
    for (ColumnFamily columnFamily : COLUMN_FAMILIES) {
      families.put(columnFamily, 1 + families.size());
    }
    return families;
  }

  private record Written(ColumnFamily columnFamily, Bytes key, Optional<Bytes> value) {}

  /**
   * Decodes the buffer's serialized batch. {@link WriteBatchWriterTest} checks the format against
   * RocksDB's.
   */
  private List<Written> batch() {
    ByteBuffer batch = ByteBuffer.wrap(buffer.toWriteBatch()).order(ByteOrder.LITTLE_ENDIAN);
    int count = batch.position(8).getInt();
    var written = new ArrayList<Written>();
    while (batch.hasRemaining()) {
      boolean deleted = batch.get() == 0x4;
      ColumnFamily columnFamily = COLUMN_FAMILIES.get(batch.get() - 1);
      Bytes key = string(batch);
      written.add(
          new Written(columnFamily, key, deleted ? Optional.empty() : Optional.of(string(batch))));
    }
    assertEquals(count, written.size());
    return written;
  }

  private static Bytes string(ByteBuffer batch) {
    int size = 0;
    int shift = 0;
    byte next;
    do {
      next = batch.get();
      size |= (next & 0x7f) << shift;
      shift += 7;
    } while (next < 0);
    byte[] string = new byte[size];
    batch.get(string);
    return Bytes.wrap(string);
  }

  @Test
  void keepsTheLastWriteOfEachKey() {
    Seeds.check(
        200,
        random -> {
          buffer.clear();
          var expected = new LinkedHashMap<List<Object>, Written>();
          int keys = 1 + random.nextInt(random.nextBoolean() ? 20 : 10_000);
          for (int i = random.nextInt(2 * keys); i > 0; i--) {
            ColumnFamily columnFamily = COLUMN_FAMILIES.get(random.nextInt(COLUMN_FAMILIES.size()));
            Bytes key = key(random.nextInt(keys));
            Optional<Bytes> value = write(random, columnFamily, key);
            expected.put(List.of(columnFamily, key), new Written(columnFamily, key, value));
          }
          assertEquals(expected.isEmpty(), buffer.isEmpty());
          for (Written record : expected.values()) {
            WriteBuffer.Found found = buffer.find(record.columnFamily(), record.key());
            assertTrue(found != null && record.value().equals(Optional.ofNullable(found.value())));
          }
          assertNull(buffer.find(ColumnFamily.KV, Bytes.utf8("absent")));
          List<Written> written = batch();
          assertEquals(expected.size(), written.size());
          for (Written record : written) {
            assertEquals(expected.get(List.of(record.columnFamily(), record.key())), record);
          }
        });
  }

  private Optional<Bytes> write(Random random, ColumnFamily columnFamily, Bytes key) {
    if (random.nextInt(4) == 0) {
      buffer.delete(columnFamily, key);
      return Optional.empty();
    }
    byte[] value = new byte[random.nextInt(300)];
    random.nextBytes(value);
    buffer.put(columnFamily, key, Bytes.wrap(value));
    return Optional.of(Bytes.wrap(value));
  }

  /** Returns a key for the given number. The keys vary in length, and most share a prefix. */
  private static Bytes key(int number) {
    return switch (number % 3) {
      case 0 -> Bytes.utf8("a key that begins as others do " + number);
      case 1 -> Bytes.utf8("a key that begins " + number);
      default -> Bytes.utf8(Integer.toHexString(number));
    };
  }

  @Test
  void sortsTheKeysOfEachColumnFamily() {
    Seeds.check(
        20,
        random -> {
          buffer.clear();
          for (int i = 0; i < 2 * WriteBuffer.MAX_RECORDS; i++) {
            ColumnFamily columnFamily =
                random.nextBoolean() ? ColumnFamily.KV : ColumnFamily.SESSION;
            buffer.put(
                columnFamily,
                Bytes.utf8(String.format(Locale.ROOT, "user:%08d", random.nextInt(100_000))),
                VALUE);
          }
          List<Written> written = batch();
          for (int i = 1; i < written.size(); i++) {
            Written previous = written.get(i - 1);
            Written next = written.get(i);
            assertTrue(previous.columnFamily().compareTo(next.columnFamily()) <= 0);
            assertTrue(
                previous.columnFamily() != next.columnFamily()
                    || previous.key().compareTo(next.key()) < 0,
                () -> previous + " before " + next);
          }
        });
  }

  /** Clients choose the keys, and could use hash collisions to slow a node down. */
  @Test
  @Timeout(30)
  void handlesKeysWithCollidingHashCodes() {
    for (int i = 0; i < 1 << 17; i++) {
      StringBuilder key = new StringBuilder();
      for (int bit = 0; bit < 17; bit++) {
        key.append((i >> bit & 1) == 0 ? "Aa" : "BB");
      }
      buffer.put(ColumnFamily.KV, Bytes.utf8(key.toString()), VALUE);
    }
    assertEquals(1 << 17, batch().size());
  }

  @Test
  void appendedRecordCanBeDeletedLater() {
    Bytes key = Bytes.utf8("a change");
    buffer.append(ColumnFamily.CHANGE, key, VALUE);
    buffer.delete(ColumnFamily.CHANGE, key);
    assertEquals(
        List.of(
            new Written(ColumnFamily.CHANGE, key, Optional.of(VALUE)),
            new Written(ColumnFamily.CHANGE, key, Optional.empty())),
        batch());
  }

  @Test
  void countsRecordsAndBytes() {
    assertTrue(buffer.isEmpty());
    buffer.put(ColumnFamily.KV, Bytes.utf8("one"), VALUE);
    buffer.put(ColumnFamily.KV, Bytes.utf8("one"), VALUE);
    buffer.put(ColumnFamily.KV, Bytes.utf8("two"), VALUE);
    buffer.delete(ColumnFamily.KV, Bytes.utf8("three"));
    assertEquals(3 * (3 + 5) + 5, buffer.bytes());
    assertEquals(1, buffer.newRecords(ColumnFamily.KV));
    assertEquals(0, buffer.newRecords(ColumnFamily.LEASE));
    assertFalse(buffer.isFull());
    for (int i = 0; i < WriteBuffer.MAX_RECORDS; i++) {
      buffer.put(ColumnFamily.META, Bytes.utf8("the same"), VALUE);
    }
    assertTrue(buffer.isFull());
    buffer.clear();
    assertTrue(buffer.isEmpty());
    assertFalse(buffer.isFull());
    assertNull(buffer.find(ColumnFamily.KV, Bytes.utf8("one")));
  }
}
