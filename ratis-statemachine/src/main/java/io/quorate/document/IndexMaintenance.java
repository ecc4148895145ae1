package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Limits;
import io.quorate.command.MetadataPaths;
import io.quorate.command.Results;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.OperationResult;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import io.quorate.store.StateReader;
import io.quorate.store.WorkBudget;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds and drops the field indexes of existing collections. Only used by the apply thread.
 *
 * <p>Both take effect immediately in the collection's definition, and leave an {@link IndexTask}
 * that later log entries process in chunks. Writes maintain an index from the moment it is added,
 * and queries use it once its task has read every document.
 */
public final class IndexMaintenance {
  /** The number of positions for a collection's indexes and those that are still being deleted. */
  private static final int POSITIONS = 4 * Limits.FIELD_INDEXES;

  private final Batch batch;
  private final WorkBudget budget;

  public IndexMaintenance(Batch batch) {
    this.batch = batch;
    this.budget = batch.budget();
  }

  /** Returns whether any index is being built or deleted. */
  public static boolean isPending(StateReader state) {
    return IndexTask.exists(state);
  }

  /** Returns whether the next chunk builds an index, and therefore needs disk space. */
  public static boolean isBuildNext(StateReader state, int entryVersion) {
    IndexTask task = IndexTask.due(state, entryVersion);
    return task != null && task.isBuild();
  }

  /**
   * Applies the index changes of an operation to a collection's options, and returns a rejection or
   * null. After a rejection, the caller must roll back the batch.
   */
  @Nullable OperationResult alter(
      StoredCollection collection, AlterCollection alter, Collection.Builder options) {
    // An empty collection has no records to build or delete.
    boolean needsTasks = collection.documents(batch) > 0;
    for (String field : alter.getDropIndexesList()) {
      int position = options.getIndexesList().indexOf(field);
      if (position < 0) {
        return Results.rejected(
            ErrorCode.NOT_FOUND,
            "collection %s has no index on \"%s\"".formatted(alter.getName(), field));
      }
      finishBuilding(options, field).setIndexes(position, "");
      Bytes start = Keyspace.fieldIndex(collection.number(), position);
      var task = new IndexTask(collection.number(), position, alter.getName(), start);
      if (needsTasks) {
        task.write(batch);
      } else {
        task.delete(batch);
      }
    }
    for (String field : alter.getAddIndexesList()) {
      if (options.getIndexesList().contains(field)) {
        continue;
      }
      int position = freePosition(collection.number(), options);
      if (position == POSITIONS) {
        return Results.rejected(
            ErrorCode.REFUSED,
            "too many dropped indexes of collection %s are still being deleted; retry later"
                .formatted(alter.getName()));
      }
      options.setIndexes(position, field);
      if (needsTasks) {
        options.addBuildingIndexes(field);
        Bytes start = Keyspace.documents(collection.number());
        new IndexTask(collection.number(), position, alter.getName(), start).write(batch);
      }
    }
    long indexes = options.getIndexesList().stream().filter(field -> !field.isEmpty()).count();
    return indexes <= Limits.FIELD_INDEXES
        ? null
        : Results.rejected(
            ErrorCode.INVALID_ARGUMENT,
            "collection %s would have %s indexes, but at most %s are allowed"
                .formatted(alter.getName(), indexes, Limits.FIELD_INDEXES));
  }

  /** Returns the first position without an index or its records, and appends one if necessary. */
  private int freePosition(long collection, Collection.Builder options) {
    for (int position = 0; position < options.getIndexesCount(); position++) {
      if (options.getIndexes(position).isEmpty()
          && batch.get(ColumnFamily.DOCUMENT, Keyspace.indexTask(collection, position)) == null) {
        return position;
      }
    }
    return options.addIndexes("").getIndexesCount() - 1;
  }

  private static Collection.Builder finishBuilding(Collection.Builder options, String field) {
    List<String> others =
        options.getBuildingIndexesList().stream().filter(other -> !other.equals(field)).toList();
    return options.clearBuildingIndexes().addAllBuildingIndexes(others);
  }

  /** Processes the next chunk of the task that is due. */
  public OperationResult advance(Command.MaintainIndexes command) {
    IndexTask task = IndexTask.due(batch, batch.version());
    if (task == null) {
      return Results.DONE;
    }
    StoredCollection collection = StoredCollection.find(batch, task.name());
    Bytes next = null;
    // The records of a dropped collection are deleted together with its documents.
    if (collection != null && collection.number() == task.collection()) {
      next =
          collection.options().getIndexes(task.position()).isEmpty()
              ? deleteChunk(task, command.limit())
              : buildChunk(collection, task, command.limit());
    }
    if (next == null) {
      task.delete(batch);
    } else {
      task.continuingAt(next).write(batch);
    }
    return Results.DONE;
  }

  /** Indexes the next documents. Returns the key at which to continue, or null at the end. */
  private @Nullable Bytes buildChunk(StoredCollection collection, IndexTask task, int limit) {
    String field = collection.options().getIndexes(task.position());
    Bytes prefix = Keyspace.documents(collection.number());
    var index = new FieldIndex(collection);
    var chunk = new Chunk(limit);
    batch.scan(
        ColumnFamily.DOCUMENT,
        task.next(),
        prefix.prefixEnd(),
        (key, value) -> {
          if (!chunk.accepts(key)) {
            return false;
          }
          Bytes id = key.from(prefix.size());
          var metadata = DocumentRecord.decode(value.bytes()).fields(Set.of(field), batch);
          index
              .keys(task.position(), id, new MetadataPaths(metadata))
              .forEach(indexKey -> chunk.add(indexKey, id));
          return true;
        });
    // Writes since the start of the build may have created some of these records already.
    chunk.records.forEach((key, id) -> batch.put(ColumnFamily.DOCUMENT, key, id));
    if (chunk.next == null) {
      Collection options = finishBuilding(collection.options().toBuilder(), field).build();
      new StoredCollection(collection.number(), options).write(batch);
    }
    return chunk.next;
  }

  /** Deletes the next index records. Returns the key at which to continue, or null at the end. */
  private @Nullable Bytes deleteChunk(IndexTask task, int limit) {
    var chunk = new Chunk(limit);
    batch.scan(
        ColumnFamily.DOCUMENT,
        task.next(),
        Keyspace.fieldIndex(task.collection(), task.position()).prefixEnd(),
        (key, value) -> {
          if (!chunk.accepts(key)) {
            return false;
          }
          chunk.add(key, value.bytes());
          return true;
        });
    chunk.records.forEach((key, id) ->
        batch.delete(
            ColumnFamily.DOCUMENT,
            key,
            batch.hasher().compute(ColumnFamily.DOCUMENT, key, id.array())));
    return chunk.next;
  }

  /** The index records that a scan has collected, to be written or deleted after the scan. */
  private final class Chunk {
    final TreeMap<Bytes, Bytes> records = new TreeMap<>();

    /** The first scanned key that did not fit, or null if the scan reached its end. */
    @Nullable Bytes next;

    private final int limit;
    private int scanned;
    private long bytes;

    Chunk(int limit) {
      this.limit = limit;
    }

    /** Returns whether the chunk has room for a scanned record. The first one always fits. */
    boolean accepts(Bytes key) {
      // Each record counts twice, because a put also reads the record that it may replace.
      if (scanned > 0
          && (scanned >= limit || budget.isExhaustedAfter(2L * records.size(), bytes))) {
        next = key;
        return false;
      }
      scanned++;
      return true;
    }

    void add(Bytes key, Bytes id) {
      records.put(key, id);
      bytes += key.size() + id.size();
    }
  }
}
