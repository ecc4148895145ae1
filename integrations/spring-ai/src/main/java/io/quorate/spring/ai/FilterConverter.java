package io.quorate.spring.ai;

import io.quorate.client.Filter;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.vectorstore.filter.Filter.Expression;
import org.springframework.ai.vectorstore.filter.Filter.Group;
import org.springframework.ai.vectorstore.filter.Filter.Operand;
import org.springframework.ai.vectorstore.filter.Filter.Value;

/**
 * Converts Spring AI's filter expressions to Quorate's filters. It does not extend Spring AI's
 * {@code AbstractFilterExpressionConverter}, which changes the meaning of nested negations.
 */
final class FilterConverter {
  private FilterConverter() {}

  static Filter convert(@Nullable Operand operand) {
    if (operand instanceof Group group) {
      return convert(group.content());
    }
    if (!(operand instanceof Expression test)) {
      throw new IllegalArgumentException("expected a filter expression; found " + operand);
    }
    return switch (test.type()) {
      case AND -> convert(test.left()).and(convert(test.right()));
      case OR -> convert(test.left()).or(convert(test.right()));
      case NOT -> convert(test.left()).not();
      case EQ -> Filter.eq(key(test), value(test));
      case NE -> Filter.ne(key(test), value(test));
      case GT -> Filter.gt(key(test), value(test));
      case GTE -> Filter.gte(key(test), value(test));
      case LT -> Filter.lt(key(test), value(test));
      case LTE -> Filter.lte(key(test), value(test));
      case IN -> Filter.in(key(test), values(test));
      case NIN -> Filter.notIn(key(test), values(test));
      case ISNULL -> isNull(key(test));
      case ISNOTNULL -> isNull(key(test)).not();
    };
  }

  private static Filter isNull(String key) {
    return Filter.missing(key).or(Filter.eq(key, null));
  }

  /** Returns the metadata key, without the quotes that the parser keeps. */
  private static String key(Expression test) {
    if (!(test.left() instanceof org.springframework.ai.vectorstore.filter.Filter.Key key)) {
      throw new IllegalArgumentException("expected a metadata key; found " + test.left());
    }
    return key.key().replaceFirst("(?s)^(['\"])(.*)\\1$", "$2");
  }

  private static Object value(Expression test) {
    if (!(test.right() instanceof Value value)) {
      throw new IllegalArgumentException("expected a value; found " + test.right());
    }
    return value.value();
  }

  private static Object values(Expression test) {
    Object values = value(test);
    // FilterExpressionBuilder.in(key, collection) wraps the collection in another list.
    return values instanceof List<?> list
            && list.size() == 1
            && list.get(0) instanceof Collection<?> inner
        ? inner
        : values;
  }
}
