package io.quorate.cli.data;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.quorate.cli.CommandFailure;
import io.quorate.client.Document;
import io.quorate.client.Filter;
import io.quorate.json.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Parses documents, vectors and filters from user-supplied JSON. */
final class DocumentParser {
  private static final JsonFactory ROWS =
      JsonFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(StreamReadFeature.USE_FAST_DOUBLE_PARSER)
          .build();

  private DocumentParser() {}

  /** Parses a JSON object. {@code label} identifies the input in error messages. */
  private static Map<String, ?> object(String label, String text) {
    return object(label, parse(label, text));
  }

  private static Map<String, ?> object(String label, @Nullable Object json) {
    if (json instanceof Map<?, ?> map) {
      // The cast is safe because JSON field names are always strings.
      @SuppressWarnings("unchecked")
      var fields = (Map<String, ?>) map;
      return fields;
    }
    throw invalid(label, "must be a JSON object, such as {\"lang\": \"en\"}");
  }

  static Map<String, ?> metadata(String text) {
    var label = "the metadata";
    try {
      return Document.of("", new float[0], object(label, text)).metadata();
    } catch (IllegalArgumentException e) {
      throw invalid(label, "is invalid: " + e.getMessage());
    }
  }

  static Filter filter(String text) {
    return Filter.of(object("the filter", text));
  }

  static float[] vector(String text) {
    try {
      return floats("the vector", parse("the vector", text));
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()));
    }
  }

  /** Converts a list of numbers, or throws {@link IllegalArgumentException}. */
  static float[] floats(String label, @Nullable Object json) {
    if (!(json instanceof List<?> list)) {
      throw new IllegalArgumentException(label + " must be a list of numbers, such as [0.5, -1]");
    }
    var vector = new float[list.size()];
    for (var i = 0; i < vector.length; i++) {
      if (!(list.get(i) instanceof Number number)) {
        throw new IllegalArgumentException(
            label + " must be a list of numbers; found " + Json.text(list.get(i)));
      }
      vector[i] = number.floatValue();
    }
    return vector;
  }

  /**
   * Parses a line of an import that starts with an object. A list in the vector column is returned
   * as a {@code float[]}, and the values of excluded columns are null.
   */
  static Map<String, @Nullable Object> row(String label, String text, DocImportOptions options) {
    var row = new HashMap<String, @Nullable Object>();
    try (var parser = ROWS.createParser(text)) {
      parser.nextToken();
      for (var name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
        var isList = parser.nextToken() == JsonToken.START_ARRAY;
        if (options.excluded.contains(name)) {
          parser.skipChildren();
          row.put(name, null);
        } else if (isList && name.equals(options.vectorColumn())) {
          row.put(name, components(label, parser));
        } else {
          row.put(name, Json.read(parser));
        }
      }
      if (parser.nextToken() != null) throw invalid(label, "has more than one JSON value");
      return row;
    } catch (JsonProcessingException e) {
      throw invalid(label, "is not valid JSON: " + Json.reason(e));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Parses floats directly, because narrowing a parsed double changes some, such as 7.038531E-26.
   */
  private static float[] components(String label, JsonParser parser) throws IOException {
    var vector = new float[256];
    var length = 0;
    for (var token = parser.nextToken(); token != JsonToken.END_ARRAY; token = parser.nextToken()) {
      if (!token.isNumeric()) {
        var found = parser.getText();
        if (JsonDialects.hasMongoDbType(Json.read(parser))) {
          throw invalid(label, JsonDialects.MONGODB_ADVICE);
        }
        throw invalid(label, "the vector must be a list of numbers; found " + found);
      }
      if (length == vector.length) vector = Arrays.copyOf(vector, 2 * length);
      vector[length++] = parser.getFloatValue();
    }
    return Arrays.copyOf(vector, length);
  }

  private static @Nullable Object parse(String label, String text) {
    try {
      return Json.parse(text);
    } catch (JsonProcessingException e) {
      throw invalid(label, "is not valid JSON: " + Json.reason(e));
    }
  }

  private static CommandFailure invalid(String label, String reason) {
    return CommandFailure.usage(label + " " + reason);
  }
}
