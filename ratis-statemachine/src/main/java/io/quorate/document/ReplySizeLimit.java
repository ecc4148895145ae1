package io.quorate.document;

import com.google.protobuf.Message;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.Document;

/**
 * Checks the size of a reply that contains documents against the reply limits. A reply with a
 * single document is never too large.
 */
final class ReplySizeLimit {
  private static final int MAX_BYTES = 3 << 20;

  /**
   * The maximum number of metadata values in a reply. Heap usage depends more on the number of
   * values than on their encoded size.
   */
  private static final int MAX_VALUES = 300_000;

  /** A description of the reply size limits, for use in error messages. */
  static final String LIMITS = MAX_BYTES + " bytes or " + MAX_VALUES + " metadata values";

  private int documents;
  private long bytes;
  private long values;

  /**
   * Counts a document toward the size of the reply.
   *
   * @param item the part of the reply that contains the document
   */
  void add(Message item, Document document) {
    documents++;
    bytes += item.getSerializedSize();
    values += MetadataValueOrder.count(document.getMetadata());
  }

  /**
   * Returns whether the reply has exceeded a size limit, so that no more documents may be added to
   * the page.
   */
  boolean isFull() {
    return bytes > MAX_BYTES || values > MAX_VALUES;
  }

  /**
   * Returns whether the reply has several documents and exceeds a size limit. A request without
   * pagination is then rejected.
   */
  boolean isTooLarge() {
    return documents > 1 && isFull();
  }
}
