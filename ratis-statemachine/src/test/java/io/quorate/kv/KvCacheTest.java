package io.quorate.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.Seeds;
import io.quorate.command.Bytes;
import io.quorate.command.KeyValue;
import io.quorate.store.RecordHasher;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KvCacheTest {
  private static final int ANY_SIZE = Integer.MAX_VALUE;

  private final RecordHasher hasher = new RecordHasher();

  private Bytes record(Bytes key, int valueBytes, long revision) {
    return KvRecord.encode(
        new KeyValue(key, Bytes.EMPTY, 1, 0, revision, 1, KeyValue.NO_TTL),
        ByteString.copyFrom(new byte[valueBytes]),
        0,
        hasher);
  }

  @Test
  void returnsTheRecordsThatWereAdmitted() {
    Seeds.check(
        5,
        random -> {
          var cache = new KvCache(1 << 20);
          Map<Bytes, Bytes> admitted = new HashMap<>();
          int hits = 0;
          for (int i = 0; i < 50_000; i++) {
            Bytes key = Bytes.utf8("k" + random.nextInt(5_000));
            Bytes cached = cache.find(key, 1, ANY_SIZE);
            if (cached == null) {
              Bytes record = record(key, random.nextInt(500), 1);
              admitted.put(key, record);
              cache.admit(key, record, 1);
            } else {
              assertEquals(admitted.get(key), cached);
              hits++;
            }
          }
          assertTrue(hits > 10_000, "found " + hits);
        });
  }

  @Test
  void retainsNearlyAllRecordsThatFit() {
    var cache = new KvCache(40 << 20);
    for (int i = 0; i < 100_000; i++) {
      Bytes key = Bytes.utf8(String.format(Locale.ROOT, "key/%010d", i));
      cache.admit(key, record(key, 256, 1), 1);
    }
    long cached =
        IntStream.range(0, 100_000)
            .filter(i ->
                cache.find(Bytes.utf8(String.format(Locale.ROOT, "key/%010d", i)), 1, ANY_SIZE)
                    != null)
            .count();
    assertTrue(cached > 98_000, cached + " of 100000 keys are cached");
  }

  @Test
  void hidesARecordFromOlderViewsAndFromReadersOfSmallRecords() {
    var cache = new KvCache(1 << 20);
    Bytes key = Bytes.utf8("k");
    cache.admit(key, record(key, 1, 7), 7);
    assertNull(cache.find(key, 6, ANY_SIZE));
    assertNull(cache.find(key, 7, 1));
    assertEquals(record(key, 1, 7), cache.find(key, 7, ANY_SIZE));
  }

  @Test
  void cachesNothingWithZeroCapacity() {
    var disabled = new KvCache(0);
    Bytes key = Bytes.utf8("k");
    disabled.admit(key, record(key, 1, 1), 1);
    assertNull(disabled.find(key, 1, ANY_SIZE));
  }

  /** A read must not fail just because there is no memory to cache its result. */
  @Test
  void keepsWorkingWhenDirectMemoryIsExhausted() {
    var allocations = new AtomicInteger();
    var cache =
        new KvCache(
            1 << 20,
            size -> {
              if (allocations.incrementAndGet() > 3) {
                throw new OutOfMemoryError("direct buffer memory");
              }
              return ByteBuffer.allocate(size);
            });
    for (int i = 0; i < 1_000; i++) {
      Bytes key = Bytes.utf8("k" + i);
      cache.admit(key, record(key, 1, 1), 1);
    }
    long cached =
        IntStream.range(0, 1_000)
            .filter(i -> cache.find(Bytes.utf8("k" + i), 1, ANY_SIZE) != null)
            .count();
    assertTrue(cached > 10 && cached < 200, cached + " of 1000 keys are cached");
    assertEquals(4, allocations.get());
  }

  @Test
  void oneLargeRecordDoesNotEvictManySmallOnes() {
    var cache = new KvCache(1 << 20);
    Bytes key = Bytes.utf8("k");
    cache.admit(key, record(key, 1_000, 1), 1);
    assertNull(cache.find(key, 1, ANY_SIZE));
  }
}
