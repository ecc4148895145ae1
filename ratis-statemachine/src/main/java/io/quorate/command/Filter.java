package io.quorate.command;

import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A predicate on document metadata. The filter language is specified in document.proto. Evaluation
 * must be identical on all nodes, because filters decide which documents a delete removes.
 */
public sealed interface Filter {
  int MAX_LEVELS = 8;
  int MAX_COMPARISONS = 256;
  int MAX_SUBSTRING_SEARCHES = 16;

  /** The maximum total number of values in all lists of a filter. */
  int MAX_VALUES = 1000;

  default boolean matches(Fields metadata) {
    return matches(new SortedMetadata(metadata));
  }

  boolean matches(SortedMetadata metadata);

  /** Returns the paths of the metadata fields that the filter reads. */
  default Stream<String> fields() {
    return comparisons().map(Comparison::field);
  }

  /** Returns the number of {@code $contains} comparisons, each of which reads entire strings. */
  default long substringSearches() {
    return comparisons().filter(comparison -> comparison.operator() == Operator.CONTAINS).count();
  }

  private Stream<Comparison> comparisons() {
    return switch (this) {
      case And and -> and.parts().stream().flatMap(Filter::comparisons);
      case Or or -> or.parts().stream().flatMap(Filter::comparisons);
      case Not not -> not.part().comparisons();
      case Comparison comparison -> Stream.of(comparison);
    };
  }

  /**
   * Parses a filter. An empty filter matches every document.
   *
   * @throws InvalidCommandException if the fields are not a valid filter
   */
  static Filter of(Fields filter) {
    return new FilterParser().parse(DocumentValidator.normalize(filter, true), 0);
  }

  /** A comparison operator that a filter applies to a metadata field. */
  enum Operator {
    EQ,
    NE,
    IN,
    NIN,
    GT,
    GTE,
    LT,
    LTE,
    EXISTS,
    ALL,
    CONTAINS;

    private final String token = "$" + name().toLowerCase(Locale.ROOT);

    /** Returns the operator as it is written in a filter, such as {@code $gte}. */
    String token() {
      return token;
    }

    static Operator of(String field, String token) {
      if (!token.startsWith("$")) {
        throw new InvalidCommandException(
            "filter on field \"%s\" compares with an object; begin an operator with $, or to test a nested field, use the path \"%s.%s\""
                .formatted(field, field, token));
      }
      return Arrays.stream(values())
          .filter(candidate -> candidate.token.equals(token))
          .findFirst()
          .orElseThrow(() ->
              new InvalidCommandException(
                  "filter on field \"%s\" has unknown operator \"%s\"; use one of %s"
                      .formatted(
                          field,
                          token,
                          Arrays.stream(values())
                              .map(candidate -> candidate.token)
                              .collect(Collectors.joining(", ")))));
    }
  }

  /** A filter that matches a document if all of the nested filters match it. */
  record And(List<Filter> parts) implements Filter {
    @Override
    public boolean matches(SortedMetadata metadata) {
      for (Filter part : parts) {
        if (!part.matches(metadata)) {
          return false;
        }
      }
      return true;
    }
  }

  /** A filter that matches a document if at least one of the nested filters matches it. */
  record Or(List<Filter> parts) implements Filter {
    @Override
    public boolean matches(SortedMetadata metadata) {
      for (Filter part : parts) {
        if (part.matches(metadata)) {
          return true;
        }
      }
      return false;
    }
  }

  /** A filter that matches a document if the nested filter does not match it. */
  record Not(Filter part) implements Filter {
    @Override
    public boolean matches(SortedMetadata metadata) {
      return !part.matches(metadata);
    }
  }

  /**
   * Compares a metadata field with scalar values.
   *
   * @param values the operands, sorted and without duplicates; exactly one except for {@code IN},
   *     {@code NIN} and {@code ALL}
   */
  record Comparison(String field, Operator operator, List<Value> values) implements Filter {
    public Comparison {
      values = operator == Operator.CONTAINS ? values : MetadataValueOrder.sorted(values);
    }

    @Override
    public boolean matches(SortedMetadata metadata) {
      List<Value> found = metadata.values(field);
      return switch (operator) {
        case EQ, IN -> found != null && countCommon(found) > 0;
        case NE, NIN -> found == null || countCommon(found) == 0;
        case GT, GTE, LT, LTE -> found != null && anyInRange(found);
        case EXISTS -> (found != null) == values.getFirst().getBoolean();
        case ALL -> found != null && countCommon(found) == values.size();
        case CONTAINS -> metadata.storedValues(field).stream().anyMatch(this::containsOperand);
      };
    }

    private boolean containsOperand(Value value) {
      return value.hasText() && Substrings.contains(value.getText(), values.getFirst().getText());
    }

    private int countCommon(List<Value> found) {
      boolean foundIsSmaller = found.size() < values.size();
      int common = 0;
      for (Value candidate : foundIsSmaller ? found : values) {
        common +=
            Collections.binarySearch(
                        foundIsSmaller ? values : found, candidate, MetadataValueOrder.ORDER)
                    >= 0
                ? 1
                : 0;
      }
      return common;
    }

    /**
     * Returns whether any of a field's values satisfies this range comparison, such as {@code $gt}.
     * The values are sorted and grouped by type, so only the value nearest to the operand has to be
     * checked.
     */
    private boolean anyInRange(List<Value> found) {
      Value bound = values.getFirst();
      int position = Collections.binarySearch(found, bound, MetadataValueOrder.ORDER);
      if (position >= 0 && (operator == Operator.GTE || operator == Operator.LTE)) {
        return true;
      }
      int above = position >= 0 ? position + 1 : -position - 1;
      int below = position >= 0 ? position - 1 : above - 1;
      int next = operator == Operator.GT || operator == Operator.GTE ? above : below;
      return next >= 0
          && next < found.size()
          && MetadataValueOrder.haveSameType(found.get(next), bound);
    }
  }

  /**
   * A view of document metadata for evaluating a {@link Filter}. Each list is sorted only once, so
   * hundreds of comparisons cost little more than one. This matters because a filtered delete is
   * evaluated on the apply thread and blocks all other commands. Not thread-safe.
   */
  public static final class SortedMetadata {
    private final MetadataPaths paths;
    private final Map<String, List<Value>> lists = new TreeMap<>();

    SortedMetadata(Fields fields) {
      this.paths = new MetadataPaths(fields);
    }

    /**
     * Returns the comparable forms of the values at a dotted path, sorted and without duplicates,
     * or null if the path does not exist.
     */
    @Nullable List<Value> values(String path) {
      List<Value> found = lists.get(path);
      if (found == null) {
        found = paths.values(path);
        if (found != null) {
          found = MetadataValueOrder.sorted(found);
          lists.put(path, found);
        }
      }
      return found;
    }

    /** Returns the values at a dotted path as they are stored. */
    List<Value> storedValues(String path) {
      return paths.scalars(path);
    }
  }

  /**
   * Searches for substrings in linear time (Knuth, Morris and Pratt, 1977). {@link String#contains}
   * can take quadratic time, which the apply thread cannot afford.
   */
  static final class Substrings {
    private Substrings() {}

    static boolean contains(String text, String part) {
      if (part.length() > text.length()) {
        return false;
      }
      // fallback[i] is the length of the longest proper prefix of part[0..i] that is also its
      // suffix.
      int[] fallback = new int[part.length()];
      for (int i = 1; i < part.length(); i++) {
        fallback[i] = advance(part, fallback, fallback[i - 1], part.charAt(i));
      }
      int matched = 0;
      for (int i = 0; i < text.length() && matched < part.length(); i++) {
        matched = advance(part, fallback, matched, text.charAt(i));
      }
      return matched == part.length();
    }

    private static int advance(String part, int[] fallback, int matched, char next) {
      int length = matched;
      while (length > 0 && part.charAt(length) != next) {
        length = fallback[length - 1];
      }
      return part.charAt(length) == next ? length + 1 : 0;
    }
  }
}
