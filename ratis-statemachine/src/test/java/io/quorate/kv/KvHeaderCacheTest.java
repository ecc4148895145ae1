package io.quorate.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.RecordHasher;
import io.quorate.store.RocksStore;
import io.quorate.store.StateDirectory;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KvHeaderCacheTest {
  private static final int KEYS = 3_000;
  private final RecordHasher hasher = new RecordHasher();
  @TempDir Path directory;
  private int stores;

  @Test
  void returnsTheLastWrittenHeaders() {
    Seeds.check(
        3,
        random -> {
          try (RocksStore store =
              new StateDirectory(directory.resolve("s" + stores++)).open(StoreOptions.SMALL)) {
            check(store, random);
          }
        });
  }

  @Test
  void staysWithinItsCapacity() {
    long cached = countCached(300_000);
    assertTrue(cached > 100_000 && cached <= 131_072, cached + " keys are cached");
  }

  @Test
  void retainsNearlyAllKeysWhenThreeQuartersFull() {
    long cached = countCached(98_000);
    assertTrue(cached > 96_000, cached + " of 98000 keys are cached");
  }

  private long countCached(int keys) {
    var headers = new KvHeaderCache();
    try (RocksStore store =
        new StateDirectory(directory.resolve("many")).open(StoreOptions.SMALL)) {
      for (int from = 0; from < keys; from += 1_000) {
        var batch = new Batch(store, 1, 1 + from, 0, 0, hasher);
        for (int i = from; i < from + 1_000; i++) {
          var record = new KeyValue(Bytes.utf8("k" + i), Bytes.EMPTY, 1, 0, 1, 1, KeyValue.NO_TTL);
          batch.putNew(ColumnFamily.KV, record.key(), KvRecord.encode(record, 0, hasher));
        }
        headers.update(batch);
      }
    }
    return IntStream.range(0, keys).filter(i -> headers.find(Bytes.utf8("k" + i)) != null).count();
  }

  private void check(RocksStore store, Random random) {
    var headers = new KvHeaderCache();
    Map<Bytes, RecordHeader> written = new HashMap<>();
    for (int entry = 1; entry < 200; entry++) {
      var batch = new Batch(store, 1, entry, 0, 0, hasher);
      for (int i = random.nextInt(100); i > 0; i--) {
        Bytes key = key(random.nextInt(KEYS));
        if (random.nextInt(5) == 0) {
          batch.delete(ColumnFamily.KV, key);
          written.remove(key);
        } else {
          var value = Bytes.utf8("v" + entry);
          Bytes record =
              KvRecord.encode(
                  new KeyValue(key, value, i, 0, entry, entry, KeyValue.NO_TTL), 0, hasher);
          batch.put(ColumnFamily.KV, key, record);
          written.put(
              key,
              new RecordHeader(
                  Bytes.wrap(Arrays.copyOf(record.array(), KvRecord.HEADER)), record.size()));
        }
      }
      headers.update(batch);
    }
    int cached = 0;
    for (int i = 0; i < KEYS; i++) {
      RecordHeader found = headers.find(key(i));
      if (found != null) {
        assertEquals(written.get(key(i)), found);
        cached++;
      }
    }
    // Most of the keys are short enough to be cached.
    assertTrue(cached > written.size() / 2, cached + " of " + written.size());
    assertNull(headers.find(Bytes.utf8("never written")));
  }

  /** Returns a key of 1 to 80 bytes. */
  private static Bytes key(int number) {
    return Bytes.utf8("k".repeat(number % 76) + number);
  }
}
