package io.quorate.server.http.v1;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterators;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.proto.v1.WatchResponse;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import io.quorate.server.api.WatchApi;
import io.quorate.server.api.WatchApi.WatchStream;
import io.quorate.server.http.route.EventSource;
import io.quorate.server.http.route.JsonFields;
import java.util.Collections;
import java.util.Iterator;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Converts the responses of one watch to server-sent events. */
public final class WatchEventSource implements EventSource {
  private final WatchStream stream;
  private final boolean keysOnly;
  private final Consumer<WatchEventSource> onClose;

  /** The memory of the current response, if it was read from disk. */
  private final RequestMemoryLimiter.Reservation page;

  private volatile Runnable listener = () -> {};
  private volatile @Nullable RequestException failure;

  /** The rest of the current response. Accessed only by {@link #poll}. */
  private Iterator<Event> events = Collections.emptyIterator();

  /** The data of a put, delete, expire or drop event. */
  public record WatchChange(
      @JsonPropertyDescription("put, delete, expire or drop") String type,
      @Nullable String key,
      @Nullable String keyBase64,
      @Nullable String value,
      @Nullable String valueBase64,
      @Nullable WatchedDocument document,
      @JsonPropertyDescription("the revision of the write, which a transaction's events share")
          String revision,
      @Nullable String createRevision,
      @Nullable Long version,
      @Nullable String leaseId,
      @Nullable Long ttlMs,
      @Nullable KeyRecord previous,
      boolean lastInTransaction,
      @JsonPropertyDescription("whether the event reports existing data instead of a change")
          boolean snapshot,
      String cursor) {
    public static WatchChange of(WatchEvent event, boolean keysOnly) {
      String type = event.getType().name().toLowerCase(Locale.ROOT);
      boolean hasKey = event.hasKv();
      boolean hasContent = event.getType() == WatchEvent.Type.PUT && !keysOnly;
      KeyValue kv = event.getKv();
      return new WatchChange(
          type,
          hasKey ? JsonFields.text(kv.getKey()) : null,
          JsonFields.base64(kv.getKey()),
          hasKey && hasContent ? JsonFields.text(kv.getValue()) : null,
          hasContent ? JsonFields.base64(kv.getValue()) : null,
          event.hasDocument() ? WatchedDocument.of(event.getDocument(), hasContent) : null,
          JsonFields.unsigned(event.getRevision()),
          hasKey ? JsonFields.unsigned(kv.getCreateRevision()) : null,
          hasKey ? kv.getVersion() : null,
          JsonFields.unsignedUnlessZero(kv.getLeaseId()),
          kv.hasTtlMs() ? kv.getTtlMs() : null,
          event.hasPrevious() ? KeyRecord.of(event.getPrevious(), !keysOnly) : null,
          event.getLastInTransaction(),
          event.getSnapshot(),
          event.getCursor());
    }
  }

  record WatchedDocument(
      String id,
      @Nullable ObjectNode metadata,
      long version,
      String revision,
      String createRevision) {
    static WatchedDocument of(Document document, boolean withMetadata) {
      return new WatchedDocument(
          document.getId(),
          withMetadata ? DocumentJson.of(document.getMetadata()) : null,
          document.getVersion(),
          JsonFields.unsigned(document.getRevision()),
          JsonFields.unsigned(document.getCreateRevision()));
    }
  }

  /** The data of a progress or snapshot_complete event. */
  public record WatchMark(
      @JsonPropertyDescription("progress or snapshot_complete") String type,
      @JsonPropertyDescription(
              "the revision up to which all matching changes have been sent; 0 until a snapshot is"
                  + " complete")
          String revision,
      @JsonPropertyDescription("the name of the node, in the first event only")
          @Nullable String node,
      String cursor) {}

  WatchEventSource(
      WatchStream stream,
      RequestMemoryLimiter.Reservation page,
      boolean keysOnly,
      Consumer<WatchEventSource> onClose) {
    this.page = page;
    this.stream = stream;
    this.keysOnly = keysOnly;
    this.onClose = onClose;
  }

  /** Makes the next poll fail. May be called from any thread. */
  void fail(RequestException reason) {
    failure = reason;
    listener.run();
  }

  @Override
  public @Nullable Event poll() {
    RequestException reason = failure;
    if (reason != null) {
      throw reason;
    }
    if (!events.hasNext()) {
      WatchResponse response = nextResponse();
      events = response == null ? Collections.emptyIterator() : eventsOf(response);
    }
    return Iterators.getNext(events, null);
  }

  /** Recent events are not charged, because all watches share them. */
  private @Nullable WatchResponse nextResponse() {
    page.resize(0);
    WatchResponse recent = stream.pollRecent(Integer.MAX_VALUE);
    WatchResponse stored = recent == null ? stream.poll() : null;
    if (stored == null) {
      return recent;
    }
    page.grow(stored.getEventsList().stream().mapToLong(WatchApi::heapBytes).sum());
    return stored;
  }

  private Iterator<Event> eventsOf(WatchResponse response) {
    Iterator<Event> changes =
        Iterators.transform(response.getEventsList().iterator(), this::change);
    if (response.getEventsCount() > 0 && !response.getSnapshotComplete()) {
      return changes;
    }
    String type = response.getSnapshotComplete() ? "snapshot_complete" : "progress";
    var mark =
        new WatchMark(
            type,
            JsonFields.unsigned(response.getRevision()),
            response.getNode().isEmpty() ? null : response.getNode(),
            response.getCursor());
    return Iterators.concat(
        changes, Iterators.singletonIterator(new Event(type, response.getCursor(), mark)));
  }

  private Event change(WatchEvent event) {
    WatchChange change = WatchChange.of(event, keysOnly);
    return new Event(change.type, change.cursor, change);
  }

  @Override
  public void onAvailable(Runnable listener) {
    this.listener = listener;
    stream.onAvailable(listener);
  }

  @Override
  public void close() {
    stream.close();
    page.close();
    onClose.accept(this);
  }
}
