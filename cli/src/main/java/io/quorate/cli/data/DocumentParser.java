package io.quorate.cli.data;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.quorate.cli.CommandFailure;
import io.quorate.client.Document;
import io.quorate.client.Filter;
import io.quorate.json.Json;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Parses documents, vectors and filters from user-supplied JSON. */
final class DocumentParser {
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
    return vector("the vector", parse("the vector", text));
  }

  private static float[] vector(String label, @Nullable Object json) {
    if (!(json instanceof List<?> list)) {
      throw invalid(label, "must be a list of numbers, such as [0.5, -1]");
    }
    var vector = new float[list.size()];
    for (var i = 0; i < vector.length; i++) {
      if (!(list.get(i) instanceof Number number)) {
        throw invalid(label, "must be a list of numbers; found " + Json.text(list.get(i)));
      }
      vector[i] = number.floatValue();
    }
    return vector;
  }

  /** Parses a document of the form {@code {"id", "metadata", "vector"}}. */
  static Document document(String location, String text) {

    var fields = object(location, text);
    if (fields.containsKey("vector_omitted")) {
      throw invalid(
          location,
          "comes from a query that omitted the vector, so importing it would erase the stored"
              + " vector; query with --vectors");
    }
    var unknown = new TreeSet<>(fields.keySet());
    // The output of `doc query` also has the fields that the cluster assigns.
    unknown.removeAll(
        List.of("id", "metadata", "vector", "revision", "create_revision", "version"));
    if (!(fields.get("id") instanceof String id) || !unknown.isEmpty()) {
      throw invalid(
          location,
          "must have an \"id\", and may have \"metadata\" and \"vector\""
              + (unknown.isEmpty() ? "" : "; found " + unknown));
    }
    var vector = fields.get("vector");
    var numbers = vector == null ? new float[0] : vector(location, vector);
    var metadata = fields.get("metadata");
    try {
      return Document.of(id, numbers, metadata == null ? Map.of() : object(location, metadata));
    } catch (IllegalArgumentException e) {
      throw invalid(location, String.valueOf(e.getMessage()));
    }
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
