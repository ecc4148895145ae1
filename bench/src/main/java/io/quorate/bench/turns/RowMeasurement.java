package io.quorate.bench.turns;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rounds measured for one row on two stores, in order.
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
