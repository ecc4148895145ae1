package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Filter;
import io.quorate.command.MetadataValueOrder;
import io.quorate.command.Precondition;
import io.quorate.command.Result;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Fields;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.WorkBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies the collection and document writes of one log entry. Only used by the apply thread.
 *
 * <p>A document is created at version 1, and every put increments the version.
 */
public final class DocumentTable {
  private final Batch batch;
  private final WorkBudget budget;
  private final DocumentChangeListener effects;

  /**
   * Creates an instance that applies the document writes of one log entry by adding them to the
   * given batch.
   */
  public DocumentTable(Batch batch, DocumentChangeListener effects) {
    this.batch = batch;
    this.budget = batch.budget();
    this.effects = effects;
  }

  /**
   * Creates an empty collection.
   *
   * @param number a collection number that has never been used in this log
   */
  public Result create(DocumentOperation.CreateCollection create, long number) {
    String name = create.collection().getName();
    if (StoredCollection.find(batch, name) != null) {
      return new Result.Rejected(
          Result.Reason.ALREADY_EXISTS, "collection " + name + " already exists", 0);
    }
    Collection options =
        create.collection().toBuilder().setCreateRevision(batch.revision()).build();
    if (options.getTextFieldsCount() > 0) {
      options = options.toBuilder().setAnalyzer(TextFields.ANALYZER).build();
    }
    new StoredCollection(number, options).write(batch);
    effects.defined(options);
    return new Result.CollectionDone(options);
  }

  /** Alters a collection. If the result is a rejection, the caller must roll back the batch. */
  public Result alter(DocumentOperation.AlterCollection alter) {
    StoredCollection collection = StoredCollection.find(batch, alter.name());
    if (collection == null) {
      return collectionNotFound(alter.name());
    }
    Collection.Builder options = collection.options().toBuilder();
    EmbedderConfig embedder = alter.embedder();
    if (embedder != null && embedder.getUrl().isEmpty()) {
      options.clearEmbedder();
    } else if (embedder != null) {
      if (options.getDimension() == 0) {
        return new Result.Rejected(
            Result.Reason.INVALID,
            "collection " + alter.name() + " has no vectors, so it cannot have an embedder",
            0);
      }
      options.setEmbedder(embedder);
    }
    Result rejection = new IndexMaintenance(batch).alter(collection, alter, options);
    if (rejection != null) {
      return rejection;
    }
    var altered = new StoredCollection(collection.number(), options.build());
    altered.write(batch);
    Collection description = altered.describe(batch);
    effects.defined(description);
    return new Result.CollectionDone(description);
  }

  /**
   * Drops a collection. Its documents become invisible immediately, and {@link DroppedCollections}
   * deletes them later.
   */
  public Result drop(DocumentOperation.DropCollection drop) {
    StoredCollection collection = StoredCollection.find(batch, drop.name());
    if (collection == null) {
      return collectionNotFound(drop.name());
    }
    batch.delete(ColumnFamily.DOCUMENT, Keyspace.collection(drop.name()));
    batch.put(ColumnFamily.DOCUMENT, Keyspace.dropped(collection.number()), Bytes.EMPTY);
    Collection dropped = collection.describe(batch);
    effects.dropped(dropped);
    return new Result.CollectionDone(dropped);
  }

  /**
   * Writes all documents of a put. If the put is rejected, the caller must roll back the batch. The
   * operation's work limit is checked only between documents, so a put of a single document is
   * never rejected for exceeding that limit.
   */
  public Result put(DocumentOperation.Put put) {
    StoredCollection collection = StoredCollection.find(batch, put.collection());
    if (collection == null) {
      return collectionNotFound(put.collection());
    }
    for (Document document : put.documents()) {
      String validationError = collection.validationError(document);
      if (validationError != null) {
        return new Result.Rejected(Result.Reason.INVALID, validationError, 0);
      }
      budget.decode(MetadataValueOrder.count(document.getMetadata()));
      budget.vector(document.getVectorCount());
    }
    Result rejection =
        checkPrecondition(
            collection, put.documents().stream().map(Document::getId).toList(), put.precondition());
    if (rejection != null) {
      return rejection;
    }
    var versions = new ArrayList<Long>();
    int created = 0;
    for (Document document : put.documents()) {
      if (!versions.isEmpty() && budget.isExhausted()) {
        return budget.rejection();
      }
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(document.getId()));
      Hash128 vector = DistinctVectors.hash(collection, document.getVectorList());
      DocumentRecord written =
          write(collection, document, false, old, writeVector(collection, document, old), vector);
      versions.add(written.version());
      created += old == null ? 1 : 0;
    }
    adjustDocumentCount(collection, created);
    return new Result.DocumentsPut(versions);
  }

  /**
   * Checks the put's precondition against each stored document. Returns a rejection if any document
   * fails it, or null otherwise. The documents are read one at a time to limit memory use.
   */
  private @Nullable Result checkPrecondition(
      StoredCollection collection, List<String> ids, Precondition precondition) {
    if (precondition.isNone()) {
      return null;
    }
    for (String id : ids) {
      if (ids.size() > 1 && budget.isExhausted()) {
        return budget.rejection();
      }
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(id));
      long version = old == null ? 0 : old.version();
      long createRevision = old == null ? 0 : old.createRevision();
      long revision = old == null ? 0 : old.revision();
      if (!precondition.isSatisfiedBy(version, createRevision, revision)) {
        return precondition.rejection(
            "document \"%s\" of %s".formatted(id, collection.options().getName()),
            version,
            createRevision,
            revision);
      }
    }
    return null;
  }

  /** Writes a document, except for its vector record. See {@link DocumentRecord} for the hashes. */
  private DocumentRecord write(
      StoredCollection collection,
      Document document,
      boolean partial,
      @Nullable DocumentRecord old,
      Hash128 vectorHash,
      Hash128 vector) {
    Bytes key = collection.keyOf(document.getId());
    Hash128 vectorBefore = old == null ? Hash128.ZERO : old.vector();
    var record =
        new DocumentRecord(
            old == null ? 1 : old.version() + 1,
            batch.revision(),
            old == null ? batch.revision() : old.createRevision(),
            vectorHash,
            vector,
            Bytes.wrap(document.getMetadata().toByteArray()));
    batch.put(ColumnFamily.DOCUMENT, key, record.encode());
    new FieldIndex(collection).update(batch, document.getId(), old, document.getMetadata());
    updateVectorMapping(collection, document.getId(), vectorBefore, vector);
    effects.put(
        collection.options().getName(),
        document.toBuilder()
            .clearVector()
            .setVersion(record.version())
            .setRevision(record.revision())
            .setCreateRevision(record.createRevision())
            .build(),
        partial,
        vectorBefore,
        vector);
    return record;
  }

  /** Updates the mapping from vector hashes to document IDs. */
  private void updateVectorMapping(
      StoredCollection collection, String id, Hash128 oldVector, Hash128 newVector) {
    if (oldVector.equals(newVector)) {
      return;
    }
    if (!oldVector.equals(Hash128.ZERO)) {
      Bytes key = Keyspace.documentsByVector(collection.number(), oldVector).concat(Bytes.utf8(id));
      batch.delete(
          ColumnFamily.DOCUMENT,
          key,
          batch.hasher().compute(ColumnFamily.DOCUMENT, key, Bytes.EMPTY.array()));
    }
    if (!newVector.equals(Hash128.ZERO)) {
      batch.putNew(
          ColumnFamily.DOCUMENT,
          Keyspace.documentsByVector(collection.number(), newVector).concat(Bytes.utf8(id)),
          Bytes.EMPTY);
    }
  }

  /**
   * Writes or deletes the vector record of a document, and returns its hash. The old vector is not
   * read, because the document record contains its hash.
   */
  private Hash128 writeVector(
      StoredCollection collection, Document document, @Nullable DocumentRecord old) {
    Bytes key = collection.vectorKeyOf(document.getId());
    if (old != null && old.hasVector()) {
      batch.setBase(ColumnFamily.VECTOR, key, old.vectorHash());
    }
    if (document.getVectorCount() == 0) {
      if (old != null && old.hasVector()) {
        batch.delete(ColumnFamily.VECTOR, key);
      }
      return Hash128.ZERO;
    }
    Bytes vector = Similarity.encode(Similarity.toFloats(document.getVectorList()));
    Hash128 hash = batch.hasher().compute(ColumnFamily.VECTOR, key, vector.array());
    batch.putNew(ColumnFamily.VECTOR, key, vector, hash);
    return hash;
  }

  /**
   * Changes the metadata of documents. If the update is rejected, the caller must roll back the
   * batch. As for a put, the work limit is checked only between documents.
   */
  public Result update(DocumentOperation.Update update) {
    StoredCollection collection = StoredCollection.find(batch, update.collection());
    if (collection == null) {
      return collectionNotFound(update.collection());
    }
    Result rejection = checkPrecondition(collection, update.ids(), update.precondition());
    if (rejection != null) {
      return rejection;
    }
    var patch = new MetadataPatch(collection, update, budget);
    var versions = new ArrayList<Long>();
    for (String id : update.ids()) {
      if (!versions.isEmpty() && budget.isExhausted()) {
        return budget.rejection();
      }
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(id));
      if (old == null) {
        return new Result.Rejected(
            Result.Reason.NOT_FOUND,
            "document \"%s\" does not exist in collection %s".formatted(id, update.collection()),
            0);
      }
      Document.Builder document = Document.newBuilder().setId(id);
      rejection = patch.apply(old, document);
      if (rejection != null) {
        return rejection;
      }
      versions.add(
          write(collection, document.build(), true, old, old.vectorHash(), old.vector()).version());
    }
    return new Result.DocumentsUpdated(versions);
  }

  /**
   * Deletes documents in the order of their IDs in the request. If the result is a rejection, the
   * caller must roll the batch back. The first ID is always processed, so any stored document can
   * be deleted.
   *
   * @param partial whether to stop at the work limit instead of rejecting the operation
   */
  public Result delete(DocumentOperation.Delete delete, boolean partial) {
    StoredCollection collection = StoredCollection.find(batch, delete.collection());
    if (collection == null) {
      return collectionNotFound(delete.collection());
    }
    Result rejection = checkPrecondition(collection, delete.ids(), delete.precondition());
    if (rejection != null) {
      return rejection;
    }
    Filter filter = Filter.of(delete.filter());
    Set<String> filtered = filter.fields().collect(Collectors.toUnmodifiableSet());
    int filterValues = MetadataValueOrder.count(delete.filter());
    long substringSearches = filter.substringSearches();
    budget.decode(filterValues);
    int deleted = 0;
    int remaining = delete.ids().size();
    for (String id : delete.ids()) {
      if (remaining < delete.ids().size() && budget.isExhausted()) {
        if (!partial) {
          return budget.rejection();
        }
        break;
      }
      remaining--;
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(id));
      if (old != null) {
        budget.compare(filterValues, delete.filter().getSerializedSize());
        Fields fields = old.fields(filtered, batch);
        budget.compare(0, substringSearches * fields.getSerializedSize());
        if (filter.matches(fields)) {
          remove(collection, id, old);
          deleted++;
        }
      }
    }
    adjustDocumentCount(collection, -deleted);
    return new Result.DocumentsDeleted(deleted, remaining);
  }

  private void remove(StoredCollection collection, String id, DocumentRecord old) {
    Bytes key = collection.keyOf(id);
    batch.delete(ColumnFamily.DOCUMENT, key);
    if (old.hasVector()) {
      batch.delete(ColumnFamily.VECTOR, collection.vectorKeyOf(id), old.vectorHash());
    }
    new FieldIndex(collection).update(batch, id, old, Fields.getDefaultInstance());
    updateVectorMapping(collection, id, old.vector(), Hash128.ZERO);
    effects.deleted(collection.options().getName(), old.describe(id).build(), old.vector());
  }

  private void adjustDocumentCount(StoredCollection collection, int delta) {
    if (delta != 0) {
      batch.put(
          ColumnFamily.DOCUMENT,
          Keyspace.documentCount(collection.number()),
          Bytes.wrap(BigEndianLongs.bytes(collection.documents(batch) + delta)));
    }
  }

  /**
   * Returns a document without its metadata, for evaluating a transaction's conditions. Returns
   * null if the document does not exist.
   */
  public @Nullable Document find(String collection, String id) {
    StoredCollection stored = StoredCollection.find(batch, collection);
    DocumentRecord record = stored == null ? null : DocumentRecord.find(batch, stored.keyOf(id));
    return record == null ? null : record.describe(id).build();
  }

  private static Result collectionNotFound(String collection) {
    return new Result.Rejected(
        Result.Reason.NOT_FOUND, "collection " + collection + " does not exist", 0);
  }
}
