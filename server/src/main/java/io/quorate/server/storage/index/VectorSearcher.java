package io.quorate.server.storage.index;

import static io.quorate.server.storage.index.LengthRange.STORED_LENGTH;

import io.quorate.command.Bytes;
import io.quorate.document.SearchIndex;
import io.quorate.document.SearchIndex.DocumentUpdate;
import io.quorate.document.SearchIndex.Effort;
import io.quorate.document.SearchIndex.Neighbor;
import io.quorate.document.SearchIndex.QuantizationUse;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.store.Hash128;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.SegmentInfo;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.util.Bits;
import org.apache.lucene.util.VectorUtil;
import org.apache.lucene.util.quantization.QuantizedByteVectorValues;
import org.jspecify.annotations.Nullable;

/** Runs approximate nearest-neighbor searches on a snapshot of a vector index. */
final class VectorSearcher implements SearchIndex.VectorSnapshot {
  /** The relative rounding error of a sum of floats. */
  private static final double ROUNDING_ERROR = 2e-6;

  /**
   * The maximum length of a scaled query, at which its squared distances still fit in a float. A
   * longer query is equally far from all vectors of a range.
   */
  private static final double MAX_QUERY_LENGTH = 0x1p52;

  /**
   * The safety margin, in standard deviations, that is added to the number of nearest neighbors
   * expected in each segment. Lucene uses the same value.
   */
  private static final int DEVIATIONS = 16;

  private static final int COMPARISONS_PER_PAUSE = 256;

  /**
   * A vector and the bounds of its score, which is comparable across graphs: the inner product with
   * the query's direction, or else the negated squared distance.
   */
  private record Hit(SegmentReader segment, int document, double min, double max) {}

  private final IndexSnapshot<List<SegmentGraph>> index;
  private final DistanceMetric metric;
  private final Runnable onDamaged;
  private long comparisons;
  private QuantizationUse quantizationUse = QuantizationUse.NOT_NEEDED;

  /** Whether the caller's filter or pause is running or has thrown an exception. */
  private boolean isInCallback;

  /**
   * Creates a searcher over an index snapshot.
   *
   * @param onDamaged the callback to invoke if the index cannot be read
   */
  VectorSearcher(
      IndexSnapshot<List<SegmentGraph>> index, DistanceMetric metric, Runnable onDamaged) {
    this.index = index;
    this.metric = metric;
    this.onDamaged = onDamaged;
  }

  @Override
  public List<Neighbor> nearest(
      float[] query,
      int limit,
      Effort effort,
      @Nullable Predicate<Hash128> filter,
      Runnable pause) {
    isInCallback = false;
    try {
      double length = LengthRange.length(query);
      var graphs = new ArrayList<>(index.auxiliaryData());
      graphs.sort(Comparator.comparingDouble(graph -> -maxScore(graph, length)));
      var hits = new ArrayList<Hit>();
      for (SegmentGraph graph : graphs) {
        double minScore = threshold(hits, limit);
        if (maxScore(graph, length) < minScore) {
          break;
        }
        var search = new GraphSearch(graph, query, length, limit, effort, minScore, filter);
        hits.addAll(search.nearest(effort.mayQuantize(), pause));
        hits.sort(Comparator.comparingDouble(hit -> -hit.min()));
        double threshold = threshold(hits, limit);
        hits.removeIf(hit -> hit.max() < threshold);
      }
      var neighbors = new ArrayList<Neighbor>();
      for (Hit hit : hits) {
        neighbors.add(neighbor(hit));
      }
      return neighbors;
    } catch (IOException e) {
      onDamaged.run();
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      if (isInCallback) {
        throw e;
      }
      // Lucene fails in many ways on a corrupt file whose checksum has not been verified yet.
      onDamaged.run();
      throw new UncheckedIOException(new IOException(e));
    }
  }

  /** Returns the highest score that a query of the given length can have in a graph. */
  private static double maxScore(SegmentGraph graph, double length) {
    InnerProducts products = graph.innerProducts();
    return products == null
        ? -Math.pow(graph.range().distanceTo(length), 2)
        : (products.maxScore() + ROUNDING_ERROR) * graph.range().unit();
  }

  /** Returns the score below which a vector cannot be among the first of some ordered hits. */
  private static double threshold(List<Hit> hits, int limit) {
    return hits.size() < limit ? Double.NEGATIVE_INFINITY : hits.get(limit - 1).min();
  }

  /** The search of one graph. */
  private final class GraphSearch {
    private final SegmentGraph graph;
    private final SegmentInfo segment;
    private final double scale;
    private final float[] target;
    private final int limit;
    private final float minGraphScore;
    private final int candidates;
    private final int maxCandidates;
    private final @Nullable Bits accepted;

    GraphSearch(
        SegmentGraph graph,
        float[] query,
        double length,
        int limit,
        Effort effort,
        double minScore,
        @Nullable Predicate<Hash128> filter) {
      this.graph = graph;
      this.segment = graph.info();
      this.scale =
          metric == DistanceMetric.DOT && length > 0
              ? STORED_LENGTH / length
              : Math.min(STORED_LENGTH / graph.range().unit(), MAX_QUERY_LENGTH / length);
      this.target = LengthRange.scaled(query, scale);
      this.limit = limit;
      this.minGraphScore =
          (float)
              (metric == DistanceMetric.DOT
                  ? minScore / graph.range().unit()
                  : 1 / (1 - minScore * scale * scale));
      int minCandidates = limit + UnreachableVectorFinder.candidates(graph.segment(), query.length);
      if (effort.mayQuantize() && WideVectors.isQuantized(segment)) {
        // A shorter list cannot show that the quantization errors are too large.
        minCandidates = Math.max(minCandidates, QuantizationSample.lastRescoredRank(limit));
      }
      this.candidates = candidates(graph.segment(), minCandidates, effort.candidates());
      this.maxCandidates = candidates(graph.segment(), minCandidates, effort.maxCandidates());
      this.accepted =
          filter == null ? graph.segment().getLiveDocs() : new LazyFilter(graph.segment(), filter);
    }

    /** Uses quantized vectors, unless they cannot tell the nearest ones from many others. */
    List<Hit> nearest(boolean mayQuantize, Runnable pause) throws IOException {
      if (mayQuantize && WideVectors.isQuantized(segment)) {
        List<Hit> hits = search(true, pause);
        int rank = QuantizationSample.lastRescoredRank(limit);
        if (hits.size() < rank || hits.get(rank - 1).max() < threshold(hits, limit)) {
          record(QuantizationUse.USED);
          return hits;
        }
        record(QuantizationUse.ABANDONED);
      } else if (WideVectors.isQuantizationRejected(segment)) {
        record(QuantizationUse.REJECTED);
      }
      return search(false, pause);
    }

    private List<Hit> search(boolean isQuantized, Runnable pause) throws IOException {
      var searcher =
          new SegmentGraphSearcher(graph, target, isQuantized, candidates, maxCandidates);
      searcher.onCompared(count -> countComparisons(count, pause));
      List<ScoreDoc> found = searcher.nearest(limit, accepted, minGraphScore);
      double[] errors = isQuantized ? quantizationErrors(found) : new double[found.size()];
      var hits = new ArrayList<Hit>(found.size());
      for (int i = 0; i < errors.length; i++) {
        hits.add(hit(searcher.document(found.get(i).doc), found.get(i).score, errors[i]));
      }
      return hits;
    }

    /** Returns the margin of error of each squared distance; see {@link QuantizationSample}. */
    private double[] quantizationErrors(List<ScoreDoc> found) throws IOException {
      QuantizedByteVectorValues vectors = graph.quantizedVectors();
      double factor =
          WideVectors.quantizationError(segment)
              * Math.sqrt(VectorUtil.squareDistance(target, vectors.getCentroid()));
      double[] errors = new double[found.size()];
      for (int i = 0; i < errors.length; i++) {
        // For the Euclidean distance, this term is the squared distance from the centroid.
        float squaredRadius = vectors.getCorrectiveTerms(found.get(i).doc).additionalCorrection();
        errors[i] = factor * Math.sqrt(squaredRadius);
      }
      return errors;
    }

    private Hit hit(int document, float graphScore, double quantizationError) {
      double score;
      double error;
      if (metric == DistanceMetric.DOT) {
        score = graphScore * graph.range().unit();
        error =
            (ROUNDING_ERROR + quantizationError / (2 * STORED_LENGTH * STORED_LENGTH))
                * graph.range().max();
      } else {
        score = -SegmentGraphSearcher.squaredDistance(graphScore) / (scale * scale);
        error = ROUNDING_ERROR * -score + quantizationError / (scale * scale);
      }
      return new Hit(graph.segment(), document, score - error, score + error);
    }
  }

  private void countComparisons(int count, Runnable pause) {
    comparisons += count;
    if (comparisons % COMPARISONS_PER_PAUSE < count) {
      isInCallback = true;
      pause.run();
      isInCallback = false;
    }
  }

  private void record(QuantizationUse use) {
    if (use.compareTo(quantizationUse) > 0) {
      quantizationUse = use;
    }
  }

  @Override
  public long comparisons() {
    return comparisons;
  }

  @Override
  public QuantizationUse quantizationUse() {
    return quantizationUse;
  }

  /**
   * Returns the number of nearest-neighbor candidates to collect from each graph of a segment: a
   * share of the total in proportion to the segment's size, plus a margin. The result is at least
   * {@code minCandidates}, because even a small segment may contain all of the nearest vectors.
   */
  private int candidates(SegmentReader segment, int minCandidates, int totalCandidates) {
    double share = segment.numDocs() / (double) Math.max(1, index.reader().numDocs());
    double expected = share * totalCandidates;
    double margin = DEVIATIONS * Math.sqrt(expected * (1 - share));
    return (int) Math.min(totalCandidates, Math.max(minCandidates, expected + margin));
  }

  private static Neighbor neighbor(Hit hit) throws IOException {
    BinaryDocValues holders = hit.segment().getBinaryDocValues(VectorIndex.HOLDER);
    Bytes holder =
        holders != null && holders.advanceExact(hit.document())
            ? SegmentKeyReader.bytes(holders.binaryValue())
            : null;
    return new Neighbor(
        VectorIndex.hash(new SegmentKeyReader(hit.segment().getContext()).of(hit.document())),
        holder == null || holder.isEmpty() ? null : holder);
  }

  @Override
  public List<DocumentUpdate> pendingUpdates() {
    return index.touched();
  }

  @Override
  public long changes() {
    return index.changes();
  }

  @Override
  public void close() {
    try {
      index.reader().decRef();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A lazy filter that is evaluated only for the documents that a graph search visits. */
  private final class LazyFilter implements Bits {
    private final SegmentKeyReader keys;
    private final @Nullable Bits live;
    private final SegmentReader segment;
    private final Predicate<Hash128> filter;

    /**
     * The cached filter results by Lucene document ID. One search may traverse the graph twice and
     * visit a document again.
     */
    private final Map<Integer, Boolean> cache = new HashMap<>();

    LazyFilter(SegmentReader segment, Predicate<Hash128> filter) {
      this.segment = segment;
      this.live = segment.getLiveDocs();
      this.keys = new SegmentKeyReader(segment.getContext());
      this.filter = filter;
    }

    @Override
    public boolean get(int document) {
      try {
        Boolean known = cache.get(document);
        if (known == null) {
          known = (live == null || live.get(document)) && test(VectorIndex.hash(keys.of(document)));
          cache.put(document, known);
        }
        return known;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private boolean test(Hash128 vector) {
      isInCallback = true;
      boolean isAccepted = filter.test(vector);
      isInCallback = false;
      return isAccepted;
    }

    @Override
    public int length() {
      return segment.maxDoc();
    }
  }
}
