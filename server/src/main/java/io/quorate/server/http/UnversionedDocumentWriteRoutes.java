package io.quorate.server.http;

import static io.quorate.server.http.DocumentFields.VECTOR_OMITTED;
import static io.quorate.server.http.DocumentFields.fields;
import static io.quorate.server.http.JsonFields.isTrue;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteDocumentsResult;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.rpc.AsyncCalls;
import io.quorate.server.security.Rule;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines the unversioned HTTP endpoints that write documents. They build their requests with the
 * code of the {@code /v1} endpoints.
 */
record UnversionedDocumentWriteRoutes(KvRequestExecutor requests) {
  record InputDocument(
      String id,
      @Nullable ObjectNode metadata,
      @JsonPropertyDescription(
              "the document's vector; required if the stored document has one, and [] removes it")
          @Nullable List<Double> vector,
      @JsonPropertyDescription(VECTOR_OMITTED) @Nullable Boolean vectorOmitted,
      @JsonPropertyDescription(
              "the version that the stored document must have for the write to succeed; allowed"
                  + " only in a put of a single document")
          @Nullable Long version) {}

  record UpdateRequest(
      String collection,
      String id,
      @JsonPropertyDescription("the metadata fields to add or overwrite")
          @Nullable ObjectNode metadata,
      @JsonPropertyDescription("the names of the metadata fields to remove")
          @Nullable List<String> remove,
      @JsonPropertyDescription(KvRequestExecutor.CONCERN) @Nullable String concern) {}

  record UpdateReply(boolean success, long version, List<String> acknowledgedBy) {}

  record PutRequest(
      String collection,
      List<InputDocument> documents,
      @JsonPropertyDescription("if true, the request fails if any of the documents already exists")
          @Nullable Boolean onlyNew,
      @JsonPropertyDescription(KvRequestExecutor.CONCERN) @Nullable String concern) {}

  record PutReply(boolean success, List<Long> versions, List<String> acknowledgedBy) {}

  record DeleteRequest(
      String collection,
      List<String> ids,
      @JsonPropertyDescription(
              "a filter on metadata that the listed documents must match to be deleted; default: no"
                  + " filter")
          @Nullable ObjectNode filter,
      @JsonPropertyDescription(KvRequestExecutor.CONCERN) @Nullable String concern) {}

  record DeleteReply(long deleted) {}

  List<Route<?, ?>> all() {
    return List.of(
        new Route<>(
            Rule.AUTHENTICATED,
            "POST",
            "/documents/put",
            "writes documents atomically",
            PutRequest.class,
            PutReply.class,
            this::put),
        new Route<>(
            Rule.AUTHENTICATED,
            "POST",
            "/documents/update",
            "updates metadata fields of a document, keeping its vector and other fields",
            UpdateRequest.class,
            UpdateReply.class,
            this::update),
        new Route<>(
            Rule.AUTHENTICATED,
            "POST",
            "/documents/delete",
            "deletes documents",
            DeleteRequest.class,
            DeleteReply.class,
            this::delete));
  }

  private CompletableFuture<PutReply> put(PutRequest request, RequestContext context) {
    var put = PutDocuments.newBuilder().setCollection(request.collection);
    request.documents.forEach(document -> put.addDocuments(document(document)));
    boolean onlyNew = isTrue(request.onlyNew);
    if (onlyNew) {
      put.setPrecondition(Precondition.newBuilder().setAbsent(true));
    }
    for (InputDocument document : request.documents) {
      if (document.version != null) {
        put.setPrecondition(hasVersion(document.version, request));
      }
    }
    List<String> vectorUnspecified =
        request.documents.stream()
            .filter(document -> document.vector == null && !onlyNew)
            .map(InputDocument::id)
            .toList();
    return checkVectorsKept(request.collection, vectorUnspecified, context)
        .thenCompose(
            _ ->
                requests.write(
                    Operation.newBuilder().setPutDocuments(put), request.concern, context))
        .thenApply(
            reply ->
                new PutReply(
                    true,
                    reply.getResult().getPutDocuments().getVersionsList(),
                    List.copyOf(reply.getAcknowledgedByList())));
  }

  /**
   * Builds the precondition that the stored document has the given version. A put has one
   * precondition for all of its documents, so the request must contain a single document.
   */
  private static Precondition hasVersion(long version, PutRequest request) {
    if (request.documents.size() > 1) {
      throw HttpException.invalid(
          "\"version\" requires a put of one document; send one request per document, or remove"
              + " \"version\" to overwrite the documents unconditionally");
    }
    if (isTrue(request.onlyNew)) {
      throw HttpException.invalid("\"version\" and \"only_new\" are mutually exclusive");
    }
    if (version < 1) {
      throw HttpException.invalid("\"version\" must be at least 1; found " + version);
    }
    return Precondition.newBuilder().setVersion(version).build();
  }

  /**
   * Fails if one of the documents has a stored vector. The check keeps a client that omits the
   * "vector" field from erasing vectors by mistake. It is not atomic with the write.
   */
  private CompletableFuture<?> checkVectorsKept(
      String collection, List<String> ids, RequestContext context) {
    if (ids.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    var get = GetDocuments.newBuilder().setCollection(collection).addAllIds(ids).setIdsOnly(true);
    return requests
        .read(
            ReadRequest.newBuilder().setGetDocuments(get),
            KvRequestExecutor.ReadConsistency.LINEARIZABLE,
            context)
        .thenAccept(
            reply -> {
              for (Document document : reply.getDocuments().getDocumentsList()) {
                if (document.getVectorOmitted()) {
                  throw RequestException.invalid(
                      "document \"%s\" has a vector that this put would erase; use /documents/update to change only metadata, or send \"vector\" ([] removes it)"
                          .formatted(document.getId()));
                }
              }
            });
  }

  private CompletableFuture<UpdateReply> update(UpdateRequest request, RequestContext context) {
    var update =
        new DocumentWriteRoutes.UpdateMany(
            request.collection, List.of(request.id), request.metadata, request.remove);
    return requests
        .write(
            DocumentWriteRoutes.updateOperation(update, Precondition.getDefaultInstance()),
            request.concern,
            context)
        .thenApply(
            reply ->
                new UpdateReply(
                    true,
                    reply.getResult().getUpdateDocuments().getVersions(0),
                    reply.getAcknowledgedByList()));
  }

  private static Document document(InputDocument fields) {
    return Document.newBuilder()
        .setId(fields.id)
        .setMetadata(fields(fields.metadata))
        .addAllVector(DocumentFields.vector(fields.vector))
        .setVectorOmitted(fields.vector == null && isTrue(fields.vectorOmitted))
        .build();
  }

  private CompletableFuture<DeleteReply> delete(DeleteRequest request, RequestContext context) {
    var delete =
        DeleteDocuments.newBuilder()
            .setCollection(request.collection)
            .addAllIds(request.ids.stream().distinct().toList())
            .setFilter(fields(request.filter))
            .setPartial(true);
    return deleteInChunks(delete.build(), request.concern, 0, context);
  }

  /**
   * Deletes the documents with the given IDs in chunks, one write per chunk. Each write has its own
   * timeout.
   */
  private CompletableFuture<DeleteReply> deleteInChunks(
      DeleteDocuments delete,
      @Nullable String concern,
      long deletedBefore,
      RequestContext context) {
    return AsyncCalls.call(
            () ->
                requests.write(Operation.newBuilder().setDeleteDocuments(delete), concern, context))
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(deleteFailure(deletedBefore, failure)))
        .thenCompose(
            reply -> {
              DeleteDocumentsResult chunk = reply.getResult().getDeleteDocuments();
              long deleted = deletedBefore + chunk.getDeleted();
              if (chunk.getRemaining() == 0) {
                return CompletableFuture.completedFuture(new DeleteReply(deleted));
              }
              List<String> rest =
                  delete
                      .getIdsList()
                      .subList(delete.getIdsCount() - chunk.getRemaining(), delete.getIdsCount());
              return deleteInChunks(
                  delete.toBuilder().clearIds().addAllIds(rest).build(),
                  concern,
                  deleted,
                  context.withDeadline(Deadline.after(Deadline.DEFAULT)));
            });
  }

  /**
   * Returns the error to report when one chunk of a large delete fails. If some documents were
   * already deleted, the error has the outcome UNKNOWN, because the request was only partially
   * applied.
   */
  private static Throwable deleteFailure(long deletedBefore, Throwable failure) {
    if (!(ExceptionCauses.of(failure) instanceof RequestException cause)) {
      return failure;
    }
    var error = cause.error();
    DeleteDocumentsResult last = error.getWrite().getResult().getDeleteDocuments();
    if (last.getRemaining() == 0 && (deletedBefore == 0 || error.getOutcome() == Outcome.APPLIED)) {
      return failure;
    }
    String message =
        "%d or more documents were deleted before the failure; repeat the request to delete the rest: %s"
            .formatted(deletedBefore + last.getDeleted(), error.getMessage());
    return new RequestException(
        error.toBuilder().setOutcome(Outcome.UNKNOWN).setMessage(message).build());
  }
}
