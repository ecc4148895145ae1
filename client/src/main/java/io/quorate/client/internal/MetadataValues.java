package io.quorate.client.internal;

import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collections;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts Java values to the types that metadata and filters hold, as {@link
 * io.quorate.client.Document} specifies. Results are immutable. A value that would lose information
 * throws {@link IllegalArgumentException}.
 */
public final class MetadataValues {
  /**
   * The maximum nesting depth of a filter, which prevents infinite recursion on a map or list that
   * contains itself.
   */
  private static final int MAX_FILTER_DEPTH = 32;

  /** The server's limit on the maps and lists that enclose a value within a metadata field. */
  private static final int MAX_METADATA_DEPTH = 16;

  private static final DateTimeFormatter INSTANT =
      new DateTimeFormatterBuilder().appendInstant(9).toFormatter(Locale.ROOT);

  private static final DateTimeFormatter LOCAL_DATE_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSSSS", Locale.ROOT);

  private MetadataValues() {}

  /** Converts metadata. The fields of every object are sorted by name. */
  public static Map<String, @Nullable Object> metadata(Map<String, ?> metadata) {
    return object("", metadata, 0);
  }

  private static Map<String, @Nullable Object> object(String prefix, Map<?, ?> map, int depth) {
    var fields = new TreeMap<String, @Nullable Object>();
    map.forEach((key, value) -> fields.put(name(key), nested(prefix + name(key), value, depth)));
    return Collections.unmodifiableMap(fields);
  }

  private static @Nullable Object nested(String path, @Nullable Object value, int depth) {
    checkDepth(path, depth, MAX_METADATA_DEPTH);
    if (value instanceof Map<?, ?> map) {
      return object(path + ".", map, depth + 1);
    }
    return value != null && isList(value)
        ? list(value, element -> nested(path, element, depth + 1))
        : scalar(path, value);
  }

  /** Converts a filter in its JSON form, and keeps its structure. */
  public static Map<String, @Nullable Object> filter(Map<?, ?> json) {
    return filter(json, 0);
  }

  private static Map<String, @Nullable Object> filter(Map<?, ?> json, int depth) {
    var copy = new LinkedHashMap<String, @Nullable Object>();
    json.forEach((key, value) -> copy.put(name(key), filterPart(name(key), value, depth + 1)));
    return Collections.unmodifiableMap(copy);
  }

  private static @Nullable Object filterPart(String field, @Nullable Object value, int depth) {
    checkDepth(field, depth, MAX_FILTER_DEPTH);
    if (value instanceof Map<?, ?> map) {
      return filter(map, depth);
    }
    return value != null && isList(value)
        ? list(value, element -> filterPart(field, element, depth + 1))
        : scalar(field, value);
  }

  /** Converts the operand of a comparison, which is a scalar or a list of scalars. */
  public static @Nullable Object value(String field, @Nullable Object value) {
    return value != null && isList(value)
        ? list(value, element -> scalar(field, element))
        : scalar(field, value);
  }

  /**
   * Returns whether the value is stored as a list. Returns false for byte arrays, char arrays, and
   * iterables that are not collections, such as paths and JSON nodes.
   */
  public static boolean isList(Object value) {
    return value instanceof java.util.Collection<?>
        || (value.getClass().isArray() && !(value instanceof byte[] || value instanceof char[]));
  }

  private static List<@Nullable Object> list(
      Object values, Function<@Nullable Object, @Nullable Object> convert) {
    var list = new ArrayList<@Nullable Object>();
    if (values instanceof java.util.Collection<?> collection) {
      collection.forEach(element -> list.add(convert.apply(element)));
    } else {
      for (var i = 0; i < Array.getLength(values); i++) {
        list.add(convert.apply(Array.get(values, i)));
      }
    }
    return Collections.unmodifiableList(list);
  }

  private static @Nullable Object scalar(String field, @Nullable Object value) {
    if (value == null
        || value instanceof String
        || value instanceof Long
        || value instanceof Double
        || value instanceof Boolean) {
      return value;
    }
    if (value instanceof Integer || value instanceof Short || value instanceof Byte) {
      return ((Number) value).longValue();
    }
    if (value instanceof Float number) {
      return widen(number);
    }
    if (value instanceof BigInteger number) {
      if (number.bitLength() >= Long.SIZE) {
        throw invalid(field, "is " + number + ", which exceeds 64 bits; store it as a string");
      }
      return number.longValue();
    }
    if (value instanceof BigDecimal number) {
      return decimal(field, number);
    }
    if (value instanceof UUID || value instanceof Character || value instanceof LocalDate) {
      return value.toString();
    }
    if (value instanceof Enum<?> constant) {
      return constant.name();
    }
    if (value instanceof Instant
        || value instanceof OffsetDateTime
        || value instanceof ZonedDateTime) {
      return time(field, INSTANT.format((TemporalAccessor) value));
    }
    if (value instanceof LocalDateTime local) {
      return time(field, LOCAL_DATE_TIME.format(local));
    }
    if (value instanceof Calendar calendar) {
      return scalar(field, calendar.toInstant());
    }
    if (value instanceof Date date) {
      try {
        return scalar(field, date.toInstant());
      } catch (UnsupportedOperationException e) {
        // A java.sql.Date or java.sql.Time is not an instant. Its string form is ISO 8601.
        return value.toString();
      }
    }
    throw invalid(
        field,
        isList(value) || value instanceof Map<?, ?>
            ? "has a list or map where a single value is required"
            : "must be a string, a number, a boolean, null, or a list or map of these; found "
                + value.getClass().getTypeName());
  }

  private static String time(String field, String text) {
    if (!Character.isDigit(text.charAt(0))) {
      throw invalid(field, "is " + text + "; only the years 0000 to 9999 sort correctly");
    }
    return text;
  }

  /**
   * Converts a float to the double with the same shortest decimal representation, so 0.1f becomes
   * 0.1. This method avoids {@link Float#toString(float)}, whose output changed in JDK 19
   * (JDK-4511638), because clients on all JDKs must store the same value.
   */
  private static double widen(float number) {
    if (!Float.isFinite(number)) {
      return number;
    }
    // The loop terminates because nine significant digits identify any float.
    for (var digits = 1; ; digits++) {
      var decimal = round(number, digits);
      if (Float.parseFloat(decimal.toString()) == number) {
        return decimal.doubleValue();
      }
    }
  }

  private static Object decimal(String field, BigDecimal number) {
    var digits = number.stripTrailingZeros();
    var nearest = number.doubleValue();
    if (digits.scale() <= 0 && Math.abs(nearest) <= 0x1p63) {
      var integer = digits.toBigInteger();
      if (integer.bitLength() < Long.SIZE) {
        return integer.longValue();
      }
    }
    if (Double.isFinite(nearest) && round(nearest, digits.precision()).compareTo(digits) == 0) {
      return nearest;
    }
    throw invalid(
        field, "is " + number + ", which does not fit a double; round it, or store it as a string");
  }

  private static BigDecimal round(double number, int digits) {
    return new BigDecimal(number).round(new MathContext(digits, RoundingMode.HALF_EVEN));
  }

  private static String name(@Nullable Object key) {
    if (key instanceof String name) {
      return name;
    }
    throw new IllegalArgumentException("a field name must be a string; found " + key);
  }

  private static void checkDepth(String field, int depth, int max) {
    if (depth > max) {
      throw invalid(field, "is nested more than " + max + " levels deep");
    }
  }

  private static IllegalArgumentException invalid(String field, String problem) {
    return new IllegalArgumentException("field \"" + field + "\" " + problem);
  }
}
