package io.quorate.document;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.command.Bytes;
import io.quorate.command.Limits;
import io.quorate.command.MetadataPaths;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.store.Batch;
import io.quorate.store.BigEndianLongs;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import io.quorate.store.UnreadableRecordException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A collection's options, and the number that prefixes the keys of its records. A collection that
 * is dropped and recreated under the same name gets a new number, so it never sees the old records.
 *
 * <p>The keys of an index contain its position in {@code options.indexes}. A dropped index
 * therefore leaves an empty name in that list, which clients do not see.
 */
record StoredCollection(long number, Collection options) {
  static @Nullable StoredCollection find(StateReader state, String name) {
    Bytes stored = state.get(ColumnFamily.DOCUMENT, Keyspace.collection(name));
    return stored == null ? null : decode(stored);
  }

  static StoredCollection decode(Bytes stored) {
    try {
      return new StoredCollection(
          BigEndianLongs.get(stored.array(), 0), Collection.parseFrom(stored.from(8).array()));
    } catch (InvalidProtocolBufferException e) {
      throw new UnreadableRecordException("a collection cannot be read: " + e.getMessage());
    }
  }

  private Bytes encode() {
    return Bytes.wrap(BigEndianLongs.bytes(number)).concat(Bytes.wrap(options.toByteArray()));
  }

  void write(Batch batch) {
    batch.put(ColumnFamily.DOCUMENT, Keyspace.collection(options.getName()), encode());
  }

  Bytes keyOf(String id) {
    return Keyspace.documents(number).concat(Bytes.utf8(id));
  }

  /** Returns the record of a document that is known to exist. */
  DocumentRecord record(StateReader state, Bytes id) {
    return Objects.requireNonNull(
        DocumentRecord.find(state, Keyspace.documents(number).concat(id)),
        "document record is missing");
  }

  Bytes vectorKeyOf(String id) {
    return Keyspace.vectors(number).concat(Bytes.utf8(id));
  }

  /** Stores a changed definition, and returns its description. */
  Collection redefine(Batch batch, Collection.Builder changed) {
    if (batch.version() >= 3) {
      changed.setRevision(batch.revision());
    }
    var redefined = new StoredCollection(number, changed.build());
    redefined.write(batch);
    return redefined.describe(batch);
  }

  CollectionCounters counters(StateReader state) {
    return CollectionCounters.read(state, number);
  }

  long documents(StateReader state) {
    return counters(state).documents();
  }

  /** Returns the client-facing description of the collection, including its document count. */
  Collection describe(StateReader state) {
    CollectionCounters counters = counters(state);
    return options.toBuilder()
        .clearIndexes()
        .addAllIndexes(indexedFields())
        .setDocuments(counters.documents())
        .setDataRevision(counters.dataRevision())
        .build();
  }

  /** Returns the paths that have an index, including those whose index is being built. */
  List<String> indexedFields() {
    return options.getIndexesList().stream().filter(field -> !field.isEmpty()).toList();
  }

  boolean isBuilding(String field) {
    return options.getBuildingIndexesList().contains(field);
  }

  /** Returns the number of values that the metadata has in indexed fields. */
  int indexedValues(Fields metadata) {
    var paths = new MetadataPaths(metadata);
    return indexedFields().stream().mapToInt(field -> paths.scalars(field).size()).sum();
  }

  static String tooManyIndexedValues(String id, int indexed) {
    return "document \"%s\" has %s values in fields with an index; at most %s are allowed"
        .formatted(id, indexed, Limits.INDEXED_VALUES);
  }

  Collection describe(StateReader state, SearchIndex indexes) {
    var description = describe(state).toBuilder().addAllIndexing(indexes.progress(number));
    indexes.recall(RecallTarget.of(this)).ifPresent(description::setRecall);
    return description.build();
  }

  /** Returns the reason why the document is invalid for this collection, or null if it is valid. */
  @Nullable String validationError(Document document) {
    int indexed = indexedValues(document.getMetadata());
    if (indexed > Limits.INDEXED_VALUES) {
      return tooManyIndexedValues(document.getId(), indexed);
    }
    int dimensions = document.getVectorCount();
    if (dimensions == 0) {
      return null;
    }
    if (dimensions != options.getDimension()) {
      return "the vector of document \"%s\" has %s dimensions; collection %s has %s"
          .formatted(
              document.getId(),
              dimensions,
              options.getName(),
              options.getDimension() == 0 ? "no vectors" : options.getDimension());
    }
    return options.getMetric() == DistanceMetric.COSINE
            && Similarity.isNearlyZero(Similarity.toFloats(document.getVectorList()))
        ? "the vector of document \"%s\" is zero, or nearly so: it has no direction, which cosine compares"
            .formatted(document.getId())
        : null;
  }
}
