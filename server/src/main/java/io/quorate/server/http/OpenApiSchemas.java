package io.quorate.server.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import io.quorate.server.api.InRange;
import io.quorate.server.http.route.ApiJson;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Describes Java types as OpenAPI schemas. Each record and protobuf message becomes a named schema
 * with its simple name, from which generated clients take their class names. Not thread-safe.
 */
final class OpenApiSchemas {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private final ObjectNode schemas = JSON.objectNode();
  private final Map<Object, String> names = new HashMap<>();

  /** Returns the named schemas that have been referenced so far. */
  ObjectNode named() {
    return schemas;
  }

  /** Returns a reference to a new schema that has the given record components as its fields. */
  ObjectNode define(String name, List<RecordComponent> components) {
    return reference(name, name, "", schema -> addFields(schema, components, true));
  }

  ObjectNode of(RecordComponent component) {
    ObjectNode schema = of(component.getGenericType());
    InRange range = component.getAnnotation(InRange.class);
    if (range != null) {
      schema.put("minimum", range.min());
      if (range.max() < Long.MAX_VALUE) {
        schema.put("maximum", range.max());
      }
    }
    JsonPropertyDescription description =
        component.getAccessor().getAnnotation(JsonPropertyDescription.class);
    // OpenAPI 3.0 does not allow other keywords alongside a reference.
    return description == null || schema.has("$ref")
        ? schema
        : schema.put("description", description.value());
  }

  ObjectNode of(Type type) {
    return switch (type) {
      case ParameterizedType list when list.getRawType() == List.class ->
          array(of(list.getActualTypeArguments()[0]));
      case ParameterizedType map ->
          scalar("object").set("additionalProperties", of(map.getActualTypeArguments()[1]));
      case Class<?> record when record.isRecord() -> record(record);
      case Class<?> enumType when enumType.isEnum() -> {
        ObjectNode schema = scalar("string");
        ArrayNode values = schema.putArray("enum");
        Stream.of(enumType.getEnumConstants())
            .forEach(constant -> values.add(constant.toString().toLowerCase(Locale.ROOT)));
        yield schema;
      }
      case Class<?> message when Message.class.isAssignableFrom(message) ->
          message(
              Internal.getDefaultInstance(message.asSubclass(Message.class))
                  .getDescriptorForType());
      case Class<?> any when any == JsonNode.class -> JSON.objectNode();
      case Class<?> object when object == ObjectNode.class ->
          scalar("object").put("additionalProperties", true);
      case Class<?> plain -> scalar(typeName(plain));
      default -> throw new IllegalArgumentException("no schema for " + type);
    };
  }

  /**
   * Returns a reference to the named schema of a type, and defines the schema on first use.
   *
   * @param qualifier a prefix for the name, which is used if another type already has that name
   */
  private ObjectNode reference(
      Object type, String name, String qualifier, Consumer<ObjectNode> addFields) {
    if (!names.containsKey(type)) {
      String unique = schemas.has(name) ? qualifier + name : name;
      if (schemas.has(unique)) {
        throw new IllegalStateException("two schemas are named " + unique);
      }
      names.put(type, unique);
      addFields.accept(schemas.putObject(unique).put("type", "object"));
    }
    return JSON.objectNode().put("$ref", "#/components/schemas/" + names.get(type));
  }

  private ObjectNode record(Class<?> record) {
    Class<?> owner = record.getEnclosingClass();
    return reference(
        record,
        record.getSimpleName(),
        owner == null ? "Http" : owner.getSimpleName().replace("Routes", ""),
        schema -> addFields(schema, ApiJson.components(record), true));
  }

  /**
   * Adds record components to an object schema.
   *
   * @param present false if the components belong to an unwrapped record that may be null
   */
  private void addFields(ObjectNode schema, List<RecordComponent> components, boolean present) {
    for (RecordComponent component : components) {
      if (component.getAccessor().isAnnotationPresent(JsonUnwrapped.class)) {
        addFields(schema, ApiJson.components(component.getType()), !ApiJson.isOptional(component));
        continue;
      }
      JsonInclude include = component.getDeclaringRecord().getAnnotation(JsonInclude.class);
      boolean writesNulls = include != null && include.value() == JsonInclude.Include.ALWAYS;
      boolean optional = ApiJson.isOptional(component);
      ObjectNode field = of(component);
      addField(
          schema,
          ApiJson.name(component),
          writesNulls && optional ? nullable(field) : field,
          present && (writesNulls || !optional));
    }
  }

  /** Describes a protobuf message in the JSON form that {@link ApiJson} produces. */
  private ObjectNode message(Descriptor message) {
    Descriptor owner = message.getContainingType();
    return reference(
        message,
        (owner == null ? "" : owner.getName()) + message.getName(),
        "Proto",
        schema -> {
          for (FieldDescriptor field : message.getFields()) {
            ObjectNode value =
                switch (field.getJavaType()) {
                  case INT, LONG -> scalar("integer");
                  case FLOAT, DOUBLE -> scalar("number");
                  case BOOLEAN -> scalar("boolean");
                  case STRING, BYTE_STRING, ENUM -> scalar("string");
                  case MESSAGE -> message(field.getMessageType());
                };
            boolean bytes = field.getType() == FieldDescriptor.Type.BYTES && !field.isRepeated();
            addField(
                schema,
                field.getName(),
                field.isRepeated() ? array(value) : value,
                !field.hasPresence() && !bytes);
            if (bytes) {
              addField(schema, field.getName() + "_base64", value, false);
            }
          }
        });
  }

  private static void addField(ObjectNode schema, String name, ObjectNode field, boolean required) {
    schema.withObjectProperty("properties").set(name, field);
    if (required) {
      schema.withArrayProperty("required").add(name);
    }
  }

  private static ObjectNode nullable(ObjectNode schema) {
    if (!schema.has("$ref")) {
      return schema.put("nullable", true);
    }
    ObjectNode wrapper = scalar("object").put("nullable", true);
    wrapper.putArray("allOf").add(schema);
    return wrapper;
  }

  private static ObjectNode array(ObjectNode items) {
    return scalar("array").set("items", items);
  }

  /**
   * Returns a schema with only a type. Numbers get a 64-bit format, because generated clients would
   * otherwise assume 32 bits.
   */
  private static ObjectNode scalar(String type) {
    ObjectNode schema = JSON.objectNode().put("type", type);
    return switch (type) {
      case "integer" -> schema.put("format", "int64");
      case "number" -> schema.put("format", "double");
      default -> schema;
    };
  }

  private static String typeName(Class<?> type) {
    if (type == String.class) {
      return "string";
    }
    if (List.of(boolean.class, Boolean.class).contains(type)) {
      return "boolean";
    }
    return List.of(double.class, Double.class, float.class, Float.class).contains(type)
        ? "number"
        : "integer";
  }
}
