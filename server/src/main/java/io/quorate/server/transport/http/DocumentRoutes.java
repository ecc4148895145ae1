package io.quorate.server.transport.http;

import static io.quorate.server.transport.http.DocumentFields.FILTER;
import static io.quorate.server.transport.http.DocumentFields.VECTORS;
import static io.quorate.server.transport.http.DocumentFields.VECTOR_OMITTED;
import static io.quorate.server.transport.http.DocumentFields.fields;
import static io.quorate.server.transport.http.JsonFields.isTrue;
import static io.quorate.server.transport.http.JsonFields.orEmpty;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.document.TextFields;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteDocumentsResult;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DropCollection;
import io.quorate.proto.v1.Fragment;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.security.Rule;
import io.quorate.server.transport.rpc.AsyncCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines the unversioned HTTP endpoints for collections and documents. They build their requests
 * with the code of the {@code /v1} endpoints.
 */
record DocumentRoutes(KvRequestExecutor requests) {
  record CreateRequest(
      String name,
      @Nullable Integer dimension,
      CollectionRoutes.@Nullable Metric metric,
      @Nullable List<String> indexes,
      @JsonPropertyDescription("the metadata fields to index for full-text search")
          @Nullable List<String> texts) {}

  record CollectionReply(
      String name,
      long dimension,
      CollectionRoutes.Metric metric,
      List<String> indexes,
      List<String> texts,
      @JsonPropertyDescription(
              "the version of the text analyzer; 0 if the collection has no text fields")
          long analyzer,
      long documents) {
    static CollectionReply of(Collection collection) {
      return new CollectionReply(
          collection.getName(),
          collection.getDimension(),
          CollectionRoutes.Metric.valueOf(collection.getMetric().name()),
          List.copyOf(collection.getIndexesList()),
          List.copyOf(collection.getTextFieldsList()),
          TextFields.analyzerOf(collection),
          collection.getDocuments());
    }
  }

  record ListRequest(
      @JsonPropertyDescription("the name to start from; pass \"next\" from the previous response")
          @Nullable String from,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {}

  record ListReply(
      List<CollectionReply> collections,
      @JsonPropertyDescription("the value of \"from\" for the next page; absent on the last page")
          @Nullable String next) {}

  record NameRequest(String name) {}

  record DropReply(boolean dropped, String name, long documents) {}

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

  record GetRequest(
      String id,
      String collection,
      @JsonPropertyDescription("whether to include the document's vector; default: true")
          @Nullable Boolean vectors,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {}

  record DocumentReply(
      String id,
      @Nullable ObjectNode metadata,
      @Nullable List<Float> vector,
      @JsonPropertyDescription(VECTOR_OMITTED) @Nullable Boolean vectorOmitted,
      long version) {
    static DocumentReply of(Document document) {
      return new DocumentReply(
          document.getId(),
          DocumentFields.metadataOf(document),
          DocumentFields.vectorOf(document),
          DocumentFields.vectorOmittedOf(document),
          document.getVersion());
    }
  }

  record DeleteRequest(
      String collection,
      List<String> ids,
      @JsonPropertyDescription(
              "a filter on metadata that the listed documents must match to be deleted; default: no"
                  + " filter")
          @Nullable ObjectNode filter,
      @JsonPropertyDescription(KvRequestExecutor.CONCERN) @Nullable String concern) {}

  record DeleteReply(long deleted) {}

  record QueryRequest(
      String collection,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription(DocumentReadRoutes.ORDER_BY) @Nullable String orderBy,
      @Nullable Boolean descending,
      @JsonPropertyDescription(DocumentReadRoutes.QUERY_LIMIT) @Nullable Integer limit,
      @JsonPropertyDescription(DocumentFields.PAGE) @Nullable String page,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {
    ReadRequest.Builder toRead() {
      return new DocumentReadRoutes.Query(
              collection, filter, orderBy, descending, limit, page, vectors, null)
          .toRead();
    }
  }

  record QueryReply(
      List<DocumentReply> documents,
      @JsonPropertyDescription(DocumentFields.NEXT_PAGE) @Nullable String nextPage,
      @JsonPropertyDescription("the name of the node that served the read") String node) {
    static QueryReply of(ReadReply reply) {
      return new QueryReply(
          reply.getDocuments().getDocumentsList().stream().map(DocumentReply::of).toList(),
          DocumentFields.nextPage(reply.getDocuments()),
          reply.getHeader().getNode());
    }
  }

  record SearchRequest(
      String collection,
      @Nullable List<Double> vector,
      @JsonPropertyDescription(DocumentReadRoutes.TEXT) @Nullable String text,
      @JsonPropertyDescription(DocumentReadRoutes.TEXT_FIELDS) @Nullable List<String> textFields,
      @JsonPropertyDescription(DocumentReadRoutes.ALL_TERMS) @Nullable Boolean allWords,
      @JsonPropertyDescription(DocumentReadRoutes.TEXT_WEIGHT) @Nullable Double textWeight,
      @JsonPropertyDescription(DocumentReadRoutes.SEARCH_LIMIT) @Nullable Integer k,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription(DocumentReadRoutes.IDS_ONLY) @Nullable Boolean idsOnly,
      @JsonPropertyDescription(DocumentReadRoutes.EXACT) @Nullable Boolean exact,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {
    ReadRequest.Builder toRead() {
      return new DocumentReadRoutes.Search(
              collection,
              vector,
              null,
              text,
              textFields,
              allWords,
              textWeight,
              k,
              filter,
              vectors,
              idsOnly,
              exact)
          .toRead();
    }
  }

  record HitReply(
      String id,
      Double score,
      Double distance,
      @Nullable ObjectNode metadata,
      @Nullable List<Float> vector,
      @JsonPropertyDescription(VECTOR_OMITTED) @Nullable Boolean vectorOmitted,
      @JsonPropertyDescription("excerpts that contain the query terms, at most one per field")
          List<ExcerptReply> excerpts) {
    static HitReply of(Hit hit) {
      DocumentReply document = DocumentReply.of(hit.getDocument());
      return new HitReply(
          document.id,
          hit.getScore(),
          hit.getDistance(),
          document.metadata,
          document.vector,
          document.vectorOmitted,
          hit.getHighlightsList().stream()
              .map(passage -> new ExcerptReply(passage.getField(), passage.getFragmentsList()))
              .toList());
    }
  }

  record ExcerptReply(String field, List<Fragment> pieces) {}

  record SearchReply(
      @JsonPropertyDescription("the hits, best match first") List<HitReply> hits,
      boolean exact,
      @JsonPropertyDescription("the name of the node that served the read") String node) {}

  List<Route<?, ?>> all() {
    return List.of(
        new Route<>(
            Rule.AUTHENTICATED,
            "POST",
            "/collections/create",
            "creates a collection of documents",
            CreateRequest.class,
            CollectionReply.class,
            this::create),
        new Route<>(
            Rule.AUTHENTICATED,
            "GET",
            "/collections/list",
            "lists the collections",
            ListRequest.class,
            ListReply.class,
            this::list),
        new Route<>(
            Rule.AUTHENTICATED,
            "DELETE",
            "/collections/drop/{name}",
            "deletes a collection and its documents",
            NameRequest.class,
            DropReply.class,
            this::drop),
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
            "GET",
            "/documents/get/{id}",
            "returns a document, or 404 if it does not exist",
            GetRequest.class,
            DocumentReply.class,
            this::get),
        new Route<>(
            Rule.AUTHENTICATED,
            "POST",
            "/documents/delete",
            "deletes documents",
            DeleteRequest.class,
            DeleteReply.class,
            this::delete),
        Route.readOnlyPost(
            Rule.AUTHENTICATED,
            "/documents/query",
            "finds documents by their metadata",
            QueryRequest.class,
            QueryReply.class,
            this::query),
        Route.readOnlyPost(
            Rule.AUTHENTICATED,
            "/documents/search",
            "searches documents by vector similarity, full text or both",
            SearchRequest.class,
            SearchReply.class,
            this::search));
  }

  private CompletableFuture<CollectionReply> create(CreateRequest request, RequestContext context) {
    var definition =
        new CollectionRoutes.Definition(
            request.name, request.dimension, request.metric, request.indexes, request.texts, null);
    return requests
        .write(definition.toOperation(), null, context)
        .thenApply(reply -> CollectionReply.of(reply.getResult().getCollection().getCollection()));
  }

  private CompletableFuture<ListReply> list(ListRequest request, RequestContext context) {
    var list = ListCollections.newBuilder().setFrom(orEmpty(request.from));
    return requests
        .read(ReadRequest.newBuilder().setListCollections(list), request.consistency, context)
        .thenApply(
            reply ->
                new ListReply(
                    reply.getCollections().getCollectionsList().stream()
                        .map(CollectionReply::of)
                        .toList(),
                    JsonFields.emptyToNull(reply.getCollections().getNext())));
  }

  private CompletableFuture<DropReply> drop(NameRequest request, RequestContext context) {
    var drop = DropCollection.newBuilder().setName(request.name);
    return requests
        .write(Operation.newBuilder().setDropCollection(drop), null, context)
        .thenApply(
            reply -> {
              Collection dropped = reply.getResult().getCollection().getCollection();
              return new DropReply(true, dropped.getName(), dropped.getDocuments());
            });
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

  private CompletableFuture<DocumentReply> get(GetRequest request, RequestContext context) {
    var get = new DocumentReadRoutes.GetOne(request.collection, request.id, request.vectors);
    return requests
        .read(get.toRead(), request.consistency, context)
        .thenApply(
            reply ->
                DocumentReply.of(DocumentFields.single(reply, request.collection, request.id)));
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

  private CompletableFuture<QueryReply> query(QueryRequest request, RequestContext context) {
    return requests.read(request.toRead(), request.consistency, context).thenApply(QueryReply::of);
  }

  private CompletableFuture<SearchReply> search(SearchRequest request, RequestContext context) {
    return requests
        .read(request.toRead(), request.consistency, context)
        .thenApply(
            reply ->
                new SearchReply(
                    reply.getSearch().getHitsList().stream().map(HitReply::of).toList(),
                    reply.getSearch().getExact(),
                    reply.getHeader().getNode()));
  }
}
