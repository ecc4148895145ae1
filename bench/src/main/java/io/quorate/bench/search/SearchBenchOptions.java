package io.quorate.bench.search;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.bench.measurement.WarmUp;
import io.quorate.command.Limits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The command-line options of {@code bench/search}. */
final class SearchBenchOptions {
  /** The minimum corpus size. A smaller collection would not get a vector index. */
  static final int MIN_DOCUMENTS = 2_000;

  private static final List<String> PARTS = List.of("searches", "writes", "restart");

  /** The command line, which is recorded with the results. */
  final String command;

  int documents = 20_000;
  int dimension = 128;

  /**
   * A file of vectors to use instead of a generated corpus. It overrides the document count and the
   * dimension.
   */
  @Nullable Path from;

  /** The collections on which to measure full-text ranking instead of vector search. */
  List<Path> judged = List.of();

  List<String> parts = PARTS;
  boolean pgvector = true;
  int nodes = 3;

  /** The memory budget of each node, or 0 for the default. */
  int memoryMib;

  /** The output file for the results, or null for none. */
  @Nullable Path json;

  int warmUp = WarmUp.DEFAULT_SECONDS;
  int rounds = 3;
  Duration round = Duration.ofSeconds(10);

  /**
   * Parses the arguments. Throws {@link IllegalArgumentException} with a message for the user if
   * they are invalid.
   */
  SearchBenchOptions(List<String> arguments) {
    command = "bench/search " + String.join(" ", arguments);
    for (var i = 0; i < arguments.size(); i += 2) {
      var name = arguments.get(i);
      var value = i + 1 < arguments.size() ? arguments.get(i + 1) : "";
      switch (name) {
        case "--documents" ->
            documents = BenchArguments.number(name, value, MIN_DOCUMENTS, 100_000_000);
        case "--dimension" -> dimension = BenchArguments.number(name, value, 2, Limits.DIMENSION);
        case "--from" -> from = BenchArguments.file(name, value);
        case "--judged" -> judged = JudgedCollection.find(BenchArguments.path(name, value));
        case "--parts" -> parts = BenchArguments.list(value);
        case "--peers" -> pgvector = isPgvector(value);
        case "--nodes" -> nodes = BenchArguments.number(name, value, 1, 5);
        case "--memory-mib" -> memoryMib = BenchArguments.number(name, value, 512, 1 << 20);
        case "--json" -> json = BenchArguments.json(value);
        case "--warm-up" -> warmUp = BenchArguments.warmUp(value);
        case "--rounds" -> rounds = BenchArguments.rounds(value);
        case "--seconds" -> round = Duration.ofSeconds(BenchArguments.seconds(value));
        default -> throw new IllegalArgumentException("unknown option: " + name);
      }
    }
    if (!PARTS.containsAll(parts)) {
      throw new IllegalArgumentException("--parts must be a subset of " + PARTS + "; got " + parts);
    }
  }

  private static boolean isPgvector(String peers) {
    if (peers.equals("pgvector") || peers.equals("none")) return peers.equals("pgvector");
    throw new IllegalArgumentException("--peers must be pgvector or none; got \"" + peers + "\"");
  }
}
