package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.DecodedSize;
import io.quorate.command.InvalidCommandException;
import io.quorate.command.Limits;
import io.quorate.proto.v1.Excerpt;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchResult;
import io.quorate.store.StateReader;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds documents by their vectors, by their words, or by both: then the ranks that a document has
 * in both lists are joined (reciprocal rank fusion), as scores of different kinds do not compare.
 */
public final class DocumentSearch {
  /** How far down both lists the ranks count. */
  private static final int RANKED = 100;

  /** What the first ranks have in common: without it they would outweigh all others. */
  private static final int DAMPING = 60;

  private final StateReader state;
  private final StoredCollection collection;
  private final SearchDocuments request;

  private DocumentSearch(StateReader state, SearchDocuments request) {
    if (request.getK() < 1 || request.getK() > Limits.DOCUMENTS) {
      throw new InvalidCommandException(
          "k must be 1 to %d; found %s"
              .formatted(Limits.DOCUMENTS, Integer.toUnsignedString(request.getK())));
    }
    if (!(request.getTextWeight() >= 0 && request.getTextWeight() <= 1_000)) {
      throw new InvalidCommandException(
          "the weight of the text is 0 to 1000; found " + request.getTextWeight());
    }
    this.state = state;
    this.collection = DocumentQuery.collection(state, request.getCollection());
    this.request = request;
  }

  /**
   * Answers the k best documents that match the filter.
   *
   * @param pause called now and then; what it throws ends the search
   * @throws InvalidCommandException it can never be answered
   * @throws NoSuchCollectionException there is none of that name
   * @throws IndexBehindException it can be answered later
   */
  public static SearchResult search(
      StateReader state, SearchDocuments request, Indexes indexes, Runnable pause) {
    var search = new DocumentSearch(state, request);
    if (request.getText().isEmpty()) {
      var vectors = search.vectors(indexes, pause);
      return search.answer(
          vectors.find(request.getK()),
          vectors.isExact(),
          vectors::distance,
          vectors::record,
          null);
    }
    try (var words = new TextSearch(state, search.collection, request, indexes, pause)) {
      if (request.getVectorCount() == 0) {
        return search.answer(
            words.find(request.getK()),
            true,
            each -> -each.score(),
            id -> search.collection.record(state, id),
            words);
      }
      int most = Math.max(RANKED, request.getK());
      var vectors = search.vectors(indexes, pause);
      var ranks = new TreeMap<Bytes, Double>();
      join(ranks, vectors.find(most), 1);
      join(ranks, words.find(most), request.getTextWeight() == 0 ? 1 : request.getTextWeight());
      List<SearchHit> best =
          ranks.entrySet().stream()
              .map(each -> new SearchHit(each.getValue(), each.getKey()))
              .sorted(SearchHit.ORDER)
              .limit(request.getK())
              .toList();
      return search.answer(best, vectors.isExact(), each -> -each.score(), vectors::record, words);
    }
  }

  private static void join(
      SortedMap<Bytes, Double> ranks, Collection<SearchHit> list, double weight) {
    int rank = 0;
    for (SearchHit each : list) {
      ranks.merge(each.id(), weight / (DAMPING + ++rank), Double::sum);
    }
  }

  private VectorSearch vectors(Indexes indexes, Runnable pause) {
    return new VectorSearch(state, collection, request, indexes, pause);
  }

  private SearchResult answer(
      Collection<SearchHit> found,
      boolean exact,
      ToDoubleFunction<SearchHit> distance,
      Function<Bytes, DocumentRecord> records,
      @Nullable TextSearch words) {
    var result = SearchResult.newBuilder().setExact(exact);
    var size = new ReplySize();
    for (SearchHit each : found) {
      List<Excerpt> excerpts =
          words == null || request.getIdsOnly() ? List.of() : words.excerpts(each.id());
      Hit hit =
          Hit.newBuilder()
              .setScore(each.score())
              .setDistance(distance.applyAsDouble(each))
              .setDocument(document(each.id().utf8(), records.apply(each.id())))
              .addAllExcerpts(excerpts)
              .build();
      hit.getExcerptsList()
          .forEach(
              excerpt -> state.retain(3L * DecodedSize.OBJECT_BYTES * excerpt.getPiecesCount()));
      size.add(hit, hit.getDocument());
      if (size.isTooLarge()) {
        throw new InvalidCommandException(
            "the %d best documents exceed %s; lower k, or request only IDs (SearchOptions.withIdsOnly(), --ids-only or \"ids_only\") and get the documents in batches"
                .formatted(found.size(), ReplySize.LIMITS));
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
