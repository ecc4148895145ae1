package io.quorate.server.request.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.WatchApi.WatchStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/** A blocking consumer of a watch, which polls only when it has been notified. */
final class TestWatch implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** The response that established the watch. */
  final WatchResponse first;

  final WatchStream stream;
  private final Semaphore available = new Semaphore(0);

  TestWatch(WatchStream stream) {
    this.stream = stream;
    stream.onAvailable(available::release);
    first = next();
    assertEquals(List.of(), first.getEventsList());
  }

  WatchResponse next() {
    Deadline deadline = Deadline.after(TIMEOUT);
    while (true) {
      WatchResponse response = stream.poll();
      if (response != null) {
        return response;
      }
      assertFalse(deadline.isPast(), "no response");
      var _ = Uninterruptibles.tryAcquireUninterruptibly(available, deadline.remaining());
    }
  }

  /** Returns the next events, and fails if their last response has more than that. */
  List<WatchEvent> events(int count) {
    Deadline deadline = Deadline.after(TIMEOUT);
    var events = new ArrayList<WatchEvent>();
    while (events.size() < count) {
      assertFalse(deadline.isPast(), () -> "received only " + events.size() + " events");
      events.addAll(next().getEventsList());
    }
    assertEquals(count, events.size(), () -> describe(events).toString());
    return events;
  }

  /** Checks the next events; see {@link #describe(WatchEvent)}. */
  void expect(String... expected) {
    assertEquals(List.of(expected), describe(events(expected.length)));
  }

  /** Returns the events up to the end of the snapshot. */
  List<WatchEvent> snapshot() {
    Deadline deadline = Deadline.after(TIMEOUT);
    var events = new ArrayList<WatchEvent>();
    for (WatchResponse response = next(); !response.getSnapshotComplete(); response = next()) {
      assertFalse(deadline.isPast(), "the snapshot did not complete");
      events.addAll(response.getEventsList());
    }
    return events;
  }

  /** Waits until the watch fails, and checks that it has no events before that. */
  Error failure() {
    return assertThrows(RequestException.class, () -> events(1)).error();
  }

  static List<String> describe(List<WatchEvent> events) {
    return events.stream().map(TestWatch::describe).toList();
  }

  /** Returns "TYPE key=value", followed by a semicolon at the end of a transaction. */
  static String describe(WatchEvent event) {
    String value = event.getKv().getValue().toStringUtf8();
    return event.getType()
        + " "
        + (event.hasKv() ? event.getKv().getKey().toStringUtf8() : event.getDocument().getId())
        + (value.isEmpty() ? "" : "=" + value)
        + (event.getLastInTransaction() ? ";" : "");
  }

  @Override
  public void close() {
    stream.close();
  }
}
