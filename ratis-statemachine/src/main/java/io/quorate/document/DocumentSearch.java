package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DecodedSizeEstimator;
import io.quorate.command.DocumentValidator;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Highlight;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchExplanation;
import io.quorate.proto.v1.SearchMethod;
import io.quorate.proto.v1.SearchResult;
import io.quorate.store.StateReader;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ObjDoubleConsumer;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Executes vector, full-text and hybrid searches. A hybrid search combines a document's ranks in
 * the two result lists with reciprocal rank fusion, because vector scores and text scores are not
 * comparable.
 */
public final class DocumentSearch {
  /** The number of top ranks of each of the two searches that rank fusion adds up. */
  private static final int FUSION_WINDOW = 100;

  /**
   * The constant added to each rank in reciprocal rank fusion, which keeps the top ranks from
   * outweighing all others.
   */
  private static final int RANK_CONSTANT = 60;

  private final StateReader state;
  private final StoredCollection collection;
  private final SearchDocuments request;
  private final QueryContext context;

  private DocumentSearch(StateReader state, SearchDocuments request, Runnable pause) {
    Limits.check("limit", request.getLimit(), 1, Limits.DOCUMENTS);
    Limits.check("offset", request.getOffset(), 0, Limits.DOCUMENTS - request.getLimit());
    if (!Double.isFinite(request.getMinScore())) {
      throw new InvalidCommandException(
          "min_score must be a finite number; found " + request.getMinScore());
    }
    if (!(request.getTextWeight() >= 0 && request.getTextWeight() <= 1_000)) {
      throw new InvalidCommandException(
          Limits.outOfRange("text_weight", 0, 1_000, request.getTextWeight()));
    }
    DocumentValidator.checkCandidates(request.getCandidates());
    this.state = state;
    this.collection = DocumentQuery.collection(state, request.getCollection());
    if (request.hasCollectionRevision()
        && request.getCollectionRevision() != collection.options().getRevision()) {
      throw new CollectionChangedException(request.getCollection());
    }
    this.request = request;
    this.context = new QueryContext(state, collection, request.getFilter(), pause);
  }

  /**
   * Returns the {@code limit} best documents that match the request's filter, after skipping {@code
   * offset} of them, and without those that score below the minimum.
   *
   * @param pause a callback that is invoked periodically and may throw to cancel the search
   * @throws InvalidCommandException if the request is invalid
   * @throws NoSuchCollectionException if the collection does not exist
   * @throws IndexBehindException if the full-text index has not caught up yet; the caller may retry
   *     later
   */
  public static SearchResult search(
      StateReader state, SearchDocuments request, SearchIndexSet indexes, Runnable pause) {
    var search = new DocumentSearch(state, request, pause);
    int depth = request.getOffset() + request.getLimit();
    if (request.getText().isEmpty()) {
      var vectors = search.vectors(indexes, pause);
      return search.buildResult(
          vectors.find(depth),
          vectors.isExact(),
          vectors::explain,
          vectors::distance,
          vectors::record,
          null);
    }
    try (var textSearch = new TextSearch(search.context, request, indexes, pause)) {
      if (request.getVectorCount() == 0) {
        return search.buildResult(
            textSearch.find(depth),
            true,
            DocumentSearch::explainText,
            hit -> -hit.score(),
            id -> search.collection.record(state, id),
            textSearch);
      }
      int limit = Math.max(FUSION_WINDOW, depth);
      var vectors = search.vectors(indexes, pause);
      double textWeight = request.getTextWeight() == 0 ? 1 : request.getTextWeight();
      return search.buildResult(
          fuse(vectors.find(limit), textSearch.find(limit), textWeight),
          vectors.isExact(),
          () -> explainHybrid(vectors.explain(), limit),
          hit -> -hit.score(),
          vectors::record,
          textSearch);
    }
  }

  private static SearchExplanation explainText() {
    return SearchExplanation.newBuilder()
        .setMethod(SearchMethod.SEARCH_METHOD_TEXT)
        .setReason("The request has no vector, so only the full-text index was searched.")
        .build();
  }

  private static SearchExplanation explainHybrid(SearchExplanation vectors, int limit) {
    String fusion = " The " + limit + " best hits were fused with those of the full-text search.";
    return vectors.toBuilder().setReason(vectors.getReason() + fusion).build();
  }

  /**
   * Merges two rankings. Ranks within {@link #FUSION_WINDOW} add up, and a later rank counts only
   * if it alone gives the document a higher score. A rank beyond both n and the window thus cannot
   * affect the n best hits, so the longer rankings that a later page needs do not reorder the
   * earlier pages.
   */
  private static List<SearchHit> fuse(
      Collection<SearchHit> byVector, Collection<SearchHit> byText, double textWeight) {
    var sums = new TreeMap<Bytes, Double>();
    var scores = new TreeMap<Bytes, Double>();
    ObjDoubleConsumer<Collection<SearchHit>> add =
        (ranking, weight) -> {
          int rank = 0;
          for (SearchHit hit : ranking) {
            double score = weight / (RANK_CONSTANT + ++rank);
            if (rank <= FUSION_WINDOW) {
              sums.merge(hit.id(), score, Double::sum);
            } else {
              scores.merge(hit.id(), score, Math::max);
            }
          }
        };
    add.accept(byVector, 1);
    add.accept(byText, textWeight);
    sums.forEach((id, sum) -> scores.merge(id, sum, Math::max));
    return scores.entrySet().stream()
        .map(hit -> new SearchHit(hit.getValue(), hit.getKey()))
        .sorted(SearchHit.ORDER)
        .toList();
  }

  private VectorSearch vectors(SearchIndexSet indexes, Runnable pause) {
    return new VectorSearch(context, request, indexes, pause);
  }

  private SearchResult buildResult(
      Collection<SearchHit> ranking,
      boolean exact,
      Supplier<SearchExplanation> explanation,
      ToDoubleFunction<SearchHit> distance,
      Function<Bytes, DocumentRecord> records,
      @Nullable TextSearch textSearch) {
    var result = SearchResult.newBuilder().setExact(exact);
    if (request.getExplain()) {
      result.setExplanation(explanation.get());
      if (context.isFiltered) {
        result.getExplanationBuilder().setFilter(context.explain());
      }
    }
    List<SearchHit> found =
        ranking.stream()
            .skip(request.getOffset())
            .limit(request.getLimit())
            .filter(hit -> !request.hasMinScore() || hit.score() >= request.getMinScore())
            .toList();
    var size = new ReplySizeLimit();
    for (SearchHit match : found) {
      List<Highlight> excerpts =
          textSearch == null || request.getIdsOnly() ? List.of() : textSearch.excerpts(match.id());
      Hit hit =
          Hit.newBuilder()
              .setScore(match.score())
              .setDistance(distance.applyAsDouble(match))
              .setDocument(document(match.id().utf8(), records.apply(match.id())))
              .addAllHighlights(excerpts)
              .build();
      hit.getHighlightsList()
          .forEach(excerpt ->
              state.retain(3L * DecodedSizeEstimator.OBJECT_BYTES * excerpt.getFragmentsCount()));
      size.add(hit, hit.getDocument());
      if (size.isTooLarge()) {
        throw new ResultTooLargeException(
            "the %s best documents exceed %s; lower k, or request only IDs (SearchOptions.withIdsOnly(), --ids-only or \"ids_only\") and get the documents in batches"
                .formatted(found.size(), ReplySizeLimit.LIMITS));
      }
      result.addHits(hit);
    }
    return result.build();
  }

  private io.quorate.proto.v1.Document document(String id, DocumentRecord record) {
    return request.getIdsOnly()
        ? DocumentQuery.idOnly(id, record)
        : DocumentQuery.full(state, collection, id, record, request.getVectors());
  }
}
