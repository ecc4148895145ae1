package io.quorate.client;

import java.util.Optional;

/**
 * Reports a change to a key, a document or a collection, or marks a position in a watch. Immutable.
 *
 * @param type what happened
 * @param kv for a change to a key, the stored record or, for a removal, the last record without its
 *     value
 * @param previous with {@link WatchBuilder#withPreviousValues}, the record that the change replaced
 *     or removed; empty if the change created the key, and in a snapshot
 * @param document for a change to a document, the document without its vector; for a removal, the
 *     metadata is omitted too
 * @param revision the revision of the write, which all events of one transaction share; for a
 *     marker, the revision of the cluster's last write that is complete at that position, or 0 for
 *     a progress mark during a snapshot
 * @param lastInTransaction whether this is the last event of its transaction that matches the
 *     watch; true for a write outside a transaction, and false for a marker
 * @param snapshot whether the event reports existing data instead of a change
 * @param cursor the opaque, URL-safe position after this event, for {@link
 *     WatchBuilder#resumeAfter}
 */
public record WatchEvent(
    Type type,
    Optional<KeyValue> kv,
    Optional<KeyValue> previous,
    Optional<Document> document,
    long revision,
    boolean lastInTransaction,
    boolean snapshot,
    String cursor) {

  /** The cause of an event. */
  public enum Type {
    /** The key or document was written, or is part of the snapshot. */
    PUT,
    /** The key or document was deleted, or the key's lease was revoked. */
    DELETE,
    /** The key was deleted because its lease or its time to live expired. */
    EXPIRE,
    /** The collection was dropped. Its documents get no events of their own. */
    DROP,
    /**
     * Marks the end of the snapshot. Only a watch that started {@linkplain
     * WatchBuilder#withSnapshot with a snapshot} receives this marker.
     */
    SNAPSHOT_COMPLETE,
    /**
     * Marks a position up to which all changes have been delivered. Only a watch {@linkplain
     * WatchBuilder#withProgress with progress events} receives this marker.
     */
    PROGRESS
  }
}
