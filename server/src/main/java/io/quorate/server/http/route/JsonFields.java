package io.quorate.server.http.route;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.quorate.command.Limits;
import io.quorate.server.api.InRange;
import java.io.IOException;
import java.math.BigInteger;
import java.util.Base64;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Converts the values that JSON cannot hold directly. Revisions and lease IDs are decimal strings,
 * because JavaScript and jq round integers above 2^53. Bytes are UTF-8 text in a field such as
 * {@code value}, or base64 in its companion {@code value_base64}.
 */
public final class JsonFields {
  private JsonFields() {}

  /** Reads a string field that may also be given as a JSON integer. */
  public static final class StringOrInteger extends JsonDeserializer<String> {
    @Override
    public String deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return parser.hasToken(JsonToken.VALUE_STRING) || parser.hasToken(JsonToken.VALUE_NUMBER_INT)
          ? parser.getText()
          : (String) context.handleUnexpectedToken(String.class, parser);
    }
  }

  /** Reads an {@link Integer} or a {@link Long} field, and checks its {@link InRange range}. */
  static final class Bounded<T> extends JsonDeserializer<T> implements ContextualDeserializer {
    private final LongFunction<T> box;
    private final String name;
    private final long min;
    private final long max;

    Bounded(LongFunction<T> box, String name, long min, long max) {
      this.box = box;
      this.name = name;
      this.min = min;
      this.max = max;
    }

    @Override
    public Bounded<T> createContextual(DeserializationContext context, BeanProperty field) {
      InRange range = field.getAnnotation(InRange.class);
      return range == null
          ? new Bounded<>(box, field.getName(), min, max)
          : new Bounded<>(box, field.getName(), range.min(), Math.min(range.max(), max));
    }

    @Override
    public @Nullable T deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      BigInteger value = context.readValue(parser, BigInteger.class);
      return value == null ? null : box.apply(parse(name, value.toString(), min, max));
    }
  }

  public static boolean isTrue(@Nullable Boolean flag) {
    return Boolean.TRUE.equals(flag);
  }

  public static String orEmpty(@Nullable String text) {
    return text == null ? "" : text;
  }

  public static <T> List<T> orEmpty(@Nullable List<T> list) {
    return list == null ? List.of() : list;
  }

  public static @Nullable String emptyToNull(String text) {
    return text.isEmpty() ? null : text;
  }

  public static String unsigned(long value) {
    return Long.toUnsignedString(value);
  }

  public static @Nullable String unsignedUnlessZero(long value) {
    return value == 0 ? null : unsigned(value);
  }

  /** Parses a revision or a lease ID from the field with the given name. */
  public static long parseUnsigned(String name, String text) {
    return parse(name, text, 0, Long.MAX_VALUE);
  }

  /** Parses the field with the given name as an integer within an inclusive range. */
  public static long parse(String name, String text, long min, long max) {
    Long value = Longs.tryParse(text);
    if (value == null || value < min || value > max) {
      throw HttpException.invalid(Limits.outOfRange(name, min, max, text));
    }
    return value;
  }

  /** Returns an integer field, or 0, which selects the default, if it is absent. */
  public static int orZero(@Nullable Integer value) {
    return value == null ? 0 : value;
  }

  /** Returns the bytes as text, or null if they are not valid UTF-8. */
  public static @Nullable String text(ByteString bytes) {
    return bytes.isValidUtf8() ? bytes.toStringUtf8() : null;
  }

  /** Returns the bytes in base64, or null if {@link #text} can represent them. */
  public static @Nullable String base64(ByteString bytes) {
    return bytes.isValidUtf8() ? null : Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  /** Returns the bytes of the field {@code name} or {@code name_base64}, one of which is given. */
  public static ByteString bytes(String name, @Nullable String text, @Nullable String base64) {
    ByteString bytes = optionalBytes(name, text, base64);
    if (bytes == null) {
      throw HttpException.invalid("\"" + name + "\" is missing");
    }
    return bytes;
  }

  /** Like {@link #bytes}, but returns null if neither field is given. */
  public static @Nullable ByteString optionalBytes(
      String name, @Nullable String text, @Nullable String base64) {
    if (base64 == null) {
      return text == null ? null : ByteString.copyFromUtf8(text);
    }
    if (text != null) {
      throw HttpException.invalid(
          "\"%s\" and \"%s_base64\" cannot be combined".formatted(name, name));
    }
    return decodeBase64(name + "_base64", base64);
  }

  /** Decodes the field with the given name, which may use the standard or the URL-safe alphabet. */
  public static ByteString decodeBase64(String name, String base64) {
    try {
      return ByteString.copyFrom(
          Base64.getDecoder().decode(base64.replace('-', '+').replace('_', '/')));
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid("\"" + name + "\" must be base64: " + e.getMessage());
    }
  }

  /**
   * Returns the token for the next page in a form that is safe in a URL, or null if it is empty.
   */
  public static @Nullable String pageToken(ByteString token) {
    return token.isEmpty()
        ? null
        : Base64.getUrlEncoder().withoutPadding().encodeToString(token.toByteArray());
  }
}
