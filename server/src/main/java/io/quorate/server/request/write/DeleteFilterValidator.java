package io.quorate.server.request.write;

import io.quorate.command.Filter;
import io.quorate.command.Filter.Operator;
import io.quorate.proto.OperationInfo;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Operation;
import io.quorate.server.api.RequestException;

/**
 * Rejects document deletes whose filter would match every document because it contains an empty
 * list or object, which is usually a client bug.
 *
 * <p>The check runs when a request arrives. It cannot run when the log entry is applied, because
 * existing logs may contain such deletes.
 */
final class DeleteFilterValidator {
  private DeleteFilterValidator() {}

  /**
   * Throws {@link RequestException} if the operation contains a delete whose filter has an empty
   * list or object that can make it match every document.
   */
  static void check(Operation operation) {
    for (Operation step : OperationInfo.steps(operation)) {
      check(step.getDeleteDocuments().getFilter());
    }
  }

  private static void check(Fields fields) {
    // A delete without a filter needs no check, because it affects only the listed document IDs.
    if (fields.getFieldsCount() > 0) {
      Filter filter = Filter.of(fields);
      if (isAlways(true, filter) || hasEmptyAll(filter)) {
        throw RequestException.invalid(
            "the filter of this delete has an empty list or object that can make it match every"
                + " document; remove it, or request a delete without a filter");
      }
    }
  }

  /**
   * Returns whether empty lists or objects in the filter make it evaluate to {@code result} for
   * every document.
   */
  private static boolean isAlways(boolean result, Filter filter) {
    return switch (filter) {
      case Filter.And(var parts) ->
          result
              ? parts.stream().allMatch(part -> isAlways(true, part))
              : parts.stream().anyMatch(part -> isAlways(false, part));
      case Filter.Or(var parts) ->
          result
              ? parts.stream().anyMatch(part -> isAlways(true, part))
              : parts.stream().allMatch(part -> isAlways(false, part));
      case Filter.Not(var part) -> isAlways(!result, part);
      case Filter.Comparison(_, var operator, var values) ->
          values.isEmpty() && operator == (result ? Operator.NIN : Operator.IN);
    };
  }

  /**
   * Returns whether the filter contains an empty {@code $all}. Such a condition only tests whether
   * the field exists, so it or its negation may match every document.
   */
  private static boolean hasEmptyAll(Filter filter) {
    return switch (filter) {
      case Filter.And(var parts) -> parts.stream().anyMatch(DeleteFilterValidator::hasEmptyAll);
      case Filter.Or(var parts) -> parts.stream().anyMatch(DeleteFilterValidator::hasEmptyAll);
      case Filter.Not(var part) -> hasEmptyAll(part);
      case Filter.Comparison(_, var operator, var values) ->
          values.isEmpty() && operator == Operator.ALL;
    };
  }
}
