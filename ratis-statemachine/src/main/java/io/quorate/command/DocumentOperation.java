package io.quorate.command;

import com.google.protobuf.CodedOutputStream;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Fields;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client operation on collections or documents. Both are represented by messages from
 * document.proto, normalized by {@link DocumentValidator}.
 */
public sealed interface DocumentOperation extends Command.Operation {
  /**
   * Creates a collection. The create revision and document count in the request are ignored,
   * because the server assigns them.
   */
  record CreateCollection(Collection collection) implements DocumentOperation {
    public CreateCollection {
      collection = DocumentValidator.normalize(collection);
    }
  }

  /**
   * Changes the indexes or the embedder of a collection. Adding an existing index has no effect.
   *
   * @param embedder the new embedder, an empty message to remove it, or null to keep it
   */
  record AlterCollection(
      String name,
      List<String> addIndexes,
      List<String> dropIndexes,
      @Nullable EmbedderConfig embedder)
      implements DocumentOperation {
    public AlterCollection {
      DocumentValidator.checkCollectionName(name);
      addIndexes = List.copyOf(addIndexes);
      dropIndexes = List.copyOf(dropIndexes);
      DocumentValidator.checkFieldNames("indexes", addIndexes, Limits.FIELD_INDEXES);
      DocumentValidator.checkFieldNames("indexes", dropIndexes, Limits.FIELD_INDEXES);
      if (!Collections.disjoint(addIndexes, dropIndexes)) {
        throw new InvalidCommandException("an index cannot be both added and dropped");
      }
      if (addIndexes.isEmpty() && dropIndexes.isEmpty() && embedder == null) {
        throw new InvalidCommandException("specify indexes to add or drop, or an embedder");
      }
      if (embedder != null && embedder.getSerializedSize() > 0) {
        embedder = DocumentValidator.normalize(embedder);
      }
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
      checkSize(size(ids, filter));
    }

    @Override
    public int bytes() {
      return size(ids, filter);
    }

    @Override
    public int documentCount() {
      return ids.size();
    }
  }

  /**
   * Changes metadata fields of existing documents atomically, and keeps their vectors.
   *
   * @param set the values to set, by dotted path
   * @param unset the dotted paths to remove
   */
  record Update(
      String collection,
      List<String> ids,
      Fields set,
      List<String> unset,
      Precondition precondition)
      implements DocumentOperation, KvOperation.Step {
    public Update {
      DocumentValidator.checkCollectionName(collection);
      ids = List.copyOf(ids);
      unset = List.copyOf(unset);
      ids.forEach(DocumentValidator::checkDocumentId);
      checkCount(ids.size());
      if (new HashSet<>(ids).size() < ids.size()) {
        throw new InvalidCommandException("the document IDs of an update must be distinct");
      }
      if (precondition.absent()) {
        throw new InvalidCommandException("an update cannot require that a document is absent");
      }
      set = DocumentValidator.normalizeUpdate(set, unset);
      checkSize(size(ids, set) + size(unset));
    }

    @Override
    public int bytes() {
      return size(ids, set) + size(unset);
    }

    @Override
    public int documentCount() {
      return ids.size();
    }
  }

  private static int size(List<String> ids, Fields fields) {
    return size(ids) + fields.getSerializedSize();
  }

  private static int size(List<String> texts) {
    return texts.stream().mapToInt(CodedOutputStream::computeStringSizeNoTag).sum();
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
}
