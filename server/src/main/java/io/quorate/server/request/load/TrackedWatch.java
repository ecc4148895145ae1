package io.quorate.server.request.load;

import io.quorate.proto.v1.ClientId;
import io.quorate.proto.v1.WatchGroup;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.Caller;
import io.quorate.server.api.WatchApi.WatchStream;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A client's watch, which is listed until it is closed. Its events count as load. Thread-safe. */
final class TrackedWatch implements WatchStream {
  final Caller caller;
  final ClientId client;

  private final WatchStream stream;
  private final Target target;
  private final LoadTracker tracker;
  private final long openedNanos;
  private final AtomicLong events = new AtomicLong();

  TrackedWatch(WatchStream stream, Caller caller, Target target, LoadTracker tracker) {
    this.stream = stream;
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
  public @Nullable WatchResponse poll() {
    return count(stream.poll());
  }

  @Override
  public @Nullable WatchResponse pollRecent(int maxBytes) {
    return count(stream.pollRecent(maxBytes));
  }

  private @Nullable WatchResponse count(@Nullable WatchResponse response) {
    if (response != null && response.getEventsCount() > 0) {
      events.addAndGet(response.getEventsCount());
      tracker.add(
          client, List.of(target), new Cost(0, response.getSerializedSize(), 0, 0), tracker.now());
    }
    return response;
  }

  @Override
  public void putBack() {
    stream.putBack();
  }

  @Override
  public void requestProgress(long revision) {
    stream.requestProgress(revision);
  }

  @Override
  public void onAvailable(Runnable listener) {
    stream.onAvailable(listener);
  }

  @Override
  public void close() {
    tracker.watches.remove(this);
    stream.close();
  }
}
