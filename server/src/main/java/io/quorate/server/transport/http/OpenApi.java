package io.quorate.server.transport.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import io.quorate.server.security.Rule;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Generates the OpenAPI 3.0 document from the request and response types of the routes. */
final class OpenApi {
  private OpenApi() {}

  static ObjectNode of(List<Route<?, ?>> routes, String version) {
    ObjectNode document = JsonNodeFactory.instance.objectNode().put("openapi", "3.0.3");
    document.putObject("info").put("title", "Quorate").put("version", version);
    ObjectNode paths = document.putObject("paths");
    for (Route<?, ?> route : routes) {
      ObjectNode path = paths.withObjectProperty(route.path());
      path.set(route.method().toLowerCase(Locale.ROOT), operation(route));
    }
    ObjectNode components = document.putObject("components");
    components.putObject("schemas").set("Failure", schema(HttpErrors.Failure.class));
    components
        .putObject("securitySchemes")
        .putObject("token")
        .put("type", "http")
        .put("scheme", "bearer")
        .put(
            "description",
            "a token from `quorate token create`; while access control is enabled, a request needs"
                + " a token or a client certificate");
    return document;
  }

  private static ObjectNode operation(Route<?, ?> route) {
    ObjectNode operation = JsonNodeFactory.instance.objectNode().put("summary", route.summary());
    if (route.hasBody()) {
      addJsonContent(
          operation.putObject("requestBody").put("required", true), schema(route.requestType()));
    } else if (!route.isParameterless()) {
      ArrayNode parameters = operation.putArray("parameters");
      for (RecordComponent component : route.requestType().getRecordComponents()) {
        String name = Json.name(component);
        boolean inPath = route.path().contains("{" + name + "}");
        parameters
            .addObject()
            .put("name", name)
            .put("in", inPath ? "path" : "query")
            .put("required", inPath)
            .set("schema", schema(component));
      }
    }
    operation.put("x-quorate-access", route.rule().name().toLowerCase(Locale.ROOT));
    if (route.rule() != Rule.PUBLIC) {
      ArrayNode security = operation.putArray("security");
      security.addObject();
      security.addObject().putArray("token");
    }
    ObjectNode responses = operation.putObject("responses");
    addResponseContent(
        responses.putObject("200").put("description", "the request succeeded"),
        route.responseType());
    if (HttpReply.WithStatus.class.isAssignableFrom(route.responseType())) {
      addResponseContent(
          responses
              .putObject("503")
              .put("description", "the probe failed; the body contains the reason"),
          route.responseType());
    }
    addJsonContent(
        responses
            .putObject("default")
            .put("description", "the request failed; the body describes the error"),
        JsonNodeFactory.instance.objectNode().put("$ref", "#/components/schemas/Failure"));
    return operation;
  }

  private static void addResponseContent(ObjectNode response, Class<?> type) {
    if (type == String.class) {
      response.putObject("content").putObject("text/plain").set("schema", schema(type));
    } else {
      addJsonContent(response, schema(type));
    }
  }

  private static void addJsonContent(ObjectNode parent, ObjectNode schema) {
    parent.putObject("content").putObject("application/json").set("schema", schema);
  }

  private static ObjectNode schema(RecordComponent component) {
    ObjectNode schema = schema(component.getGenericType());
    JsonPropertyDescription description =
        component.getAccessor().getAnnotation(JsonPropertyDescription.class);
    return description == null ? schema : schema.put("description", description.value());
  }

  private static ObjectNode schema(Type type) {
    ObjectNode schema = JsonNodeFactory.instance.objectNode();
    return switch (type) {
      case ParameterizedType list when list.getRawType() == List.class ->
          array(schema, schema(list.getActualTypeArguments()[0]));
      case ParameterizedType map -> {
        schema
            .put("type", "object")
            .set("additionalProperties", schema(map.getActualTypeArguments()[1]));
        yield schema;
      }
      case Class<?> record when record.isRecord() -> fields(schema, record);
      case Class<?> enumType when enumType.isEnum() -> {
        ArrayNode values = schema.put("type", "string").putArray("enum");
        Stream.of(enumType.getEnumConstants())
            .forEach(constant -> values.add(constant.toString().toLowerCase(Locale.ROOT)));
        yield schema;
      }
      case Class<?> message when Message.class.isAssignableFrom(message) ->
          fields(
              schema,
              Internal.getDefaultInstance(message.asSubclass(Message.class))
                  .getDescriptorForType());
      case Class<?> plain -> scalar(schema, typeName(plain));
      default -> throw new IllegalArgumentException("no schema for " + type);
    };
  }

  private static ObjectNode array(ObjectNode schema, ObjectNode items) {
    schema.put("type", "array").set("items", items);
    return schema;
  }

  /**
   * Sets a scalar type. Integers get the format int64, because generated clients would otherwise
   * assume 32 bits.
   */
  private static ObjectNode scalar(ObjectNode schema, String type) {
    schema.put("type", type);
    return type.equals("integer") ? schema.put("format", "int64") : schema;
  }

  private static String typeName(Class<?> type) {
    if (type == String.class) {
      return "string";
    }
    if (type == boolean.class || type == Boolean.class) {
      return "boolean";
    }
    if (type == Double.class || type == Float.class) {
      return "number";
    }
    return type == ObjectNode.class ? "object" : "integer";
  }

  private static ObjectNode fields(ObjectNode schema, Class<?> record) {
    ObjectNode properties = schema.put("type", "object").putObject("properties");
    ArrayNode required = JsonNodeFactory.instance.arrayNode();
    JsonInclude include = record.getAnnotation(JsonInclude.class);
    boolean writesNulls = include != null && include.value() == JsonInclude.Include.ALWAYS;
    for (RecordComponent component : record.getRecordComponents()) {
      ObjectNode property = schema(component);
      properties.set(Json.name(component), property);
      if (writesNulls && Json.isOptional(component)) {
        property.put("nullable", true);
      }
      if (writesNulls || !Json.isOptional(component)) {
        required.add(Json.name(component));
      }
    }
    return withRequired(schema, required);
  }

  /** Describes a protobuf message in the JSON form that {@link ProtoJson} produces. */
  private static ObjectNode fields(ObjectNode schema, Descriptor message) {
    ObjectNode properties = schema.put("type", "object").putObject("properties");
    ArrayNode required = JsonNodeFactory.instance.arrayNode();
    for (FieldDescriptor field : message.getFields()) {
      ObjectNode fieldSchema = JsonNodeFactory.instance.objectNode();
      ObjectNode value =
          field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
              ? fields(fieldSchema, field.getMessageType())
              : scalar(fieldSchema, typeName(field.getJavaType()));
      properties.set(
          field.getName(),
          field.isRepeated() ? array(JsonNodeFactory.instance.objectNode(), value) : value);
      if (!field.hasPresence()) {
        required.add(field.getName());
      }
    }
    return withRequired(schema, required);
  }

  /**
   * Adds the list of required properties to a schema. An empty list is omitted, because OpenAPI
   * does not allow it.
   */
  private static ObjectNode withRequired(ObjectNode schema, ArrayNode required) {
    return required.isEmpty() ? schema : schema.set("required", required);
  }

  private static String typeName(FieldDescriptor.JavaType type) {
    return switch (type) {
      case INT, LONG -> "integer";
      case FLOAT, DOUBLE -> "number";
      case BOOLEAN -> "boolean";
      case STRING, BYTE_STRING, ENUM -> "string";
      case MESSAGE -> "object";
    };
  }
}
