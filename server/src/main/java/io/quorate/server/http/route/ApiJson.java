package io.quorate.server.http.route;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.EnumFeature;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.type.LogicalType;
import com.google.protobuf.Message;
import io.quorate.server.api.RequestException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.lang.reflect.RecordComponent;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts between records and JSON, for the HTTP API and for the CLI. Record components map to
 * snake_case fields, and null components are omitted. Parsing is strict: unknown fields, mismatched
 * types and integers that are out of range are rejected.
 */
public final class ApiJson {
  /** Jackson's default depth of 1,000 would overflow the stack with nested transactions. */
  private static final StreamReadConstraints CONSTRAINTS =
      StreamReadConstraints.builder().maxNestingDepth(100).build();

  private static final JsonMapper BODIES =
      JsonMapper.builder(JsonFactory.builder().streamReadConstraints(CONSTRAINTS).build())
          .addModule(
              new SimpleModule()
                  .addSerializer(Message.class, new ProtoJson.Serializer())
                  .addDeserializer(
                      Integer.class,
                      new JsonFields.Bounded<>(Math::toIntExact, "", 0, Integer.MAX_VALUE))
                  .addDeserializer(
                      Long.class, new JsonFields.Bounded<>(Long::valueOf, "", 0, Long.MAX_VALUE)))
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

  /**
   * The mapper for query parameters. It coerces scalars, because all parameter values are strings.
   */
  private static final JsonMapper QUERIES =
      BODIES.rebuild().enable(MapperFeature.ALLOW_COERCION_OF_SCALARS).build();

  // The limit on JSON tokens in a request body. The elements of vectors are not counted here,
  // because they have a separate limit. Valid requests stay below both limits.
  private static final int MAX_TOKENS = 250_000;
  private static final int MAX_VECTOR_COMPONENTS = 1 << 20;

  // The estimated heap usage per JSON token, in bytes. It includes the parsed JSON tree and the
  // write command that is built from the tree.
  private static final int TOKEN_BYTES = 160;
  private static final int VECTOR_COMPONENT_BYTES = 32;

  /**
   * The JSON parser factory that is used to count the tokens in a request body. It does not retain
   * field names.
   */
  private static final JsonFactory SCANNER =
      JsonFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES).build();

  /** Caches the components of record types, because the JDK creates them on every call. */
  private static final ClassValue<List<RecordComponent>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          List<RecordComponent> components = List.of(type.getRecordComponents());
          // Most records are visible only in the package of their routes.
          components.forEach(component -> component.getAccessor().setAccessible(true));
          return components;
        }
      };

  /** The JSON name of a record component, and whether the component may be absent. */
  private record Field(String name, boolean optional) {
    static Field of(RecordComponent component) {
      JsonProperty explicit = component.getAccessor().getAnnotation(JsonProperty.class);
      return new Field(
          explicit != null
              ? explicit.value()
              : PropertyNamingStrategies.SnakeCaseStrategy.INSTANCE.translate(component.getName()),
          component.getAnnotatedType().isAnnotationPresent(Nullable.class));
    }
  }

  /**
   * Caches the fields of the components in {@link #COMPONENTS}, because the JDK parses type
   * annotations on every call.
   */
  private static final Map<RecordComponent, Field> FIELDS = new ConcurrentHashMap<>();

  /** The parts of Jackson's messages that name its own options, token types and input source. */
  private static final Pattern PARSER_INTERNALS =
      Pattern.compile(
          " \\([^()]*(\\[Source: |Feature ').*|: enable `.*|, from `[^`]*`| \\(code \\d[^()]*\\)"
              + "|(?<=end-of-input) in ([A-Z_]+|null)$");

  private ApiJson() {}

  /**
   * Estimates how many bytes of heap a JSON request body will need once it is parsed, without
   * building the parsed objects.
   *
   * @throws RequestException if the body has too many values to be valid
   */
  public static long heapBytes(byte[] json) {
    long tokens = 0;
    long components = 0;
    try (JsonParser parser = SCANNER.createParser(json)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token.isNumeric() && isInVector(parser.getParsingContext())) {
          components++;
        } else if (token == JsonToken.VALUE_STRING
            && isField(parser.getParsingContext(), "vector_base64")) {
          // Sixteen characters encode three floats.
          components += parser.getTextLength() * 3L / 16;
        } else if (!token.isStructEnd()) {
          tokens++;
        }
      }
    } catch (IOException e) {
      // Ignore malformed JSON here. Parsing the body later fails at the same token and reports the
      // error.
    }
    if (tokens > MAX_TOKENS || components > MAX_VECTOR_COMPONENTS) {
      throw RequestException.tooLarge(
          "request has %d JSON names and values and %d vector components, but at most %d and %d are allowed; split it into smaller requests"
              .formatted(tokens, components, MAX_TOKENS, MAX_VECTOR_COMPONENTS));
    }
    return tokens * TOKEN_BYTES + components * VECTOR_COMPONENT_BYTES;
  }

  private static boolean isInVector(JsonStreamContext list) {
    return list.inArray() && isField(list.getParent(), "vector");
  }

  /**
   * Returns whether the parser is at the named field of the body or of an element of {@code
   * documents}. A metadata field with that name does not count.
   */
  private static boolean isField(JsonStreamContext object, String name) {
    if (!name.equals(object.getCurrentName())) {
      return false;
    }
    JsonStreamContext owner = object.getParent();
    return owner.inRoot()
        || (owner.inArray()
            && object.getNestingDepth() == 3
            && "documents".equals(owner.getParent().getCurrentName()));
  }

  /**
   * Encodes a value as UTF-8 JSON in chunks. Calls {@code reserve} with the size of each chunk, so
   * that the caller can account for its memory.
   */
  public static List<ByteBuffer> chunks(Object fields, LongConsumer reserve) {
    var chunks = new ArrayList<ByteBuffer>();
    var sink =
        new OutputStream() {
          @Override
          public void write(int single) {
            write(new byte[] {(byte) single}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) {
            reserve.accept(length);
            chunks.add(ByteBuffer.wrap(Arrays.copyOfRange(bytes, offset, offset + length)));
          }
        };
    // Encode through a Writer, because Jackson's byte encoder escapes characters outside the BMP.
    try {
      BODIES.writeValue(new OutputStreamWriter(sink, StandardCharsets.UTF_8), fields);
    } catch (IOException e) {
      throw e.getCause() instanceof RequestException rejection
          ? rejection
          : new IllegalStateException(e);
    }
    return chunks;
  }

  public static JsonNode toTree(Object fields) {
    return BODIES.valueToTree(fields);
  }

  public static String toText(Object fields) {
    try {
      return BODIES.writeValueAsString(fields);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Parses a request body into a record, in which missing fields are null.
   *
   * @throws HttpException if the body is not valid JSON or does not match the record
   */
  public static <T> T parseBody(byte[] json, Class<T> type) {
    return parse("the body", json, type);
  }

  /**
   * Works like {@link #parseBody} for other JSON. The cause of an exception has the position, if it
   * is known.
   *
   * @param subject the name of the input in error messages
   */
  public static <T> T parse(String subject, byte[] json, Class<T> type) {
    requireUnicode(subject, json);
    try {
      T fields = BODIES.readValue(json, type);
      if (fields == null) {
        throw HttpException.invalid(subject + " must be a JSON object; found null");
      }
      return fields;
    } catch (JsonMappingException e) {
      throw HttpException.invalid(describeMismatch(subject, e), e);
    } catch (IOException e) {
      throw HttpException.invalid(subject + " must be a JSON object: " + reason(e), e);
    }
  }

  /**
   * Rejects JSON that contains unpaired UTF-16 surrogates. JSON escapes can express them, but
   * encoding them as UTF-8 would silently replace them with "?".
   */
  private static void requireUnicode(String subject, byte[] json) {
    if (isAsciiWithoutEscapes(json)) {
      return;
    }
    try (JsonParser parser = BODIES.createParser(json)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        boolean isName = token == JsonToken.FIELD_NAME;
        if ((isName || token == JsonToken.VALUE_STRING) && hasUnpairedSurrogate(parser.getText())) {
          JsonStreamContext context = parser.getParsingContext();
          String path = (isName ? context.getParent() : context).pathAsPointer().toString();
          throw HttpException.invalid(
              "%s%s is not valid Unicode: it contains an unpaired surrogate"
                  .formatted(
                      isName ? "a field name in " : "",
                      path.isEmpty() ? subject : "\"" + path.substring(1) + "\""));
        }
      }
    } catch (IOException e) {
      // Ignore malformed JSON here. Parsing the body later fails at the same token and reports the
      // error.
    }
  }

  private static boolean isAsciiWithoutEscapes(byte[] json) {
    for (byte next : json) {
      // A zero byte makes Jackson read the body as UTF-16 or UTF-32.
      if (next <= 0 || next == '\\') {
        return false;
      }
    }
    return true;
  }

  private static boolean hasUnpairedSurrogate(String text) {
    return text.codePoints()
        .anyMatch(point -> point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE);
  }

  /**
   * Converts query and path parameters into a record, in which missing fields are null.
   *
   * @throws HttpException if the parameters do not match the record
   */
  public static <T> T parseParameters(Map<String, String> fields, Class<T> type) {
    try {
      return QUERIES.convertValue(fields, type);
    } catch (IllegalArgumentException e) {
      throw e.getCause() instanceof JsonMappingException cause
          ? HttpException.invalid(describeMismatch("the query string", cause))
          : e;
    }
  }

  /**
   * Checks that every component of a record that is not annotated as nullable is present, and that
   * no list contains null. Also checks nested records.
   *
   * @throws HttpException if the record is incomplete
   */
  public static <T> T requireComplete(T fields) {
    for (RecordComponent component : components(fields.getClass())) {
      switch (value(component, fields)) {
        case null -> {
          if (!isOptional(component)) {
            throw HttpException.invalid("\"" + name(component) + "\" is missing");
          }
        }
        case Record nested -> requireComplete(nested);
        case List<?> list -> {
          for (Object item : list) {
            if (item == null) {
              throw HttpException.invalid("\"" + name(component) + "\" must not contain null");
            } else if (item instanceof Record) {
              requireComplete(item);
            }
          }
        }
        default -> {}
      }
    }
    return fields;
  }

  public static List<RecordComponent> components(Class<?> record) {
    return COMPONENTS.get(record);
  }

  public static boolean isOptional(RecordComponent component) {
    return FIELDS.computeIfAbsent(component, Field::of).optional();
  }

  public static String name(RecordComponent component) {
    return FIELDS.computeIfAbsent(component, Field::of).name();
  }

  public static @Nullable Object value(RecordComponent component, Object fields) {
    try {
      return component.getAccessor().invoke(fields);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String describeMismatch(String subject, JsonMappingException e) {
    if (e.getCause() instanceof HttpException outOfRange) {
      return String.valueOf(outOfRange.getMessage());
    }
    if (e instanceof UnrecognizedPropertyException unknown) {
      return "unknown field \"%s\"; the valid fields are %s"
          .formatted(unknown.getPropertyName(), unknown.getKnownPropertyIds());
    }
    String field =
        e.getPath().reversed().stream()
            .map(JsonMappingException.Reference::getFieldName)
            // Skip the path elements that refer to list items, because they have no field name.
            .filter(Objects::nonNull)
            .findFirst()
            .map(name -> "\"" + name + "\"")
            .orElse(subject);
    return e instanceof MismatchedInputException mismatch && mismatch.getTargetType() != null
        ? field + " must be " + expected(mismatch.getTargetType())
        : field + " cannot be parsed: " + reason(e);
  }

  private static String expected(Class<?> type) {
    if (type == String.class) {
      return "a string";
    }
    if (type.isEnum()) {
      return "one of "
          + String.join(
              ", ",
              Arrays.stream(type.getEnumConstants())
                  .map(constant -> constant.toString().toLowerCase(Locale.ROOT))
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
    return type == Boolean.class ? "true or false" : "an integer";
  }

  private static String reason(IOException e) {
    if (!(e instanceof JsonProcessingException json)) {
      return String.valueOf(e.getMessage());
    }
    String reason = PARSER_INTERNALS.matcher(json.getOriginalMessage()).replaceAll("");
    JsonLocation at = json.getLocation();
    return at == null || at.getLineNr() < 1
        ? reason
        : "%s (line %d, column %d)".formatted(reason, at.getLineNr(), at.getColumnNr());
  }
}
