package io.quorate.command;

import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.ArrayList;
import java.util.List;

/** Parses a {@link Filter} and enforces its size limits. An instance parses a single filter. */
final class FilterParser {
  private int comparisons;
  private int substringSearches;
  private int values;

  Filter parse(Fields fields, int level) {
    if (level >= Filter.MAX_LEVELS) {
      throw new InvalidCommandException(
          "a filter may be nested at most " + Filter.MAX_LEVELS + " levels deep");
    }
    var parts = new ArrayList<Filter>();
    for (Field field : fields.getFieldsList()) {
      String name = field.getName();
      Value value = field.getValue();
      switch (name) {
        case "$and" -> parts.add(new Filter.And(parseList(name, value, level)));
        case "$or" -> parts.add(new Filter.Or(parseList(name, value, level)));
        case "$not" -> parts.add(new Filter.Not(parseNested(name, value, level)));
        default -> {
          if (name.startsWith("$")) {
            throw new InvalidCommandException(
                "unknown logical operator \"%s\"; use $and, $or or $not".formatted(name));
          }
          if (value.hasObject() && value.getObject().getFieldsCount() == 0) {
            throw new InvalidCommandException(
                "filter on field \"%s\" has no operator; to test whether the field exists, use {\"%s\": {\"$exists\": true}}"
                    .formatted(name, name));
          }
          if (value.hasObject()) {
            value
                .getObject()
                .getFieldsList()
                .forEach(condition ->
                    parts.add(
                        parseComparison(
                            name,
                            Filter.Operator.of(name, condition.getName()),
                            condition.getValue())));
          } else {
            parts.add(parseComparison(name, Filter.Operator.EQ, value));
          }
        }
      }
    }
    return parts.size() == 1 ? parts.getFirst() : new Filter.And(List.copyOf(parts));
  }

  private List<Filter> parseList(String operatorName, Value value, int level) {
    if (!value.hasList() || value.getList().getValuesCount() == 0) {
      throw new InvalidCommandException(
          "\"%s\" requires a list of filters, such as [{\"a\": 1}, {\"b\": 2}]"
              .formatted(operatorName));
    }
    return value.getList().getValuesList().stream()
        .map(element -> parseNested(operatorName, element, level))
        .toList();
  }

  private Filter parseNested(String operatorName, Value value, int level) {
    if (!value.hasObject()) {
      throw new InvalidCommandException(
          "\"%s\" requires filter objects, such as {\"a\": 1}".formatted(operatorName));
    }
    return parse(value.getObject(), level + 1);
  }

  private Filter.Comparison parseComparison(String field, Filter.Operator operator, Value value) {
    if (++comparisons > Filter.MAX_COMPARISONS) {
      throw new InvalidCommandException(
          "a filter may have at most " + Filter.MAX_COMPARISONS + " comparisons");
    }
    if (operator == Filter.Operator.CONTAINS
        && ++substringSearches > Filter.MAX_SUBSTRING_SEARCHES) {
      throw new InvalidCommandException(
          "a filter may use $contains at most " + Filter.MAX_SUBSTRING_SEARCHES + " times");
    }
    boolean validType =
        switch (operator) {
          case EXISTS -> value.hasBoolean();
          case CONTAINS -> value.hasText();
          case IN, NIN, ALL -> value.hasList();
          default -> !value.hasList();
        };
    List<Value> operands = MetadataValueOrder.elements(value);
    if (value.hasList()) {
      values += operands.size();
    }
    if (values > Filter.MAX_VALUES) {
      throw new InvalidCommandException(
          "the lists in a filter may have at most " + Filter.MAX_VALUES + " values in total");
    }
    if (!validType
        || operands.stream().anyMatch(element -> element.hasObject() || element.hasList())) {
      throw new InvalidCommandException(
          "%s on field \"%s\" requires %s"
              .formatted(
                  operator.token(),
                  field,
                  switch (operator) {
                    case EXISTS -> "true or false";
                    case CONTAINS -> "a string";
                    case IN, NIN, ALL -> "a list of values";
                    case EQ -> "a single value; to match any value of a list, use $in";
                    default -> "a single value";
                  }));
    }
    return new Filter.Comparison(field, operator, operands);
  }
}
