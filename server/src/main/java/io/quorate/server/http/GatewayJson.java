package io.quorate.server.http;

import static io.quorate.command.DecodedSizeEstimator.MAX_DEPTH;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.base.Preconditions;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.quorate.server.api.RequestException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Converts messages to and from protobuf's JSON format, with the original field names. Unknown
 * fields are skipped, but unknown enum values are errors; protobuf's own parser treats both alike.
 * Maps, floating-point and 32-bit numbers are not supported.
 */
final class GatewayJson {
  private static final JsonMapper JSON = new JsonMapper();

  private GatewayJson() {}

  /** Parses a sequence of JSON objects, or throws a RequestException. */
  static List<Message> parse(byte[] body, Message prototype) {
    List<Message> messages = new ArrayList<>();
    try (JsonParser parser = JSON.createParser(body)) {
      while (parser.nextToken() != null) {
        messages.add(message(JSON.readTree(parser), prototype.newBuilderForType(), 0));
      }
    } catch (IOException e) {
      throw RequestException.invalid("the request body is not valid JSON");
    }
    return messages;
  }

  private static Message message(JsonNode object, Message.Builder builder, int depth) {
    if (!object.isObject() || depth > MAX_DEPTH) {
      throw RequestException.invalid(
          "%s must be a JSON object, at most %d levels deep"
              .formatted(builder.getDescriptorForType().getName(), MAX_DEPTH));
    }
    for (FieldDescriptor field : builder.getDescriptorForType().getFields()) {
      JsonNode json =
          object.get(object.has(field.getName()) ? field.getName() : field.getJsonName());
      if (json == null || json.isNull()) {
        continue;
      }
      try {
        Preconditions.checkArgument(field.isRepeated() == json.isArray());
        if (field.isRepeated()) {
          json.forEach(item -> builder.addRepeatedField(field, value(item, builder, field, depth)));
        } else if (field.getContainingOneof() != null
            && builder.hasOneof(field.getContainingOneof())) {
          throw RequestException.invalid(
              "the fields %s and %s exclude each other"
                  .formatted(
                      builder.getOneofFieldDescriptor(field.getContainingOneof()).getName(),
                      field.getName()));
        } else {
          builder.setField(field, value(json, builder, field, depth));
        }
      } catch (IllegalArgumentException e) {
        throw RequestException.invalid(
            "the field %s has an invalid value%s"
                .formatted(
                    field.getName(),
                    field.getType() == FieldDescriptor.Type.BYTES ? "; encode it in base64" : ""));
      }
    }
    return builder.build();
  }

  private static Object value(
      JsonNode json, Message.Builder parent, FieldDescriptor field, int depth) {
    String text = json.asText();
    Object value =
        switch (field.getType()) {
          case MESSAGE -> message(json, parent.newBuilderForField(field), depth + 1);
          case INT64 -> Long.parseLong(text);
          case UINT64 -> Long.parseUnsignedLong(text);
          case BOOL -> json.isBoolean() ? json.booleanValue() : null;
          case STRING -> json.textValue();
          case BYTES ->
              json.isTextual()
                  ? ByteString.copyFrom(
                      Base64.getDecoder().decode(text.replace("\n", "").replace("\r", "")))
                  : null;
          case ENUM ->
              json.isInt()
                  ? field.getEnumType().findValueByNumber(json.intValue())
                  : field.getEnumType().findValueByName(text);
          default -> throw new IllegalStateException("unsupported type of " + field);
        };
    if (value == null) {
      throw new IllegalArgumentException();
    }
    return value;
  }

  /** Converts a message or the value of a field to maps and lists. Default values are omitted. */
  static Object toTree(Object value) {
    return switch (value) {
      case Message message -> {
        Map<String, Object> fields = new LinkedHashMap<>();
        message
            .getAllFields()
            .forEach((field, content) -> fields.put(field.getName(), toTree(content)));
        yield fields;
      }
      case List<?> list -> Lists.transform(list, GatewayJson::toTree);
      case ByteString bytes -> bytes.toByteArray();
      case EnumValueDescriptor constant -> constant.getName();
      case Long number -> number.toString();
      default -> value;
    };
  }
}
