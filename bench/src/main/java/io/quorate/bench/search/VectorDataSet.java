package io.quorate.bench.search;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.lucene.util.VectorUtil;

/**
 * A benchmark data set of unit vectors: the vectors to store, numbered from 0, and separate query
 * vectors.
 */
final class VectorDataSet {
  /** The number of nearest neighbors that each search returns. */
  static final int K = 10;

  private static final long SEED = 1;
  private static final int QUERIES = 1_000;

  /**
   * A search function that returns the positions, in the data set, of the {@link #K} vectors
   * nearest to a query.
   */
  interface Finder {
    List<Integer> nearest(float[] query) throws Exception;
  }

  final List<float[]> vectors;
  final List<float[]> queries;

  /**
   * The similarity score of each query's K-th nearest neighbor. When recall is computed, any vector
   * with at least this score counts as a correct result.
   */
  final float[] minScores = new float[QUERIES];

  private VectorDataSet(List<float[]> all) {
    this.vectors = all.subList(0, all.size() - QUERIES);
    this.queries = all.subList(vectors.size(), all.size());
    var best = Stream.generate(PriorityQueue<Float>::new).limit(QUERIES).toList();
    // Iterate over the stored vectors in the outer loop, so that the much smaller set of queries
    // stays in the CPU cache.
    for (var vector : vectors) {
      for (var i = 0; i < QUERIES; i++) {
        var score = VectorUtil.dotProduct(vector, queries.get(i));
        var scores = best.get(i);
        if (scores.size() < K || score > minScores[i]) {
          scores.add(score);
          if (scores.size() > K) {
            scores.remove();
          }
          minScores[i] = scores.element();
        }
      }
    }
  }

  /** Generates a synthetic corpus of clustered vectors. */
  static VectorDataSet mixture(int documents, int dimension) {
    return new VectorDataSet(new GaussianMixture(SEED, dimension).next(documents + QUERIES));
  }

  /**
   * Reads a JSON Lines file in which each line has a {@code vector} field. Some vectors are held
   * out as queries.
   */
  static VectorDataSet read(Path file) throws IOException {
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
    return new VectorDataSet(all);
  }

  int dimension() {
    return vectors.getFirst().length;
  }

  /** Returns the fraction of true nearest neighbors that the search function finds, from 0 to 1. */
  double recall(Finder finder) throws Exception {
    var found = 0L;
    for (var i = 0; i < QUERIES; i++) {
      found += hits(i, finder.nearest(queries.get(i)));
    }
    return found / (double) (K * QUERIES);
  }

  /** Returns how many of the given vectors are true nearest neighbors of a query. */
  long hits(int query, List<Integer> numbers) {
    var queryVector = queries.get(query);
    return numbers.stream()
        .distinct()
        .limit(K)
        .filter(
            number ->
                VectorUtil.dotProduct(vectors.get(number), queryVector) >= minScores[query] - 1e-6)
        .count();
  }

  /** Returns a new, unique vector that is close to one of the stored vectors. */
  float[] perturbed(int number) {
    var vector = vectors.get(number % vectors.size()).clone();
    var random = new Random(number);
    for (var i = 0; i < 8; i++) {
      vector[random.nextInt(vector.length)] += (float) (0.1 * random.nextGaussian());
    }
    return VectorUtil.l2normalize(vector);
  }
}
