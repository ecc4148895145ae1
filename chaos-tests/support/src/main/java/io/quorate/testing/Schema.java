package io.quorate.testing;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;

/** Validates JSON against the subset of JSON Schema that the OpenAPI document uses. */
public final class Schema {
  private Schema() {}

  /**
   * Fails if a value has the wrong type, a required field is missing, or a field is not in the
   * schema.
   *
   * @param document the OpenAPI document, in which references are resolved
   */
  public static void check(JsonNode document, JsonNode schema, JsonNode value, String path) {
    if ((value.isNull() && schema.path("nullable").asBoolean())
        || (schema.isObject() && !schema.has("type") && !schema.has("$ref"))) {
      return;
    }
    JsonNode reference = schema.has("allOf") ? schema.at("/allOf/0/$ref") : schema.path("$ref");
    if (reference.isTextual()) {
      check(document, document.at(reference.asText().substring(1)), value, path);
      return;
    }
    String type = schema.path("type").asText();
    boolean matches =
        switch (type) {
          case "string" -> value.isTextual();
          case "boolean" -> value.isBoolean();
          case "integer" -> value.isIntegralNumber();
          case "number" -> value.isNumber();
          case "array" -> value.isArray();
          case "object" -> value.isObject();
          default -> false;
        };
    assertTrue(matches, path + " should match " + schema + ", but is " + value);
    if (schema.has("enum")) {
      assertTrue(schema.get("enum").valueStream().anyMatch(value::equals), path + ": " + value);
    }
    value
        .valueStream()
        .filter(item -> value.isArray())
        .forEach(item -> check(document, schema.get("items"), item, path + "[]"));
    schema
        .path("required")
        .forEach(name ->
            assertTrue(value.has(name.asText()), path + " is missing the required field " + name));
    if (schema.has("properties")) {
      for (var field : value.properties()) {
        JsonNode described = schema.get("properties").get(field.getKey());
        assertNotNull(described, path + " has the undocumented field " + field.getKey());
        check(document, described, field.getValue(), path + "." + field.getKey());
      }
    }
  }
}
