package io.quorate.document;

import io.quorate.command.Limits;
import io.quorate.command.Results;
import io.quorate.proto.CollectionNames;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CollectionCondition;
import io.quorate.proto.v1.CollectionResult;
import io.quorate.proto.v1.CopyCondition;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.FenceCollection;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.OperationResult;
import io.quorate.proto.v1.SetAlias;
import io.quorate.store.Batch;
import io.quorate.store.ColumnFamily;
import io.quorate.store.Keyspace;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies the operations on aliases and fences of one log entry. Only used by the apply thread.
 *
 * <p>The engine never resolves an alias. It only verifies how a node has resolved it, so an
 * operation cannot reach any collection other than those for which it was authorized.
 */
public final class AliasTable {
  private final Batch batch;
  private final DocumentTable.Listener effects;

  public AliasTable(Batch batch, DocumentTable.Listener effects) {
    this.batch = batch;
    this.effects = effects;
  }

  /** Returns a temporary rejection if an operation must be prepared again, and otherwise null. */
  public @Nullable OperationResult checkConditions(Operation operation) {
    if (batch.version() < 3) {
      return null;
    }
    Set<String> names =
        operation.hasSetAlias()
            ? Set.of(operation.getSetAlias().getAlias())
            : CollectionNames.of(operation);

    for (CollectionCondition condition : operation.getConditionsList()) {
      if (!holds(condition)) {
        return changed(condition.hasAlias() ? condition.getAlias() : condition.getCollection());
      }
      if (operation.hasSetAlias() && names.contains(condition.getAlias())) {
        names = Set.of();
      }
    }
    for (String name : names) {
      if (batch.budget().isExhausted()) {
        return batch.budget().rejection();
      }
      if (Alias.find(batch, name) != null) {
        return changed(name);
      }
    }
    return null;
  }

  private boolean holds(CollectionCondition condition) {
    return switch (condition.getKindCase()) {
      case KIND_NOT_SET -> Alias.find(batch, condition.getCollection()) == null;
      case ALIAS -> {
        Alias alias = Alias.find(batch, condition.getAlias());
        yield alias != null && alias.collection().equals(condition.getCollection());
      }
      case REVISION -> {
        StoredCollection found = StoredCollection.find(batch, condition.getCollection());
        yield found != null && found.options().getRevision() == condition.getRevision();
      }
    };
  }

  private static OperationResult changed(String name) {
    return Results.rejected(
        ErrorCode.UNAVAILABLE,
        "the node that received the write does not know the current definition of %s; retry, or try another node"
            .formatted(name));
  }

  /** Creates, switches or drops an alias. */
  public OperationResult set(SetAlias set) {
    String name = set.getAlias();
    Alias old = Alias.find(batch, name);
    StoredCollection previous =
        old == null ? null : DocumentQuery.collection(batch, old.collection());
    if (set.getDrop()) {
      return previous == null
          ? Results.rejected(ErrorCode.NOT_FOUND, "alias " + name + " does not exist")
          : drop(name, previous);
    }
    StoredCollection next = StoredCollection.find(batch, set.getCollection());
    if (next == null) {
      return DocumentTable.notACollection(batch, set.getCollection());
    }
    String incomplete = set.hasCopy() ? checkCopy(set.getCopy(), previous, next) : null;
    if (incomplete != null) {
      return Results.rejected(
          ErrorCode.PRECONDITION_FAILED, "alias " + name + " was not switched: " + incomplete);
    }
    if (previous != null && previous.number() == next.number()) {
      return result(next.describe(batch), previous);
    }
    if (StoredCollection.find(batch, name) != null) {
      return Results.rejected(
          ErrorCode.ALREADY_EXISTS, name + " is a collection; choose another name for the alias");
    }
    if (next.options().getAliasesCount() >= Limits.COLLECTION_ALIASES
        || (old == null && count() >= Limits.ALIASES)) {
      return Results.rejected(
          ErrorCode.REFUSED,
          "cannot add alias %s: a collection can have %s aliases, and a cluster %s"
              .formatted(name, Limits.COLLECTION_ALIASES, Limits.ALIASES));
    }
    if (previous != null) {
      var _ = list(previous, name, false);
      if (set.hasCopy()) {
        previous.counters(batch).withFence(0, 0, 0).write(batch, previous.number());
      }
    }
    var alias = new Alias(set.getCollection(), batch.revision());
    batch.put(ColumnFamily.DOCUMENT, Keyspace.alias(name), alias.encode());
    return result(list(next, name, true), previous);
  }

  private OperationResult drop(String name, StoredCollection previous) {
    batch.delete(ColumnFamily.DOCUMENT, Keyspace.alias(name));
    // A watch that resumes under this name must learn that its documents are gone.
    effects.dropped(Collection.newBuilder().setName(name).build());
    return result(list(previous, name, false), previous);
  }

  private int count() {
    var aliases = new TreeMap<String, Alias>();
    Alias.load(batch, aliases);
    return aliases.size();
  }

  /** Returns why a copy may lack a write, or null if it is complete. */
  private @Nullable String checkCopy(
      CopyCondition copy, @Nullable StoredCollection source, StoredCollection target) {
    if (source == null) {
      return "it does not exist";
    }
    CollectionCounters counters = source.counters(batch);
    if (counters.fence() != copy.getFence() || !counters.isFenced(batch)) {
      return "the fence on " + source.options().getName() + " has ended";
    }
    if (counters.dataRevision() > copy.getCopiedRevision()) {
      return "%s changed at revision %s, but was copied only up to revision %s"
          .formatted(source.options().getName(), counters.dataRevision(), copy.getCopiedRevision());
    }
    return target.options().getRevision() == copy.getTargetRevision()
        ? null
        : target.options().getName() + " was altered during the copy";
  }

  /** Adds an alias to the definition of a collection, or removes it. */
  private Collection list(StoredCollection collection, String alias, boolean present) {
    var aliases = new TreeSet<>(collection.options().getAliasesList());
    if (present) {
      aliases.add(alias);
    } else {
      aliases.remove(alias);
    }
    Collection description =
        collection.redefine(
            batch, collection.options().toBuilder().clearAliases().addAllAliases(aliases));
    effects.defined(description);
    return description;
  }

  private static OperationResult result(
      Collection collection, @Nullable StoredCollection previous) {
    var result = CollectionResult.newBuilder().setCollection(collection);
    if (previous != null) {
      result.setPrevious(previous.options().getName());
    }
    return OperationResult.newBuilder().setCollection(result).build();
  }

  /**
   * Fences a collection against writes.
   *
   * @param id a number that has never been used in this log
   */
  public OperationResult fence(FenceCollection fence, long id) {
    StoredCollection collection = StoredCollection.find(batch, fence.getName());
    if (collection == null) {
      return DocumentTable.notACollection(batch, fence.getName());
    }
    collection
        .counters(batch)
        .withFence(id, batch.term(), batch.timeMs() + fence.getTtlMs())
        .write(batch, collection.number());
    var result =
        CollectionResult.newBuilder().setCollection(collection.describe(batch)).setFence(id);
    return OperationResult.newBuilder().setCollection(result).build();
  }
}
