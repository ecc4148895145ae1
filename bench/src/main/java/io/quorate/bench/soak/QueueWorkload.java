package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;
import static io.quorate.bench.soak.SoakWorkload.value;

import io.quorate.client.Bytes;
import io.quorate.client.KeyValue;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.ScanOptions;
import io.quorate.client.Transaction;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Appends to a queue, scans it from the start, and deletes the items that it has read. Each scan
 * must pass the tombstones of all earlier items that have not been compacted. One watch follows the
 * queue for the whole test, and must receive every change exactly once.
 */
final class QueueWorkload implements SoakWorkload {
  private static final String PREFIX = "queue/";
  private static final int BATCH = 50;
  private static final int DEPTH = 1_000;

  private final Kv kv;
  private final Latencies latencies;
  private @Nullable Watch watch;
  private long head;

  QueueWorkload(Kv kv, Latencies latencies) {
    this.kv = kv;
    this.latencies = latencies;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(500);
  }

  @Override
  public void load() {
    for (var first = 0; first < DEPTH; first += BATCH)
      kv.transaction(batch(first, QueueWorkload::put));
    watch = kv.watchPrefix(PREFIX).open();
  }

  @Override
  public void step() {
    var puts = batch(head + DEPTH, QueueWorkload::put);
    latencies.time("queue put", () -> kv.transaction(puts));
    requireItems(BATCH, latencies.time("queue scan", () -> scan(BATCH)));
    var deletes = batch(head, number -> Op.delete(key(number)));
    latencies.time("queue delete", () -> kv.transaction(deletes));
    requireEvents(WatchEvent.Type.PUT, head + DEPTH);
    requireEvents(WatchEvent.Type.DELETE, head);
    head += BATCH;
  }

  @Override
  public void verify() {
    requireItems(DEPTH, scan(DEPTH + 1));
  }

  private List<KeyValue> scan(int limit) {
    var items = new ArrayList<KeyValue>();
    try (var cursor = kv.scan(ScanOptions.prefix(PREFIX).withLimit(limit))) {
      cursor.forEach(items::add);
    }
    return items;
  }

  private void requireItems(int count, List<KeyValue> items) {
    requireEqual(count, items.size(), "items in the queue");
    for (var i = 0; i < count; i++) {
      requireEqual(key(head + i), items.get(i).key(), "key in the queue");
      requireEqual(value(head + i), items.get(i).value(), "value in the queue");
    }
  }

  private void requireEvents(WatchEvent.Type type, long first) {
    for (var number = first; number < first + BATCH; number++) {
      var event = Objects.requireNonNull(watch).poll(SoakRun.CALL_TIMEOUT).orElseThrow();
      requireEqual(type, event.type(), "type of the queue's next event");
      requireEqual(key(number), event.kv().orElseThrow().key(), "key of the queue's next event");
    }
  }

  private static Transaction batch(long first, LongFunction<Op> operation) {
    return Transaction.when()
        .then(LongStream.range(first, first + BATCH).mapToObj(operation).toArray(Op[]::new));
  }

  private static Op put(long number) {
    return Op.put(key(number), value(number));
  }

  private static Bytes key(long number) {
    return Bytes.utf8(PREFIX + "%012d".formatted(number));
  }
}
