package io.quorate.bench.search;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Runs the benchmark's vector searches with the hnswlib library, through a C++ program that the
 * {@code bench/search} script compiles.
 */
final class HnswlibRunner {
  private static final Path PROGRAM = Path.of("target/hnswlib");

  private HnswlibRunner() {}

  /**
   * Prints hnswlib's recall and search time for several sizes of the HNSW candidate list ({@code
   * ef}).
   */
  static void measure(VectorDataSet corpus) throws IOException, InterruptedException {
    var process =
        new ProcessBuilder(
                PROGRAM.toString(),
                "" + corpus.dimension(),
                "" + corpus.vectors.size(),
                "" + corpus.queries.size(),
                "" + VectorDataSet.K)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var input = process.getOutputStream()) {
      var bytes =
          ByteBuffer.allocate(Float.BYTES * corpus.dimension()).order(ByteOrder.nativeOrder());
      for (var vectors : List.of(corpus.vectors, corpus.queries)) {
        for (var vector : vectors) {
          bytes.asFloatBuffer().put(vector);
          input.write(bytes.array());
        }
      }
    }
    try (var output = process.inputReader()) {
      output.lines().forEach(line -> print(corpus, line));
    }
    if (process.waitFor() != 0) {
      throw new IOException(PROGRAM + " exited with status " + process.exitValue());
    }
  }

  /**
   * Parses one output line of the hnswlib program and prints its recall and search time. The line
   * contains the number of search candidates, the microseconds per search, and the hits of all
   * queries.
   */
  private static void print(VectorDataSet corpus, String line) {
    var numbers = Arrays.stream(line.split(" ")).map(Integer::valueOf).toList();
    var hits = numbers.subList(2, numbers.size());
    var found =
        IntStream.range(0, corpus.queries.size())
            .mapToLong(
                i -> corpus.hits(i, hits.subList(i * VectorDataSet.K, (i + 1) * VectorDataSet.K)))
            .sum();
    System.out.printf(
        "hnswlib    %d us of CPU time per search, recall@%d %.3f with %d candidates%n",
        numbers.get(1), VectorDataSet.K, found / (double) hits.size(), numbers.get(0));
  }
}
