package io.quorate.server.transport.http;

import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import java.util.List;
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
