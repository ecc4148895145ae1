package io.quorate.server.security;

import static io.quorate.proto.v1.Permission.ADMIN;
import static io.quorate.proto.v1.Permission.READ;
import static io.quorate.proto.v1.Permission.WRITE;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.quorate.proto.v1.CollectionCondition;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Delete;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteRange;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Permission;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Put;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.ScanRequest;
import io.quorate.proto.v1.SetAlias;
import io.quorate.proto.v1.Transaction;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.proto.v1.WatchRequest;
import io.quorate.server.api.RequestException;
import java.util.List;

/**
 * Defines the permissions that each request needs. Every method throws PERMISSION_DENIED for the
 * first permission that the caller lacks.
 *
 * <p>The checks depend only on the request, so a denial reveals nothing about stored data. They are
 * switch expressions without a default, so that a new kind of request does not compile until it has
 * a rule. The methods return true only to make that possible.
 */
record PermissionCheck(Identity caller) {
  private static final int MAX_NAME_LENGTH = 128;

  boolean rule(Rule rule) {
    return switch (rule) {
      case PUBLIC, AUTHENTICATED -> true;
      case CLUSTER_READ -> caller.permissions().readsCluster() || deny(READ, "the cluster");
      case CLUSTER_ADMIN, UNCONFIRMED_ADMIN ->
          caller.permissions().isAdmin() || deny(ADMIN, "the cluster");
    };
  }

  boolean write(Operation operation) {
    return switch (operation.getKindCase()) {
      case PUT -> put(operation.getPut());
      case DELETE -> delete(operation.getDelete());
      case DELETE_RANGE -> deleteRange(operation.getDeleteRange());
      case GET -> key(READ, operation.getGet().getKey());
      case GET_RANGE ->
          range(READ, operation.getGetRange().getStart(), operation.getGetRange().getEnd());
      case TRANSACTION -> transaction(operation.getTransaction());
      // The state machine checks the owners of leases and sessions.
      case LEASE_GRANT, LEASE_KEEP_ALIVE, LEASE_REVOKE -> leases();
      case OPEN_SESSION ->
          caller.permissions().writesAnything() || deny(WRITE, "any keys or collections");
      case CLOSE_SESSION, RESOLVE -> true;
      case COMPACT -> range(WRITE, ByteString.EMPTY, ByteString.EMPTY);
      case CREATE_COLLECTION ->
          defineCollection(
              operation.getCreateCollection().getCollection().getName(),
              operation.getCreateCollection().getCollection().hasEmbedder());
      case ALTER_COLLECTION ->
          defineCollection(
              operation.getAlterCollection().getName(),
              operation.getAlterCollection().hasEmbedder());
      case DROP_COLLECTION -> collection(ADMIN, operation.getDropCollection().getName());
      case SET_ALIAS -> setAlias(operation.getSetAlias(), operation.getConditionsList());
      case FENCE_COLLECTION -> collection(ADMIN, operation.getFenceCollection().getName());
      case PUT_DOCUMENTS -> putDocuments(operation.getPutDocuments());
      case DELETE_DOCUMENTS -> deleteDocuments(operation.getDeleteDocuments());
      case UPDATE_DOCUMENTS -> updateDocuments(operation.getUpdateDocuments());
      case KIND_NOT_SET -> throw unsupported();
    };
  }

  boolean read(ReadRequest read) {
    return switch (read.getKindCase()) {
      case GET -> key(READ, read.getGet().getKey());
      case MULTI_GET -> read.getMultiGet().getKeysList().stream().allMatch(key -> key(READ, key));
      case GET_RANGE -> range(READ, read.getGetRange().getStart(), read.getGetRange().getEnd());
      case TRANSACTION -> transaction(read.getTransaction());
      case SCAN -> scan(read.getScan());
      case LEASE_GET, LEASE_LIST -> leases();
      case LIST_LOCKS -> readPrefix(read.getListLocks().getPrefixBytes());
      case USAGE ->
          read.getUsage().getCollection().isEmpty()
              ? readPrefix(read.getUsage().getPrefix())
              : collection(READ, read.getUsage().getCollection());
      case LIST_COLLECTIONS -> {
        String name = read.getListCollections().getName();
        yield name.isEmpty() || caller.permissions().seesCollection(name) || collection(READ, name);
      }
      case GET_DOCUMENTS -> collection(READ, read.getGetDocuments().getCollection());
      case QUERY_DOCUMENTS -> collection(READ, read.getQueryDocuments().getCollection());
      case SEARCH_DOCUMENTS -> collection(READ, read.getSearchDocuments().getCollection());
      case HISTORY -> true;
      case LIST_CHANGES -> rule(Rule.CLUSTER_ADMIN);
      case COUNT_DOCUMENTS -> collection(READ, read.getCountDocuments().getCollection());
      case KIND_NOT_SET -> throw unsupported();
    };
  }

  /**
   * Checks a scan. Its page token needs no check, because the read path rejects a token whose
   * position is outside the requested range.
   */
  private boolean scan(ScanRequest scan) {
    return scan.getCollection().isEmpty()
        ? range(READ, scan.getStart(), scan.getEnd())
        : collection(READ, scan.getCollection());
  }

  /** Checks a watch. Its cursor needs no check, because a cursor does not select any data. */
  boolean watch(WatchRequest watch) {
    return switch (watch.getTargetCase()) {
      case KEY -> key(READ, watch.getKey());
      case RANGE -> range(READ, watch.getRange().getStart(), watch.getRange().getEnd());
      case PREFIX -> readPrefix(watch.getPrefix());
      case COLLECTION -> collection(READ, watch.getCollection());
      case TARGET_NOT_SET -> throw unsupported();
    };
  }

  private boolean transaction(Transaction transaction) {
    // A replay records results in the sessions and under the idempotency keys of other users.
    return (!transaction.hasReplay() || rule(Rule.CLUSTER_ADMIN))
        && transaction.getComparesList().stream().allMatch(this::compare)
        && transaction.getThenList().stream().allMatch(this::write)
        && transaction.getOtherwiseList().stream().allMatch(this::write);
  }

  private boolean compare(Compare compare) {
    return switch (compare.getTargetCase()) {
      case VERSION, VALUE, EXISTS, LEASE_ID, REVISION, CREATE_REVISION ->
          compare.hasEnd()
              ? range(READ, compare.getKey(), compare.getEnd())
              : key(READ, compare.getKey());
      case DOCUMENT -> {
        if (compare.getDocument().getCompare().hasDocument()) {
          throw RequestException.invalid("a document comparison cannot contain another one");
        }
        yield collection(READ, compare.getDocument().getCollection());
      }
      case TARGET_NOT_SET -> throw unsupported();
    };
  }

  private boolean put(Put put) {
    boolean reads =
        isConditional(put.getPrecondition())
            || put.getReturnPrevious()
            || put.getKeepValue()
            || put.getKeepLease();
    return key(WRITE, put.getKey()) && (!reads || key(READ, put.getKey()));
  }

  private boolean delete(Delete delete) {
    boolean reads = isConditional(delete.getPrecondition()) || delete.getReturnPrevious();
    return key(WRITE, delete.getKey()) && (!reads || key(READ, delete.getKey()));
  }

  /** The result of a range delete that may be partial names the first key that remains. */
  private boolean deleteRange(DeleteRange range) {
    boolean reads = !range.getComplete() || range.getReturnPrevious();
    return range(WRITE, range.getStart(), range.getEnd())
        && (!reads || range(READ, range.getStart(), range.getEnd()));
  }

  private boolean putDocuments(PutDocuments put) {
    return collection(WRITE, put.getCollection())
        && (put.getVersionsCount() == 0 || collection(ADMIN, put.getCollection()))
        && (!isConditional(put.getPrecondition()) || collection(READ, put.getCollection()));
  }

  private boolean deleteDocuments(DeleteDocuments delete) {
    boolean reads =
        isConditional(delete.getPrecondition()) || delete.getFilter().getFieldsCount() > 0;
    return collection(WRITE, delete.getCollection())
        && (!reads || collection(READ, delete.getCollection()));
  }

  /** An update also needs READ, because its errors depend on the stored metadata. */
  private boolean updateDocuments(UpdateDocuments update) {
    return collection(WRITE, update.getCollection()) && collection(READ, update.getCollection());
  }

  /**
   * Only a cluster administrator may choose an embedder, because nodes send requests to its URL.
   */
  private boolean defineCollection(String name, boolean setsEmbedder) {
    return collection(ADMIN, name)
        && (!setsEmbedder
            || caller.permissions().isAdmin()
            || deny(ADMIN, "the cluster, which setting an embedder requires"));
  }

  /**
   * A new alias needs the permission for its name, and an existing one that for its collection. The
   * engine rejects a change of an existing alias unless a condition names that collection.
   */
  private boolean setAlias(SetAlias set, List<CollectionCondition> conditions) {
    String current =
        conditions.stream()
            .filter(condition -> condition.getAlias().equals(set.getAlias()))
            .map(CollectionCondition::getCollection)
            .findAny()
            .orElse(set.getAlias());
    return collection(ADMIN, current) && (set.getDrop() || collection(ADMIN, set.getCollection()));
  }

  /** Clients send an empty precondition with unconditional writes. */
  private static boolean isConditional(Precondition precondition) {
    return precondition.getSerializedSize() > 0;
  }

  private boolean leases() {
    return caller.permissions().writesAnyKey() || deny(WRITE, "any keys, which leases require");
  }

  private boolean key(Permission needed, ByteString key) {
    return caller.permissions().allowsKey(needed, key) || deny(needed, "key " + quote(key));
  }

  private boolean readPrefix(ByteString prefix) {
    return range(READ, prefix, PrefixSet.end(prefix));
  }

  private boolean range(Permission needed, ByteString start, ByteString end) {
    return caller.permissions().allowsRange(needed, start, end)
        || deny(
            needed,
            "all keys from " + quote(start) + (end.isEmpty() ? " onward" : " to " + quote(end)));
  }

  private boolean collection(Permission needed, String name) {
    return caller.permissions().allowsCollection(needed, name)
        || deny(needed, "collection " + quote(ByteString.copyFromUtf8(name)));
  }

  private boolean deny(Permission needed, String resource) {
    throw RequestException.permissionDenied(
        "user %s does not have the %s permission on %s"
            .formatted(caller.principal().user(), Ascii.toLowerCase(needed.name()), resource));
  }

  private static String quote(ByteString name) {
    ByteString shown = name.substring(0, Math.min(name.size(), MAX_NAME_LENGTH));
    return '"' + TextFormat.escapeBytes(shown) + (shown.size() < name.size() ? "...\"" : "\"");
  }

  private static RequestException unsupported() {
    return RequestException.invalid(
        "the request has a part that is empty, or whose type this version does not support");
  }
}
