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

/** Vectors of length 1 to be stored, numbered from 0, and others that are searched for. */
final class Corpus {
  /** Hits of each search. */
  static final int K = 10;

  private static final long SEED = 1;
  private static final int QUESTIONS = 1_000;

  /** Finds the numbers of the {@link #K} nearest. */
  interface Finder {
    List<Integer> nearest(float[] question) throws Exception;
  }

  final List<float[]> vectors;
  final List<float[]> questions;

  /** Of each question: the score of the farthest of its nearest. Equally near ones are as good. */
  final float[] least = new float[QUESTIONS];

  private Corpus(List<float[]> all) {
    this.vectors = all.subList(0, all.size() - QUESTIONS);
    this.questions = all.subList(vectors.size(), all.size());
    var best = Stream.generate(PriorityQueue<Float>::new).limit(QUESTIONS).toList();
    for (var vector : vectors) { // the questions stay in the processor's cache
      for (var i = 0; i < QUESTIONS; i++) {
        var score = VectorUtil.dotProduct(vector, questions.get(i));
        var scores = best.get(i);
        if (scores.size() < K || score > least[i]) {
          scores.add(score);
          if (scores.size() > K) {
            scores.remove();
          }
          least[i] = scores.element();
        }
      }
    }
  }

  /** See {@link Mixture}. */
  static Corpus mixture(int documents, int dimension) {
    return new Corpus(new Mixture(SEED, dimension).next(documents + QUESTIONS));
  }

  /** Lines of JSON with a {@code vector} each. Some are not stored, but searched for. */
  static Corpus read(Path file) throws IOException {
    var json = new ObjectMapper();
    var all = new ArrayList<float[]>();
    for (var line : Files.readAllLines(file)) {
      var vector = json.treeToValue(json.readTree(line).required("vector"), float[].class);
      all.add(VectorUtil.l2normalize(vector));
    }
    if (all.size() < QUESTIONS + Options.LEAST_DOCUMENTS) {
      throw new IllegalArgumentException(
          "%s has %,d vectors, and %,d are needed"
              .formatted(file, all.size(), QUESTIONS + Options.LEAST_DOCUMENTS));
    }
    Collections.shuffle(all, new Random(SEED));
    return new Corpus(all);
  }

  int dimension() {
    return vectors.getFirst().length;
  }

  /** The share of the nearest that are found, 0 to 1. */
  double recall(Finder finder) throws Exception {
    var found = 0L;
    for (var i = 0; i < QUESTIONS; i++) {
      found += hits(i, finder.nearest(questions.get(i)));
    }
    return found / (double) (K * QUESTIONS);
  }

  /** How many of these are among the nearest of a question. */
  long hits(int question, List<Integer> numbers) {
    var wanted = questions.get(question);
    return numbers.stream()
        .distinct()
        .limit(K)
        .filter(each -> VectorUtil.dotProduct(vectors.get(each), wanted) >= least[question] - 1e-6)
        .count();
  }

  /** Near one of the stored ones, and equal to no other. */
  float[] another(int number) {
    var vector = vectors.get(number % vectors.size()).clone();
    var random = new Random(number);
    for (var i = 0; i < 8; i++) {
      vector[random.nextInt(vector.length)] += (float) (0.1 * random.nextGaussian());
    }
    return VectorUtil.l2normalize(vector);
  }
}
