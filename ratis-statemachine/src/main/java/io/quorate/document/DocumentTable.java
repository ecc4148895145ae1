package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.Filter;
import io.quorate.command.Precondition;
import io.quorate.command.Result;
import io.quorate.command.Values;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.DeletedVersions;
import io.quorate.store.Hash128;
import io.quorate.store.Keyspace;
import io.quorate.store.Longs;
import io.quorate.store.WorkBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes of collections and documents in one entry.
 *
 * <p>A version is 1 when the document is created and one more with every put, but see {@link
 * DeletedVersions}.
 */
public final class DocumentTable {
  private final Batch batch;
  private final WorkBudget budget;
  private final DocumentEffects effects;
  private final DeletedVersions deletedVersions;

  /** By this entry. */
  private final TreeSet<String> droppedNames = new TreeSet<>();

  /** For one entry. */
  public DocumentTable(Batch batch, DocumentEffects effects) {
    this.batch = batch;
    this.budget = batch.budget();
    this.effects = effects;
    this.deletedVersions = new DeletedVersions(batch);
  }

  /**
   * Creates a collection without documents.
   *
   * @param number that no other collection of this log has or had
   * @param entryVersion selects the text analyzer, so that all members choose the same one
   */
  public Result create(DocumentOperation.CreateCollection create, long number, int entryVersion) {
    String name = create.collection().getName();
    if (StoredCollection.find(batch, name) != null) {
      return new Result.Rejected(
          Result.Reason.ALREADY_EXISTS, "collection " + name + " exists already", 0);
    }
    if (droppedNames.contains(name)) {
      // Documents of both would have the same versions and create indexes.
      return new Result.Rejected(
          Result.Reason.ALREADY_EXISTS,
          "collection " + name + " is being dropped at this moment: create it again",
          0);
    }
    Collection options = create.collection().toBuilder().setCreateIndex(batch.index()).build();
    if (options.getTextsCount() > 0 && entryVersion >= Entry.TEXT_ANALYZER_2) {
      options = options.toBuilder().setAnalyzer(2).build();
    }
    batch.put(
        ColumnFamily.DOCUMENT,
        Keyspace.collection(name),
        new StoredCollection(number, options).encode());
    effects.created(options);
    return new Result.CollectionDone(options);
  }

  /** Its documents are out of everybody's sight at once; {@link #deleteDropped} deletes them. */
  public Result drop(DocumentOperation.DropCollection drop) {
    StoredCollection collection = StoredCollection.find(batch, drop.name());
    if (collection == null) {
      return unknown(drop.name());
    }
    batch.delete(ColumnFamily.DOCUMENT, Keyspace.collection(drop.name()));
    droppedNames.add(drop.name());
    batch.put(ColumnFamily.DOCUMENT, Keyspace.dropped(collection.number()), Bytes.EMPTY);
    Collection dropped = collection.describe(batch);
    effects.dropped(dropped);
    return new Result.CollectionDone(dropped);
  }

  /**
   * Deletes records of a dropped collection, at most as many as the command says. It notes where it
   * stopped: to find the next one again would take longer with each that is gone.
   */
  public Result deleteDropped(Command.DeleteDropped command) {
    batch.scanPrefix(
        ColumnFamily.DOCUMENT,
        Keyspace.DROPPED,
        (key, value) -> {
          deleteDropped(key, value.bytes(), command.limit());
          return false;
        });
    return new Result.Done();
  }

  /**
   * @param stopped empty, or the place of a space in {@code prefixes} and the last key deleted
   *     there
   */
  private void deleteDropped(Bytes dropped, Bytes stopped, int limit) {
    long number = Keyspace.first(dropped);
    var prefixes =
        List.of(
            Map.entry(ColumnFamily.DOCUMENT, Keyspace.documents(number)),
            Map.entry(ColumnFamily.DOCUMENT, Keyspace.fieldIndexes(number)),
            Map.entry(ColumnFamily.DOCUMENT, Keyspace.vectorHolders(number)),
            Map.entry(ColumnFamily.VECTOR, Keyspace.vectors(number)));
    int left = limit;
    for (int i = stopped.isEmpty() ? 0 : stopped.array()[0]; i < prefixes.size(); i++) {
      ColumnFamily space = prefixes.get(i).getKey();
      Bytes prefix = prefixes.get(i).getValue();
      boolean isStart = stopped.isEmpty() || stopped.array()[0] < i;
      SortedMap<Bytes, Hash128> keys =
          keys(space, isStart ? prefix : stopped.from(1), prefix.prefixEnd(), left);
      keys.forEach((key, hash) -> batch.delete(space, key, hash));
      left -= keys.size();
      if (left == 0 || (!keys.isEmpty() && budget.isExhausted())) {
        batch.put(
            ColumnFamily.DOCUMENT, dropped, Bytes.wrap(new byte[] {(byte) i}).plus(keys.lastKey()));
        return;
      }
    }
    batch.delete(ColumnFamily.DOCUMENT, Keyspace.documentCount(number));
    batch.delete(ColumnFamily.DOCUMENT, dropped);
  }

  /** The first keys, with the hashes of their records. */
  private SortedMap<Bytes, Hash128> keys(ColumnFamily space, Bytes start, Bytes end, int most) {
    var keys = new TreeMap<Bytes, Hash128>();
    batch.scan(
        space,
        start,
        end,
        (key, value) -> {
          keys.put(key, batch.hasher().compute(space, key, value.bytes().array()));
          return keys.size() < most && !budget.isExhausted();
        });
    return keys;
  }

  /**
   * Writes all documents. If the result is a rejection, the caller must roll the batch back. The
   * budget is checked between documents, so a single document always fits.
   */
  public Result put(DocumentOperation.Put put) {
    StoredCollection collection = StoredCollection.find(batch, put.collection());
    if (collection == null) {
      return unknown(put.collection());
    }
    for (Document document : put.documents()) {
      String misfit = collection.misfit(document);
      if (misfit != null) {
        return new Result.Rejected(Result.Reason.INVALID, misfit, 0);
      }
      budget.decode(Values.count(document.getMetadata()));
      budget.vector(document.getVectorCount());
    }
    Result refusal =
        refusal(
            collection, put.documents().stream().map(Document::getId).toList(), put.precondition());
    if (refusal != null) {
      return refusal;
    }
    var versions = new ArrayList<Long>();
    var createIndexes = new ArrayList<Long>();
    int created = 0;
    for (Document document : put.documents()) {
      if (!versions.isEmpty() && budget.isExhausted()) {
        return budget.rejection();
      }
      DocumentRecord old = DocumentRecord.find(batch, collection.keyOf(document.getId()));
      DocumentRecord written = write(collection, document, old);
      versions.add(written.version());
      createIndexes.add(written.createIndex());
      created += old == null ? 1 : 0;
    }
    count(collection, created);
    return new Result.DocumentsPut(versions, createIndexes);
  }

  /** Null when all fulfil the precondition. Keeps none of them in memory. */
  private @Nullable Result refusal(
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
      long createIndex = old == null ? 0 : old.createIndex();
      if (!precondition.holds(version, createIndex)) {
        return precondition.refusal(
            "document \"%s\" of %s".formatted(id, collection.options().getName()),
            version,
            createIndex);
      }
    }
    return null;
  }

  private DocumentRecord write(
      StoredCollection collection, Document document, @Nullable DocumentRecord old) {
    Bytes key = collection.keyOf(document.getId());
    Hash128 vectorBefore = old == null ? Hash128.ZERO : old.vector();
    Hash128 vector = DistinctVectors.hash(collection, document.getVectorList());
    var record =
        new DocumentRecord(
            1 + (old == null ? deletedVersions.of(key) : old.version()),
            old == null ? batch.index() : old.createIndex(),
            batch.index(),
            writeVector(collection, document, old),
            vector,
            Bytes.wrap(document.getMetadata().toByteArray()));
    batch.put(ColumnFamily.DOCUMENT, key, record.encode());
    index(collection, document.getId(), old, document.getMetadata());
    hold(collection, document.getId(), vectorBefore, vector);
    effects.put(
        collection.options().getName(),
        document.toBuilder()
            .clearVector()
            .setVersion(record.version())
            .setCreateIndex(record.createIndex())
            .setModifyIndex(record.modifyIndex())
            .build(),
        vectorBefore,
        vector);
    return record;
  }

  /** Notes who has which vector. */
  private void hold(StoredCollection collection, String id, Hash128 before, Hash128 now) {
    if (before.equals(now)) {
      return;
    }
    if (!before.equals(Hash128.ZERO)) {
      Bytes key = Keyspace.vectorHolders(collection.number(), before).plus(Bytes.utf8(id));
      batch.delete(
          ColumnFamily.DOCUMENT,
          key,
          batch.hasher().compute(ColumnFamily.DOCUMENT, key, Bytes.EMPTY.array()));
    }
    if (!now.equals(Hash128.ZERO)) {
      batch.putNew(
          ColumnFamily.DOCUMENT,
          Keyspace.vectorHolders(collection.number(), now).plus(Bytes.utf8(id)),
          Bytes.EMPTY);
    }
  }

  /** The hash of the old one is known, so that nobody needs to read it. */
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
    Bytes vector = Similarity.store(Similarity.numbers(document.getVectorList()));
    Hash128 hash = batch.hasher().compute(ColumnFamily.VECTOR, key, vector.array());
    batch.putNew(ColumnFamily.VECTOR, key, vector, hash);
    return hash;
  }

  /** Makes the indexes have the document with this metadata; null = not at all. */
  private void index(
      StoredCollection collection,
      String id,
      @Nullable DocumentRecord old,
      @Nullable Fields metadata) {
    if (collection.options().getIndexesCount() == 0) {
      return;
    }
    var index = new FieldIndex(collection);
    SortedSet<Bytes> now =
        index.keys(id, metadata == null ? Fields.getDefaultInstance() : metadata);
    SortedSet<Bytes> before =
        index.keys(
            id,
            old == null
                ? Fields.getDefaultInstance()
                : old.fields(Set.copyOf(collection.options().getIndexesList()), budget));
    budget.compare(now.size(), 0);
    Bytes value = Bytes.utf8(id);
    for (Bytes key : before) {
      if (!now.contains(key)) {
        batch.delete(
            ColumnFamily.DOCUMENT,
            key,
            batch.hasher().compute(ColumnFamily.DOCUMENT, key, value.array()));
      }
    }
    for (Bytes key : now) {
      if (!before.contains(key)) {
        batch.putNew(ColumnFamily.DOCUMENT, key, value);
      }
    }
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
      return unknown(delete.collection());
    }
    Result refusal = refusal(collection, delete.ids(), delete.precondition());
    if (refusal != null) {
      return refusal;
    }
    Filter filter = Filter.of(delete.filter());
    Set<String> filtered = filter.fields().collect(Collectors.toUnmodifiableSet());
    int filterValues = Values.count(delete.filter());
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
        if (filter.matches(old.fields(filtered, budget))) {
          remove(collection, id, old);
          deleted++;
        }
      }
    }
    count(collection, -deleted);
    return new Result.DocumentsDeleted(deleted, remaining);
  }

  private void remove(StoredCollection collection, String id, DocumentRecord old) {
    Bytes key = collection.keyOf(id);
    batch.delete(ColumnFamily.DOCUMENT, key);
    if (old.hasVector()) {
      batch.delete(ColumnFamily.VECTOR, collection.vectorKeyOf(id), old.vectorHash());
    }
    index(collection, id, old, null);
    hold(collection, id, old.vector(), Hash128.ZERO);
    deletedVersions.add(key, old.version());
    effects.deleted(collection.options().getName(), old.describe(id).build(), old.vector());
  }

  private void count(StoredCollection collection, int change) {
    if (change != 0) {
      batch.put(
          ColumnFamily.DOCUMENT,
          Keyspace.documentCount(collection.number()),
          Bytes.wrap(Longs.bytes(collection.documents(batch) + change)));
    }
  }

  /** For the conditions of transactions: without its metadata. Null = there is none. */
  public @Nullable Document find(String collection, String id) {
    StoredCollection stored = StoredCollection.find(batch, collection);
    DocumentRecord record = stored == null ? null : DocumentRecord.find(batch, stored.keyOf(id));
    return record == null ? null : record.describe(id).build();
  }

  private static Result unknown(String collection) {
    return new Result.Rejected(Result.Reason.NOT_FOUND, "there is no collection " + collection, 0);
  }
}
