package io.quorate.client.internal;

import io.quorate.client.Filter;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Protects against accidentally deleting all documents, by rejecting a filter that matches
 * everything only because it was built from an empty list or map. The server has the same check,
 * but cannot distinguish an empty map from an intentional {@link Filter#all()}.
 */
final class DeleteFilterValidator {
  private DeleteFilterValidator() {}

  /**
   * Encodes a delete filter. Throws {@link IllegalArgumentException} if an empty list or map could
   * make the filter match every document.
   */
  static Fields encode(Filter filter) {
    Objects.requireNonNull(filter, "filter is null; use Filter.all() to delete all documents");
    var fields = DocumentCodec.fields(filter.json());
    if (!filter.equals(Filter.all()) && (isAlways(true, fields) || hasEmptyAll(fields))) {
      throw new IllegalArgumentException(
          "filter %s has an empty list or map that can make it match every document; use Filter.all() to delete all documents"
              .formatted(filter));
    }
    return fields;
  }

  /**
   * Returns whether empty lists or maps in the filter make it evaluate to {@code result} for every
   * document.
   */
  private static boolean isAlways(boolean result, Fields filter) {
    return matches(result, filter.getFieldsList(), clause -> isAlways(result, clause));
  }

  private static boolean isAlways(boolean result, Field clause) {
    var value = clause.getValue();
    var list = value.getList().getValuesList();
    return switch (clause.getName()) {
      case "$and" -> value.hasList() && matches(result, list, part -> isAlways(result, part));
      case "$or" -> value.hasList() && matches(!result, list, part -> isAlways(result, part));
      case "$not" -> isAlways(!result, value);
      case "$in" -> !result && isEmptyList(value);
      case "$nin" -> result && isEmptyList(value);
      // The key is a field name, so check the operators that apply to that field.
      default -> isAlways(result, value);
    };
  }

  private static boolean isAlways(boolean result, Value value) {
    return value.hasObject() && isAlways(result, value.getObject());
  }

  private static <T> boolean matches(boolean all, List<T> parts, Predicate<T> test) {
    return all ? parts.stream().allMatch(test) : parts.stream().anyMatch(test);
  }

  /**
   * Returns whether the filter contains an {@code $all} operator with an empty list. Such a clause
   * only tests whether the field exists, so the clause or its negation may match every document.
   */
  private static boolean hasEmptyAll(Fields filter) {
    return filter.getFieldsList().stream()
        .anyMatch(clause ->
            (clause.getName().equals("$all") && isEmptyList(clause.getValue()))
                || hasEmptyAll(clause.getValue().getObject())
                || clause.getValue().getList().getValuesList().stream()
                    .anyMatch(part -> hasEmptyAll(part.getObject())));
  }

  private static boolean isEmptyList(Value value) {
    return value.hasList() && value.getList().getValuesCount() == 0;
  }
}
