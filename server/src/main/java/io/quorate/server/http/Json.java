package io.quorate.server.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.EnumFeature;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.type.LogicalType;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records as JSON: components are fields in snake_case, null ones are left out. What is read must
 * fit exactly.
 */
final class Json {
  private static final JsonMapper BODIES =
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .defaultPropertyInclusion(
              JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
          .enable(EnumFeature.WRITE_ENUMS_TO_LOWERCASE)
          .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .withCoercionConfig(
              LogicalType.Textual,
              text -> {
                text.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail);
                text.setCoercion(CoercionInputShape.Float, CoercionAction.Fail);
                text.setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail);
              })
          .build();

  /** In a query everything is text. */
  private static final JsonMapper QUERIES =
      BODIES.rebuild().enable(MapperFeature.ALLOW_COERCION_OF_SCALARS).build();

  private Json() {}

  static String text(Object fields) {
    try {
      return BODIES.writeValueAsString(fields);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Throws HttpException. */
  static <T> T body(byte[] json, Class<T> type) {
    try {
      return complete(BODIES.readValue(json, type), type);
    } catch (JsonMappingException e) {
      throw HttpException.invalid(misfit(e));
    } catch (IOException e) {
      throw HttpException.invalid("the body must be a JSON object: " + reason(e));
    }
  }

  /** Throws HttpException. */
  static <T> T query(Map<String, String> fields, Class<T> type) {
    try {
      return complete(QUERIES.convertValue(fields, type), type);
    } catch (IllegalArgumentException e) {
      throw e.getCause() instanceof JsonMappingException misfit
          ? HttpException.invalid(misfit(misfit))
          : e;
    }
  }

  /** A field is left out only where its component is marked as nullable. */
  private static <T> T complete(@Nullable T fields, Class<T> type) {
    if (fields == null) {
      throw HttpException.invalid("the body must be a JSON object; found null");
    }
    for (RecordComponent component : type.getRecordComponents()) {
      Object value = value(component, fields);
      if (!isOptional(component) && value == null) {
        throw HttpException.invalid("\"" + name(component) + "\" is missing");
      }
      if (value instanceof List<?> list && list.contains(null)) {
        throw HttpException.invalid("\"" + name(component) + "\" must not hold null");
      }
    }
    return fields;
  }

  static boolean isOptional(RecordComponent component) {
    return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  static String name(RecordComponent component) {
    return PropertyNamingStrategies.SnakeCaseStrategy.INSTANCE.translate(component.getName());
  }

  private static @Nullable Object value(RecordComponent component, Object fields) {
    try {
      return component.getAccessor().invoke(fields);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String misfit(JsonMappingException e) {
    if (e instanceof UnrecognizedPropertyException unknown) {
      return "\"%s\" is no field of this call; it has %s"
          .formatted(unknown.getPropertyName(), unknown.getKnownPropertyIds());
    }
    String field =
        e.getPath().reversed().stream()
            .map(JsonMappingException.Reference::getFieldName)
            .filter(Objects::nonNull) // as places in lists have none
            .findFirst()
            .map(name -> "\"" + name + "\"")
            .orElse("the body");
    return e instanceof MismatchedInputException mismatch && mismatch.getTargetType() != null
        ? field + " must be " + expected(mismatch.getTargetType())
        : field + " cannot be read: " + reason(e);
  }

  private static String expected(Class<?> type) {
    if (type == String.class) {
      return "a string";
    }
    if (type.isEnum()) {
      return "one of "
          + String.join(
              ", ",
              java.util.Arrays.stream(type.getEnumConstants())
                  .map(each -> each.toString().toLowerCase(java.util.Locale.ROOT))
                  .toList());
    }
    if (type.isRecord() || type == ObjectNode.class) {
      return "a JSON object";
    }
    if (type == List.class || type == ArrayList.class) {
      return "a list";
    }
    if (type == Double.class) {
      return "a number";
    }
    return type == Boolean.class ? "true or false" : "a whole number";
  }

  private static String reason(IOException e) {
    return e instanceof JsonProcessingException json
        ? json.getOriginalMessage()
        : String.valueOf(e.getMessage());
  }
}
