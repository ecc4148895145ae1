package io.quorate.cli;

import io.quorate.json.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A command's JSON output, with values accessible by paths such as {@code nodes.0.id}. */
public record JsonDocument(@Nullable Object root) {
  public static JsonDocument of(String text) {
    try {
      return new JsonDocument(Json.parse(text));
    } catch (IOException e) {
      throw new AssertionError("invalid JSON: " + text, e);
    }
  }

  /**
   * Returns the value at a path, or the string "null" for a JSON null. Fails the test if the path
   * does not exist.
   */
  public Object get(String path) {
    @Nullable Object current = root;
    for (var part : path.split("\\.", -1)) {
      if (current instanceof List<?> list) {
        current = list.get(Integer.parseInt(part));
      } else if (current instanceof Map<?, ?> map && map.containsKey(part)) {
        current = map.get(part);
      } else {
        throw new AssertionError("no " + path + " in " + Json.text(root));
      }
    }
    return current == null ? "null" : current;
  }

  public String text(String path) {
    return get(path).toString();
  }

  public int size(String path) {
    return ((List<?>) get(path)).size();
  }
}
