package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.Transaction;
import io.quorate.etcd.proto.Event;
import io.quorate.etcd.proto.KeyValue;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchCreateRequest.FilterType;
import io.quorate.etcd.proto.WatchResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Makes random writes, and predicts the events of watches. One thread at a time may write. */
final class WatchModel {
  private static final int KEYS = 9;

  private final Map<Integer, KeyValue> state = new HashMap<>();
  private final List<Event> history = new ArrayList<>();
  private final long first;
  private volatile long revision;

  WatchModel(long revision) {
    this.first = revision;
    this.revision = revision;
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("model/" + number);
  }

  void write(Kv kv, Random random) {
    var steps = new ArrayList<Op>();
    long next = revision + 1;
    int count = 1 + random.nextInt(3);
    for (int number : random.ints(0, KEYS).distinct().limit(count).toArray()) {
      KeyValue previous = state.remove(number);
      Event.Builder event =
          previous == null ? Event.newBuilder() : Event.newBuilder().setPrevKv(previous);
      var record = event.getKvBuilder().setKey(key(number)).setModRevision(next);
      if (previous != null && random.nextBoolean()) {
        event.setType(Event.EventType.DELETE);
        steps.add(Op.delete(key(number).toStringUtf8()));
      } else {
        record
            .setValue(ByteString.copyFromUtf8("v" + next))
            .setVersion(event.getPrevKv().getVersion() + 1)
            .setCreateRevision(previous == null ? next : previous.getCreateRevision());
        state.put(number, record.build());
        steps.add(Op.put(key(number).toStringUtf8(), "v" + next));
      }
      history.add(event.build());
    }
    assertEquals(
        next,
        kv.transaction(Transaction.when().then(steps.toArray(Op[]::new)))
            .write()
            .observedRevision());
    revision = next;
  }

  long revision() {
    return revision;
  }

  WatchCreateRequest randomWatch(Random random) {
    int start = random.nextInt(KEYS);
    var watch = WatchCreateRequest.newBuilder().setKey(key(start)).setPrevKv(random.nextBoolean());
    if (random.nextBoolean()) {
      watch.setRangeEnd(key(random.nextInt(start, KEYS) + 1));
    }
    if (random.nextInt(3) == 0) {
      watch.addFiltersValue(random.nextInt(2));
    }
    long past = first + (long) (random.nextDouble() * (revision + 2 - first));
    return watch.setStartRevision(random.nextBoolean() ? 0 : past).build();
  }

  /** Checks that a client could resume after any header without missing or repeating an event. */
  void check(long id, WatchCreateRequest watch, List<WatchResponse> stream) {
    List<WatchResponse> responses =
        stream.stream()
            .dropWhile(response -> response.getWatchId() != id)
            .filter(response -> response.getWatchId() == id || response.getWatchId() == -1)
            .toList();
    assertTrue(responses.getFirst().getCreated());
    long position =
        watch.getStartRevision() == 0
            ? responses.getFirst().getHeader().getRevision()
            : watch.getStartRevision() - 1;
    for (WatchResponse response : responses) {
      long announced = response.getHeader().getRevision();
      assertFalse(response.getCanceled() || announced < position, response::toString);
      assertEquals(events(watch, position, announced), response.getEventsList(), watch::toString);
      position = announced;
    }
    assertEquals(revision, position);
  }

  private List<Event> events(WatchCreateRequest watch, long after, long upTo) {
    return history.stream()
        .filter(event -> event.getKv().getModRevision() > after)
        .filter(event -> event.getKv().getModRevision() <= upTo && selects(watch, event))
        .map(event -> watch.getPrevKv() ? event : event.toBuilder().clearPrevKv().build())
        .toList();
  }

  private static boolean selects(WatchCreateRequest watch, Event event) {
    var order = ByteString.unsignedLexicographicalComparator();
    ByteString key = event.getKv().getKey();
    var filter = event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE;
    return !watch.getFiltersList().contains(filter)
        && (key.equals(watch.getKey())
            || (order.compare(key, watch.getKey()) > 0
                && order.compare(key, watch.getRangeEnd()) < 0));
  }
}
