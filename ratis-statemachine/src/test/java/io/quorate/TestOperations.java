package io.quorate;

import io.quorate.command.Bytes;
import io.quorate.command.Command.ClientOperation;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Compare.TargetCase;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.Relation;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Creates validated client operations. */
public final class TestOperations {
  public static final Precondition NONE = Precondition.getDefaultInstance();
  public static final Precondition ABSENT = Precondition.newBuilder().setAbsent(true).build();

  private TestOperations() {}

  public static ClientOperation of(Consumer<Operation.Builder> fields) {
    var operation = Operation.newBuilder();
    fields.accept(operation);
    return new ClientOperation(operation.build());
  }

  public static Precondition ifVersion(long version) {
    return Precondition.newBuilder().setVersion(version).build();
  }

  public static Precondition ifRevision(long revision) {
    return Precondition.newBuilder().setRevision(revision).build();
  }

  public static Precondition precondition(boolean absent, long version, long createRevision) {
    return Precondition.newBuilder()
        .setAbsent(absent)
        .setVersion(version)
        .setCreateRevision(createRevision)
        .build();
  }

  public static ClientOperation put(Bytes key, Bytes value) {
    return put(key, value, NONE, 0, false);
  }

  public static ClientOperation put(
      Bytes key, Bytes value, Precondition precondition, long leaseId, boolean returnPrevious) {
    return put(key, value, precondition, leaseId, returnPrevious, 0);
  }

  public static ClientOperation put(
      Bytes key,
      Bytes value,
      Precondition precondition,
      long leaseId,
      boolean returnPrevious,
      long ttlMs) {
    return of(operation -> {
      var put = operation.getPutBuilder().setKey(key.toByteString()).setValue(value.toByteString());
      put.setLeaseId(leaseId).setReturnPrevious(returnPrevious);
      if (!precondition.equals(NONE)) {
        put.setPrecondition(precondition);
      }
      if (ttlMs != 0) {
        put.setTtlMs(ttlMs);
      }
    });
  }

  public static ClientOperation delete(Bytes key) {
    return delete(key, NONE, false);
  }

  public static ClientOperation delete(
      Bytes key, Precondition precondition, boolean returnPrevious) {
    return of(it ->
        it.getDeleteBuilder()
            .setKey(key.toByteString())
            .setPrecondition(precondition)
            .setReturnPrevious(returnPrevious));
  }

  public static ClientOperation deleteRange(Bytes start, Bytes end, int limit) {
    return of(it ->
        it.getDeleteRangeBuilder()
            .setStart(start.toByteString())
            .setEnd(end.toByteString())
            .setLimit(limit));
  }

  public static ClientOperation get(Bytes key) {
    return of(it -> it.getGetBuilder().setKey(key.toByteString()));
  }

  public static ClientOperation transaction(
      List<Compare> compares, List<ClientOperation> then, List<ClientOperation> otherwise) {
    return of(it ->
        it.getTransactionBuilder()
            .addAllCompares(compares)
            .addAllThen(then.stream().map(ClientOperation::operation).toList())
            .addAllOtherwise(otherwise.stream().map(ClientOperation::operation).toList()));
  }

  /**
   * Returns a comparison with {@code value} if the target is VALUE, and else with {@code number}.
   */
  public static Compare compare(
      Bytes key, TargetCase target, Relation relation, long number, @Nullable Bytes value) {
    var compare = Compare.newBuilder().setKey(key.toByteString()).setRelation(relation);
    switch (target) {
      case VERSION -> compare.setVersion(number);
      case REVISION -> compare.setRevision(number);
      case CREATE_REVISION -> compare.setCreateRevision(number);
      case LEASE_ID -> compare.setLeaseId(number);
      case EXISTS -> compare.setExists(number != 0);
      case VALUE -> compare.setValue(Objects.requireNonNull(value).toByteString());
      case DOCUMENT, TARGET_NOT_SET -> throw new IllegalArgumentException(target.name());
    }
    return compare.build();
  }

  public static Compare compare(
      String collection,
      Bytes id,
      TargetCase target,
      Relation relation,
      long number,
      @Nullable Bytes value) {
    var compare = Compare.newBuilder();
    compare
        .getDocumentBuilder()
        .setCollection(collection)
        .setCompare(compare(id, target, relation, number, value));
    return compare.build();
  }

  public static ClientOperation grantLease(long leaseId, long ttlMs) {
    return of(it -> it.getLeaseGrantBuilder().setLeaseId(leaseId).setTtlMs(ttlMs));
  }

  public static ClientOperation keepAlive(long leaseId) {
    return of(it -> it.getLeaseKeepAliveBuilder().setLeaseId(leaseId));
  }

  public static ClientOperation revokeLease(long leaseId) {
    return of(it -> it.getLeaseRevokeBuilder().setLeaseId(leaseId));
  }

  public static ClientOperation openSession(String client) {
    return openSession(client, 0);
  }

  public static ClientOperation openSession(String client, long sessionId) {
    return of(it -> it.getOpenSessionBuilder().setClient(client).setSessionId(sessionId));
  }

  public static ClientOperation closeSession(long sessionId) {
    return of(it -> it.getCloseSessionBuilder().setSessionId(sessionId));
  }

  public static ClientOperation resolve(long sessionId, long sequence) {
    return of(it -> it.getResolveBuilder().setSessionId(sessionId).setSequence(sequence));
  }

  public static ClientOperation createCollection(Collection collection) {
    return of(it -> it.getCreateCollectionBuilder().setCollection(collection));
  }

  public static ClientOperation alterCollection(
      String name, List<String> add, List<String> drop, @Nullable EmbedderConfig embedder) {
    return of(operation -> {
      var alter = operation.getAlterCollectionBuilder().setName(name);
      alter.addAllAddIndexes(add).addAllDropIndexes(drop);
      if (embedder != null) {
        alter.setEmbedder(embedder);
      }
    });
  }

  public static ClientOperation dropCollection(String name) {
    return of(it -> it.getDropCollectionBuilder().setName(name));
  }

  public static ClientOperation putDocuments(
      String collection, List<Document> documents, Precondition precondition) {
    return of(it ->
        it.getPutDocumentsBuilder()
            .setCollection(collection)
            .addAllDocuments(documents)
            .setPrecondition(precondition));
  }

  public static ClientOperation deleteDocuments(
      String collection, List<String> ids, Precondition precondition, Fields filter) {
    return deleteDocuments(collection, ids, precondition, filter, false);
  }

  public static ClientOperation deleteDocuments(
      String collection,
      List<String> ids,
      Precondition precondition,
      Fields filter,
      boolean partial) {
    return of(it ->
        it.getDeleteDocumentsBuilder()
            .setCollection(collection)
            .addAllIds(ids)
            .setPrecondition(precondition)
            .setFilter(filter)
            .setPartial(partial));
  }

  public static ClientOperation updateDocuments(
      String collection,
      List<String> ids,
      Fields set,
      List<String> unset,
      Precondition precondition) {
    return of(it ->
        it.getUpdateDocumentsBuilder()
            .setCollection(collection)
            .addAllIds(ids)
            .setSet(set)
            .addAllUnset(unset)
            .setPrecondition(precondition));
  }
}
