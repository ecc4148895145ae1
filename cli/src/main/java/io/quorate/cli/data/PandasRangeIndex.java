package io.quorate.cli.data;

import io.quorate.json.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A named index of evenly spaced integers, which pandas stores in a Parquet file's footer instead
 * of a column.
 *
 * @param stop the exclusive end of the range
 */
record PandasRangeIndex(String name, long start, long stop, long step) {
  /**
   * Returns the index that a footer's key-value metadata describes, if any.
   *
   * @throws IllegalArgumentException if the {@code pandas} entry is malformed
   */
  static Optional<PandasRangeIndex> find(Map<String, String> footer) {
    var entry = footer.get("pandas");
    if (entry == null) return Optional.empty();
    try (var parser = Json.FACTORY.createParser(entry)) {
      // Parse only this field, because the user's attributes can contain values such as NaN.
      parser.nextToken();
      for (var field = parser.nextFieldName(); field != null; field = parser.nextFieldName()) {
        parser.nextToken();
        if (field.equals("index_columns")) return of(Json.read(parser));
        parser.skipChildren();
      }
      return Optional.empty();
    } catch (IOException e) {
      throw new IllegalArgumentException("has a malformed pandas entry in its footer", e);
    }
  }

  private static Optional<PandasRangeIndex> of(@Nullable Object indexColumns) {
    return indexColumns instanceof List<?> list
            && !list.isEmpty()
            && list.getFirst() instanceof Map<?, ?> index
            && index.get("name") instanceof String name
            && index.get("start") instanceof Long start
            && index.get("stop") instanceof Long stop
            && index.get("step") instanceof Long step
            && step != 0
        ? Optional.of(new PandasRangeIndex(name, start, stop, step))
        : Optional.empty();
  }

  long length() {
    return Math.max(0, Math.ceilDiv(stop - start, step));
  }

  long valueAt(long row) {
    return start + row * step;
  }
}
