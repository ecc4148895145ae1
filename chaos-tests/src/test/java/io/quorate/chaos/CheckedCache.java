package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Bytes;
import io.quorate.client.KeyValue;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import io.quorate.client.recipes.PrefixCache;
import io.quorate.client.recipes.PrefixCache.Change;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A prefix cache whose contents and events can be compared with a scan. */
public final class CheckedCache implements AutoCloseable {
  public final PrefixCache cache;
  private final String prefix;
  private final Queue<Change> changes = new ConcurrentLinkedQueue<>();

  /** Starts a cache that calls the given listener before it records each change. */
  public CheckedCache(QuorateClient client, String prefix, PrefixCache.Listener listener) {
    this.prefix = prefix;
    cache = PrefixCache.start(client, prefix, listener, changes::add);
  }

  /** Returns the values that the listeners have received for a key, with "-" for a deletion. */
  public List<String> history(String key) {
    return changes.stream()
        .filter(change -> change.key().utf8().equals(key))
        .map(change -> change.after().map(KeyValue::valueString).orElse("-"))
        .toList();
  }

  /** Waits until the cache is current, and both it and a map built from its events equal a scan. */
  public void awaitEqualsScan(QuorateClient reader) {
    await()
        .untilAsserted(() -> {
          assertTrue(cache.isCurrent(), "the cache is current");
          try (var scan = reader.kv().scan(ScanOptions.prefix(prefix))) {
            var expected = scan.stream().toList();
            assertEquals(expected, List.copyOf(cache.snapshot().values()));
            assertEquals(expected, List.copyOf(replay().values()));
          }
        });
  }

  private Map<Bytes, KeyValue> replay() {
    var map = new TreeMap<Bytes, KeyValue>();
    for (var change : changes) {
      assertEquals(Optional.ofNullable(map.remove(change.key())), change.before());
      change.after().ifPresent(record -> map.put(change.key(), record));
    }
    return map;
  }

  @Override
  public void close() {
    cache.close();
  }
}
