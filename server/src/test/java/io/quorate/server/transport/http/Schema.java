package io.quorate.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;

/** Checks JSON against the part of JSON Schema that our description uses. */
final class Schema {
  private Schema() {}

  /** Fails when a value has another type, a required field is missing, or one is not described. */
  static void check(JsonNode schema, JsonNode value, String where) {
    String type = schema.path("type").asText();
    boolean fits =
        switch (type) {
          case "string" -> value.isTextual();
          case "boolean" -> value.isBoolean();
          case "integer" -> value.isIntegralNumber();
          case "number" -> value.isNumber();
          case "array" -> value.isArray();
          case "object" -> value.isObject();
          default -> false;
        };
    assertTrue(fits, where + " is to be " + schema + ", and is " + value);
    if (schema.has("enum")) {
      assertTrue(schema.get("enum").valueStream().anyMatch(value::equals), where + ": " + value);
    }
    value
        .valueStream()
        .filter(item -> value.isArray())
        .forEach(item -> check(schema.get("items"), item, where + "[]"));
    schema
        .path("required")
        .forEach(name -> assertTrue(value.has(name.asText()), where + " lacks " + name));
    if (schema.has("properties")) {
      for (var field : value.properties()) {
        JsonNode described = schema.get("properties").get(field.getKey());
        assertNotNull(described, where + " says nothing of " + field.getKey());
        check(described, field.getValue(), where + "." + field.getKey());
      }
    }
  }
}
