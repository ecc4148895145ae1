package io.quorate.bench.search;

import io.quorate.bench.measurement.BenchArguments;
import io.quorate.command.Limits;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The command-line options of {@code bench/vectors}. */
final class VectorScaleOptions {
  /** A node logs that an index is complete only if the index has grown by this many vectors. */
  static final int MIN_VECTORS = 10_000;

  int vectors = 1_000_000;
  int dimension = 384;
  int queries = 1_000;
  int seconds = 10;
  int seed = 1;
  int nodes = 1;
  int memoryMib = 2_048;
  @Nullable Path json;

  /**
   * Parses the arguments. Throws {@link IllegalArgumentException} with a message for the user if
   * they are invalid.
   */
  VectorScaleOptions(List<String> arguments) {
    for (var i = 0; i < arguments.size(); i += 2) {
      var name = arguments.get(i);
      var value = i + 1 < arguments.size() ? arguments.get(i + 1) : "";
      switch (name) {
        case "--vectors" -> vectors = BenchArguments.number(name, value, MIN_VECTORS, 100_000_000);
        case "--dimension" -> dimension = BenchArguments.number(name, value, 2, Limits.DIMENSION);
        case "--queries" -> queries = BenchArguments.number(name, value, 1, 100_000);
        case "--seconds" -> seconds = BenchArguments.seconds(value);
        case "--nodes" -> nodes = BenchArguments.number(name, value, 1, 5);
        case "--seed" -> seed = BenchArguments.number(name, value, 0, Integer.MAX_VALUE);
        case "--memory-mib" -> memoryMib = BenchArguments.number(name, value, 512, 1 << 20);
        case "--json" -> json = BenchArguments.json(value);
        default -> throw new IllegalArgumentException("unknown option: " + name);
      }
    }
  }
}
