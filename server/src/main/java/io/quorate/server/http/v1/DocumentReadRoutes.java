package io.quorate.server.http.v1;

import static io.quorate.server.http.route.JsonFields.isTrue;
import static io.quorate.server.http.route.JsonFields.orEmpty;
import static io.quorate.server.http.v1.DocumentFields.fields;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.command.Limits;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.GetDocuments;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchResult;
import io.quorate.server.api.DocumentJson;
import io.quorate.server.api.InRange;
import io.quorate.server.api.RequestException;
import io.quorate.server.http.route.ApiCall;
import io.quorate.server.http.route.HttpException;
import io.quorate.server.http.route.JsonFields;
import io.quorate.server.http.route.Route;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Defines the {@code /v1} endpoints that get, query, count and search documents. */
public final class DocumentReadRoutes {
  private static final String COLLECTION = CollectionRoutes.PATH;

  private static final String FILTER =
      "a filter on metadata, for example {\"lang\": \"en\", \"year\": {\"$gte\": 2020}}; default:"
          + " all documents";
  private static final String VECTORS = "whether to include the documents' vectors; default: false";
  private static final String ENCODING =
      "float (default) returns vectors in \"vector\", and base64 in \"vector_base64\"";
  private static final String IDS_ONLY = "if true, the results contain no metadata or vectors";
  private static final String EXPLAIN = "if true, the response has an \"explanation\"";
  private static final String EXPLANATION = "how the documents were found, if requested";

  private DocumentReadRoutes() {}

  enum VectorEncoding {
    FLOAT,
    BASE64
  }

  record GetOne(
      String collection,
      String id,
      @JsonPropertyDescription("whether to include the document's vector; default: true")
          @Nullable Boolean vectors,
      @JsonPropertyDescription(ENCODING) @Nullable VectorEncoding vectorEncoding) {
    ReadRequest.Builder toRead() {
      return new GetMany(collection, List.of(id), !Boolean.FALSE.equals(vectors), vectorEncoding)
          .toRead();
    }
  }

  record GetMany(
      String collection,
      @JsonDeserialize(contentUsing = JsonFields.StringOrInteger.class) List<String> ids,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription(ENCODING) @Nullable VectorEncoding vectorEncoding) {
    ReadRequest.Builder toRead() {
      return ReadRequest.newBuilder()
          .setGetDocuments(
              GetDocuments.newBuilder()
                  .setCollection(collection)
                  .addAllIds(ids)
                  .setVectors(isTrue(vectors)));
    }
  }

  record Query(
      String collection,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription("the metadata field to sort by; default: the document ID")
          @Nullable String orderBy,
      @Nullable Boolean descending,
      @JsonPropertyDescription("the maximum number of documents to return, 1 to 1000; default: 100")
          @InRange(max = Limits.DOCUMENTS)
          @Nullable Integer limit,
      @JsonPropertyDescription(DocumentFields.PAGE) @Nullable String page,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription(ENCODING) @Nullable VectorEncoding vectorEncoding,
      @JsonPropertyDescription(IDS_ONLY) @Nullable Boolean idsOnly,
      @JsonPropertyDescription(EXPLAIN) @Nullable Boolean explain) {
    ReadRequest.Builder toRead() {
      checkContent(idsOnly, vectors);
      return ReadRequest.newBuilder()
          .setQueryDocuments(
              QueryDocuments.newBuilder()
                  .setCollection(collection)
                  .setFilter(fields(filter))
                  .setOrderBy(orEmpty(orderBy))
                  .setDescending(isTrue(descending))
                  .setLimit(limit == null ? 0 : limit)
                  .setPage(JsonFields.decodeBase64("page", orEmpty(page)))
                  .setVectors(isTrue(vectors))
                  .setIdsOnly(isTrue(idsOnly))
                  .setExplain(isTrue(explain)));
    }
  }

  record Count(
      String collection,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription(EXPLAIN) @Nullable Boolean explain) {}

  record Search(
      String collection,
      @JsonPropertyDescription("the query vector for nearest-neighbor search")
          @Nullable List<Double> vector,
      @JsonPropertyDescription(DocumentFields.VECTOR_BASE64) @Nullable String vectorBase64,
      @JsonPropertyDescription("a text that the collection's embedder turns into the query vector")
          @Nullable String query,
      @JsonPropertyDescription(
              "the full-text query, with phrases in quotes; with a vector, the two rankings are"
                  + " combined")
          @Nullable String text,
      @JsonPropertyDescription(
              "the text fields to search; default: all text fields of the collection")
          @Nullable List<String> textFields,
      @JsonPropertyDescription("if true, a document must contain every term of the text")
          @Nullable Boolean allTerms,
      @JsonPropertyDescription(
              "the weight of the text ranking relative to the vector ranking; default: 1")
          @Nullable Double textWeight,
      @JsonPropertyDescription("the maximum number of hits, 1 to 1000; default: 10")
          @InRange(max = Limits.DOCUMENTS)
          @Nullable Integer limit,
      @JsonPropertyDescription(
              "the number of best hits to skip, at most 1000 minus limit; default: 0")
          @InRange(min = 0, max = Limits.DOCUMENTS - 1)
          @Nullable Integer offset,
      @JsonPropertyDescription("hits with a lower score are omitted; default: no minimum")
          @Nullable Double minScore,
      @JsonPropertyDescription(FILTER) @Nullable ObjectNode filter,
      @JsonPropertyDescription(VECTORS) @Nullable Boolean vectors,
      @JsonPropertyDescription(ENCODING) @Nullable VectorEncoding vectorEncoding,
      @JsonPropertyDescription(IDS_ONLY) @Nullable Boolean idsOnly,
      @JsonPropertyDescription(
              "if true, the search compares all vectors instead of using an approximate index")
          @Nullable Boolean exact,
      @JsonPropertyDescription(
              "the size of a graph search's candidate list (HNSW's ef), at most 10000; more improve"
                  + " recall and take longer; default: the collection's")
          @InRange(min = 0, max = Limits.CANDIDATES)
          @Nullable Integer candidates,
      @JsonPropertyDescription(EXPLAIN) @Nullable Boolean explain) {
    ReadRequest.Builder toRead() {
      if (textWeight != null && !(textWeight > 0)) {
        throw HttpException.invalid("\"text_weight\" must be greater than 0");
      }
      checkContent(idsOnly, vectors);
      var search =
          SearchDocuments.newBuilder()
              .setCollection(collection)
              .addAllVector(DocumentFields.vector(vector, vectorBase64))
              .setQuery(orEmpty(query))
              .setLimit(limit == null ? 10 : limit)
              .setOffset(offset == null ? 0 : offset)
              .setFilter(fields(filter))
              .setVectors(isTrue(vectors))
              .setIdsOnly(isTrue(idsOnly))
              .setExact(isTrue(exact))
              .setCandidates(candidates == null ? 0 : candidates)
              .setExplain(isTrue(explain))
              .setText(orEmpty(text))
              .addAllTextFields(orEmpty(textFields))
              .setAllTerms(isTrue(allTerms))
              .setTextWeight(textWeight == null ? 1 : textWeight);
      if (minScore != null) {
        search.setMinScore(minScore);
      }
      return ReadRequest.newBuilder().setSearchDocuments(search);
    }
  }

  private static void checkContent(@Nullable Boolean idsOnly, @Nullable Boolean vectors) {
    if (isTrue(idsOnly) && isTrue(vectors)) {
      throw HttpException.invalid("\"ids_only\" and \"vectors\" are mutually exclusive");
    }
  }

  public record StoredDocument(
      String id,
      @Nullable ObjectNode metadata,
      @Nullable List<Float> vector,
      @JsonPropertyDescription(DocumentFields.VECTOR_BASE64) @Nullable String vectorBase64,
      @JsonPropertyDescription("true if the document has a vector that was not requested")
          @Nullable Boolean vectorOmitted,
      @JsonPropertyDescription("the revision of the last write") String revision,
      String createRevision,
      long version) {
    public static StoredDocument of(Document document) {
      return of(document, VectorEncoding.FLOAT);
    }

    static StoredDocument of(Document document, @Nullable VectorEncoding encoding) {
      boolean hasVector = document.getVectorCount() > 0;
      boolean base64 = encoding == VectorEncoding.BASE64;
      return new StoredDocument(
          document.getId(),
          document.getMetadataOmitted() ? null : DocumentJson.of(document.getMetadata()),
          hasVector && !base64 ? document.getVectorList() : null,
          hasVector && base64 ? DocumentFields.vectorBase64(document) : null,
          document.getVectorOmitted() ? true : null,
          JsonFields.unsigned(document.getRevision()),
          JsonFields.unsigned(document.getCreateRevision()),
          document.getVersion());
    }
  }

  record DocumentResponse(@JsonUnwrapped StoredDocument document, ReadHeader header) {}

  public record QueryExplanation(
      @JsonPropertyDescription("the plan, such as \"collection scan\"; the wording may change")
          String plan,
      @JsonPropertyDescription("the number of documents read to evaluate the filter and the order")
          long documentsExamined,
      @JsonPropertyDescription("the number of index entries read, including abandoned plans")
          long indexEntriesExamined) {
    static @Nullable QueryExplanation of(ReadReply reply) {
      return reply.hasExplanation() ? of(reply.getExplanation()) : null;
    }

    static QueryExplanation of(io.quorate.proto.v1.QueryExplanation explanation) {
      return new QueryExplanation(
          explanation.getPlan(),
          explanation.getDocumentsExamined(),
          explanation.getIndexEntriesExamined());
    }
  }

  public record DocumentPage(
      List<StoredDocument> documents,
      @JsonPropertyDescription(DocumentFields.NEXT_PAGE) @Nullable String nextPage,
      @JsonPropertyDescription(EXPLANATION) @Nullable QueryExplanation explanation,
      ReadHeader header) {
    static DocumentPage of(ReadReply reply, @Nullable VectorEncoding encoding) {
      return new DocumentPage(
          reply.getDocuments().getDocumentsList().stream()
              .map(document -> StoredDocument.of(document, encoding))
              .toList(),
          JsonFields.pageToken(reply.getDocuments().getNextPage()),
          QueryExplanation.of(reply),
          ReadHeader.of(reply));
    }
  }

  record DocumentCount(
      long count,
      @JsonPropertyDescription(EXPLANATION) @Nullable QueryExplanation explanation,
      ReadHeader header) {}

  public record SearchHit(
      @JsonUnwrapped StoredDocument document,
      @JsonPropertyDescription("the relevance, where higher is better") double score,
      double distance,
      @JsonPropertyDescription("passages that contain the search terms, at most one per field")
          List<Highlight> highlights) {
    static SearchHit of(Hit hit, @Nullable VectorEncoding encoding) {
      return new SearchHit(
          StoredDocument.of(hit.getDocument(), encoding),
          hit.getScore(),
          hit.getDistance(),
          hit.getHighlightsList());
    }
  }

  public enum SearchMethod {
    TEXT,
    EXACT_SCAN,
    GRAPH,
    QUANTIZED_GRAPH
  }

  public record SearchExplanation(
      SearchMethod method,
      @JsonPropertyDescription("why the node chose that method; the wording may change")
          String reason,
      @JsonPropertyDescription("the number of comparisons, including an abandoned graph search")
          long vectorsCompared,
      @JsonPropertyDescription(
              "the initial size of the candidate list, or 0 if no graph was searched")
          int candidates,
      @JsonPropertyDescription("how the filter was evaluated, if there was one")
          @Nullable QueryExplanation filter) {
    static SearchExplanation of(io.quorate.proto.v1.SearchExplanation explanation) {
      return new SearchExplanation(
          SearchMethod.valueOf(explanation.getMethod().name().replace("SEARCH_METHOD_", "")),
          explanation.getReason(),
          explanation.getVectorsCompared(),
          explanation.getCandidates(),
          explanation.hasFilter() ? QueryExplanation.of(explanation.getFilter()) : null);
    }
  }

  public record SearchHits(
      @JsonPropertyDescription("the hits, best match first") List<SearchHit> hits,
      @JsonPropertyDescription("whether the hits are guaranteed to be the best") boolean exact,
      @JsonPropertyDescription("how the search was executed, if requested")
          @Nullable SearchExplanation explanation,
      ReadHeader header) {
    static SearchHits of(ReadReply reply, @Nullable VectorEncoding encoding) {
      SearchResult result = reply.getSearch();
      return new SearchHits(
          result.getHitsList().stream().map(hit -> SearchHit.of(hit, encoding)).toList(),
          result.getExact(),
          result.hasExplanation() ? SearchExplanation.of(result.getExplanation()) : null,
          ReadHeader.of(reply));
    }
  }

  public static List<Route<?, ?>> all() {
    return Route.withQueryVariants(
        "/documents/{id}",
        "/document",
        Route.v1("GET", COLLECTION + "/documents/{id}", "getDocument", "returns a document")
            .read(GetOne.class, DocumentResponse.class, DocumentReadRoutes::get),
        Route.v1("POST", COLLECTION + "/get", "getDocuments", "returns documents by their IDs")
            .read(
                GetMany.class,
                DocumentPage.class,
                (request, call) ->
                    call.read(request.toRead())
                        .thenApply(reply -> DocumentPage.of(reply, request.vectorEncoding))),
        Route.v1("POST", COLLECTION + "/query", "queryDocuments", "finds documents by metadata")
            .read(
                Query.class,
                DocumentPage.class,
                (request, call) ->
                    call.read(request.toRead())
                        .thenApply(reply -> DocumentPage.of(reply, request.vectorEncoding))),
        Route.v1("POST", COLLECTION + "/count", "countDocuments", "counts matching documents")
            .read(Count.class, DocumentCount.class, DocumentReadRoutes::count),
        Route.v1("POST", COLLECTION + "/search", "searchDocuments", "searches by vector or text")
            .read(
                Search.class,
                SearchHits.class,
                (request, call) ->
                    call.read(request.toRead())
                        .thenApply(reply -> SearchHits.of(reply, request.vectorEncoding))));
  }

  private static CompletableFuture<DocumentResponse> get(GetOne request, ApiCall call) {
    return call.read(request.toRead())
        .thenApply(reply -> {
          if (reply.getDocuments().getDocumentsCount() == 0) {
            throw RequestException.notFound(
                "document " + request.id + " does not exist in collection " + request.collection);
          }
          return new DocumentResponse(
              StoredDocument.of(reply.getDocuments().getDocuments(0), request.vectorEncoding),
              ReadHeader.of(reply));
        });
  }

  private static CompletableFuture<DocumentCount> count(Count request, ApiCall call) {
    var count =
        CountDocuments.newBuilder()
            .setCollection(request.collection)
            .setFilter(fields(request.filter))
            .setExplain(isTrue(request.explain));
    return call.read(ReadRequest.newBuilder().setCountDocuments(count))
        .thenApply(reply ->
            new DocumentCount(reply.getCount(), QueryExplanation.of(reply), ReadHeader.of(reply)));
  }
}
