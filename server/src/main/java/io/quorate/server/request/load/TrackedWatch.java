package io.quorate.server.request.load;

import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.WatchGroup;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.Caller;
import io.quorate.server.api.ForwardingWatchStream;
import io.quorate.server.api.WatchApi.WatchStream;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A client's watch, which is listed until it is closed. Its events count as load. Thread-safe. */
final class TrackedWatch extends ForwardingWatchStream {
  final Caller caller;
  final ClientId client;

  private final Target target;
  private final LoadTracker tracker;
  private final long openedNanos;
  private final AtomicLong events = new AtomicLong();

  TrackedWatch(WatchStream stream, Caller caller, Target target, LoadTracker tracker) {
    super(stream);
    this.caller = caller;
    this.client = caller.id();
    this.target = target;
    this.tracker = tracker;
    this.openedNanos = tracker.now();
  }

  WatchGroup describe(String node) {
    return WatchGroup.newBuilder()
        .setClient(client)
        .setTarget(target.toProto())
        .addNodes(node)
        .setWatches(1)
        .setEvents(events.get())
        .setOldestMs(TimeUnit.NANOSECONDS.toMillis(tracker.now() - openedNanos))
        .build();
  }

  @Override
  protected void inspect(WatchResponse response) {
    if (response.getEventsCount() > 0) {
      events.addAndGet(response.getEventsCount());
      tracker.add(
          client, List.of(target), new Cost(0, response.getSerializedSize(), 0, 0), tracker.now());
    }
  }

  @Override
  public void close() {
    tracker.watches.remove(this);
    super.close();
  }
}
