package io.quorate.server.transport.http;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.quorate.document.TextFields;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CreateCollection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteDocumentsResult;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DropCollection;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.UpdateDocuments;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.api.ExceptionCauses;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.security.Rule;
import io.quorate.server.transport.rpc.AsyncCalls;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the HTTP endpoints for collections and documents. */
final class DocumentRoutes {
  private static final String FILTER =
      "a filter on metadata, for example {\"lang\": \"en\", \"year\": {\"$gte\": 2020}}; default:"
          + " all documents";
  private static final String VECTORS = "whether to include the documents' vectors; default: false";
  private static final String VECTOR_OMITTED =
      "true if the document has a vector that was not requested; such a document cannot be written"
          + " back as is";

  private final KvRequestExecutor requests;
  private final ReadBeforeWriteOperations writes;

  DocumentRoutes(KvRequestExecutor requests) {
    this.requests = requests;
    this.writes = new ReadBeforeWriteOperations(requests);
  }

  enum Similarity {
    COSINE,
    DOT,
    EUCLIDEAN
  }

  record CreateRequest(
      String name,
      @JsonPropertyDescription(
              "the number of dimensions of the documents' vectors; omit for a collection without"
                  + " vectors")
          @Nullable Integer dimension,
      @JsonPropertyDescription("the similarity metric for vectors; default: cosine")
          @Nullable Similarity metric,
      @JsonPropertyDescription("the metadata fields to index for faster filtering")
          @Nullable List<String> indexes,
      @JsonPropertyDescription("the metadata fields to index for full-text search")
          @Nullable List<String> texts) {}

  record CollectionReply(
      String name,
      long dimension,
      Similarity metric,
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
          Similarity.valueOf(collection.getMetric().name()),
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

  record DocumentFields(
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
      List<DocumentFields> documents,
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
          DocumentJson.of(document.getMetadata()),
          document.getVectorCount() == 0 ? null : List.copyOf(document.getVectorList()),
          document.getVectorOmitted() ? true : null,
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
      @JsonPropertyDescription("the metadata field to sort by; default: the document ID")
          @Nullable String orderBy,
      @Nullable Boolean descending,
      @JsonPropertyDescription("the maximum number of documents to return, 1 to 1000; default: 100")
          @Nullable Integer limit,
      @JsonPropertyDescription("the page token; pass \"next_page\" from the previous response")
          @Nullable String page,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {}

  record QueryReply(
      List<DocumentReply> documents,
      @JsonPropertyDescription("the token for the next page; absent on the last page")
          @Nullable String nextPage,
      @JsonPropertyDescription("the name of the node that served the read") String node) {}

  record SearchRequest(
      String collection,
      @JsonPropertyDescription("the query vector for nearest-neighbor search")
          @Nullable List<Double> vector,
      @JsonPropertyDescription(
              "the full-text query, with phrases in quotes; if a vector is also given, the two"
                  + " rankings are combined")
          @Nullable String text,
      @JsonPropertyDescription(
              "the text fields to search; default: all text fields of the collection")
          @Nullable List<String> textFields,
      @JsonPropertyDescription("if true, a document must contain every term of the query")
          @Nullable Boolean allWords,
      @JsonPropertyDescription(
              "the weight of the text ranking relative to the vector ranking; default: 1")
          @Nullable Double textWeight,
      @JsonPropertyDescription("the maximum number of hits, 1 to 1000; default: 10")
          @Nullable Integer k,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription("if true, hits contain no metadata, vector or excerpts")
          @Nullable Boolean idsOnly,
      @JsonPropertyDescription(
              "if true, the search compares all vectors instead of using an approximate index")
          @Nullable Boolean exact,
      @JsonPropertyDescription(KvRequestExecutor.CONSISTENCY)
          KvRequestExecutor.@Nullable ReadConsistency consistency) {}

  record HitReply(
      String id,
      Double score,
      Double distance,
      @Nullable ObjectNode metadata,
      @Nullable List<Float> vector,
      @JsonPropertyDescription(VECTOR_OMITTED) @Nullable Boolean vectorOmitted,
      @JsonPropertyDescription("excerpts that contain the query terms, at most one per field")
          List<ExcerptReply> excerpts) {}

  record ExcerptReply(String field, List<PieceReply> pieces) {
    static ExcerptReply of(Highlight excerpt) {
      return new ExcerptReply(
          excerpt.getField(),
          excerpt.getFragmentsList().stream()
              .map(piece -> new PieceReply(piece.getText(), piece.getMatch()))
              .toList());
    }
  }

  record PieceReply(
      String text,
      @JsonPropertyDescription("whether this piece of text matches a query term") boolean match) {}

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
    var collection =
        Collection.newBuilder()
            .setName(request.name)
            .setDimension(request.dimension == null ? 0 : request.dimension)
            .addAllIndexes(request.indexes == null ? List.of() : request.indexes)
            .addAllTextFields(request.texts == null ? List.of() : request.texts);
    if (request.metric != null) {
      collection.setMetric(DistanceMetric.valueOf(request.metric.name()));
    }
    return requests
        .write(
            Operation.newBuilder()
                .setCreateCollection(CreateCollection.newBuilder().setCollection(collection)),
            null,
            context)
        .thenApply(reply -> CollectionReply.of(reply.getResult().getCollection().getCollection()));
  }

  private CompletableFuture<ListReply> list(ListRequest request, RequestContext context) {
    var list = ListCollections.newBuilder().setFrom(request.from == null ? "" : request.from);
    return requests
        .read(ReadRequest.newBuilder().setListCollections(list), request.consistency, context)
        .thenApply(
            reply ->
                new ListReply(
                    reply.getCollections().getCollectionsList().stream()
                        .map(CollectionReply::of)
                        .toList(),
                    reply.getCollections().getNext().isEmpty()
                        ? null
                        : reply.getCollections().getNext()));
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
    boolean onlyNew = Boolean.TRUE.equals(request.onlyNew);
    if (onlyNew) {
      put.setPrecondition(Precondition.newBuilder().setAbsent(true));
    }
    for (DocumentFields document : request.documents) {
      if (document.version != null) {
        put.setPrecondition(hasVersion(document.version, request));
      }
    }
    List<String> vectorUnspecified =
        request.documents.stream()
            .filter(document -> document.vector == null && !onlyNew)
            .map(DocumentFields::id)
            .toList();
    return writes
        .put(put.build(), vectorUnspecified, request.concern, context)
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
    if (Boolean.TRUE.equals(request.onlyNew)) {
      throw HttpException.invalid("\"version\" and \"only_new\" are mutually exclusive");
    }
    if (version < 1) {
      throw HttpException.invalid("\"version\" must be at least 1; found " + version);
    }
    return Precondition.newBuilder().setVersion(version).build();
  }

  private CompletableFuture<UpdateReply> update(UpdateRequest request, RequestContext context) {
    var update =
        UpdateDocuments.newBuilder()
            .setCollection(request.collection)
            .addIds(request.id)
            .setSet(fields(request.metadata))
            .addAllUnset(request.remove == null ? List.of() : request.remove);
    return requests
        .write(Operation.newBuilder().setUpdateDocuments(update), request.concern, context)
        .thenApply(
            reply ->
                new UpdateReply(
                    true,
                    reply.getResult().getUpdateDocuments().getVersionsList().stream()
                        .findFirst()
                        .orElse(0L),
                    List.copyOf(reply.getAcknowledgedByList())));
  }

  private static Document document(@Nullable DocumentFields fields) {
    if (fields == null || fields.id == null) {
      throw HttpException.invalid("every element of \"documents\" requires an \"id\"");
    }
    return Document.newBuilder()
        .setId(fields.id)
        .setMetadata(fields(fields.metadata))
        .addAllVector(vector(fields.vector))
        .setVectorOmitted(fields.vector == null && Boolean.TRUE.equals(fields.vectorOmitted))
        .build();
  }

  static Fields fields(@Nullable ObjectNode json) {
    return json == null ? Fields.getDefaultInstance() : DocumentJson.fields(json);
  }

  private static List<Float> vector(@Nullable List<Double> numbers) {
    if (numbers == null) {
      return List.of();
    }
    if (numbers.contains(null)) {
      throw HttpException.invalid("\"vector\" must be a list of numbers");
    }
    return numbers.stream().map(Double::floatValue).toList();
  }

  private CompletableFuture<DocumentReply> get(GetRequest request, RequestContext context) {
    var get =
        GetDocuments.newBuilder()
            .setCollection(request.collection)
            .addIds(request.id)
            .setVectors(!Boolean.FALSE.equals(request.vectors));
    return requests
        .read(ReadRequest.newBuilder().setGetDocuments(get), request.consistency, context)
        .thenApply(
            reply ->
                reply.getDocuments().getDocumentsList().stream()
                    .findFirst()
                    .map(DocumentReply::of)
                    .orElseThrow(
                        () ->
                            RequestException.notFound(
                                "document "
                                    + request.id
                                    + " does not exist in collection "
                                    + request.collection)));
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
    var query =
        QueryDocuments.newBuilder()
            .setCollection(request.collection)
            .setFilter(fields(request.filter))
            .setOrderBy(request.orderBy == null ? "" : request.orderBy)
            .setDescending(Boolean.TRUE.equals(request.descending))
            .setLimit(request.limit == null ? 0 : request.limit)
            .setPage(page(request.page))
            .setVectors(Boolean.TRUE.equals(request.vectors));
    return requests
        .read(ReadRequest.newBuilder().setQueryDocuments(query), request.consistency, context)
        .thenApply(
            reply -> {
              ByteString next = reply.getDocuments().getNextPage();
              return new QueryReply(
                  reply.getDocuments().getDocumentsList().stream().map(DocumentReply::of).toList(),
                  next.isEmpty()
                      ? null
                      : Base64.getUrlEncoder().withoutPadding().encodeToString(next.toByteArray()),
                  reply.getHeader().getNode());
            });
  }

  private static ByteString page(@Nullable String text) {
    try {
      return text == null
          ? ByteString.EMPTY
          : ByteString.copyFrom(Base64.getUrlDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid("\"page\" must be the next_page value of a previous response");
    }
  }

  private CompletableFuture<SearchReply> search(SearchRequest request, RequestContext context) {
    if (request.textWeight != null && !(request.textWeight > 0)) {
      throw HttpException.invalid("\"text_weight\" must be greater than 0");
    }
    boolean idsOnly = Boolean.TRUE.equals(request.idsOnly);
    if (idsOnly && Boolean.TRUE.equals(request.vectors)) {
      throw HttpException.invalid("\"ids_only\" and \"vectors\" are mutually exclusive");
    }
    var search =
        SearchDocuments.newBuilder()
            .setCollection(request.collection)
            .addAllVector(vector(request.vector))
            .setK(request.k == null ? 10 : request.k)
            .setFilter(fields(request.filter))
            .setVectors(Boolean.TRUE.equals(request.vectors))
            .setIdsOnly(idsOnly)
            .setExact(Boolean.TRUE.equals(request.exact))
            .setText(request.text == null ? "" : request.text)
            .addAllTextFields(request.textFields == null ? List.of() : request.textFields)
            .setMatchAllTerms(Boolean.TRUE.equals(request.allWords))
            .setTextWeight(request.textWeight == null ? 1 : request.textWeight);
    return requests
        .read(ReadRequest.newBuilder().setSearchDocuments(search), request.consistency, context)
        .thenApply(
            reply ->
                new SearchReply(
                    reply.getSearch().getHitsList().stream()
                        .map(
                            hit -> {
                              DocumentReply document = DocumentReply.of(hit.getDocument());
                              return new HitReply(
                                  document.id,
                                  hit.getScore(),
                                  hit.getDistance(),
                                  idsOnly ? null : document.metadata,
                                  document.vector,
                                  document.vectorOmitted,
                                  hit.getHighlightsList().stream().map(ExcerptReply::of).toList());
                            })
                        .toList(),
                    reply.getSearch().getExact(),
                    reply.getHeader().getNode()));
  }
}
