package io.quorate.client;

import java.util.Optional;

/**
 * Reports a change to a key, a document or a collection, or marks a position in a watch. Immutable.
 */
public interface WatchEvent {
  /** Returns the type of the event. */
  Type type();

  /** Returns the record of a changed key; for a removal, the last record without its value. */
  Optional<KeyValue> kv();

  /**
   * Returns the record that the change replaced or removed, with {@link
   * WatchBuilder#withPreviousValues}; empty if the change created the key, and in a snapshot.
   */
  Optional<KeyValue> previous();

  /** Returns the changed document without its vector, and for a removal without its metadata. */
  Optional<Document> document();

  /**
   * Returns the revision of the write, which all events of one transaction share; for a marker, the
   * revision of the cluster's last write that is complete at that position, or 0 for a progress
   * mark during a snapshot.
   */
  long revision();

  /**
   * Returns whether this is the last event of its transaction that matches the watch; true for a
   * write outside a transaction, and false for a marker.
   */
  boolean lastInTransaction();

  /** Returns whether the event reports existing data instead of a change. */
  boolean snapshot();

  /**
   * Returns the opaque, URL-safe position after the event, for {@link WatchBuilder#resumeAfter}.
   */
  String cursor();

  /** The cause of an event. */
  enum Type {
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
