package io.quorate.command;

import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Defines the ordering of metadata values, which is the same on all nodes: null, false, true,
 * numbers, strings. Integers and floating-point numbers are compared exactly with each other.
 * Strings are compared by code point, after {@link #comparable} has normalized times.
 */
public final class MetadataValueOrder {
  /** The ordering of scalar values. Lists and objects sort last, and are equal to each other. */
  public static final Comparator<Value> ORDER = MetadataValueOrder::compare;

  private MetadataValueOrder() {}

  /**
   * Returns the value of the named field, or null if there is no such field. The fields must be
   * sorted by name.
   */
  public static @Nullable Value find(Fields fields, String name) {
    int low = 0;
    int high = fields.getFieldsCount() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      Field field = fields.getFields(middle);
      int order = field.getName().compareTo(name);
      if (order == 0) {
        return field.getValue();
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return null;
  }

  /** Returns the elements of a list value, or a singleton list for any other value. */
  public static List<Value> elements(Value value) {
    return value.hasList() ? value.getList().getValuesList() : List.of(value);
  }

  /** Returns the form in which a value is compared, sorted and indexed. */
  public static Value comparable(Value value) {
    String normal = TimeStrings.normalize(value.getText());
    return normal.equals(value.getText()) ? value : Value.newBuilder().setText(normal).build();
  }

  /** Returns the comparable forms of the values, sorted and without duplicates. */
  static List<Value> sorted(List<Value> values) {
    if (values.size() == 1) {
      return List.of(comparable(values.getFirst()));
    }
    var sorted = new TreeSet<>(ORDER);
    values.forEach(value -> sorted.add(comparable(value)));
    return List.copyOf(sorted);
  }

  /**
   * Returns whether both values have the same type, so that range operators can compare them.
   * Integers and floating-point numbers count as one type.
   */
  static boolean haveSameType(Value left, Value right) {
    return rank(left) == rank(right);
  }

  private static int rank(Value value) {
    return switch (value.getKindCase()) {
      case KIND_NOT_SET -> 0;
      case BOOLEAN -> 1;
      case INTEGER, NUMBER -> 2;
      case TEXT -> 3;
      case LIST, OBJECT -> 4;
    };
  }

  private static int compare(Value left, Value right) {
    int rank = rank(left);
    if (rank != rank(right)) {
      return Integer.compare(rank, rank(right));
    }
    return switch (rank) {
      case 1 -> Boolean.compare(left.getBoolean(), right.getBoolean());
      case 2 -> compareNumbers(left, right);
      case 3 -> compare(left.getText(), right.getText());
      default -> 0;
    };
  }

  private static int compareNumbers(Value left, Value right) {
    if (left.hasInteger()) {
      return right.hasInteger()
          ? Long.compare(left.getInteger(), right.getInteger())
          : compare(left.getInteger(), right.getNumber());
    }
    return right.hasInteger()
        ? -compare(right.getInteger(), left.getNumber())
        : Double.compare(left.getNumber(), right.getNumber());
  }

  private static int compare(long integer, double number) {
    if (number >= 0x1p63) {
      return -1;
    }
    if (number < -0x1p63) {
      return 1;
    }
    long integerPart = (long) number;
    return integer != integerPart
        ? Long.compare(integer, integerPart)
        : Double.compare(0, number - integerPart);
  }

  /** Compares strings by code point, which is also the order of their UTF-8 encodings. */
  private static int compare(String left, String right) {
    int commonLength = Math.min(left.length(), right.length());
    for (int i = 0; i < commonLength; i++) {
      char leftChar = left.charAt(i);
      char rightChar = right.charAt(i);
      if (leftChar != rightChar) {
        boolean leftIsSurrogate = Character.isSurrogate(leftChar);
        return leftIsSurrogate == Character.isSurrogate(rightChar)
            ? Character.compare(leftChar, rightChar)
            : leftIsSurrogate ? 1 : -1;
      }
    }
    return Integer.compare(left.length(), right.length());
  }

  /**
   * Counts all values recursively. A list or object counts as one value in addition to its
   * contents.
   */
  public static int count(Fields fields) {
    int count = 0;
    for (Field field : fields.getFieldsList()) {
      count += count(field.getValue());
    }
    return count;
  }

  private static int count(Value value) {
    if (value.hasObject()) {
      return 1 + count(value.getObject());
    }
    int count = 1;
    if (value.hasList()) {
      for (Value element : value.getList().getValuesList()) {
        count += count(element);
      }
    }
    return count;
  }
}
