package io.quorate.cli.data;

import io.quorate.cli.CommandFailure;
import io.quorate.cli.data.DocumentSource.Item;
import io.quorate.client.Document;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts a row of a Parquet, JSON or CSV file to a document. One column holds the ID, and another
 * the vector. All other columns that are not null become metadata fields, as do the fields of an
 * object named {@code metadata}.
 */
final class RowMapper {
  private RowMapper() {}

  /**
   * Converts a row, and modifies it in the process.
   *
   * @throws CommandFailure if the row is invalid; the message starts with {@code position}
   */
  static Item toItem(
      String position, Map<String, @Nullable Object> row, boolean hasId, DocImportOptions options) {
    try {
      var id = hasId ? id(options.idColumn(), remove(row, options.idColumn())) : "";
      var vector = vector(options.vectorColumn(), remove(row, options.vectorColumn()));
      return new Item(Document.of(id, vector, metadata(row)), hasId);
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(position + ": " + e.getMessage());
    }
  }

  /**
   * Removes and returns the value with the given name or dotted path, or returns null if there is
   * none. A path continues through each element of a list.
   */
  static @Nullable Object remove(@Nullable Object parent, String path) {
    if (parent instanceof List<?> list) {
      var removed = new ArrayList<@Nullable Object>();
      list.forEach(element -> removed.add(remove(element, path)));
      return removed;
    }
    if (!(parent instanceof Map<?, ?> object)) return null;
    if (object.containsKey(path)) return object.remove(path);
    for (var dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
      var child = object.get(path.substring(0, dot));
      if (child != null) return remove(child, path.substring(dot + 1));
    }
    return null;
  }

  private static String id(String column, @Nullable Object value) {
    return switch (value) {
      case null -> throw new IllegalArgumentException("has no ID in \"" + column + "\"");
      case String _, Long _, BigInteger _ -> value.toString();
      case BigDecimal number when number.scale() == 0 -> number.toPlainString();
      default ->
          throw new IllegalArgumentException(
              "the ID must be a string or an integer; found " + value);
    };
  }

  private static float[] vector(String column, @Nullable Object value) {
    return switch (value) {
      case null -> new float[0];
      case float[] vector -> vector;
      default -> DocumentParser.floats("\"" + column + "\"", value);
    };
  }

  private static Map<String, @Nullable Object> metadata(Map<String, @Nullable Object> row) {
    var fields = new HashMap<String, @Nullable Object>();
    if (row.get("metadata") instanceof Map<?, ?> object) {
      row.remove("metadata");
      object.forEach((name, value) -> fields.put(String.valueOf(name), value));
    }
    row.forEach((name, value) -> {
      if (value != null && fields.put(name, value) != null) {
        throw new IllegalArgumentException(
            "has \"%s\" both as a column and in \"metadata\"; skip one with --exclude-column"
                .formatted(name));
      }
    });
    return fields;
  }
}
