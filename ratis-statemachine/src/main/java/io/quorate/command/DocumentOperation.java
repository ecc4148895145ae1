package io.quorate.command;

import com.google.protobuf.CodedOutputStream;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client operation on collections or documents. Both are represented by messages from
 * document.proto, normalized by {@link DocumentValidator}.
 */
public sealed interface DocumentOperation extends Command.Operation {
  /**
   * Creates a collection. The create index and document count in the request are ignored, because
   * the server assigns them.
   */
  record CreateCollection(Collection collection) implements DocumentOperation {
    public CreateCollection {
      collection = DocumentValidator.normalize(collection);
    }

    @Override
    public int minEntryVersion() {
      return collection.getTextFieldsCount() > 0 ? Entry.TEXT_FIELDS : Entry.DOCUMENTS;
    }
  }

  record DropCollection(String name) implements DocumentOperation {
    public DropCollection {
      DocumentValidator.checkCollectionName(name);
    }
  }

  /**
   * An operation that writes documents atomically and in order. A document ID may occur more than
   * once unless there is a precondition. The versions and log indexes in the request are ignored,
   * because the server assigns them.
   */
  record Put(String collection, List<Document> documents, Precondition precondition)
      implements DocumentOperation, KvOperation.Step {
    public Put {
      DocumentValidator.checkCollectionName(collection);
      documents = documents.stream().map(DocumentValidator::normalize).toList();
      checkCount(documents.size());
      String repeated = precondition.isNone() ? null : repeatedId(documents);
      if (repeated != null) {
        throw new InvalidCommandException(
            "document \"%s\" occurs twice; only an upsert may repeat an ID".formatted(repeated));
      }
      checkSize(bytes(documents));
    }

    @Override
    public int minEntryVersion() {
      return Math.max(
          precondition.minEntryVersion(),
          documents.isEmpty() || repeatedId(documents) != null
              ? Entry.FLEXIBLE_BATCHES
              : Entry.DOCUMENTS);
    }

    private static @Nullable String repeatedId(List<Document> documents) {
      var seen = new HashSet<String>();
      for (Document document : documents) {
        if (!seen.add(document.getId())) {
          return document.getId();
        }
      }
      return null;
    }

    @Override
    public int bytes() {
      return bytes(documents);
    }

    @Override
    public int documentCount() {
      return documents.size();
    }

    private static int bytes(List<Document> documents) {
      return documents.stream().mapToInt(Document::getSerializedSize).sum();
    }
  }

  /**
   * Deletes the listed documents that exist and match the filter. An empty filter matches every
   * document. If any document fails the precondition, nothing is deleted.
   *
   * @param partial whether to stop at the work limit and report the remaining IDs instead of
   *     rejecting the operation; ignored in a transaction or with a precondition
   */
  record Delete(
      String collection,
      List<String> ids,
      Precondition precondition,
      Fields filter,
      boolean partial)
      implements DocumentOperation, KvOperation.Step {
    /**
     * Creates an all-or-nothing delete. The delete is rejected if it would read or write more data
     * than one operation is allowed to.
     */
    public Delete(String collection, List<String> ids, Precondition precondition, Fields filter) {
      this(collection, ids, precondition, filter, false);
    }

    public Delete {
      DocumentValidator.checkCollectionName(collection);
      ids = ids.stream().distinct().toList();
      ids.forEach(DocumentValidator::checkDocumentId);
      checkCount(ids.size());
      filter = DocumentValidator.normalize(filter, true);
      Filter.of(filter);
      checkSize(bytes(ids, filter));
    }

    @Override
    public int minEntryVersion() {
      return Math.max(
          precondition.minEntryVersion(), ids.isEmpty() ? Entry.FLEXIBLE_BATCHES : Entry.DOCUMENTS);
    }

    @Override
    public int bytes() {
      return bytes(ids, filter);
    }

    @Override
    public int documentCount() {
      return ids.size();
    }

    private static int bytes(List<String> ids, Fields filter) {
      return filter.getSerializedSize()
          + ids.stream().mapToInt(CodedOutputStream::computeStringSizeNoTag).sum();
    }
  }

  private static void checkSize(int bytes) {
    if (bytes > Limits.TRANSACTION_BYTES) {
      throw new TooLargeException(
          "document operation has %d bytes, but at most %d are allowed; split it into smaller batches"
              .formatted(bytes, Limits.TRANSACTION_BYTES));
    }
  }

  private static void checkCount(int documents) {
    if (documents > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "operation has "
              + documents
              + " documents, but at most "
              + Limits.DOCUMENTS
              + " are allowed; split it into smaller batches");
    }
  }

  @Override
  default int minEntryVersion() {
    return Entry.DOCUMENTS;
  }
}
