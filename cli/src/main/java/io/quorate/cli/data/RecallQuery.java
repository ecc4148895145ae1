package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentQuery;
import io.quorate.client.Filter;
import io.quorate.client.SearchResult;
import io.quorate.client.SearchResult.Hit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongConsumer;

/** A query vector with which recall is measured. Immutable. */
final class RecallQuery {
  private final float[] vector;

  /** The ID of the stored document that provided the vector, or empty. */
  private final String sourceId;

  RecallQuery(float[] vector, String sourceId) {
    this.vector = vector.clone();
    this.sourceId = sourceId;
  }

  float[] vector() {
    return vector.clone();
  }

  /**
   * Returns a uniform sample of a collection's vectors. It lists all IDs, because documents cannot
   * be read by position, but reads only the sampled vectors.
   *
   * @param progress receives the number of IDs listed so far
   */
  static List<RecallQuery> sample(DocumentCollection collection, int size, LongConsumer progress) {
    var ids = new Reservoir<String>(size);
    var query = DocumentQuery.where(Filter.all()).withLimit(1000).withIdsOnly();
    var token = "";
    do {
      var page = collection.query(query.after(token));
      for (var document : page.documents()) {
        if (document.vectorOmitted()) ids.add(document.id());
      }
      progress.accept(ids.seen);
      token = page.next().orElse("");
    } while (!token.isEmpty());
    return collection.getAll(ids.items).documents().stream()
        .filter(document -> document.vector().length > 0)
        .map(document -> new RecallQuery(document.vector(), document.id()))
        .toList();
  }

  /**
   * Returns a uniform sample of the vectors in a file.
   *
   * @throws CommandFailure if any row is not a valid query for the collection
   */
  static List<RecallQuery> sample(DocumentSource file, CollectionOptions collection, int size)
      throws IOException {
    var queries = new Reservoir<RecallQuery>(size);
    for (var item = file.next(); item.isPresent(); item = file.next()) {
      var vector = item.get().document().vector();
      if (vector.length == 0) {
        throw CommandFailure.usage(
            file.position() + ": the query has no vector; name its column with --vector-column");
      }
      var problem = ValidatingDocumentSource.vectorProblem(vector, collection);
      if (problem.isPresent()) {
        throw CommandFailure.usage(file.position() + ": the query " + problem.get());
      }
      queries.add(new RecallQuery(vector, ""));
    }
    return queries.items;
  }

  /**
   * Returns the first {@code k} hits of a search other than the query's own document, which is easy
   * to find and would inflate recall.
   */
  List<Hit> neighbors(SearchResult result, int k) {
    return result.hits().stream()
        .filter(hit -> !hit.document().id().equals(sourceId))
        .limit(k)
        .toList();
  }

  /** A uniform sample of a stream (Vitter's Algorithm R), with a fixed seed so that runs agree. */
  private static final class Reservoir<T> {
    private final Random random = new Random(0);
    private final List<T> items = new ArrayList<>();
    private final int size;
    private long seen;

    Reservoir(int size) {
      this.size = size;
    }

    void add(T item) {
      var position = random.nextLong(++seen);
      if (items.size() < size) items.add(item);
      else if (position < size) items.set((int) position, item);
    }
  }
}
