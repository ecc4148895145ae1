package io.quorate.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Value;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FilterTest {
  private static Value value(@Nullable Object value) {
    var wire = Value.newBuilder();
    switch (value) {
      case null -> {}
      case String text -> wire.setText(text);
      case Long number -> wire.setInteger(number);
      case Integer number -> wire.setInteger(number);
      case Double number -> wire.setNumber(number);
      case Boolean flag -> wire.setBoolean(flag);
      case List<?> list -> {
        wire.getListBuilder();
        list.forEach(element -> wire.getListBuilder().addValues(value(element)));
      }
      case Map<?, ?> map -> wire.setObject(fields(map));
      default -> throw new IllegalArgumentException(value.toString());
    }
    return wire.build();
  }

  private static Fields fields(Map<?, ?> map) {
    var fields = Fields.newBuilder();
    new TreeMap<>(map)
        .forEach(
            (name, value) ->
                fields.addFields(
                    Field.newBuilder().setName(name.toString()).setValue(value(value))));
    return fields.build();
  }

  private static boolean matches(@Nullable Object fieldValue, Object condition) {
    return Filter.of(fields(Map.of("f", condition)))
        .matches(fields(Collections.singletonMap("f", fieldValue)));
  }

  private static boolean matchesMissing(Object condition) {
    return Filter.of(fields(Map.of("f", condition))).matches(Fields.getDefaultInstance());
  }

  @Test
  void comparesIntegersAndDoublesExactly() {
    assertTrue(matches(1, 1.0));
    assertTrue(matches(1.5, Map.of("$gt", 1, "$lt", 2)));
    assertTrue(!matches((1L << 53) + 1, (double) (1L << 53)));
    assertTrue(matches((1L << 53) + 1, Map.of("$gt", (double) (1L << 53))));
    assertTrue(matches(Long.MAX_VALUE, Map.of("$lt", 0x1p63)));
    assertTrue(matches(-3, Map.of("$gt", -3.5)));
    assertTrue(matches(-3, Map.of("$lt", -2.5)));
  }

  @Test
  void listMatchesIfAnyElementMatches() {
    List<Object> all = List.of(false, true, -1, 1, 1.0, 2.5, "", "b");
    for (int chosen = 0; chosen < 1 << all.size(); chosen++) {
      var list =
          BitSet.valueOf(new long[] {chosen}).stream().mapToObj(all::get).toList().reversed();
      for (String operator : List.of("$eq", "$gt", "$gte", "$lt", "$lte")) {
        for (Object bound : List.of(-2, 1, 2, 3, "", "a", "c")) {
          var condition = Map.of(operator, bound);
          boolean any = list.stream().anyMatch(element -> matches(element, condition));
          assertEquals(any, matches(list, condition), () -> list + " " + condition);
        }
      }
    }
  }

  /**
   * A filtered delete is evaluated on the apply thread, so a slow filter would block all other
   * writes.
   */
  @Test
  void hundredsOfComparisonsCostLittleMoreThanOne() {
    var texts = IntStream.range(0, 1000).mapToObj(i -> "x".repeat(100) + i).toList();
    var metadata = fields(Map.of("f", texts));
    var neverMatches = Map.of("f", Map.of("$gt", "x".repeat(100) + "y"));
    long one = minNanos(Filter.of(fields(neverMatches)), metadata);
    long many =
        minNanos(
            Filter.of(fields(Map.of("$or", Collections.nCopies(250, neverMatches)))), metadata);
    assertTrue(many < 25 * one, "250 comparisons took " + many + " ns, one took " + one + " ns");
  }

  private static long minNanos(Filter filter, Fields metadata) {
    long min = Long.MAX_VALUE;
    for (int i = 0; i < 20; i++) {
      long start = System.nanoTime();
      assertTrue(!filter.matches(metadata));
      min = Math.min(min, System.nanoTime() - start);
    }
    return min;
  }

  @Test
  void valuesOfDifferentTypesAreNeitherEqualNorOrdered() {
    assertTrue(!matches("1", 1));
    assertTrue(matches("1", Map.of("$ne", 1)));
    assertTrue(!matches("1", Map.of("$gt", 0)));
    assertTrue(!matches("1", Map.of("$lte", 5)));
    assertTrue(!matches(true, Map.of("$gte", 1)));
  }

  @Test
  void allOperatorRequiresEveryOperand() {
    assertTrue(matches(List.of("a", "b", "b", 1), Map.of("$all", List.of("b", 1.0, "b"))));
    assertTrue(!matches(List.of("b", "b"), Map.of("$all", List.of("a", "b"))));
    assertTrue(matches("a", Map.of("$all", List.of("a"))));
  }

  @Test
  void missingFieldEqualsNoValue() {
    assertTrue(matches(null, Collections.singletonMap("$eq", null)));
    assertTrue(!matchesMissing(Collections.singletonMap("$eq", null)));
    assertTrue(matchesMissing(Map.of("$ne", 1)));
    assertTrue(matchesMissing(Map.of("$nin", List.of(1, 2))));
    assertTrue(matchesMissing(Map.of("$exists", false)));
    assertTrue(matches(null, Map.of("$exists", true)));
    assertTrue(!matchesMissing(Map.of("$all", List.of())));
  }

  @Test
  void appliesOperatorsToListElements() {
    var tags = List.of("a", "b", 7);
    assertTrue(matches(tags, "b"));
    assertTrue(matches(tags, Map.of("$gt", 6)));
    assertTrue(matches(tags, Map.of("$all", List.of("a", 7))));
    assertTrue(!matches(tags, Map.of("$all", List.of("a", "c"))));
    assertTrue(!matches(tags, Map.of("$ne", "a")));
    assertTrue(matches(tags, Map.of("$in", List.of("x", "a"))));
  }

  @Test
  void ordersStringsByCodePoint() {
    String supplementary = Character.toString(0x1f600);
    assertTrue(matches(supplementary, Map.of("$gt", "\uff5e")));
    assertTrue(matches("\uff5e", Map.of("$lt", supplementary)));
    assertTrue(matches("ab", Map.of("$gt", "a")));
  }

  @Test
  void combinesFiltersWithLogicalOperators() {
    var filter =
        Filter.of(
            fields(Map.of("$or", List.of(Map.of("a", 1), Map.of("$not", Map.of("b", 2))), "c", 3)));
    assertTrue(filter.matches(fields(Map.of("a", 1, "b", 2, "c", 3))));
    assertTrue(filter.matches(fields(Map.of("c", 3))));
    assertTrue(!filter.matches(fields(Map.of("b", 2, "c", 3))));
    assertTrue(!filter.matches(fields(Map.of("a", 1))));
  }

  private static String filterError(Object filter) {
    return String.valueOf(
        assertThrows(
                InvalidCommandException.class,
                () -> Filter.of(DocumentValidator.normalize(fields((Map<?, ?>) filter), true)))
            .getMessage());
  }

  @Test
  void rejectsInvalidFiltersWithAnExplanation() {
    assertEquals(
        "filter on field \"year\" has unknown operator \"$gr\"; use one of $eq, $ne, $in, $nin,"
            + " $gt, $gte, $lt, $lte, $exists, $all",
        filterError(Map.of("year", Map.of("$gr", 1))));
    assertEquals(
        "$in on field \"a\" requires a list of values", filterError(Map.of("a", Map.of("$in", 1))));
    assertEquals(
        "$gt on field \"a\" requires a single value",
        filterError(Map.of("a", Map.of("$gt", List.of(1)))));
    assertEquals(
        "$exists on field \"a\" requires true or false",
        filterError(Map.of("a", Map.of("$exists", 1))));
    assertEquals(
        "unknown logical operator \"$nor\"; use $and, $or or $not",
        filterError(Map.of("$nor", List.of())));
    assertTrue(filterError(Map.of("$or", List.of())).contains("requires a list of filters"));
    Map<String, Object> deep = Map.of("a", 1);
    for (int i = 0; i < 8; i++) {
      deep = Map.of("$not", deep);
    }
    assertEquals("a filter may be nested at most 8 levels deep", filterError(deep));
    for (int i = 0; i < 200; i++) {
      deep = Map.of("$or", List.of(deep));
    }
    assertEquals("a filter may be nested at most 8 levels deep", filterError(deep));
    assertEquals(
        "a filter may have at most 256 comparisons",
        filterError(Map.of("$or", Collections.nCopies(257, Map.of("a", 1)))));
  }

  private static Document document(Map<?, ?> metadata, float... vector) {
    var document = Document.newBuilder().setId("id").setMetadata(fields(metadata));
    for (float element : vector) {
      document.addVector(element);
    }
    return document.build();
  }

  private static String documentError(Document document) {
    return String.valueOf(
        assertThrows(RuntimeException.class, () -> DocumentValidator.normalize(document))
            .getMessage());
  }

  @Test
  void normalizesDocuments() {
    var mixed =
        Document.newBuilder()
            .setId("id")
            .setVersion(7)
            .setMetadata(
                Fields.newBuilder()
                    .addFields(Field.newBuilder().setName("b").setValue(value(-0.0)))
                    .addFields(Field.newBuilder().setName("a").setValue(value(1))))
            .build();
    assertEquals(document(Map.of("a", 1, "b", 0.0)), DocumentValidator.normalize(mixed));
  }

  @Test
  void rejectsInvalidDocumentsWithAnExplanation() {
    assertTrue(
        documentError(document(Map.of("a", Map.of("b", 1)))).contains("use a field for each"),
        "a nested object in metadata must be rejected");
    assertTrue(
        documentError(document(Map.of("a", List.of(List.of(1))))).contains("use a flat list"));
    assertTrue(documentError(document(Map.of("$a", 1))).contains("must not begin with $"));
    assertTrue(documentError(document(Map.of("a", Double.NaN))).contains("finite"));
    assertTrue(
        documentError(document(Map.of(), 1, Float.POSITIVE_INFINITY)).contains("at position 1"));
    assertTrue(documentError(document(Map.of("a", "\ud800"))).contains("not valid Unicode"));
    assertTrue(
        documentError(document(Map.of("a", "x".repeat(1 << 20)))).contains("at most 1048576"));
    var duplicated = document(Map.of("a", 1)).toBuilder();
    duplicated.getMetadataBuilder().addFields(Field.newBuilder().setName("a"));
    assertTrue(documentError(duplicated.build()).contains("duplicate field"));
    assertTrue(documentError(Document.getDefaultInstance()).contains("must not be empty"));
    assertTrue(
        Arrays.stream(new String[] {"", "a b", "x".repeat(129), "ä"})
            .allMatch(name -> !isValidCollectionName(name)));
  }

  private static boolean isValidCollectionName(String name) {
    try {
      return new DocumentOperation.DropCollection(name).name().equals(name);
    } catch (InvalidCommandException e) {
      return false;
    }
  }
}
