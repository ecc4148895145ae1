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
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

class WriteBatchWriterTest {
  private static final List<ColumnFamily> SPACES = List.of(ColumnFamily.values());

  @TempDir Path folder;

  @Test
  void writesWhatTheLibraryWrites() {
    try (RocksStore store = new StateDirectory(folder.resolve("state")).open(StoreOptions.SMALL)) {
      Map<ColumnFamily, Integer> ids = new EnumMap<>(ColumnFamily.class);
      for (ColumnFamily space : SPACES) {
        ids.put(space, store.family(space).getID());
      }
      var ours = new WriteBatchWriter(ids);
      Seeds.check(
          50,
          random -> {
            ours.clear();
            try (var theirs = new WriteBatch()) {
              long[] places = new long[random.nextInt(30)];
              for (int i = 0; i < places.length; i++) {
                places[i] = step(random, ours, theirs, store);
              }
              byte[] batch = ours.toByteArray(places);
              assertArrayEquals(theirs.data(), batch);
              assertEquals(theirs.getDataSize(), batch.length);
            } catch (RocksDBException e) {
              throw new AssertionError(e);
            }
          });
    }
  }

  /** Returns the place of an operation that both were told. */
  private static long step(
      Random random, WriteBatchWriter ours, WriteBatch theirs, RocksStore store)
      throws RocksDBException {
    ColumnFamily space = SPACES.get(random.nextInt(SPACES.size()));
    var family = store.family(space);
    Bytes key = bytes(random, 200);
    Bytes value = random.nextBoolean() ? null : bytes(random, random.nextBoolean() ? 20 : 20_000);
    long place;
    if (value == null) {
      place = ours.delete(space, key);
      theirs.delete(family, key.array());
    } else {
      place = ours.put(space, key, value);
      theirs.put(family, key.array(), value.array());
    }
    assertEquals(space, ours.space(place));
    assertTrue(ours.isOf(place, space, key));
    assertFalse(ours.isOf(place, space, Bytes.wrap(Arrays.copyOf(key.array(), key.size() + 1))));
    assertEquals(value, ours.value(place));
    return place;
  }

  private static Bytes bytes(Random random, int most) {
    byte[] bytes = new byte[random.nextInt(most)];
    random.nextBytes(bytes);
    return Bytes.wrap(bytes);
  }
}
