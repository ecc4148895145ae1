package io.quorate.langchain4j;

import dev.langchain4j.store.embedding.filter.comparison.ContainsString;
import dev.langchain4j.store.embedding.filter.comparison.IsEqualTo;
import dev.langchain4j.store.embedding.filter.comparison.IsGreaterThan;
import dev.langchain4j.store.embedding.filter.comparison.IsGreaterThanOrEqualTo;
import dev.langchain4j.store.embedding.filter.comparison.IsIn;
import dev.langchain4j.store.embedding.filter.comparison.IsLessThan;
import dev.langchain4j.store.embedding.filter.comparison.IsLessThanOrEqualTo;
import dev.langchain4j.store.embedding.filter.comparison.IsNotEqualTo;
import dev.langchain4j.store.embedding.filter.comparison.IsNotIn;
import dev.langchain4j.store.embedding.filter.logical.And;
import dev.langchain4j.store.embedding.filter.logical.Not;
import dev.langchain4j.store.embedding.filter.logical.Or;
import io.quorate.client.Filter;

/** Converts LangChain4j's metadata filters to Quorate's. */
final class FilterConverter {
  private FilterConverter() {}

  static Filter convert(dev.langchain4j.store.embedding.filter.Filter filter) {
    if (filter instanceof IsEqualTo test) {
      return Filter.eq(test.key(), test.comparisonValue());
    } else if (filter instanceof IsNotEqualTo test) {
      return Filter.ne(test.key(), test.comparisonValue());
    } else if (filter instanceof IsGreaterThan test) {
      return Filter.gt(test.key(), test.comparisonValue());
    } else if (filter instanceof IsGreaterThanOrEqualTo test) {
      return Filter.gte(test.key(), test.comparisonValue());
    } else if (filter instanceof IsLessThan test) {
      return Filter.lt(test.key(), test.comparisonValue());
    } else if (filter instanceof IsLessThanOrEqualTo test) {
      return Filter.lte(test.key(), test.comparisonValue());
    } else if (filter instanceof IsIn test) {
      return Filter.in(test.key(), test.comparisonValues());
    } else if (filter instanceof IsNotIn test) {
      return Filter.notIn(test.key(), test.comparisonValues());
    } else if (filter instanceof ContainsString test) {
      return Filter.contains(test.key(), test.comparisonValue());
    } else if (filter instanceof And and) {
      return convert(and.left()).and(convert(and.right()));
    } else if (filter instanceof Or or) {
      return convert(or.left()).or(convert(or.right()));
    } else if (filter instanceof Not not) {
      return convert(not.expression()).not();
    }
    throw new UnsupportedOperationException(
        "filter type " + filter.getClass().getName() + " is not supported");
  }
}
