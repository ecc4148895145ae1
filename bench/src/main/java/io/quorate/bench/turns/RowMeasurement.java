package io.quorate.bench.turns;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The measurements of one benchmark case on two stores, as one list of rounds per store.
 *
 * @param failure the reason why rounds are missing, or null if all rounds completed
 */
public record RowMeasurement(
    Row row, List<Round> first, List<Round> second, @Nullable String failure) {
  public RowMeasurement {
    first = List.copyOf(first);
    second = List.copyOf(second);
  }
}
