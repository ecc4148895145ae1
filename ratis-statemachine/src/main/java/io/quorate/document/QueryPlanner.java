package io.quorate.document;

import io.quorate.command.Bytes;
import io.quorate.command.Filter;
import io.quorate.command.Filter.Comparison;
import io.quorate.command.Filter.Operator;
import io.quorate.proto.v1.Value;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Translates one filter into a {@link QueryPlan} on the field indexes. */
final class QueryPlanner {
  private final QueryContext context;
  private final FieldIndex index;
  private final Function<IndexRange, QueryPlan> newScan;
  private final Map<String, Boolean> hasArrays = new TreeMap<>();
  private boolean isExact = true;

  QueryPlanner(QueryContext context, Function<IndexRange, QueryPlan> newScan) {
    this.context = context;
    this.index = new FieldIndex(context.collection);
    this.newScan = newScan;
  }

  /** Returns whether the plan finds only documents that match, and each of them once. */
  boolean isExact() {
    return isExact;
  }

  /** Returns a plan that finds at least the documents that match, or null if no index applies. */
  @Nullable QueryPlan plan(Filter filter) {
    var alternatives = new ArrayList<QueryPlan>();
    var byField = new TreeMap<String, List<Comparison>>();
    for (Filter part : conjuncts(filter).toList()) {
      if (part instanceof Comparison comparison && isIndexed(comparison)) {
        byField.computeIfAbsent(comparison.field(), _ -> new ArrayList<>()).add(comparison);
        continue;
      }
      isExact = false;
      if (part instanceof Filter.Or or) {
        List<QueryPlan> branches =
            or.parts().stream().flatMap(branch -> Stream.ofNullable(plan(branch))).toList();
        if (branches.size() == or.parts().size()) {
          alternatives.add(new QueryPlan.Union(branches));
        }
      }
    }
    byField.forEach((field, comparisons) -> alternatives.add(planField(field, comparisons)));
    isExact &= alternatives.size() == 1;
    return alternatives.isEmpty() ? null : new QueryPlan.Race(alternatives);
  }

  /** Splits a filter into the conditions that must all hold. */
  private static Stream<Filter> conjuncts(Filter filter) {
    return switch (filter) {
      case Filter.And and -> and.parts().stream().flatMap(QueryPlanner::conjuncts);
      case Comparison all when all.operator() == Operator.ALL && !all.values().isEmpty() ->
          all.values().stream()
              .map(value -> new Comparison(all.field(), Operator.EQ, List.of(value)));
      default -> Stream.of(filter);
    };
  }

  private boolean isIndexed(Comparison comparison) {
    return index.isUsable(comparison.field())
        && switch (comparison.operator()) {
          case EQ, IN, GT, GTE, LT, LTE -> true;
          case EXISTS -> !comparison.values().getFirst().getBoolean();
          case NE, NIN, ALL, CONTAINS -> false;
        };
  }

  private QueryPlan planField(String field, List<Comparison> comparisons) {
    List<IndexRange> ranges = List.of(index.mainSection(field));
    for (Comparison comparison : comparisons) {
      ranges = narrow(ranges, comparison);
    }
    if (!hasArrays.computeIfAbsent(field, this::findArrays)) {
      return union(ranges);
    }
    isExact = false;
    // An array can satisfy each comparison with a different element, so they cannot be combined.
    IndexRange arrays = index.arraySection(field);
    var race =
        new QueryPlan.Race(
            comparisons.stream().map(each -> union(narrow(List.of(arrays), each))).toList());
    return new QueryPlan.Union(
        List.of(union(ranges), race, newScan.apply(arrays.equalTo(SortKey.OVERFLOW))));
  }

  private boolean findArrays(String field) {
    return DocumentQuery.hasPrefix(context.state, index.arraySection(field).prefix());
  }

  private QueryPlan union(List<IndexRange> ranges) {
    return new QueryPlan.Union(ranges.stream().map(newScan).toList());
  }

  /** Returns the parts of one section's ranges whose values may satisfy a comparison. */
  private List<IndexRange> narrow(List<IndexRange> ranges, Comparison comparison) {
    if (ranges.isEmpty()) {
      return ranges;
    }
    Bytes prefix = ranges.getFirst().prefix();
    var parts = new LinkedHashSet<IndexRange>();
    Operator operator = comparison.operator();
    for (Value operand : comparison.values()) {
      boolean isAmbiguous = SortKey.isAmbiguous(operand.getText());
      // An object or an empty list exists, but is indexed as missing.
      isExact &= !isAmbiguous && operator != Operator.EXISTS;
      Bytes value = operator == Operator.EXISTS ? SortKey.MISSING : SortKey.encode(operand);
      boolean inclusive = isAmbiguous || operator == Operator.GTE || operator == Operator.LTE;
      Bytes type = prefix.concat(value.head(1));
      Bytes start = prefix.concat(value);
      Bytes end = start.concat(SortKey.AFTER_IDS);
      for (IndexRange range : ranges) {
        IndexRange part =
            switch (operator) {
              case GT, GTE -> range.from(inclusive ? start : end).before(type.prefixEnd());
              case LT, LTE -> range.from(type).before(inclusive ? end : start);
              default -> range.from(start).before(end);
            };
        if (!part.isEmpty()) {
          parts.add(part);
        }
      }
    }
    return List.copyOf(parts);
  }
}
