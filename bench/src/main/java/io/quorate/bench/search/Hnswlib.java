package io.quorate.bench.search;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** The same searches by hnswlib, in a program of C++ that {@code bench/search} has compiled. */
final class Hnswlib {
  private static final Path PROGRAM = Path.of("target/hnswlib");

  private Hnswlib() {}

  /** Prints its recall and time for each number of candidates. */
  static void measure(Corpus corpus) throws IOException, InterruptedException {
    var process =
        new ProcessBuilder(
                PROGRAM.toString(),
                "" + corpus.dimension(),
                "" + corpus.vectors.size(),
                "" + corpus.questions.size(),
                "" + Corpus.K)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var input = process.getOutputStream()) {
      var bytes =
          ByteBuffer.allocate(Float.BYTES * corpus.dimension()).order(ByteOrder.nativeOrder());
      for (var some : List.of(corpus.vectors, corpus.questions)) {
        for (var vector : some) {
          bytes.asFloatBuffer().put(vector);
          input.write(bytes.array());
        }
      }
    }
    try (var output = process.inputReader()) {
      output.lines().forEach(line -> print(corpus, line));
    }
    if (process.waitFor() != 0) {
      throw new IOException(PROGRAM + " has ended with " + process.exitValue());
    }
  }

  /** Candidates, microseconds of a search, and the hits of all questions. */
  private static void print(Corpus corpus, String line) {
    var numbers = Arrays.stream(line.split(" ")).map(Integer::valueOf).toList();
    var hits = numbers.subList(2, numbers.size());
    var found =
        IntStream.range(0, corpus.questions.size())
            .mapToLong(i -> corpus.hits(i, hits.subList(i * Corpus.K, (i + 1) * Corpus.K)))
            .sum();
    System.out.printf(
        "hnswlib    %d us of a processor each search, recall@%d %.3f with %d candidates%n",
        numbers.get(1), Corpus.K, found / (double) hits.size(), numbers.get(0));
  }
}
