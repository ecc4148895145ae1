package io.quorate.server.http.route;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.io.IOException;
import java.util.Base64;
import java.util.List;

/**
 * Converts protobuf messages to JSON. The output uses the snake_case field names of the .proto
 * file, includes fields that have their default value, and prints all integers as JSON numbers.
 * Protobuf's standard JSON format prints 64-bit integers as strings and omits zeros, which is
 * awkward for scripts. A field of bytes follows the convention of {@link JsonFields}.
 */
final class ProtoJson {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private ProtoJson() {}

  /** Writes a message that is a component of a response record. */
  static final class Serializer extends JsonSerializer<Message> {
    @Override
    public void serialize(Message message, JsonGenerator generator, SerializerProvider provider)
        throws IOException {
      provider.defaultSerializeValue(of(message), generator);
    }
  }

  static ObjectNode of(Message message) {
    ObjectNode object = JSON.objectNode();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.hasPresence() && !message.hasField(field)) {
        continue;
      }
      if (field.isRepeated()) {
        object.set(field.getName(), array(field, message));
      } else if (message.getField(field) instanceof ByteString bytes) {
        String text = JsonFields.text(bytes);
        if (text != null) {
          object.put(field.getName(), text);
        } else {
          object.put(field.getName() + "_base64", JsonFields.base64(bytes));
        }
      } else {
        object.set(field.getName(), value(field, message.getField(field)));
      }
    }
    return object;
  }

  private static ArrayNode array(FieldDescriptor field, Message message) {
    ArrayNode array = JSON.arrayNode();
    for (Object item : (List<?>) message.getField(field)) {
      array.add(value(field, item));
    }
    return array;
  }

  private static JsonNode value(FieldDescriptor field, Object value) {
    return switch (field.getJavaType()) {
      case INT -> JSON.numberNode((Integer) value);
      case LONG -> JSON.numberNode((Long) value);
      case FLOAT -> JSON.numberNode((Float) value);
      case DOUBLE -> JSON.numberNode((Double) value);
      case BOOLEAN -> JSON.booleanNode((Boolean) value);
      case STRING -> JSON.textNode((String) value);
      case BYTE_STRING ->
          JSON.textNode(Base64.getEncoder().encodeToString(((ByteString) value).toByteArray()));
      case ENUM -> JSON.textNode(((EnumValueDescriptor) value).getName());
      case MESSAGE -> of((Message) value);
    };
  }
}
