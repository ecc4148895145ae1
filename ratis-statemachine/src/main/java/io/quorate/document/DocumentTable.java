package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DocumentValidator;
import io.quorate.command.Filter;
import io.quorate.command.Limits;
import io.quorate.command.MetadataValueOrder;
import io.quorate.command.PreconditionCheck;
import io.quorate.command.Results;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CollectionResult;
import io.quorate.proto.v1.CreateCollection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteDocumentsResult;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentCompare;
import io.quorate.proto.v1.DropCollection;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.PutDocumentsResult;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.proto.v1.UpdateDocumentsResult;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import io.quorate.store.WorkBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies the collection and document writes of one log entry. Only used by the apply thread.
 *
 * <p>A document is created at version 1, and every put increments the version, unless it gives one.
 */
public final class DocumentTable {
  /**
   * Receives notifications of document and collection changes, so that they can be recorded in the
   * change log.
   */
  public interface Listener {
    /**
     * Reports that a document was written. The document includes its version and revisions, but not
     * its vector.
     *
     * @param partial whether the write is an update, which keeps a part of the previous version
     * @param oldVector the hash of the previous vector, or {@link Hash128#ZERO} if there was none
     * @param newVector the hash of the new vector, or {@link Hash128#ZERO} if there is none
     */
    void put(
        String collection,
        Document document,
        boolean partial,
        Hash128 oldVector,
        Hash128 newVector);

    /**
     * Reports that a document was deleted. {@code document} describes the last version of the
     * document, without its metadata and vector.
     */
    void deleted(String collection, Document document, Hash128 vector);

    /** Reports that a collection was created or altered. */
    void defined(Collection collection);

    void dropped(Collection collection);
  }

  private final Batch batch;
  private final WorkBudget budget;
  private final Listener effects;

  /**
   * Creates an instance that applies the document writes of one log entry by adding them to the
   * given batch.
   */
  public DocumentTable(Batch batch, Listener effects) {
    this.batch = batch;
    this.budget = batch.budget();
    this.effects = effects;
  }

  /**
   * Creates an empty collection.
   *
   * @param number a collection number that has never been used in this log
   * @param existing the current number of collections
   */
  public OperationResult create(CreateCollection create, long number, int existing) {
    String name = create.getCollection().getName();
    if (StoredCollection.find(batch, name) != null) {
      return Results.rejected(ErrorCode.ALREADY_EXISTS, "collection " + name + " already exists");
    }
    if (batch.version() >= 3 && Alias.find(batch, name) != null) {
      return Results.rejected(ErrorCode.ALREADY_EXISTS, name + " already exists as an alias");
    }
    if (existing >= Limits.COLLECTIONS) {
      return Results.rejected(
          ErrorCode.REFUSED,
          "cannot create collection %s: a cluster can have at most %s collections; drop one, or combine several and filter by an indexed field"
              .formatted(name, Limits.COLLECTIONS));
    }
    Collection options =
        create.getCollection().toBuilder().setCreateRevision(batch.revision()).build();
    if (options.getTextFieldsCount() > 0) {
      options = options.toBuilder().setAnalyzer(TextFields.ANALYZER).build();
    }
    if (batch.version() >= 3) {
      options = options.toBuilder().setRevision(batch.revision()).build();
    }
    new StoredCollection(number, options).write(batch);
    effects.defined(options);
    return toResult(options);
  }

  /** Alters a collection. If the result is a rejection, the caller must roll back the batch. */
  public OperationResult alter(AlterCollection alter) {
    StoredCollection collection = StoredCollection.find(batch, alter.getName());
    if (collection == null) {
      return collectionNotFound(alter.getName());
    }
    Collection.Builder options = collection.options().toBuilder();
    EmbedderConfig embedder = alter.getEmbedder();
    if (alter.hasEmbedder() && embedder.getUrl().isEmpty()) {
      options.clearEmbedder();
    } else if (alter.hasEmbedder()) {
      if (options.getDimension() == 0) {
        return Results.rejected(
            ErrorCode.INVALID_ARGUMENT,
            "collection " + alter.getName() + " has no vectors, so it cannot have an embedder");
      }
      if (batch.version() >= 3 && !alter.getSameModel() && mixesModels(collection, embedder)) {
        return Results.rejected(
            ErrorCode.REFUSED,
            "collection %1$s has vectors that may come from another model or field; embed its documents again with `quorate collection reindex %1$s NEW_NAME`, or pass --same-model (same_model in the APIs) if the new embedder produces the same vectors"
                .formatted(alter.getName()));
      }
      options.setEmbedder(embedder);
    }
    if (alter.hasCandidates()) {
      options.setCandidates(alter.getCandidates());
    }
    if (alter.hasQuantization()) {
      options.setQuantization(alter.getQuantization());
    }
    String error = DocumentValidator.searchSettingsError(options);
    if (error != null) {
      return Results.rejected(ErrorCode.INVALID_ARGUMENT, error);
    }
    OperationResult rejection = new IndexMaintenance(batch).alter(collection, alter, options);
    if (rejection != null) {
      return rejection;
    }
    Collection description = collection.redefine(batch, options);
    effects.defined(description);
    return toResult(description);
  }

  private boolean mixesModels(StoredCollection collection, EmbedderConfig embedder) {
    return !isSameModel(collection.options().getEmbedder(), embedder)
        && collection.documents(batch) > 0
        && DocumentQuery.hasPrefix(batch, Keyspace.documentsByVector(collection.number()));
  }

  /**
   * Returns whether two embedders produce equal vectors. Only its URL identifies an unnamed model.
   */
  public static boolean isSameModel(EmbedderConfig one, EmbedderConfig other) {
    return one.getModel().equals(other.getModel())
        && one.getField().equals(other.getField())
        && (!one.getModel().isEmpty() || one.getUrl().equals(other.getUrl()));
  }

  /**
   * Drops a collection. Its documents become invisible immediately, and {@link DroppedCollections}
   * deletes them later.
   */
  public OperationResult drop(DropCollection drop) {
    StoredCollection collection = StoredCollection.find(batch, drop.getName());
    if (collection == null) {
      return notACollection(batch, drop.getName());
    }
    if (collection.options().getAliasesCount() > 0) {
      return Results.rejected(
          ErrorCode.REFUSED,
          "collection %s is in use through the alias %s; switch or drop the alias first"
              .formatted(drop.getName(), collection.options().getAliases(0)));
    }
    batch.delete(ColumnFamily.DOCUMENT, Keyspace.collection(drop.getName()));
    batch.put(ColumnFamily.DOCUMENT, Keyspace.dropped(collection.number()), Bytes.EMPTY);
    Collection dropped = collection.describe(batch);
    effects.dropped(dropped);
    return toResult(dropped);
  }

  /**
   * Writes all documents of a put. If the put is rejected, the caller must roll back the batch. The
   * operation's work limit is checked only between documents, so a put of a single document is
   * never rejected for exceeding that limit.
   */
  public OperationResult put(PutDocuments put) {
    StoredCollection collection = StoredCollection.find(batch, put.getCollection());
    if (collection == null) {
      return collectionNotFound(put.getCollection());
    }
    if (isFenced(collection)) {
      return fenced(collection);
    }
    for (Document document : put.getDocumentsList()) {
      String validationError = collection.validationError(document);
      if (validationError != null) {
        return Results.rejected(ErrorCode.INVALID_ARGUMENT, validationError);
      }
      budget.decode(MetadataValueOrder.count(document.getMetadata()));
      budget.vector(document.getVectorCount());
    }
    OperationResult rejection =
        checkPrecondition(
            collection,
            put.getDocumentsList().stream().map(Document::getId).toList(),
            put.getPrecondition());
    if (rejection != null) {
      return rejection;
    }
    var versions = new ArrayList<Long>();
    int created = 0;
    for (Document document : put.getDocumentsList()) {
      if (!versions.isEmpty() && budget.isExhausted()) {
        return budget.rejection();
      }
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(document.getId()));
      Hash128 vector = DistinctVectors.hash(collection, document.getVectorList());
      long version =
          put.getVersionsCount() > 0
              ? put.getVersions(versions.size())
              : old == null ? 1 : old.version() + 1;
      write(
          collection,
          document,
          version,
          false,
          old,
          writeVector(collection, document, old),
          vector);
      versions.add(version);
      created += old == null ? 1 : 0;
    }
    count(collection, versions.size(), created);
    return OperationResult.newBuilder()
        .setPutDocuments(PutDocumentsResult.newBuilder().addAllVersions(versions))
        .build();
  }

  /**
   * Checks the put's precondition against each stored document. Returns a rejection if any document
   * fails it, or null otherwise. The documents are read one at a time to limit memory use.
   */
  private @Nullable OperationResult checkPrecondition(
      StoredCollection collection, List<String> ids, Precondition precondition) {
    if (PreconditionCheck.isNone(precondition)) {
      return null;
    }
    for (String id : ids) {
      if (ids.size() > 1 && budget.isExhausted()) {
        return budget.rejection();
      }
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(id));
      var current =
          old == null
              ? PreconditionCheck.ABSENT
              : new PreconditionCheck(old.version(), old.createRevision(), old.revision());
      if (!current.satisfies(precondition)) {
        return current.rejection(
            precondition, "document \"%s\" of %s".formatted(id, collection.options().getName()));
      }
    }
    return null;
  }

  /** Writes a document, except for its vector record. See {@link DocumentRecord} for the hashes. */
  private void write(
      StoredCollection collection,
      Document document,
      long version,
      boolean partial,
      @Nullable DocumentRecord old,
      Hash128 vectorHash,
      Hash128 vector) {
    Bytes key = collection.keyOf(document.getId());
    Hash128 vectorBefore = old == null ? Hash128.ZERO : old.vector();
    var record =
        new DocumentRecord(
            version,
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
  public OperationResult update(UpdateDocuments update) {
    StoredCollection collection = StoredCollection.find(batch, update.getCollection());
    if (collection == null) {
      return collectionNotFound(update.getCollection());
    }
    if (isFenced(collection)) {
      return fenced(collection);
    }
    OperationResult rejection =
        checkPrecondition(collection, update.getIdsList(), update.getPrecondition());
    if (rejection != null) {
      return rejection;
    }
    var patch = new MetadataPatch(collection, update, budget);
    var versions = new ArrayList<Long>();
    for (String id : update.getIdsList()) {
      if (!versions.isEmpty() && budget.isExhausted()) {
        return budget.rejection();
      }
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(id));
      if (old == null) {
        return Results.rejected(
            ErrorCode.NOT_FOUND,
            "document \"%s\" does not exist in collection %s"
                .formatted(id, update.getCollection()));
      }
      Document.Builder document = Document.newBuilder().setId(id);
      rejection = patch.apply(old, document);
      if (rejection != null) {
        return rejection;
      }
      versions.add(old.version() + 1);
      write(
          collection,
          document.build(),
          versions.getLast(),
          true,
          old,
          old.vectorHash(),
          old.vector());
    }
    count(collection, versions.size(), 0);
    return OperationResult.newBuilder()
        .setUpdateDocuments(UpdateDocumentsResult.newBuilder().addAllVersions(versions))
        .build();
  }

  /**
   * Deletes documents in the order of their IDs in the request. If the result is a rejection, the
   * caller must roll the batch back. The first ID is always processed, so any stored document can
   * be deleted.
   */
  public OperationResult delete(DeleteDocuments delete) {
    StoredCollection collection = StoredCollection.find(batch, delete.getCollection());
    if (collection == null) {
      return collectionNotFound(delete.getCollection());
    }
    if (isFenced(collection)) {
      return fenced(collection);
    }
    OperationResult rejection =
        checkPrecondition(collection, delete.getIdsList(), delete.getPrecondition());
    if (rejection != null) {
      return rejection;
    }
    Filter filter = Filter.of(delete.getFilter());
    Set<String> filtered = filter.fields().collect(Collectors.toUnmodifiableSet());
    int filterValues = MetadataValueOrder.count(delete.getFilter());
    long substringSearches = filter.substringSearches();
    budget.decode(filterValues);
    int deleted = 0;
    int remaining = delete.getIdsCount();
    for (String id : delete.getIdsList()) {
      if (remaining < delete.getIdsCount() && budget.isExhausted()) {
        if (!delete.getPartial()) {
          return budget.rejection();
        }
        break;
      }
      remaining--;
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(id));
      if (old != null) {
        budget.compare(filterValues, delete.getFilter().getSerializedSize());
        Fields fields = old.fields(filtered, batch);
        budget.compare(0, substringSearches * fields.getSerializedSize());
        if (filter.matches(fields)) {
          remove(collection, id, old);
          deleted++;
        }
      }
    }
    count(collection, deleted, -deleted);
    var result = DeleteDocumentsResult.newBuilder().setDeleted(deleted).setRemaining(remaining);
    return OperationResult.newBuilder().setDeleteDocuments(result).build();
  }

  private void remove(StoredCollection collection, String id, DocumentRecord old) {
    Bytes key = collection.keyOf(id);
    batch.delete(ColumnFamily.DOCUMENT, key);
    if (old.hasVector()) {
      batch.delete(ColumnFamily.VECTOR, collection.vectorKeyOf(id), old.vectorHash());
    }
    new FieldIndex(collection).update(batch, id, old, null);
    updateVectorMapping(collection, id, old.vector(), Hash128.ZERO);
    effects.deleted(collection.options().getName(), old.describe(id).build(), old.vector());
  }

  private void count(StoredCollection collection, int changed, int added) {
    if (added != 0 || (changed > 0 && batch.version() >= 3)) {
      collection
          .counters(batch)
          .afterWrite(added, batch.revision())
          .write(batch, collection.number());
    }
  }

  private boolean isFenced(StoredCollection collection) {
    return batch.version() >= 3 && collection.counters(batch).isFenced(batch);
  }

  private static OperationResult fenced(StoredCollection collection) {
    return Results.rejected(
        ErrorCode.UNAVAILABLE,
        "writes to collection %s are paused while a reindex switches its alias; retry shortly"
            .formatted(collection.options().getName()));
  }

  /**
   * Returns the version and the revisions of the document or collection that a transaction
   * compares, or null if it does not exist.
   */
  public static @Nullable Document find(StateReader state, DocumentCompare compare) {
    StoredCollection stored = StoredCollection.find(state, compare.getCollection());
    if (stored != null && compare.getDefinition()) {
      return Document.newBuilder()
          .setVersion(1)
          .setRevision(stored.options().getRevision())
          .setCreateRevision(stored.options().getCreateRevision())
          .build();
    }
    String id = compare.getCompare().getKey().toStringUtf8();
    DocumentRecord record = stored == null ? null : DocumentRecord.find(state, stored.keyOf(id));
    return record == null ? null : record.describe(id).build();
  }

  private static OperationResult toResult(Collection collection) {
    return OperationResult.newBuilder()
        .setCollection(CollectionResult.newBuilder().setCollection(collection))
        .build();
  }

  /** Rejects an operation that needs the name of a collection, and does not accept an alias. */
  static OperationResult notACollection(Batch batch, String name) {
    return batch.version() >= 3 && Alias.find(batch, name) != null
        ? Results.rejected(
            ErrorCode.REFUSED, name + " is an alias; use the name of its collection instead")
        : collectionNotFound(name);
  }

  private static OperationResult collectionNotFound(String collection) {
    return Results.rejected(ErrorCode.NOT_FOUND, "collection " + collection + " does not exist");
  }
}
