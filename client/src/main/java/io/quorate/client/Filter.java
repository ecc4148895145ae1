package io.quorate.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Which documents are meant, by their metadata:
 *
 * <pre>{@code
 * Filter.eq("lang", "en").and(Filter.gte("year", 2020))
 * }</pre>
 *
 * <p>A list fulfils what one of its values fulfils. A field that is missing equals nothing, null
 * included. Numbers compare as numbers, whatever their type; values of different kinds are neither
 * equal, nor less or greater.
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
   * Returns the filter that matches every document. It is the only such filter that {@link
   * DocumentCollection#deleteWhere} accepts, and is not equal to {@code Filter.of(Map.of())}.
   */
  public static Filter all() {
    return ALL;
  }

  /**
   * As other languages write it: {@code {"lang": "en", "year": {"$gte": 2020}}}, with maps and
   * lists for JSON's objects and arrays. The cluster checks it.
   */
  public static Filter of(Map<String, ?> json) {
    return new Filter(MetadataValues.filter(json));
  }

  private static Filter ask(String field, String operator, @Nullable Object value) {
    return new Filter(
        Map.of(field, Collections.singletonMap(operator, MetadataValues.value(field, value))));
  }

  private static Object list(Object... values) {
    return values.length == 1 && values[0] != null && MetadataValues.isList(values[0])
        ? values[0]
        : values;
  }

  public static Filter eq(String field, @Nullable Object value) {
    return ask(field, "$eq", value);
  }

  /** The opposite of {@link #eq}: also documents that have no such field. */
  public static Filter ne(String field, @Nullable Object value) {
    return ask(field, "$ne", value);
  }

  /** Equals one of them, or of the values of one list. */
  public static Filter in(String field, Object... values) {
    return ask(field, "$in", list(values));
  }

  /** The opposite of {@link #in}: also documents that have no such field. */
  public static Filter notIn(String field, Object... values) {
    return ask(field, "$nin", list(values));
  }

  public static Filter gt(String field, Object value) {
    return ask(field, "$gt", value);
  }

  public static Filter gte(String field, Object value) {
    return ask(field, "$gte", value);
  }

  public static Filter lt(String field, Object value) {
    return ask(field, "$lt", value);
  }

  public static Filter lte(String field, Object value) {
    return ask(field, "$lte", value);
  }

  /** There is such a field, null included. */
  public static Filter exists(String field) {
    return ask(field, "$exists", true);
  }

  /** There is no such field. */
  public static Filter missing(String field) {
    return ask(field, "$exists", false);
  }

  /** A list that has all of them. */
  public static Filter hasAll(String field, Object... values) {
    return ask(field, "$all", list(values));
  }

  /** Both hold. */
  public Filter and(Filter other) {
    // The result is the explicit all() only if both operands are.
    if (other.explicitAll) {
      return this;
    }
    return json.isEmpty() ? other : other.json.isEmpty() ? this : join("$and", other);
  }

  /** One of them holds, or both do. */
  public Filter or(Filter other) {
    return json.isEmpty() ? this : other.json.isEmpty() ? other : join("$or", other);
  }

  private Filter join(String word, Filter other) {
    var parts = new ArrayList<@Nullable Object>();
    parts.addAll(parts(word));
    parts.addAll(other.parts(word));
    return new Filter(Map.of(word, Collections.unmodifiableList(parts)));
  }

  /** Joined to one list, as many as one likes stay on one level. */
  private List<?> parts(String word) {
    return json.size() == 1 && json.get(word) instanceof List<?> parts ? parts : List.of(json);
  }

  /** It does not hold. */
  public Filter not() {
    return new Filter(Map.of("$not", json));
  }

  /** See {@link #of}. */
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
