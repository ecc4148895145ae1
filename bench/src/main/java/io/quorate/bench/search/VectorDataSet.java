package io.quorate.bench.search;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.apache.lucene.util.VectorUtil;

/**
 * A data set of unit vectors: the vectors to store, numbered from 0, and separate queries with
 * their true nearest neighbors. Generated vectors are not kept, so the data set need not fit in
 * memory.
 */
final class VectorDataSet {
  /** The number of nearest neighbors that each search returns. */
  static final int K = 10;

  private static final long SEED = 1;
  private static final int QUERIES = 1_000;
  private static final int BATCH_SIZE = 250;

  /** The number of stored vectors that are kept in memory as the basis of {@link #perturbed}. */
  private static final int SAMPLES = 20_000;

  /** The difference below which two scores count as a tie. */
  private static final double TIE = 1e-6;

  /** A search that returns the numbers of the {@link #K} vectors nearest to a query. */
  interface Finder {
    List<Integer> nearest(float[] query) throws Exception;
  }

  /** Receives consecutive vectors, the first of which has the number {@code first}. */
  interface BatchConsumer {
    void accept(int first, List<float[]> vectors) throws Exception;
  }

  private record Neighbor(int number, float score) {}

  final int size;
  final List<float[]> queries;
  private final Supplier<Stream<float[]>> source;
  private final List<float[]> samples;

  /** The nearest neighbors of each query, nearest first, including all that tie with the K-th. */
  private final List<List<Neighbor>> nearest = new ArrayList<>();

  /** Takes a source that always supplies the same vectors: the queries, then those to store. */
  private VectorDataSet(int size, Supplier<Stream<float[]>> source) throws Exception {
    this.size = size;
    this.source = source;
    this.queries = source.get().limit(QUERIES).toList();
    this.samples = stored().limit(SAMPLES).toList();
    for (var i = 0; i < QUERIES; i++) nearest.add(new ArrayList<>());
    forEachBatch(this::findNeighbors);
  }

  /** Generates clustered vectors. */
  static VectorDataSet mixture(int size, int dimension) throws Exception {
    return new VectorDataSet(
        size, () -> Stream.generate(new GaussianMixture(SEED, dimension)::next));
  }

  /**
   * Reads a JSON Lines file in which each line has a {@code vector} field. Some vectors are held
   * out as queries.
   */
  static VectorDataSet read(Path file) throws Exception {
    var json = new ObjectMapper();
    var all = new ArrayList<float[]>();
    for (var line : Files.readAllLines(file)) {
      var vector = json.treeToValue(json.readTree(line).required("vector"), float[].class);
      all.add(VectorUtil.l2normalize(vector));
    }
    if (all.size() < QUERIES + SearchBenchOptions.MIN_DOCUMENTS) {
      throw new IllegalArgumentException(
          "%s has %,d vectors, but at least %,d are required"
              .formatted(file, all.size(), QUERIES + SearchBenchOptions.MIN_DOCUMENTS));
    }
    Collections.shuffle(all, new Random(SEED));
    return new VectorDataSet(all.size() - QUERIES, all::stream);
  }

  private Stream<float[]> stored() {
    return source.get().skip(QUERIES).limit(size);
  }

  /** Passes all vectors to store to the consumer, in order. */
  void forEachBatch(BatchConsumer consumer) throws Exception {
    var batches = stored().gather(Gatherers.windowFixed(BATCH_SIZE)).iterator();
    for (var first = 0; batches.hasNext(); first += BATCH_SIZE) {
      consumer.accept(first, batches.next());
    }
  }

  private void findNeighbors(int first, List<float[]> vectors) {
    for (var query = 0; query < QUERIES; query++) {
      var best = nearest.get(query);
      for (var i = 0; i < vectors.size(); i++) {
        var score = VectorUtil.dotProduct(queries.get(query), vectors.get(i));
        if (score < minScore(best)) continue;
        best.add(new Neighbor(first + i, score));
        best.sort(Comparator.comparingDouble(Neighbor::score).reversed());
        var min = minScore(best);
        best.removeIf(neighbor -> neighbor.score() < min);
      }
    }
  }

  private static double minScore(List<Neighbor> best) {
    return best.size() < K ? Double.NEGATIVE_INFINITY : best.get(K - 1).score() - TIE;
  }

  int dimension() {
    return queries.getFirst().length;
  }

  /**
   * Returns the fraction of the true nearest neighbors that the first {@code count} queries find.
   */
  double recall(int count, Finder finder) throws Exception {
    var hits = 0L;
    for (var i = 0; i < count; i++) {
      var found = finder.nearest(queries.get(i));
      hits +=
          nearest.get(i).stream().filter(each -> found.contains(each.number())).limit(K).count();
    }
    return hits / (double) (K * count);
  }

  double recall(Finder finder) throws Exception {
    return recall(QUERIES, finder);
  }

  /** Returns a new, unique vector that is close to one of the stored vectors. */
  float[] perturbed(int number) {
    var vector = samples.get(number % samples.size()).clone();
    var random = new Random(number);
    for (var i = 0; i < 8; i++) {
      vector[random.nextInt(vector.length)] += (float) (0.1 * random.nextGaussian());
    }
    return VectorUtil.l2normalize(vector);
  }
}
