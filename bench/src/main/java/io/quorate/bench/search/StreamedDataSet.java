package io.quorate.bench.search;

import io.quorate.client.SearchResult;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.Stream;
import org.apache.lucene.util.VectorUtil;

/**
 * A seeded set of clustered unit vectors that is generated in batches, so that it need not fit in
 * memory. The nearest neighbors of its queries are computed by brute force along the way.
 */
final class StreamedDataSet {
  private static final int BATCH_SIZE = 250;

  /** Receives consecutive vectors, the first of which has the number {@code first}. */
  interface BatchConsumer {
    void accept(int first, List<float[]> vectors);
  }

  private record Neighbor(int number, float score) {}

  final List<float[]> queries;
  private final GaussianMixture mixture;
  private final int size;

  /** The nearest neighbors of each query, farthest first. */
  private final List<PriorityQueue<Neighbor>> nearest;

  StreamedDataSet(long seed, int size, int dimension, int queryCount) {
    this.mixture = new GaussianMixture(seed, dimension);
    this.size = size;
    this.queries = mixture.next(queryCount);
    this.nearest =
        Stream.generate(() -> new PriorityQueue<>(Comparator.comparingDouble(Neighbor::score)))
            .limit(queryCount)
            .toList();
  }

  /** Generates all vectors in order. Must be called exactly once, before {@link #hits}. */
  void generate(BatchConsumer consumer) {
    for (var first = 0; first < size; first += BATCH_SIZE) {
      var batch = mixture.next(Math.min(BATCH_SIZE, size - first));
      compare(first, batch);
      consumer.accept(first, batch);
    }
  }

  private void compare(int first, List<float[]> vectors) {
    for (var query = 0; query < queries.size(); query++) {
      var best = nearest.get(query);
      for (var i = 0; i < vectors.size(); i++) {
        var score = VectorUtil.dotProduct(queries.get(query), vectors.get(i));
        if (best.size() < VectorDataSet.K || score > best.element().score()) {
          best.add(new Neighbor(first + i, score));
          if (best.size() > VectorDataSet.K) {
            best.remove();
          }
        }
      }
    }
  }

  /**
   * Returns how many of a query's nearest neighbors a search found, given vector numbers as IDs.
   */
  long hits(int query, SearchResult result) {
    var found = result.hits().stream().map(hit -> Integer.valueOf(hit.document().id())).toList();
    return nearest.get(query).stream().filter(each -> found.contains(each.number())).count();
  }
}
