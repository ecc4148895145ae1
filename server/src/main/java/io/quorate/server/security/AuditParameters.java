package io.quorate.server.security;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.quorate.server.logging.Redactor;
import java.util.List;

/**
 * Converts an administrative request to its parameters in the audit log. Fields of type bytes hold
 * keys, values and token hashes, so they are omitted, except for the key prefix of a grant.
 */
public final class AuditParameters {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  /** The maximum number of elements of a list. It equals the limit on the grants of a role. */
  private static final int MAX_ELEMENTS = 1000;

  private AuditParameters() {}

  public static ObjectNode of(Message request) {
    ObjectNode parameters = JSON.objectNode();
    request
        .getAllFields()
        .forEach((field, value) -> {
          if (field.getFullName().equals("quorate.v1.EmbedderConfig.url")) {
            parameters.set("url", toJson(Redactor.redact(value.toString())));
          } else if (isRecorded(field)) {
            parameters.set(field.getName(), toJson(value));
          }
        });
    return parameters;
  }

  /** Shortens the texts and lists of an HTTP request, and removes secrets from them. */
  public static JsonNode sanitize(JsonNode request) {
    if (request.isObject()) {
      ObjectNode object = JSON.objectNode();
      request.forEachEntry((name, value) -> object.set(name, sanitize(value)));
      return object;
    }
    if (request.isArray()) {
      return JSON.arrayNode()
          .addAll(
              request.valueStream().limit(MAX_ELEMENTS).map(AuditParameters::sanitize).toList());
    }
    return request.isTextual() ? JSON.textNode(AuditLog.sanitize(request.textValue())) : request;
  }

  private static boolean isRecorded(FieldDescriptor field) {
    return field.getType() == FieldDescriptor.Type.BYTES
        ? field.getFullName().equals("quorate.v1.Grant.key_prefix")
        : !field.getName().equals("replay_writes");
  }

  private static JsonNode toJson(Object value) {
    return switch (value) {
      case Message message -> of(message);
      case List<?> list -> {
        ArrayNode array = JSON.arrayNode();
        list.stream().limit(MAX_ELEMENTS).forEach(element -> array.add(toJson(element)));
        yield array;
      }
      case Boolean flag -> JSON.booleanNode(flag);
      case Integer number -> JSON.numberNode(number);
      case Long number -> JSON.numberNode(number);
      case ByteString bytes -> JSON.textNode(AuditLog.sanitize(TextFormat.escapeBytes(bytes)));
      default -> JSON.textNode(AuditLog.sanitize(value.toString()));
    };
  }
}
