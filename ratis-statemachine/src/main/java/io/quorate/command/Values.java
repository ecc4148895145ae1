package io.quorate.command;

import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * How values of metadata compare, on every node: null, false, true, numbers, texts. Numbers compare
 * exactly, whatever their kind; texts by their code points.
 */
public final class Values {
  /** Of single values, no lists. */
  public static final Comparator<Value> ORDER = Values::compare;

  private Values() {}

  /** Of fields in the order of their names; null = there is no such field. */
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

  /** The values of a list, or the value itself. */
  public static List<Value> each(Value value) {
    return value.hasList() ? value.getList().getValuesList() : List.of(value);
  }

  /** In their order, each once. */
  static List<Value> sorted(List<Value> values) {
    var sorted = new TreeSet<>(ORDER);
    sorted.addAll(values);
    return List.copyOf(sorted);
  }

  /** Of one kind, so that one can be less than the other. */
  static boolean areAlike(Value one, Value other) {
    return rank(one) == rank(other);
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

  private static int compare(Value one, Value other) {
    int rank = rank(one);
    if (rank != rank(other)) {
      return Integer.compare(rank, rank(other));
    }
    return switch (rank) {
      case 1 -> Boolean.compare(one.getBoolean(), other.getBoolean());
      case 2 -> compareNumbers(one, other);
      case 3 -> compare(one.getText(), other.getText());
      default -> 0;
    };
  }

  private static int compareNumbers(Value one, Value other) {
    if (one.hasInteger()) {
      return other.hasInteger()
          ? Long.compare(one.getInteger(), other.getInteger())
          : compare(one.getInteger(), other.getNumber());
    }
    return other.hasInteger()
        ? -compare(other.getInteger(), one.getNumber())
        : Double.compare(one.getNumber(), other.getNumber());
  }

  private static int compare(long integer, double number) {
    if (number >= 0x1p63) {
      return -1;
    }
    if (number < -0x1p63) {
      return 1;
    }
    long whole = (long) number;
    return integer != whole
        ? Long.compare(integer, whole)
        : Double.compare(0, number - whole); // what was cut off
  }

  /** By code points, which is the order of their UTF-8, too. */
  private static int compare(String one, String other) {
    int shorter = Math.min(one.length(), other.length());
    for (int i = 0; i < shorter; i++) {
      char mine = one.charAt(i);
      char its = other.charAt(i);
      if (mine != its) {
        boolean isBeyond = Character.isSurrogate(mine);
        return isBeyond == Character.isSurrogate(its)
            ? Character.compare(mine, its)
            : isBeyond ? 1 : -1;
      }
    }
    return Integer.compare(one.length(), other.length());
  }

  /** Counts all values, including lists, objects and what they contain. */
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
      for (Value each : value.getList().getValuesList()) {
        count += count(each);
      }
    }
    return count;
  }
}
