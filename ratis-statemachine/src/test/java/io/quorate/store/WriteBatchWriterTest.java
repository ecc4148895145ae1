package io.quorate.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.command.Bytes;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

class WriteBatchWriterTest {
  /**
   * All column families except RocksDB's default one. RocksDB omits that family's ID when it writes
   * a batch, but accepts it when it reads one.
   */
  private static final List<ColumnFamily> COLUMN_FAMILIES =
      List.copyOf(EnumSet.complementOf(EnumSet.of(ColumnFamily.META)));

  @TempDir Path directory;

  @Test
  void producesTheSameBytesAsRocksDb() {
    try (RocksStore store =
        new StateDirectory(directory.resolve("state")).open(StoreOptions.SMALL)) {
      Map<ColumnFamily, Integer> ids = new EnumMap<>(ColumnFamily.class);
      for (ColumnFamily columnFamily : COLUMN_FAMILIES) {
        ids.put(columnFamily, store.family(columnFamily).getID());
      }
      var writer = new WriteBatchWriter(ids);
      Seeds.check(
          50,
          random -> {
            writer.clear();
            try (var nativeBatch = new WriteBatch()) {
              long[] handles = new long[random.nextInt(30)];
              for (int i = 0; i < handles.length; i++) {
                handles[i] = step(random, writer, nativeBatch, store);
              }
              byte[] batch = writer.toByteArray(handles);
              assertArrayEquals(nativeBatch.data(), batch);
              assertEquals(nativeBatch.getDataSize(), batch.length);
            } catch (RocksDBException e) {
              throw new AssertionError(e);
            }
          });
    }
  }

  /**
   * Adds the same random operation to both batches, and returns its handle in the {@link
   * WriteBatchWriter}.
   */
  private static long step(
      Random random, WriteBatchWriter writer, WriteBatch nativeBatch, RocksStore store)
      throws RocksDBException {
    ColumnFamily columnFamily = COLUMN_FAMILIES.get(random.nextInt(COLUMN_FAMILIES.size()));
    var family = store.family(columnFamily);
    Bytes key = bytes(random, 200);
    Bytes value = random.nextBoolean() ? null : bytes(random, random.nextBoolean() ? 20 : 20_000);
    long handle;
    if (value == null) {
      handle = writer.delete(columnFamily, key);
      nativeBatch.delete(family, key.array());
    } else {
      handle = writer.put(columnFamily, key, value);
      nativeBatch.put(family, key.array(), value.array());
    }
    assertEquals(columnFamily, writer.columnFamily(handle));
    assertTrue(writer.hasKey(handle, columnFamily, key));
    assertFalse(
        writer.hasKey(
            handle, columnFamily, Bytes.wrap(Arrays.copyOf(key.array(), key.size() + 1))));
    assertEquals(value, writer.value(handle));
    return handle;
  }

  private static Bytes bytes(Random random, int maxLength) {
    byte[] bytes = new byte[random.nextInt(maxLength)];
    random.nextBytes(bytes);
    return Bytes.wrap(bytes);
  }
}
