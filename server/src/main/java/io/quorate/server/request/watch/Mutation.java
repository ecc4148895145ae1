package io.quorate.server.request.watch;

import com.google.protobuf.ByteString;
import io.quorate.proto.internal.v1.Change;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.KeyValue;
import io.quorate.proto.v1.WatchEvent;
import io.quorate.server.api.WatchApi;
import java.util.ArrayList;
import java.util.List;

/**
 * A change that watches can see: one to a key or a document, or the removal of a collection.
 *
 * @param cursor the position after the change
 */
record Mutation(WatchCursor cursor, Change change) {
  static boolean isVisible(Change change) {
    return change.hasPut()
        || change.hasDelete()
        || change.hasDocument()
        || change.getCollection().getDropped();
  }

  long heapBytes() {
    return (long) WatchApi.EVENT_OVERHEAD_BYTES + change.getSerializedSize();
  }

  boolean isKey() {
    return change.hasPut() || change.hasDelete();
  }

  /** Returns the key or the document's ID, which is empty for a dropped collection. */
  ByteString key() {
    return isKey() ? record().getKey() : change.getDocument().getDocument().getIdBytes();
  }

  ByteString collection() {
    return change.hasDocument()
        ? change.getDocument().getCollectionBytes()
        : change.getCollection().getCollection().getNameBytes();
  }

  private KeyValue record() {
    return change.hasPut() ? change.getPut() : change.getDelete();
  }

  /**
   * Converts the mutations that match one watch to the events of that watch.
   *
   * @param partial whether the last operation has further matching changes
   */
  static List<Event> toEvents(List<Mutation> matching, boolean partial, WatchTarget target) {
    var events = new ArrayList<Event>(matching.size());
    for (int i = 0; i < matching.size(); i++) {
      Mutation mutation = matching.get(i);
      boolean last =
          i + 1 == matching.size()
              ? !partial
              : matching.get(i + 1).change.getRevision() != mutation.change.getRevision();
      WatchEvent.Builder event = mutation.describe(target).setLastInTransaction(last);
      events.add(Event.of(last ? mutation.cursor : mutation.cursorInTransaction(), event));
    }
    return events;
  }

  /**
   * Returns the cursor for an event that does not end its transaction. A progress mark at that
   * cursor must not report the transaction's revision, because some of its events are still to
   * come.
   */
  private WatchCursor cursorInTransaction() {
    return cursor.withRevision(cursor.revision() - 1);
  }

  private WatchEvent.Builder describe(WatchTarget target) {
    boolean keysOnly = target.keysOnly();
    WatchEvent.Builder event = WatchEvent.newBuilder().setRevision(cursor.revision());
    if (isKey()) {
      if (change.hasDelete()) {
        event.setType(change.getExpired() ? WatchEvent.Type.EXPIRE : WatchEvent.Type.DELETE);
      }
      if (target.previous() && change.hasPrevious()) {
        event.setPrevious(keyValue(change.getPrevious(), keysOnly));
      }
      return event.setKv(keyValue(record(), keysOnly));
    }
    if (change.hasDocument()) {
      if (change.getDocument().getDeleted()) {
        event.setType(WatchEvent.Type.DELETE);
      }
      return event.setDocument(document(keysOnly));
    }
    return event.setType(WatchEvent.Type.DROP);
  }

  private static KeyValue keyValue(KeyValue record, boolean keysOnly) {
    return keysOnly ? record.toBuilder().clearValue().build() : record;
  }

  private Document document(boolean keysOnly) {
    Document.Builder document = change.getDocument().getDocument().toBuilder();
    if (keysOnly) {
      document.setMetadataOmitted(document.getMetadata().getFieldsCount() > 0).clearMetadata();
    }
    return document.build();
  }
}
