package io.quorate.server.storage.index;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.function.IntConsumer;
import org.apache.lucene.codecs.hnsw.FlatVectorScorerUtil;
import org.apache.lucene.index.KnnVectorValues;
import org.apache.lucene.index.VectorSimilarityFunction;
import org.apache.lucene.search.KnnCollector;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.TopKnnCollector;
import org.apache.lucene.search.knn.KnnSearchStrategy;
import org.apache.lucene.util.BitSetIterator;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.FixedBitSet;
import org.apache.lucene.util.hnsw.FloatHeap;
import org.apache.lucene.util.hnsw.HnswGraph;
import org.apache.lucene.util.hnsw.HnswGraphSearcher;
import org.apache.lucene.util.hnsw.RandomVectorScorer;
import org.apache.lucene.util.quantization.QuantizedByteVectorValues;
import org.jspecify.annotations.Nullable;

/**
 * Searches one HNSW graph for one query vector. The first pass starts at the graph's entry point. A
 * second pass starts at any {@linkplain UnreachableVectorFinder unreachable vectors} that are
 * closer than the first results. Hits and filters identify vectors by their ordinals.
 */
final class SegmentGraphSearcher {
  /**
   * The minimum number of top hits within which an unreachable vector must rank to be used as an
   * extra entry point into the HNSW graph. It applies even if the query asks for fewer hits.
   */
  private static final int MIN_HITS = 10;

  /** The ratio of squared distances below which {@link WideningCollector} continues a search. */
  private static final float ALMOST_AS_NEAR = 1.35f;

  private static final KnnSearchStrategy FROM_ENTRY = KnnSearchStrategy.Hnsw.DEFAULT;

  private final SegmentGraph graph;
  private final RandomVectorScorer scorer;
  private final int candidates;
  private final int maxCandidates;
  private IntConsumer onCompared = _ -> {};

  /**
   * Creates a searcher.
   *
   * @param target the query, scaled like the stored vectors
   * @param mayQuantize whether to compare quantized vectors if the segment has them
   * @param maxCandidates the size to which the candidate list may grow
   */
  SegmentGraphSearcher(
      SegmentGraph graph, float[] target, boolean mayQuantize, int candidates, int maxCandidates)
      throws IOException {
    String field = graph.range().field();
    KnnVectorValues vectors;
    RandomVectorScorer euclidean;
    if (mayQuantize && WideVectors.isQuantized(graph.info())) {
      QuantizedByteVectorValues quantized = graph.quantizedVectors();
      vectors = quantized;
      euclidean =
          new PrefetchingScorer(
              quantized,
              graph.reader().getFlatVectorsReader().getRandomVectorScorer(field, target));
    } else {
      vectors = graph.reader().getFloatVectorValues(field);
      euclidean =
          FlatVectorScorerUtil.getLucene99FlatVectorsScorer()
              .getRandomVectorScorer(VectorSimilarityFunction.EUCLIDEAN, vectors, target);
    }
    this.graph = graph;
    InnerProducts products = graph.innerProducts();
    this.scorer = products == null ? euclidean : products.scorer(vectors, euclidean);
    this.candidates = candidates;
    this.maxCandidates = maxCandidates;
  }

  /** Converts Lucene's Euclidean score. */
  static double squaredDistance(float score) {
    return 1.0 / score - 1;
  }

  int document(int ordinal) {
    return scorer.ordToDoc(ordinal);
  }

  /** Sets the listener that receives the size of each batch of compared vectors. It may throw. */
  void onCompared(IntConsumer listener) {
    onCompared = listener;
  }

  /**
   * Returns candidates that include the {@code limit} nearest vectors, nearest first.
   *
   * @param documents the accepted Lucene documents, or null for all
   * @param minScore the score of the last result from other graphs, or negative infinity
   */
  List<ScoreDoc> nearest(int limit, @Nullable Bits documents, float minScore) throws IOException {
    Bits accepted = scorer.getAcceptOrds(documents);
    int hits = Math.max(limit, MIN_HITS);
    KnnCollector first = collector(FROM_ENTRY);
    ScoreDoc[] found =
        walk(
            maxCandidates > candidates ? new WideningCollector(first, hits, minScore) : first,
            accepted);
    List<Integer> missed = missed(found, hits);
    if (missed.isEmpty()) {
      return Arrays.asList(found);
    }
    var all = new ArrayList<>(Arrays.asList(found));
    all.addAll(Arrays.asList(walk(collector(seededWith(missed)), accepted)));
    var seen = new HashSet<Integer>();
    all.removeIf(hit -> !seen.add(hit.doc));
    all.sort(Comparator.comparingDouble(hit -> -hit.score));
    return all;
  }

  /**
   * Returns whether the graph search in {@link #nearest} would find the given vector. This is
   * faster than a full search because it stops at that vector.
   */
  boolean reaches(int ordinal) throws IOException {
    Bits live = scorer.getAcceptOrds(graph.segment().getLiveDocs());
    var first = new UntilFound(ordinal, collector(FROM_ENTRY));
    ScoreDoc[] found = walk(first, live);
    List<Integer> missed = first.isFound ? List.of() : missed(found, MIN_HITS);
    if (!missed.isEmpty()) {
      found = walk(new UntilFound(ordinal, collector(seededWith(missed))), live);
    }
    return Arrays.stream(found).anyMatch(each -> each.doc == ordinal);
  }

  /** Returns the nearest vectors that {@link #nearest} misses, by comparing all vectors. */
  List<Integer> missedNeighbors() throws IOException {
    Bits live = graph.segment().getLiveDocs();
    List<ScoreDoc> found = nearest(MIN_HITS, live, Float.NEGATIVE_INFINITY);
    var exact = new TopKnnCollector(MIN_HITS, Integer.MAX_VALUE);
    scan(exact, scorer.getAcceptOrds(live));
    return Arrays.stream(exact.topDocs().scoreDocs)
        .map(neighbor -> neighbor.doc)
        .filter(ordinal -> found.stream().noneMatch(hit -> hit.doc == ordinal))
        .toList();
  }

  private KnnCollector collector(KnnSearchStrategy strategy) {
    var nearest = new TopKnnCollector(candidates, Integer.MAX_VALUE, strategy);
    return new KnnCollector.Decorator(nearest) {
      @Override
      public void incVisitedCount(int count) {
        super.incVisitedCount(count);
        onCompared.accept(count);
      }
    };
  }

  private ScoreDoc[] walk(KnnCollector collector, @Nullable Bits accepted) throws IOException {
    HnswGraph edges = graph.reader().getGraph(graph.range().field());
    // Small fields and the segments of a bulk load have no edges.
    if (edges.size() > HnswGraphSearcher.expectedVisitedNodes(candidates, scorer.maxOrd())) {
      HnswGraphSearcher.search(scorer, collector, edges, accepted);
    } else {
      scan(collector, accepted);
    }
    return collector.topDocs().scoreDocs;
  }

  private void scan(KnnCollector collector, @Nullable Bits accepted) throws IOException {
    for (int ordinal = 0; ordinal < scorer.maxOrd() && !collector.earlyTerminated(); ordinal++) {
      collector.incVisitedCount(1);
      float score = scorer.score(ordinal);
      if (score > collector.minCompetitiveSimilarity()
          && (accepted == null || accepted.get(ordinal))) {
        collector.collect(ordinal, score);
      }
    }
  }

  /**
   * Returns the vectors that the graph search missed because no path leads to them, and that are
   * close enough to rank among the top {@code hits}.
   */
  private List<Integer> missed(ScoreDoc[] found, int hits) throws IOException {
    float minScore = found.length < hits ? Float.NEGATIVE_INFINITY : found[hits - 1].score;
    var missed = new ArrayList<Integer>();
    int[] ordinals = graph.entryPoints().stream().mapToInt(Integer::intValue).toArray();
    float[] scores = new float[ordinals.length];
    scorer.bulkScore(ordinals, scores, ordinals.length);
    onCompared.accept(ordinals.length);
    for (int i = 0; i < ordinals.length; i++) {
      int ordinal = ordinals[i];
      if (scores[i] >= minScore && Arrays.stream(found).noneMatch(hit -> hit.doc == ordinal)) {
        missed.add(ordinal);
      }
    }
    return missed;
  }

  private KnnSearchStrategy seededWith(List<Integer> seeds) {
    var ordinals = new FixedBitSet(scorer.maxOrd());
    seeds.forEach(ordinals::set);
    return new KnnSearchStrategy.Seeded(
        new BitSetIterator(ordinals, seeds.size()), seeds.size(), FROM_ENTRY);
  }

  /**
   * Continues a search beyond the candidate list while it finds vectors that are almost as near as
   * the results. Such distances give the search little direction, as for a query that is unlike the
   * data. See Al-Jazzazi et al., "Distance Adaptive Beam Search for Provably Accurate Graph-Based
   * Nearest Neighbor Search", 2025.
   */
  private final class WideningCollector extends KnnCollector.Decorator {
    private final int limit;
    private final float minScore;
    private final FloatHeap results;
    private final FloatHeap widest = new FloatHeap(maxCandidates);

    WideningCollector(KnnCollector collector, int limit, float minScore) {
      super(collector);
      this.limit = limit;
      this.minScore = minScore;
      this.results = new FloatHeap(limit);
    }

    @Override
    public boolean collect(int ordinal, float score) {
      super.collect(ordinal, score);
      results.offer(score);
      return widest.offer(score);
    }

    @Override
    public float minCompetitiveSimilarity() {
      if (results.size() < limit) {
        return Float.NEGATIVE_INFINITY;
      }
      InnerProducts products = graph.innerProducts();
      float last = Math.max(minScore, results.peek());
      float almost =
          products == null
              ? last / ALMOST_AS_NEAR
              : last - (ALMOST_AS_NEAR - 1) * products.distance(last);
      return Math.max(
          Math.min(super.minCompetitiveSimilarity(), almost),
          widest.size() < maxCandidates ? Float.NEGATIVE_INFINITY : widest.peek());
    }
  }

  /** A collector that stops the graph search as soon as it visits a given vector. */
  private static final class UntilFound extends KnnCollector.Decorator {
    private final int target;
    private boolean isFound;

    UntilFound(int target, KnnCollector collector) {
      super(collector);
      this.target = target;
    }

    @Override
    public boolean collect(int ordinal, float similarity) {
      isFound |= ordinal == target;
      return super.collect(ordinal, similarity);
    }

    @Override
    public boolean earlyTerminated() {
      return isFound;
    }
  }
}
