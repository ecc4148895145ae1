package io.quorate.document;

import com.google.protobuf.Message;
import io.quorate.command.Values;
import io.quorate.proto.v1.Document;

/** Tracks the size of a reply that contains documents. One document always fits. */
final class ReplySize {
  private static final int MAX_BYTES = 3 << 20;

  /** Limits the heap, which depends on the number of values more than on their size. */
  private static final int MAX_VALUES = 300_000;

  /** The limits, for error messages. */
  static final String LIMITS = MAX_BYTES + " bytes or " + MAX_VALUES + " metadata values";

  private int documents;
  private long bytes;
  private long values;

  /**
   * Adds a document.
   *
   * @param item the part of the reply that contains the document
   */
  void add(Message item, Document document) {
    documents++;
    bytes += item.getSerializedSize();
    values += Values.count(document.getMetadata());
  }

  /** Returns whether a page must end here. */
  boolean isFull() {
    return bytes > MAX_BYTES || values > MAX_VALUES;
  }

  /** Returns whether a reply that cannot be paginated must be rejected. */
  boolean isTooLarge() {
    return documents > 1 && isFull();
  }
}
