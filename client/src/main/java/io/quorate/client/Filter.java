package io.quorate.client;

import io.quorate.client.internal.MetadataValues;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects documents by their metadata. Immutable and thread-safe.
 *
 * <pre>{@code
 * Filter.eq("lang", "en").and(Filter.gte("year", 2020))
 * }</pre>
 *
 * <p>A field may be a dotted path such as {@code author.name}, which continues through every object
 * in a list. A list field matches if any of its elements matches. A missing field is not equal to
 * any value, not even null. Numbers are compared numerically, regardless of their type. Values of
 * different kinds, such as a string and a number, are never equal, less or greater.
 *
 * <p>Strings that are ISO 8601 times are compared chronologically, regardless of their offset and
 * precision. A time without an offset is in UTC, and a date stands for its midnight in UTC.
 *
 * <p>Values are converted as described for {@link Document}; an unsupported value causes an {@link
 * IllegalArgumentException}. A filter may be at most 8 levels deep, with at most 256 comparisons
 * and 1,000 values in lists.
 */
public final class Filter {
  private static final Filter ALL = new Filter(Map.of(), true);

  private final Map<String, ?> json;
  private final boolean explicitAll;

  private Filter(Map<String, ?> json) {
    this(json, false);
  }

  private Filter(Map<String, ?> json, boolean explicitAll) {
    this.json = json;
    this.explicitAll = explicitAll;
  }

  /**
   * {@return the filter that matches every document} Pass this filter to {@link
   * DocumentCollection#deleteWhere} to delete all documents. To prevent accidents, that method
   * rejects an empty filter such as {@code Filter.of(Map.of())}, which is therefore not equal to
   * this one.
   */
  public static Filter all() {
    return ALL;
  }

  /**
   * Creates a filter from its JSON form, such as {@code {"lang": "en", "year": {"$gte": 2020}}}.
   * The cluster validates the operators when the filter is used.
   *
   * @param json the filter, with maps for JSON objects and lists for JSON arrays
   * @throws IllegalArgumentException if a value cannot be converted
   */
  public static Filter of(Map<String, ?> json) {
    return new Filter(MetadataValues.filter(json));
  }

  private static Filter comparison(String field, String operator, @Nullable Object value) {
    return new Filter(
        Map.of(field, Collections.singletonMap(operator, MetadataValues.value(field, value))));
  }

  private static Object list(Object... values) {
    return values.length == 1 && values[0] != null && MetadataValues.isList(values[0])
        ? values[0]
        : values;
  }

  /**
   * Matches documents whose field equals a value.
   *
   * @param value the value to compare with, which may be null
   */
  public static Filter eq(String field, @Nullable Object value) {
    return comparison(field, "$eq", value);
  }

  /**
   * Matches the documents that {@link #eq} does not match, including those without the field.
   *
   * @param value the value to compare with, which may be null
   */
  public static Filter ne(String field, @Nullable Object value) {
    return comparison(field, "$ne", value);
  }

  /**
   * Matches documents whose field equals any of the values.
   *
   * @param values the values to compare with, or a single collection or array of them
   */
  public static Filter in(String field, Object... values) {
    return comparison(field, "$in", list(values));
  }

  /**
   * Matches the documents that {@link #in} does not match, including those without the field.
   *
   * @param values the values to compare with, or a single collection or array of them
   */
  public static Filter notIn(String field, Object... values) {
    return comparison(field, "$nin", list(values));
  }

  /** Matches documents whose field is greater than a value. */
  public static Filter gt(String field, Object value) {
    return comparison(field, "$gt", value);
  }

  /** Matches documents whose field is greater than or equal to a value. */
  public static Filter gte(String field, Object value) {
    return comparison(field, "$gte", value);
  }

  /** Matches documents whose field is less than a value. */
  public static Filter lt(String field, Object value) {
    return comparison(field, "$lt", value);
  }

  /** Matches documents whose field is less than or equal to a value. */
  public static Filter lte(String field, Object value) {
    return comparison(field, "$lte", value);
  }

  /** Matches documents that have the field, even if its value is null. */
  public static Filter exists(String field) {
    return comparison(field, "$exists", true);
  }

  /** Matches documents that do not have the field. */
  public static Filter missing(String field) {
    return comparison(field, "$exists", false);
  }

  /**
   * Matches documents whose field is a list that contains all of the values.
   *
   * @param values the values to compare with, or a single collection or array of them
   */
  public static Filter hasAll(String field, Object... values) {
    return comparison(field, "$all", list(values));
  }

  /**
   * Matches documents whose field is a string that contains the given text, or a list with such a
   * string. The comparison is case-sensitive and never uses an index. A filter may have at most 16
   * of these conditions.
   */
  public static Filter contains(String field, String text) {
    return comparison(field, "$contains", text);
  }

  /** Matches documents that match both this filter and another. */
  public Filter and(Filter other) {
    // deleteWhere treats Filter.all() as an explicit request to delete everything. The conjunction
    // keeps that meaning only if both operands are Filter.all().
    if (other.explicitAll) {
      return this;
    }
    return json.isEmpty() ? other : other.json.isEmpty() ? this : join("$and", other);
  }

  /** Matches documents that match this filter, another filter, or both. */
  public Filter or(Filter other) {
    return json.isEmpty() ? this : other.json.isEmpty() ? other : join("$or", other);
  }

  private Filter join(String operator, Filter other) {
    var operands = new ArrayList<@Nullable Object>();
    operands.addAll(operands(operator));
    operands.addAll(other.operands(operator));
    return new Filter(Map.of(operator, Collections.unmodifiableList(operands)));
  }

  /**
   * Returns this filter's operands if it already uses the given operator, and otherwise the filter
   * itself. This keeps a chain such as {@code a.and(b).and(c)} flat instead of nested.
   */
  private List<?> operands(String operator) {
    return json.size() == 1 && json.get(operator) instanceof List<?> operands
        ? operands
        : List.of(json);
  }

  /** {@return a filter that matches the documents that this filter does not match} */
  public Filter not() {
    return new Filter(Map.of("$not", json));
  }

  /** {@return the JSON form of this filter, as accepted by {@link #of}} */
  public Map<String, ?> json() {
    return json;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Filter filter
        && explicitAll == filter.explicitAll
        && json.equals(filter.json);
  }

  @Override
  public int hashCode() {
    return json.hashCode();
  }

  @Override
  public String toString() {
    return json.toString();
  }
}
