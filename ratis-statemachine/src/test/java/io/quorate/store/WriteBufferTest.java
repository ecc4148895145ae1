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
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class WriteBufferTest {
  private static final List<ColumnFamily> SPACES = List.of(ColumnFamily.values());
  private static final Bytes VALUE = Bytes.utf8("value");

  private final WriteBuffer backlog = new WriteBuffer(families());

  /** As RocksDB numbers them. */
  private static Map<ColumnFamily, Integer> families() {
    var families = new EnumMap<ColumnFamily, Integer>(ColumnFamily.class);
    for (ColumnFamily space : SPACES) {
      families.put(space, 1 + families.size());
    }
    return families;
  }

  private record Written(ColumnFamily space, Bytes key, Optional<Bytes> value) {}

  /** What is in the batch, which {@link WriteBatchWriterTest} compares with RocksDB's own. */
  private List<Written> batch() {
    ByteBuffer batch = ByteBuffer.wrap(backlog.toWriteBatch()).order(ByteOrder.LITTLE_ENDIAN);
    int count = batch.position(8).getInt();
    var written = new ArrayList<Written>();
    while (batch.hasRemaining()) {
      boolean deleted = batch.get() == 0x4;
      ColumnFamily space = SPACES.get(batch.get() - 1);
      Bytes key = string(batch);
      written.add(new Written(space, key, deleted ? Optional.empty() : Optional.of(string(batch))));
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
  void holdsTheLastThatWasWrittenOfEachRecord() {
    Seeds.check(
        200,
        random -> {
          backlog.clear();
          var expected = new LinkedHashMap<List<Object>, Written>();
          int keys = 1 + random.nextInt(random.nextBoolean() ? 20 : 10_000);
          for (int i = random.nextInt(2 * keys); i > 0; i--) {
            ColumnFamily space = SPACES.get(random.nextInt(SPACES.size()));
            Bytes key = key(random.nextInt(keys));
            Optional<Bytes> value = write(random, space, key);
            expected.put(List.of(space, key), new Written(space, key, value));
          }
          assertEquals(expected.isEmpty(), backlog.isEmpty());
          for (Written each : expected.values()) {
            WriteBuffer.Found found = backlog.find(each.space(), each.key());
            assertTrue(found != null && each.value().equals(Optional.ofNullable(found.value())));
          }
          assertNull(backlog.find(ColumnFamily.KV, Bytes.utf8("nobody's")));
          List<Written> written = batch();
          assertEquals(expected.size(), written.size());
          for (Written each : written) {
            assertEquals(expected.get(List.of(each.space(), each.key())), each);
          }
        });
  }

  private Optional<Bytes> write(Random random, ColumnFamily space, Bytes key) {
    if (random.nextInt(4) == 0) {
      backlog.delete(space, key);
      return Optional.empty();
    }
    byte[] value = new byte[random.nextInt(300)];
    random.nextBytes(value);
    backlog.put(space, key, Bytes.wrap(value));
    return Optional.of(Bytes.wrap(value));
  }

  /** Of many lengths, most of which begin alike. */
  private static Bytes key(int number) {
    return switch (number % 3) {
      case 0 -> Bytes.utf8("a key that begins as others do " + number);
      case 1 -> Bytes.utf8("a key that begins " + number);
      default -> Bytes.utf8(Integer.toHexString(number));
    };
  }

  @Test
  void givesTheKeysOfASpaceInTheirOrder() {
    Seeds.check(
        20,
        random -> {
          backlog.clear();
          for (int i = 0; i < 2 * WriteBuffer.MOST_RECORDS; i++) {
            ColumnFamily space = random.nextBoolean() ? ColumnFamily.KV : ColumnFamily.SESSION;
            backlog.put(space, Bytes.utf8("user:%08d".formatted(random.nextInt(100_000))), VALUE);
          }
          List<Written> written = batch();
          for (int i = 1; i < written.size(); i++) {
            Written one = written.get(i - 1);
            Written next = written.get(i);
            assertTrue(one.space().compareTo(next.space()) <= 0);
            assertTrue(
                one.space() != next.space() || one.key().compareTo(next.key()) < 0,
                () -> one + " before " + next);
          }
        });
  }

  /** Keys are the clients' choice, who may want to make a node slow. */
  @Test
  @Timeout(30)
  void findsKeysOfTheSameHashCode() {
    for (int i = 0; i < 1 << 17; i++) {
      StringBuilder key = new StringBuilder();
      for (int bit = 0; bit < 17; bit++) {
        key.append((i >> bit & 1) == 0 ? "Aa" : "BB");
      }
      backlog.put(ColumnFamily.KV, Bytes.utf8(key.toString()), VALUE);
    }
    assertEquals(1 << 17, batch().size());
  }

  @Test
  void whatWasAppendedCanBeDeletedLater() {
    Bytes key = Bytes.utf8("a change");
    backlog.append(ColumnFamily.CHANGE, key, VALUE);
    backlog.delete(ColumnFamily.CHANGE, key);
    assertEquals(
        List.of(
            new Written(ColumnFamily.CHANGE, key, Optional.of(VALUE)),
            new Written(ColumnFamily.CHANGE, key, Optional.empty())),
        batch());
  }

  @Test
  void countsWhatComes() {
    assertTrue(backlog.isEmpty());
    backlog.put(ColumnFamily.KV, Bytes.utf8("one"), VALUE);
    backlog.put(ColumnFamily.KV, Bytes.utf8("one"), VALUE);
    backlog.put(ColumnFamily.KV, Bytes.utf8("two"), VALUE);
    backlog.delete(ColumnFamily.KV, Bytes.utf8("three"));
    assertEquals(3 * (3 + 5) + 5, backlog.bytes());
    assertEquals(1, backlog.newRecords(ColumnFamily.KV));
    assertEquals(0, backlog.newRecords(ColumnFamily.LEASE));
    assertFalse(backlog.isFull());
    for (int i = 0; i < WriteBuffer.MOST_RECORDS; i++) {
      backlog.put(ColumnFamily.META, Bytes.utf8("the same"), VALUE);
    }
    assertTrue(backlog.isFull());
    backlog.clear();
    assertTrue(backlog.isEmpty());
    assertFalse(backlog.isFull());
    assertNull(backlog.find(ColumnFamily.KV, Bytes.utf8("one")));
  }
}
