package io.quorate.command;

import static io.quorate.TestMetadata.fields;
import static io.quorate.TestMetadata.value;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.command.Filter.Substrings;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FilterTest {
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
  void comparesTimesChronologically() {
    Seeds.check(1, FilterTest::compareRandomTimes);
  }

  private static void compareRandomTimes(Random random) {
    var midnights = List.of("2023-12-31", "2024-01-01", "2024-02-29", "2024-03-01", "2100-03-01");
    var steps = List.of(1L, 1_000_000L, 500_000_000L, 60_000_000_000L, 3_600_000_000_000L);
    for (int i = 0; i < 5_000; i++) {
      Instant base = Instant.parse(midnights.get(i % midnights.size()) + "T00:00:00Z");
      Instant left = base.plusNanos(steps.get(random.nextInt(5)) * random.nextInt(-2, 3));
      Instant right = base.plusNanos(steps.get(random.nextInt(5)) * random.nextInt(-2, 3));
      String stored = format(left, random);
      String operand = format(right, random);
      int order = left.compareTo(right);
      Map.of(
              "$eq",
              order == 0,
              "$ne",
              order != 0,
              "$gt",
              order > 0,
              "$gte",
              order >= 0,
              "$lt",
              order < 0,
              "$lte",
              order <= 0)
          .forEach((operator, expected) ->
              assertEquals(
                  expected,
                  matches(stored, Map.of(operator, operand)),
                  stored + operator + operand));
      for (String operator : List.of("$in", "$nin", "$all")) {
        assertEquals(
            (order == 0) != operator.equals("$nin"),
            matches(List.of(stored, "x"), Map.of(operator, List.of(operand))),
            stored + operator + operand);
      }
    }
  }

  private static String format(Instant time, Random random) {
    var offset = ZoneOffset.ofTotalSeconds(random.nextInt(-24, 25) * 1800);
    return switch (random.nextInt(6)) {
      case 0 -> time.toString();
      case 1 -> time.atOffset(offset).toString();
      case 2 -> time.atZone(ZoneId.of("America/New_York")).toString();
      case 3 ->
          time.atOffset(ZoneOffset.UTC)
              .toLocalDateTime()
              .toString()
              .replace('T', ' ')
              .replaceFirst(" 00:00$", "");
      default ->
          DateTimeFormatter.ofPattern(
                  "uuuu-MM-dd'T'HH:mm:ss.SSSSSSSSS" + (random.nextBoolean() ? "XXX" : "X"),
                  Locale.ROOT)
              .format(time.atOffset(offset));
    };
  }

  @Test
  void stringsThatResembleTimesRemainText() {
    for (String text : List.of("2024-02-30T00:00Z", "2024-01-01T25:00", "2024-01-01T00:00Z#7")) {
      assertTrue(matches(text, text));
      assertTrue(matches(text, Map.of("$gte", "2024-01-01", "$lt", "2024-03")));
      assertTrue(
          matches(text, Map.of("$nin", List.of("2024-03-01", "2024-01-02T01", "2024-01-01"))));
    }
    assertTrue(matches("9999-12-31T23:59:59-05:00", Map.of("$gt", "9999-12-31T23:00Z")));
    assertTrue(matches("2024-01-01T00:00+01:00", Map.of("$contains", "2024-01-01T00:00+01")));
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
  void pathsContinueThroughObjectsAndLists() {
    var metadata =
        fields(
            Map.of(
                "a", Map.of("b", Map.of("c", 1), "x.y", 2),
                "items", List.of(Map.of("n", 1), Map.of("n", List.of(2, 3)), 4, Map.of()),
                "grid", List.of(List.of(5)),
                "flat.name", 6));
    for (Map<String, ?> filter :
        List.<Map<String, ?>>of(
            Map.of("a.b.c", 1),
            Map.of("a.x.y", 2),
            Map.of("flat.name", 6),
            Map.of("a.b", Map.of("$exists", true)),
            Map.of("a.b.c.d", Map.of("$exists", false)),
            Map.of("items.n", Map.of("$all", List.of(1, 3))),
            Map.of("items.n", Map.of("$ne", 4)),
            Map.of("items", 4),
            Map.of("grid", Map.of("$ne", 5)),
            Map.of("a", Collections.singletonMap("$ne", null)))) {
      assertTrue(Filter.of(fields(filter)).matches(metadata), filter::toString);
    }
    assertTrue(filterError(Map.of("a", Map.of("b", 1))).endsWith("use the path \"a.b\""));
  }

  @Test
  void containsFindsSubstrings() {
    assertTrue(matches(List.of(1, "Raft log"), Map.of("$contains", "ft l")));
    assertTrue(!matches("Raft", Map.of("$contains", "raft")));
    assertTrue(!matches(1, Map.of("$contains", "")));
    assertTrue(!matchesMissing(Map.of("$contains", "")));
    assertTrue(filterError(Map.of("a", Map.of("$contains", 1))).endsWith("requires a string"));
    var condition = Map.of("a", Map.of("$contains", "x"));
    assertTrue(filterError(Map.of("$or", Collections.nCopies(17, condition))).contains("16 times"));
    // Compare all binary strings of up to 8 and 5 digits.
    for (int i = 1; i < 512; i++) {
      for (int j = 1; j < 64; j++) {
        String text = Integer.toBinaryString(i).substring(1);
        String part = Integer.toBinaryString(j).substring(1);
        assertEquals(text.contains(part), Substrings.contains(text, part), text + " " + part);
      }
    }
  }

  @Test
  void limitsTheDepthOfMetadata() {
    Object nested = 1;
    for (int i = 0; i < Limits.METADATA_DEPTH; i++) {
      nested = i % 2 == 0 ? Map.of("a", nested) : List.of(nested);
    }
    var deepest = document(Map.of("a", nested));
    assertEquals(deepest, DocumentValidator.normalize(deepest));
    assertTrue(documentError(document(Map.of("a", List.of(nested)))).contains("16 levels"));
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
            + " $gt, $gte, $lt, $lte, $exists, $all, $contains",
        filterError(Map.of("year", Map.of("$gr", 1))));
    assertEquals(
        "$in on field \"a\" requires a list of values", filterError(Map.of("a", Map.of("$in", 1))));
    assertEquals(
        "$gt on field \"a\" requires a single value",
        filterError(Map.of("a", Map.of("$gt", List.of(1)))));
    assertTrue(filterError(Map.of("a", List.of(1, 2))).endsWith("use $in"));
    assertTrue(filterError(Map.of("a", Map.of("gt", 1))).contains("begin an operator with $"));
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
      return TestOperations.dropCollection(name)
          .operation()
          .getDropCollection()
          .getName()
          .equals(name);
    } catch (InvalidCommandException e) {
      return false;
    }
  }
}
