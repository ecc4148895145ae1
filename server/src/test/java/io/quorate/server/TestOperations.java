package io.quorate.server;

import io.quorate.command.Bytes;
import io.quorate.command.Command.ClientOperation;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Compare;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.EmbedderConfig;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Precondition;
import java.util.List;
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

  public static ClientOperation transaction(
      List<Compare> compares, List<ClientOperation> then, List<ClientOperation> otherwise) {
    return of(it ->
        it.getTransactionBuilder()
            .addAllCompares(compares)
            .addAllThen(then.stream().map(ClientOperation::operation).toList())
            .addAllOtherwise(otherwise.stream().map(ClientOperation::operation).toList()));
  }

  public static ClientOperation grantLease(long leaseId, long ttlMs) {
    return of(it -> it.getLeaseGrantBuilder().setLeaseId(leaseId).setTtlMs(ttlMs));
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

  public static ClientOperation alterCollection(AlterCollection changes) {
    return of(it -> it.setAlterCollection(changes));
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
