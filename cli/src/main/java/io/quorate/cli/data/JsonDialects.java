package io.quorate.cli.data;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Recognizes JSON from other tools that would be imported as unusable documents. */
final class JsonDialects {
  static final String PANDAS_ADVICE =
      """
      looks like the default JSON of pandas, with one object per column; write it with \
      to_json(orient="records"), or convert it with jq 1.7 or later: jq -c '. as $t | first(.[]) \
      | keys_unsorted[] as $i | {index: $i} + ($t | map_values(.[$i]))' FILE\
      """;

  static final String MONGODB_ADVICE =
      """
      has values in MongoDB Extended JSON, such as $oid or $date; pass --id-column _id after \
      converting the file with jq 1.7 or later: jq -c 'walk((objects | ."$oid" // ."$date" // \
      ."$numberDecimal" // (."$numberInt", ."$numberLong", ."$numberDouble" | values | tonumber)) \
      // .)' FILE\
      """;

  private static final Set<String> MONGODB_TYPES =
      Set.of("$oid", "$date", "$numberDecimal", "$numberInt", "$numberLong", "$numberDouble");

  private JsonDialects() {}

  /** Returns whether all fields are objects with the same keys, as a data frame's columns are. */
  static boolean isPandas(Map<String, @Nullable Object> row) {
    var columns = row.values().stream().filter(Objects::nonNull).toList();
    return !columns.isEmpty()
        && columns.getFirst() instanceof Map<?, ?> first
        && (row.size() > 1 || first.containsKey("0"))
        && columns.stream()
            .allMatch(it -> it instanceof Map<?, ?> map && map.keySet().equals(first.keySet()));
  }

  /** Returns false for the rows of Quorate's exports and queries, whatever their metadata is. */
  static boolean isMongoDb(Map<String, @Nullable Object> row) {
    return (row.containsKey("_id") || !row.containsKey("metadata")) && hasMongoDbType(row);
  }

  static boolean hasMongoDbType(@Nullable Object value) {
    if (value instanceof List<?> list) return list.stream().anyMatch(JsonDialects::hasMongoDbType);
    return value instanceof Map<?, ?> map
        && ((map.size() == 1 && MONGODB_TYPES.stream().anyMatch(map::containsKey))
            || map.values().stream().anyMatch(JsonDialects::hasMongoDbType));
  }
}
