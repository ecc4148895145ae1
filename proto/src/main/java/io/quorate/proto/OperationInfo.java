package io.quorate.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.WriteTarget;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Describes which data an operation uses, and how. Code that treats operations alike, such as key
 * expiry, size limits and rollback reports, uses this description instead of a list of kinds, so it
 * needs no change when an operation is added. The operation does not have to be valid.
 *
 * @param keys the keys, or the start and the end of the range
 * @param collection the name of the collection, or empty
 * @param ids the IDs of the documents
 * @param valueBytes the size of the largest value, document or update that the operation stores
 * @param usesLease whether the operation may leave its keys attached to a lease
 * @param returnsValues whether the result may contain stored values, and may therefore be large
 */
public record OperationInfo(
    Scope scope,
    Effect effect,
    List<ByteString> keys,
    String collection,
    List<String> ids,
    int valueBytes,
    boolean usesLease,
    boolean returnsValues) {
  /** The maximum number of levels of a transaction, including the outermost. */
  public static final int MAX_DEPTH = 8;

  /** The kind of data that an operation uses. */
  public enum Scope {
    KEYS,
    KEY_RANGE,
    DOCUMENTS,
    COLLECTION,
    /** The operation's steps describe its effects; see {@link OperationInfo#steps}. */
    TRANSACTION,
    LEASE,
    SESSION,
    HISTORY;

    /** Returns whether operations of this scope name keys, documents or collections. */
    public boolean isUserData() {
      return this != LEASE && this != SESSION && this != HISTORY;
    }
  }

  /** What an operation does with its data. */
  public enum Effect {
    /** Changes nothing. */
    READ,
    /** May need more disk space, and is therefore rejected while the disks are full. */
    STORE,
    /** Deletes all of its keys or documents. */
    DELETE,
    /** Any other change. */
    OTHER
  }

  /** Describes an operation. */
  public static OperationInfo of(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> {
        var put = operation.getPut();
        yield onKeys(
            Effect.STORE,
            List.of(put.getKey()),
            put.getValue().size(),
            put.getLeaseId() != 0 || put.getKeepLease(),
            put.getReturnPrevious());
      }
      case DELETE -> {
        var delete = operation.getDelete();
        yield onKeys(Effect.DELETE, List.of(delete.getKey()), 0, false, delete.getReturnPrevious());
      }
      case GET -> onKeys(Effect.READ, List.of(operation.getGet().getKey()), 0, false, true);
      case DELETE_RANGE -> {
        var range = operation.getDeleteRange();
        yield onRange(Effect.DELETE, range.getStart(), range.getEnd(), range.getReturnPrevious());
      }
      case GET_RANGE -> {
        var range = operation.getGetRange();
        yield onRange(Effect.READ, range.getStart(), range.getEnd(), true);
      }
      case PUT_DOCUMENTS -> {
        var documents = operation.getPutDocuments().getDocumentsList();
        yield onDocuments(
            Effect.STORE,
            operation.getPutDocuments().getCollection(),
            documents.stream().map(Document::getId).toList(),
            documents.stream().mapToInt(Document::getSerializedSize).max().orElse(0));
      }
      case UPDATE_DOCUMENTS -> {
        var update = operation.getUpdateDocuments();
        yield onDocuments(
            Effect.STORE,
            update.getCollection(),
            update.getIdsList(),
            update.getSet().getSerializedSize());
      }
      case DELETE_DOCUMENTS -> {
        var delete = operation.getDeleteDocuments();
        yield onDocuments(Effect.DELETE, delete.getCollection(), delete.getIdsList(), 0);
      }
      case CREATE_COLLECTION ->
          onCollection(Effect.STORE, operation.getCreateCollection().getCollection().getName());
      case ALTER_COLLECTION -> {
        var alter = operation.getAlterCollection();
        yield onCollection(
            alter.getAddIndexesCount() > 0 ? Effect.STORE : Effect.OTHER, alter.getName());
      }
      case DROP_COLLECTION -> onCollection(Effect.DELETE, operation.getDropCollection().getName());
      case SET_ALIAS -> onCollection(Effect.OTHER, operation.getSetAlias().getAlias());
      case FENCE_COLLECTION -> onCollection(Effect.OTHER, operation.getFenceCollection().getName());
      case TRANSACTION -> on(Scope.TRANSACTION, Effect.OTHER, false);
      case LEASE_GRANT -> on(Scope.LEASE, Effect.STORE, false);
      case LEASE_KEEP_ALIVE -> on(Scope.LEASE, Effect.OTHER, false);
      case LEASE_REVOKE -> on(Scope.LEASE, Effect.DELETE, false);
      case OPEN_SESSION, CLOSE_SESSION -> on(Scope.SESSION, Effect.OTHER, false);
      case COMPACT -> on(Scope.HISTORY, Effect.OTHER, false);
      case RESOLVE -> on(Scope.SESSION, Effect.OTHER, true);
      case KIND_NOT_SET -> onKeys(Effect.READ, List.of(), 0, false, false);
    };
  }

  private static OperationInfo onKeys(
      Effect effect,
      List<ByteString> keys,
      int valueBytes,
      boolean usesLease,
      boolean returnsValues) {
    return new OperationInfo(
        Scope.KEYS, effect, keys, "", List.of(), valueBytes, usesLease, returnsValues);
  }

  private static OperationInfo onRange(
      Effect effect, ByteString start, ByteString end, boolean returnsValues) {
    return new OperationInfo(
        Scope.KEY_RANGE, effect, List.of(start, end), "", List.of(), 0, false, returnsValues);
  }

  private static OperationInfo onDocuments(
      Effect effect, String collection, List<String> ids, int valueBytes) {
    return new OperationInfo(
        Scope.DOCUMENTS, effect, List.of(), collection, ids, valueBytes, false, false);
  }

  private static OperationInfo onCollection(Effect effect, String name) {
    return new OperationInfo(Scope.COLLECTION, effect, List.of(), name, List.of(), 0, false, false);
  }

  private static OperationInfo on(Scope scope, Effect effect, boolean returnsValues) {
    return new OperationInfo(scope, effect, List.of(), "", List.of(), 0, false, returnsValues);
  }

  /** Returns the name of an operation's kind, such as {@code delete_range}. */
  public static String name(Operation operation) {
    return operation.getKindCase().name().toLowerCase(Locale.ROOT);
  }

  /** Returns the message that a valid operation contains, such as its {@code Put}. */
  public static Message message(Operation operation) {
    int number = operation.getKindCase().getNumber();
    return (Message) operation.getField(Operation.getDescriptor().findFieldByNumber(number));
  }

  /**
   * Returns the operations in both branches of a transaction, or else the operation itself. A
   * nested transaction is replaced by its own steps.
   */
  public static List<Operation> steps(Operation operation) {
    if (!operation.hasTransaction()) {
      return List.of(operation);
    }
    var steps = new ArrayList<Operation>();
    walk(operation, steps::add);
    steps.removeIf(Operation::hasTransaction);
    return Collections.unmodifiableList(steps);
  }

  /** Returns whether the operation asks for vectors from a collection's embedder. */
  public static boolean needsEmbedding(Operation operation) {
    return operation.hasTransaction()
        ? steps(operation).stream().anyMatch(OperationInfo::needsEmbedding)
        : operation.getPutDocuments().getEmbed();
  }

  /** Returns the comparisons of an operation, including those of all nested transactions. */
  public static List<Compare> compares(Operation operation) {
    if (!operation.hasTransaction()) {
      return List.of();
    }
    var compares = new ArrayList<Compare>();
    walk(operation, step -> compares.addAll(step.getTransaction().getComparesList()));
    return Collections.unmodifiableList(compares);
  }

  private static void walk(Operation operation, Consumer<Operation> visitor) {
    visitor.accept(operation);
    operation.getTransaction().getThenList().forEach(step -> walk(step, visitor));
    operation.getTransaction().getOtherwiseList().forEach(step -> walk(step, visitor));
  }

  /** Returns the operations that a transaction runs, given whether its comparisons hold. */
  public static List<Operation> branch(Transaction transaction, boolean succeeded) {
    return succeeded ? transaction.getThenList() : transaction.getOtherwiseList();
  }

  /** Returns the keys, the range, the documents or the collection that the operation names. */
  public List<WriteTarget> targets() {
    return switch (scope) {
      case KEYS -> keys.stream().map(key -> target(key).build()).toList();
      case KEY_RANGE -> List.of(target(keys.get(0)).setEnd(keys.get(1)).build());
      case DOCUMENTS ->
          ids.stream().map(id -> target(ByteString.copyFromUtf8(id)).build()).toList();
      case COLLECTION -> List.of(target(ByteString.EMPTY).build());
      case TRANSACTION, LEASE, SESSION, HISTORY -> List.of();
    };
  }

  private WriteTarget.Builder target(ByteString key) {
    return WriteTarget.newBuilder().setCollection(collection).setKey(key);
  }
}
