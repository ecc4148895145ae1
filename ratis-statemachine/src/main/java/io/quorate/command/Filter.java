package io.quorate.command;

import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells which documents are meant, by their metadata; document.proto has the language. The same on
 * every node, since deletes are decided by it.
 */
public sealed interface Filter {
  int MOST_LEVELS = 8;
  int MOST_COMPARISONS = 256;

  /** In all lists of a filter together. */
  int MOST_VALUES = 1000;

  default boolean matches(Fields metadata) {
    return matches(new SortedFields(metadata));
  }

  boolean matches(SortedFields metadata);

  /** Returns the names of the metadata fields that the filter reads. */
  default Stream<String> fields() {
    return switch (this) {
      case And and -> and.parts().stream().flatMap(Filter::fields);
      case Or or -> or.parts().stream().flatMap(Filter::fields);
      case Not not -> not.part().fields();
      case Comparison comparison -> Stream.of(comparison.field());
    };
  }

  /** Comparisons that every match fulfils; there may be more. */
  List<Comparison> required();

  /**
   * An empty one matches everything.
   *
   * @throws InvalidCommandException it is none
   */
  static Filter of(Fields filter) {
    return new FilterParser().all(DocumentValidator.of(filter, true), 0);
  }

  /** What a field is asked. */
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
    ALL;

    private final String word = "$" + name().toLowerCase(Locale.ROOT);

    /** As filters have it. */
    String word() {
      return word;
    }

    static Operator of(String field, String word) {
      return Arrays.stream(values())
          .filter(each -> each.word.equals(word))
          .findFirst()
          .orElseThrow(
              () ->
                  new InvalidCommandException(
                      "the filter asks \"%s\" for \"%s\"; it may ask for %s"
                          .formatted(
                              field,
                              word,
                              Arrays.stream(values())
                                  .map(each -> each.word)
                                  .collect(Collectors.joining(", ")))));
    }

    boolean takesList() {
      return this == IN || this == NIN || this == ALL;
    }
  }

  /** All hold. */
  record And(List<Filter> parts) implements Filter {
    @Override
    public boolean matches(SortedFields metadata) {
      for (Filter part : parts) {
        if (!part.matches(metadata)) {
          return false;
        }
      }
      return true;
    }

    @Override
    public List<Comparison> required() {
      return parts.stream().flatMap(part -> part.required().stream()).toList();
    }
  }

  /** One holds, at least. */
  record Or(List<Filter> parts) implements Filter {
    @Override
    public boolean matches(SortedFields metadata) {
      for (Filter part : parts) {
        if (part.matches(metadata)) {
          return true;
        }
      }
      return false;
    }

    @Override
    public List<Comparison> required() {
      return List.of();
    }
  }

  /** It does not hold. */
  record Not(Filter part) implements Filter {
    @Override
    public boolean matches(SortedFields metadata) {
      return !part.matches(metadata);
    }

    @Override
    public List<Comparison> required() {
      return List.of();
    }
  }

  /**
   * Of a field with single values.
   *
   * @param values in their order, each once; one, but for IN, NIN and ALL
   */
  record Comparison(String field, Operator operator, List<Value> values) implements Filter {
    public Comparison {
      values = Values.sorted(values);
    }

    @Override
    public boolean matches(SortedFields metadata) {
      List<Value> found = metadata.values(field);
      return switch (operator) {
        case EQ, IN -> found != null && inCommon(found) > 0;
        case NE, NIN -> found == null || inCommon(found) == 0;
        case GT, GTE, LT, LTE -> found != null && orders(found);
        case EXISTS -> (found != null) == values.getFirst().getBoolean();
        case ALL -> found != null && inCommon(found) == values.size();
      };
    }

    private int inCommon(List<Value> found) {
      boolean fewer = found.size() < values.size();
      int common = 0;
      for (Value each : fewer ? found : values) {
        common += Collections.binarySearch(fewer ? values : found, each, Values.ORDER) >= 0 ? 1 : 0;
      }
      return common;
    }

    /** Values of one kind lie together, so the one next to the bound decides. */
    private boolean orders(List<Value> found) {
      Value bound = values.getFirst();
      int place = Collections.binarySearch(found, bound, Values.ORDER);
      if (place >= 0 && (operator == Operator.GTE || operator == Operator.LTE)) {
        return true;
      }
      int above = place >= 0 ? place + 1 : -place - 1;
      int below = place >= 0 ? place - 1 : above - 1;
      int next = operator == Operator.GT || operator == Operator.GTE ? above : below;
      return next >= 0 && next < found.size() && Values.areAlike(found.get(next), bound);
    }

    @Override
    public List<Comparison> required() {
      return List.of(this);
    }
  }
}
