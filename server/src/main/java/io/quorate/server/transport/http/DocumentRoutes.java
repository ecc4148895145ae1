package io.quorate.server.transport.http;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.quorate.document.TextFields;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CreateCollection;
import io.quorate.proto.v1.DeleteDocuments;
import io.quorate.proto.v1.DeleteDocumentsResult;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DropCollection;
import io.quorate.proto.v1.Excerpt;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.Metric;
import io.quorate.proto.v1.Operation;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.Precondition;
import io.quorate.proto.v1.PutDocuments;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.server.api.Causes;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.api.RequestContext;
import io.quorate.server.api.RequestException;
import io.quorate.server.transport.rpc.Futures;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Collections and documents for curl. */
final class DocumentRoutes {
  private static final String FILTER =
      "which documents are meant, by their metadata: {\"lang\": \"en\", \"year\": {\"$gte\":"
          + " 2020}}. Default: all";
  private static final String VECTORS = "true = with their vectors";
  private static final String VECTOR_OMITTED =
      "true = the document has a vector that was not requested, so it cannot be written back";

  private final KvRequests requests;
  private final DocumentWrites writes;

  DocumentRoutes(KvRequests requests) {
    this.requests = requests;
    this.writes = new DocumentWrites(requests);
  }

  enum Similarity {
    COSINE,
    DOT,
    EUCLIDEAN
  }

  record CreateRequest(
      String name,
      @JsonPropertyDescription("of the documents' vectors; default: they have none")
          @Nullable Integer dimension,
      @JsonPropertyDescription("how near two vectors are; default: cosine")
          @Nullable Similarity metric,
      @JsonPropertyDescription("metadata fields that many filters ask for")
          @Nullable List<String> indexes,
      @JsonPropertyDescription("metadata fields whose words are searched for")
          @Nullable List<String> texts) {}

  record CollectionReply(
      String name,
      long dimension,
      Similarity metric,
      List<String> indexes,
      List<String> texts,
      @JsonPropertyDescription("version of the text analyzer; 0 without text fields") long analyzer,
      long documents) {
    static CollectionReply of(Collection collection) {
      return new CollectionReply(
          collection.getName(),
          collection.getDimension(),
          Similarity.valueOf(collection.getMetric().name()),
          List.copyOf(collection.getIndexesList()),
          List.copyOf(collection.getTextsList()),
          TextFields.analyzerOf(collection),
          collection.getDocuments());
    }
  }

  record ListRequest(
      @JsonPropertyDescription("next of an earlier answer") @Nullable String from,
      @JsonPropertyDescription(KvRequests.CONSISTENCY)
          KvRequests.@Nullable Freshness consistency) {}

  record ListReply(
      List<CollectionReply> collections,
      @JsonPropertyDescription("there are more, from this name on") @Nullable String next) {}

  record NameRequest(String name) {}

  record DropReply(boolean dropped, String name, long documents) {}

  record DocumentFields(
      String id,
      @Nullable ObjectNode metadata,
      @JsonPropertyDescription("required if the stored document has a vector; [] removes it")
          @Nullable List<Double> vector,
      @JsonPropertyDescription(VECTOR_OMITTED) @Nullable Boolean vectorOmitted,
      @JsonPropertyDescription(
              "writes only if the stored document has this version; requires a put of one document")
          @Nullable Long version) {}

  record UpdateRequest(
      String collection,
      String id,
      @JsonPropertyDescription("fields to add or overwrite") @Nullable ObjectNode metadata,
      @JsonPropertyDescription("names of fields to remove") @Nullable List<String> remove,
      @JsonPropertyDescription(KvRequests.CONCERN) @Nullable String concern) {}

  record UpdateReply(boolean success, long version, List<String> acknowledgedBy) {}

  record PutRequest(
      String collection,
      List<DocumentFields> documents,
      @JsonPropertyDescription("true = fails when one of them exists already")
          @Nullable Boolean onlyNew,
      @JsonPropertyDescription(KvRequests.CONCERN) @Nullable String concern) {}

  record PutReply(boolean success, List<Long> versions, List<String> acknowledgedBy) {}

  record GetRequest(
      String id,
      String collection,
      @JsonPropertyDescription("false = omit the vector; default: true") @Nullable Boolean vectors,
      @JsonPropertyDescription(KvRequests.CONSISTENCY)
          KvRequests.@Nullable Freshness consistency) {}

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
      @JsonPropertyDescription("deletes only those that match; default: all of them")
          @Nullable ObjectNode filter,
      @JsonPropertyDescription(KvRequests.CONCERN) @Nullable String concern) {}

  record DeleteReply(long deleted) {}

  record QueryRequest(
      String collection,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription("a metadata field; default: their ids") @Nullable String orderBy,
      @Nullable Boolean descending,
      @JsonPropertyDescription("1 to 1000; default: 100") @Nullable Integer limit,
      @JsonPropertyDescription("next_page of an earlier answer") @Nullable String page,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription(KvRequests.CONSISTENCY)
          KvRequests.@Nullable Freshness consistency) {}

  record QueryReply(
      List<DocumentReply> documents,
      @JsonPropertyDescription("there are more") @Nullable String nextPage,
      @JsonPropertyDescription("name of the node that served the read") String node) {}

  record SearchRequest(
      String collection,
      @JsonPropertyDescription("finds the nearest documents") @Nullable List<Double> vector,
      @JsonPropertyDescription(
              "finds documents with these words, and phrases in quotes; with a vector the ranks in"
                  + " both lists count")
          @Nullable String text,
      @JsonPropertyDescription("look in these only; default: all text fields of the collection")
          @Nullable List<String> textFields,
      @JsonPropertyDescription("true = each word must be there") @Nullable Boolean allWords,
      @JsonPropertyDescription("how much the words count beside a vector; default: 1")
          @Nullable Double textWeight,
      @JsonPropertyDescription("how many; 1 to 1000, default: 10") @Nullable Integer k,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription("true = hits have no metadata, vector or excerpts")
          @Nullable Boolean idsOnly,
      @JsonPropertyDescription("true = compares with all vectors, whatever index there is")
          @Nullable Boolean exact,
      @JsonPropertyDescription(KvRequests.CONSISTENCY)
          KvRequests.@Nullable Freshness consistency) {}

  record HitReply(
      String id,
      Double score,
      Double distance,
      @Nullable ObjectNode metadata,
      @Nullable List<Float> vector,
      @JsonPropertyDescription(VECTOR_OMITTED) @Nullable Boolean vectorOmitted,
      @JsonPropertyDescription("where the words are, one at most of each field")
          List<ExcerptReply> excerpts) {}

  record ExcerptReply(String field, List<PieceReply> pieces) {
    static ExcerptReply of(Excerpt excerpt) {
      return new ExcerptReply(
          excerpt.getField(),
          excerpt.getPiecesList().stream()
              .map(piece -> new PieceReply(piece.getText(), piece.getMatch()))
              .toList());
    }
  }

  record PieceReply(
      String text, @JsonPropertyDescription("it is a word that was searched for") boolean match) {}

  record SearchReply(
      @JsonPropertyDescription("best first") List<HitReply> hits,
      boolean exact,
      @JsonPropertyDescription("name of the node that served the read") String node) {}

  List<Route<?, ?>> all() {
    return List.of(
        new Route<>(
            "POST",
            "/collections/create",
            "creates a collection of documents",
            CreateRequest.class,
            CollectionReply.class,
            this::create),
        new Route<>(
            "GET",
            "/collections/list",
            "all collections",
            ListRequest.class,
            ListReply.class,
            this::list),
        new Route<>(
            "DELETE",
            "/collections/drop/{name}",
            "deletes a collection and its documents",
            NameRequest.class,
            DropReply.class,
            this::drop),
        new Route<>(
            "POST",
            "/documents/put",
            "writes documents, all or none",
            PutRequest.class,
            PutReply.class,
            this::put),
        new Route<>(
            "POST",
            "/documents/update",
            "changes metadata fields of a document, and keeps its vector and other fields",
            UpdateRequest.class,
            UpdateReply.class,
            this::update),
        new Route<>(
            "GET",
            "/documents/get/{id}",
            "a document; 404 when there is none",
            GetRequest.class,
            DocumentReply.class,
            this::get),
        new Route<>(
            "POST",
            "/documents/delete",
            "deletes documents",
            DeleteRequest.class,
            DeleteReply.class,
            this::delete),
        Route.question(
            "/documents/query",
            "documents by their metadata",
            QueryRequest.class,
            QueryReply.class,
            this::query),
        Route.question(
            "/documents/search",
            "documents whose vectors are nearest to another one",
            SearchRequest.class,
            SearchReply.class,
            this::search));
  }

  private CompletableFuture<CollectionReply> create(CreateRequest request, RequestContext call) {
    var collection =
        Collection.newBuilder()
            .setName(request.name)
            .setDimension(request.dimension == null ? 0 : request.dimension)
            .addAllIndexes(request.indexes == null ? List.of() : request.indexes)
            .addAllTexts(request.texts == null ? List.of() : request.texts);
    if (request.metric != null) {
      collection.setMetric(Metric.valueOf(request.metric.name()));
    }
    return requests
        .write(
            Operation.newBuilder()
                .setCreateCollection(CreateCollection.newBuilder().setCollection(collection)),
            null,
            call)
        .thenApply(reply -> CollectionReply.of(reply.getResult().getCollection().getCollection()));
  }

  private CompletableFuture<ListReply> list(ListRequest request, RequestContext call) {
    var list = ListCollections.newBuilder().setFrom(request.from == null ? "" : request.from);
    return requests
        .read(ReadRequest.newBuilder().setListCollections(list), request.consistency, call)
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

  private CompletableFuture<DropReply> drop(NameRequest request, RequestContext call) {
    var drop = DropCollection.newBuilder().setName(request.name);
    return requests
        .write(Operation.newBuilder().setDropCollection(drop), null, call)
        .thenApply(
            reply -> {
              Collection dropped = reply.getResult().getCollection().getCollection();
              return new DropReply(true, dropped.getName(), dropped.getDocuments());
            });
  }

  private CompletableFuture<PutReply> put(PutRequest request, RequestContext call) {
    var put = PutDocuments.newBuilder().setCollection(request.collection);
    request.documents.forEach(each -> put.addDocuments(document(each)));
    boolean onlyNew = Boolean.TRUE.equals(request.onlyNew);
    if (onlyNew) {
      put.setPrecondition(Precondition.newBuilder().setAbsent(true));
    }
    for (DocumentFields each : request.documents) {
      if (each.version != null) {
        put.setPrecondition(hasVersion(each.version, request));
      }
    }
    List<String> vectorUnspecified =
        request.documents.stream()
            .filter(each -> each.vector == null && !onlyNew)
            .map(DocumentFields::id)
            .toList();
    return writes
        .put(put.build(), vectorUnspecified, request.concern, call)
        .thenApply(
            reply ->
                new PutReply(
                    true,
                    reply.getResult().getPutDocuments().getVersionsList(),
                    List.copyOf(reply.getAcknowledgedByList())));
  }

  /** A put has one precondition for all of its documents, so it can check only one version. */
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

  private CompletableFuture<UpdateReply> update(UpdateRequest request, RequestContext call) {
    Fields set = fields(request.metadata);
    Set<String> remove = request.remove == null ? Set.of() : Set.copyOf(request.remove);
    for (var field : set.getFieldsList()) {
      if (remove.contains(field.getName())) {
        throw HttpException.invalid(
            "field \"%s\" is in both \"metadata\" and \"remove\"".formatted(field.getName()));
      }
    }
    return writes
        .updateMetadata(request.collection, request.id, set, remove, request.concern, call)
        .thenApply(
            reply ->
                new UpdateReply(
                    true,
                    reply.getResult().getPutDocuments().getVersionsList().stream()
                        .findFirst()
                        .orElse(0L),
                    List.copyOf(reply.getAcknowledgedByList())));
  }

  private static Document document(@Nullable DocumentFields fields) {
    if (fields == null || fields.id == null) {
      throw HttpException.invalid("each of \"documents\" needs an \"id\"");
    }
    return Document.newBuilder()
        .setId(fields.id)
        .setMetadata(fields(fields.metadata))
        .addAllVector(vector(fields.vector))
        .setVectorOmitted(fields.vector == null && Boolean.TRUE.equals(fields.vectorOmitted))
        .build();
  }

  private static Fields fields(@Nullable ObjectNode json) {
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

  private CompletableFuture<DocumentReply> get(GetRequest request, RequestContext call) {
    var get =
        GetDocuments.newBuilder()
            .setCollection(request.collection)
            .addIds(request.id)
            .setVectors(!Boolean.FALSE.equals(request.vectors));
    return requests
        .read(ReadRequest.newBuilder().setGetDocuments(get), request.consistency, call)
        .thenApply(
            reply ->
                reply.getDocuments().getDocumentsList().stream()
                    .findFirst()
                    .map(DocumentReply::of)
                    .orElseThrow(
                        () ->
                            RequestException.notFound(
                                "there is no document "
                                    + request.id
                                    + " in "
                                    + request.collection)));
  }

  private CompletableFuture<DeleteReply> delete(DeleteRequest request, RequestContext call) {
    var delete =
        DeleteDocuments.newBuilder()
            .setCollection(request.collection)
            .addAllIds(request.ids.stream().distinct().toList())
            .setFilter(fields(request.filter))
            .setPartial(true);
    return deleteInChunks(delete.build(), request.concern, 0, call);
  }

  /** Repeats the delete until no ID remains. Each chunk has its own timeout. */
  private CompletableFuture<DeleteReply> deleteInChunks(
      DeleteDocuments delete, @Nullable String concern, long deletedBefore, RequestContext call) {
    return Futures.call(
            () -> requests.write(Operation.newBuilder().setDeleteDocuments(delete), concern, call))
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
                  call.withDeadline(Deadline.after(Deadline.DEFAULT)));
            });
  }

  /** A delete that is half done is neither applied nor not applied. */
  private static Throwable deleteFailure(long deletedBefore, Throwable failure) {
    if (!(Causes.of(failure) instanceof RequestException cause)) {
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

  private CompletableFuture<QueryReply> query(QueryRequest request, RequestContext call) {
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
        .read(ReadRequest.newBuilder().setQueryDocuments(query), request.consistency, call)
        .thenApply(
            reply -> {
              ByteString next = reply.getDocuments().getNextPage();
              return new QueryReply(
                  reply.getDocuments().getDocumentsList().stream().map(DocumentReply::of).toList(),
                  next.isEmpty()
                      ? null
                      : Base64.getUrlEncoder().withoutPadding().encodeToString(next.toByteArray()),
                  reply.getEvidence().getNode());
            });
  }

  private static ByteString page(@Nullable String text) {
    try {
      return text == null
          ? ByteString.EMPTY
          : ByteString.copyFrom(Base64.getUrlDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid("\"page\" must be the next_page of an earlier answer");
    }
  }

  private CompletableFuture<SearchReply> search(SearchRequest request, RequestContext call) {
    if (request.textWeight != null && !(request.textWeight > 0)) {
      throw HttpException.invalid("\"text_weight\" must be over 0");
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
            .setAllWords(Boolean.TRUE.equals(request.allWords))
            .setTextWeight(request.textWeight == null ? 1 : request.textWeight);
    return requests
        .read(ReadRequest.newBuilder().setSearchDocuments(search), request.consistency, call)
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
                                  hit.getExcerptsList().stream().map(ExcerptReply::of).toList());
                            })
                        .toList(),
                    reply.getSearch().getExact(),
                    reply.getEvidence().getNode()));
  }
}
