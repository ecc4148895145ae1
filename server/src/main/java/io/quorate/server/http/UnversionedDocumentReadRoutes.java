package io.quorate.server.http;

import static io.quorate.server.http.DocumentFields.FILTER;
import static io.quorate.server.http.DocumentFields.VECTORS;
import static io.quorate.server.http.DocumentFields.VECTOR_OMITTED;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fragment;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.api.RequestContext;
import io.quorate.server.security.Rule;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines the unversioned HTTP endpoints that read documents. They build their requests with the
 * code of the {@code /v1} endpoints.
 */
record UnversionedDocumentReadRoutes(KvRequestExecutor requests) {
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
            "GET",
            "/documents/get/{id}",
            "returns a document, or 404 if it does not exist",
            GetRequest.class,
            DocumentReply.class,
            this::get),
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

  private CompletableFuture<DocumentReply> get(GetRequest request, RequestContext context) {
    var get = new DocumentReadRoutes.GetOne(request.collection, request.id, request.vectors);
    return requests
        .read(get.toRead(), request.consistency, context)
        .thenApply(
            reply ->
                DocumentReply.of(DocumentFields.single(reply, request.collection, request.id)));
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
