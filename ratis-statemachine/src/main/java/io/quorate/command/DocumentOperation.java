package io.quorate.command;

import com.google.protobuf.CodedOutputStream;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a client does to collections and their documents, which are messages of document.proto in
 * the one form that {@link DocumentValidator} gives them.
 */
public sealed interface DocumentOperation extends Command.Operation {
  /** The collection has neither create index nor document count. */
  record CreateCollection(Collection collection) implements DocumentOperation {
    public CreateCollection {
      collection = DocumentValidator.of(collection);
    }

    @Override
    public int since() {
      return collection.getTextsCount() > 0 ? Entry.TEXTS : Entry.DOCUMENTS;
    }
  }

  record DropCollection(String name) implements DocumentOperation {
    public DropCollection {
      DocumentValidator.collectionName(name);
    }
  }

  /**
   * Writes the documents in order, all or none. An ID may repeat unless there is a precondition.
   * The documents have no version and no indexes.
   */
  record Put(String collection, List<Document> documents, Precondition precondition)
      implements DocumentOperation, KvOperation.Step {
    public Put {
      DocumentValidator.collectionName(collection);
      documents = documents.stream().map(DocumentValidator::of).toList();
      count(documents.size());
      String repeated = precondition.isNone() ? null : repeatedId(documents);
      if (repeated != null) {
        throw new InvalidCommandException(
            "document \"%s\" occurs twice; only an upsert may repeat an ID".formatted(repeated));
      }
      size(bytes(documents));
    }

    @Override
    public int since() {
      return documents.isEmpty() || repeatedId(documents) != null
          ? Entry.FLEXIBLE_BATCHES
          : Entry.DOCUMENTS;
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
   * Deletes those that exist and match the filter; an empty filter matches all. Nothing is deleted
   * when one does not fulfil the precondition.
   *
   * @param partial stop at the work limit and report the remaining IDs, instead of being rejected;
   *     ignored in a transaction and with a precondition
   */
  record Delete(
      String collection,
      List<String> ids,
      Precondition precondition,
      Fields filter,
      boolean partial)
      implements DocumentOperation, KvOperation.Step {
    /** Creates an atomic delete. */
    public Delete(String collection, List<String> ids, Precondition precondition, Fields filter) {
      this(collection, ids, precondition, filter, false);
    }

    public Delete {
      DocumentValidator.collectionName(collection);
      ids = ids.stream().distinct().toList();
      ids.forEach(DocumentValidator::documentId);
      count(ids.size());
      filter = DocumentValidator.of(filter, true);
      Filter.of(filter);
      size(bytes(ids, filter));
    }

    @Override
    public int since() {
      return ids.isEmpty() ? Entry.FLEXIBLE_BATCHES : Entry.DOCUMENTS;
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

  private static void size(int bytes) {
    if (bytes > Limits.TRANSACTION_BYTES) {
      throw new TooLargeException(
          "an operation on documents of %d bytes; at most %d are allowed"
              .formatted(bytes, Limits.TRANSACTION_BYTES));
    }
  }

  private static void count(int documents) {
    if (documents > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "an operation takes at most " + Limits.DOCUMENTS + " documents; found " + documents);
    }
  }

  @Override
  default int since() {
    return Entry.DOCUMENTS;
  }
}
