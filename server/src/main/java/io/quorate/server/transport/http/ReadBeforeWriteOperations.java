package io.quorate.server.transport.http;

import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements the HTTP document writes that must read the stored documents first. Thread-safe. */
record ReadBeforeWriteOperations(KvRequestExecutor requests) {
  /**
   * Writes documents, but rejects the request if it omits the "vector" field for a document that
   * has a stored vector.
   *
   * <p>The check keeps a client from erasing vectors by mistake. It is not atomic with the write.
   *
   * @param vectorUnspecified the IDs of the documents that were sent without a "vector" field
   */
  CompletableFuture<WriteReply> put(
      PutDocuments put,
      List<String> vectorUnspecified,
      @Nullable String concern,
      RequestContext context) {
    if (vectorUnspecified.isEmpty()) {
      return write(put, concern, context);
    }
    var get = GetDocuments.newBuilder().setCollection(put.getCollection()).setIdsOnly(true);
    return read(get.addAllIds(vectorUnspecified), context)
        .thenCompose(
            stored -> {
              for (Document document : stored) {
                if (document.getVectorOmitted()) {
                  throw RequestException.invalid(
                      ("document \"%s\" has a vector that this put would erase; use"
                              + " /documents/update to change only metadata, or send \"vector\""
                              + " ([] removes it)")
                          .formatted(document.getId()));
                }
              }
              return write(put, concern, context);
            });
  }

  /**
   * Updates metadata fields of a document with a compare-and-set write. If another client changes
   * the document concurrently, retries until the deadline.
   */
  CompletableFuture<WriteReply> updateMetadata(
      String collection,
      String id,
      Fields set,
      Set<String> remove,
      @Nullable String concern,
      RequestContext context) {
    if (context.deadline().isPast()) {
      throw RequestException.timeout(
          Outcome.NOT_APPLIED,
          "concurrent writes kept changing document \"%s\"; retry the update".formatted(id));
    }
    var get = GetDocuments.newBuilder().setCollection(collection).addIds(id).setVectors(true);
    return read(get, context)
        .thenCompose(
            stored -> {
              if (stored.isEmpty()) {
                throw RequestException.notFound(
                    "document " + id + " does not exist in collection " + collection);
              }
              return write(
                  replacement(collection, stored.getFirst(), set, remove), concern, context);
            })
        // Retry on another thread. The write completes on the thread that applies log entries, and
        // the retry's read must not block that thread.
        .exceptionallyComposeAsync(
            failure ->
                failure.getCause() instanceof RequestException rejected
                        && rejected.error().getCode() == ErrorCode.PRECONDITION_FAILED
                    ? updateMetadata(collection, id, set, remove, concern, context)
                    : CompletableFuture.failedFuture(failure));
  }

  private static PutDocuments replacement(
      String collection, Document stored, Fields set, Set<String> remove) {
    var fields = new TreeMap<String, Field>();
    stored.getMetadata().getFieldsList().forEach(field -> fields.put(field.getName(), field));
    set.getFieldsList().forEach(field -> fields.put(field.getName(), field));
    fields.keySet().removeAll(remove);
    return PutDocuments.newBuilder()
        .setCollection(collection)
        .addDocuments(
            stored.toBuilder().setMetadata(Fields.newBuilder().addAllFields(fields.values())))
        .setPrecondition(
            Precondition.newBuilder()
                .setVersion(stored.getVersion())
                .setCreateIndex(stored.getCreateIndex()))
        .build();
  }

  private CompletableFuture<List<Document>> read(GetDocuments.Builder get, RequestContext context) {
    return requests
        .read(
            ReadRequest.newBuilder().setGetDocuments(get),
            KvRequestExecutor.ReadConsistency.LINEARIZABLE,
            context)
        .thenApply(reply -> reply.getDocuments().getDocumentsList());
  }

  private CompletableFuture<WriteReply> write(
      PutDocuments put, @Nullable String concern, RequestContext context) {
    return requests.write(Operation.newBuilder().setPutDocuments(put), concern, context);
  }
}
