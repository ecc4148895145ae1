package io.quorate.server.etcd;

import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchCreateRequest.FilterType;
import io.quorate.etcd.proto.WatchResponse;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.WatchApi.WatchStream;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Translates the responses of one native watch. Used only on its call's executor. */
final class EtcdWatch {
  final long id;
  final long start;
  final boolean fragments;
  final WatchStream stream;

  private final long compactRevision;
  private final boolean puts;
  private final boolean deletes;
  private final @Nullable Duration notifyInterval;
  private @Nullable Deadline nextNotification;
  private long delivered;
  private long announced;
  private boolean closed;

  EtcdWatch(
      long id,
      long start,
      WatchCreateRequest request,
      WatchStream stream,
      long compactRevision,
      Duration notifyInterval) {
    this.id = id;
    this.start = start;
    this.stream = stream;
    this.compactRevision = compactRevision;
    this.fragments = request.getFragment();
    this.puts = !request.getFiltersList().contains(FilterType.NOPUT);
    this.deletes = !request.getFiltersList().contains(FilterType.NODELETE);
    this.notifyInterval = request.getProgressNotify() ? notifyInterval : null;
    announce(start - 1);
  }

  /** Returns the revision up to which all events have been translated. */
  long delivered() {
    return delivered;
  }

  /** Returns the revision after which the client would resume this watch. */
  long announced() {
    return announced;
  }

  boolean isClosed() {
    return closed;
  }

  void close() {
    closed = true;
    stream.close();
  }

  /** Returns the response for the client, without a header, or null if it needs none. */
  WatchResponse.@Nullable Builder translate(io.quorate.proto.v1.WatchResponse page) {
    delivered = Math.max(delivered, page.getRevision());
    WatchResponse.Builder response = WatchResponse.newBuilder().setWatchId(id);
    for (WatchEvent event : WatchMessages.withCommittedPrevious(page.getEventsList())) {
      if (event.getRevision() >= start && (WatchMessages.isPut(event) ? puts : deletes)) {
        response.addEvents(WatchMessages.toEtcd(event, compactRevision));
      }
    }
    boolean notifies =
        nextNotification != null && nextNotification.isPast() && delivered >= announced;
    if (response.getEventsCount() == 0 && !notifies) {
      return null;
    }
    announce(delivered);
    return response;
  }

  private void announce(long revision) {
    announced = revision;
    nextNotification = notifyInterval == null ? null : Deadline.after(notifyInterval);
  }
}
