package io.quorate.engine;

import static io.quorate.TestMetadata.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.TestMetadata;
import io.quorate.TestOperations;
import io.quorate.command.Command;
import io.quorate.command.Filter;
import io.quorate.command.Limits;
import io.quorate.command.MetadataPaths;
import io.quorate.command.MetadataValueOrder;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.DocumentList;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.proto.v1.Value;
import io.quorate.testing.TestScale;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs up to 10,000 random queries on an indexed and an unindexed collection, while documents and
 * indexes change. Both must return the pages of a model that filters and sorts in memory.
 */
@Tag("integration") // slow
class QueryEquivalenceTest extends EngineFixture {
  private static final int ROUNDS = 50;
  private static final int QUERIES_PER_ROUND = TestScale.of(40, 200);
  private static final List<String> COLLECTIONS = List.of("indexed", "plain");
  private static final List<String> PATHS = List.of("scalar", "ties", "array", "items.n", "late");
  private static final List<String> OPERATORS =
      List.of("$eq", "$in", "$gt", "$gte", "$lt", "$lte", "$all", "$exists", "$ne", "$nin");
  private static final String LONG = "x".repeat(255);
  private static final List<Object> NUMBERS = List.of(-1, -0.5, 0, 1, 1.0, 1.5, 2, 1e308, -1e308);
  private static final List<Object> LARGE_NUMBERS =
      List.of(
          0x1p53,
          1L << 53,
          (1L << 53) + 1,
          0x1p63,
          Long.MAX_VALUE,
          Long.MAX_VALUE - 511,
          Long.MAX_VALUE - 512,
          -0x1p63,
          Long.MIN_VALUE,
          Long.MIN_VALUE + 512);
  private static final List<String> STRINGS =
      List.of("", "\0", "a", "a\0", "a\0b", "ab", "\uffff", "😀");
  private static final List<String> TIMES =
      List.of(
          "2024-01-01",
          "2024-01-01T01:00+01:00",
          "2024-01-01T00:30+01:00",
          "2024-01-01 00:00:00.5");

  private final Map<String, Fields> model = new TreeMap<>();
  private Random random = new Random();

  @Test
  void indexesDoNotChangePagesOrCounts() {
    Seeds.check(1, this::run);
  }

  private void run(Random seeded) {
    random = seeded;
    model.clear();
    for (String name : COLLECTIONS) {
      driver.run(TestOperations.dropCollection(name));
      apply(TestOperations.createCollection(Collection.newBuilder().setName(name).build()));
    }
    apply(TestOperations.alterCollection("indexed", PATHS.subList(0, 4), List.of(), null));
    put(
        "overflow",
        Map.of(
            "late",
            Stream.generate(() -> pick(NUMBERS)).limit(Limits.INDEXED_VALUES + 1).toList()));
    for (int round = 0; round < ROUNDS; round++) {
      // The collection grows at the end, so that the plans need several turns.
      int ids = round < ROUNDS - 2 ? 3 : 40;
      for (int i = 0; i < 3 * ids; i++) {
        write(pick(STRINGS.subList(0, 7)) + random.nextInt(ids));
      }
      if (round == 5) {
        apply(TestOperations.alterCollection("indexed", List.of("late"), List.of(), null));
      }
      if (round == 25) {
        write("overflow");
      }
      apply(new Command.MaintainIndexes(2));
      try (StateView view = driver.engine.view()) {
        for (int i = 0; i < QUERIES_PER_ROUND; i++) {
          compare(view);
        }
      }
    }
    assertFalse(driver.engine.hasIndexTasks());
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean());
    }
  }

  private void compare(StateView view) {
    Fields filter = fields(random.nextInt(20) == 0 ? Map.of() : filter(2));
    var query =
        QueryDocuments.newBuilder()
            .setFilter(filter)
            .setIdsOnly(true)
            .setOrderBy(random.nextInt(3) == 0 ? "" : pick(PATHS))
            .setDescending(random.nextBoolean());
    List<String> expected = expected(query.build());
    int limit = 1 + expected.size() / (1 + random.nextInt(4));
    for (String name : COLLECTIONS) {
      query.setCollection(name).setLimit(limit).clearPage();
      int from = 0;
      do {
        DocumentList page = view.query(query.build(), () -> {}).getDocuments();
        int to = Math.min(from + limit, expected.size());
        assertEquals(
            expected.subList(from, to),
            page.getDocumentsList().stream().map(Document::getId).toList(),
            query::toString);
        assertEquals(to == expected.size(), page.getNextPage().isEmpty(), query::toString);
        query.setPage(page.getNextPage());
        from = to;
      } while (from < expected.size());
    }
    var count = CountDocuments.newBuilder().setCollection("indexed").setFilter(filter).build();
    assertEquals(expected.size(), view.count(count, () -> {}).getCount(), count::toString);
  }

  private List<String> expected(QueryDocuments query) {
    record Row(String id, @Nullable Value value) {}
    Filter filter = Filter.of(query.getFilter());
    Comparator<Row> order =
        query.getOrderBy().isEmpty()
            ? Comparator.comparing(Row::id)
            : (left, right) ->
                left.value() == null || right.value() == null
                    ? Boolean.compare(left.value() != null, right.value() != null)
                    : MetadataValueOrder.ORDER.compare(left.value(), right.value());
    return model.entrySet().stream()
        .filter(entry -> filter.matches(entry.getValue()))
        .map(entry -> new Row(entry.getKey(), sortValue(entry.getValue(), query.getOrderBy())))
        .sorted((query.getDescending() ? order.reversed() : order).thenComparing(Row::id))
        .map(Row::id)
        .toList();
  }

  /** Returns the first value at a path. Only the first 256 code points of a string count. */
  private static @Nullable Value sortValue(Fields metadata, String path) {
    List<Value> values = new MetadataPaths(metadata).scalars(path);
    if (values.isEmpty()) {
      return null;
    }
    String text = values.getFirst().getText();
    return text.length() > 256
        ? TestMetadata.value(text.substring(0, text.offsetByCodePoints(0, 256)))
        : MetadataValueOrder.comparable(values.getFirst());
  }

  private void write(String id) {
    if (random.nextInt(5) == 0) {
      model.remove(id);
      for (String name : COLLECTIONS) {
        apply(
            TestOperations.deleteDocuments(
                name, List.of(id), TestOperations.NONE, Fields.getDefaultInstance()));
      }
      return;
    }
    var metadata = new TreeMap<String, @Nullable Object>();
    metadata.put("scalar", scalar());
    metadata.put("ties", random.nextInt(2));
    metadata.put("array", scalars());
    metadata.put("items", List.of(Map.of("n", scalars()), Map.of("n", Map.of())));
    metadata.put("late", random.nextInt(20) == 0 ? scalars() : scalar());
    metadata.keySet().removeIf(_ -> random.nextInt(6) == 0);
    put(id, metadata);
  }

  private void put(String id, Map<?, ?> metadata) {
    var document = Document.newBuilder().setId(id).setMetadata(fields(metadata)).build();
    model.put(id, document.getMetadata());
    for (String name : COLLECTIONS) {
      apply(TestOperations.putDocuments(name, List.of(document), TestOperations.NONE));
    }
  }

  private void apply(Command command) {
    var result = driver.run(command);
    assertFalse(result.hasRejected(), result::toString);
  }

  private Map<String, ?> filter(int levels) {
    return switch (levels == 0 ? -1 : random.nextInt(12)) {
      case 0, 1, 2 -> Map.of("$or", List.of(filter(levels - 1), filter(levels - 1)));
      case 3, 4 -> Map.of("$and", List.of(filter(levels - 1), filter(levels - 1)));
      case 5 -> Map.of("$not", filter(levels - 1));
      default -> Map.of(pick(PATHS), comparisons());
    };
  }

  private Map<?, ?> comparisons() {
    var comparisons = new TreeMap<String, @Nullable Object>();
    do {
      String operator = pick(random.nextBoolean() ? OPERATORS : OPERATORS.subList(0, 6));
      switch (operator) {
        case "$exists" -> comparisons.put(operator, random.nextBoolean());
        case "$in", "$nin", "$all" -> comparisons.put(operator, scalars());
        default -> comparisons.put(operator, scalar());
      }
    } while (random.nextInt(3) == 0);
    return comparisons;
  }

  private List<?> scalars() {
    var values = new ArrayList<@Nullable Object>();
    for (int i = random.nextInt(4); i > 0; i--) {
      values.add(scalar());
    }
    return values;
  }

  private @Nullable Object scalar() {
    return switch (random.nextInt(14)) {
      case 0 -> null;
      case 1 -> random.nextBoolean();
      case 2 -> pick(TIMES);
      case 3, 4 -> pick(STRINGS);
      case 5, 6 -> LONG + pick(STRINGS);
      case 7, 8, 9 -> pick(LARGE_NUMBERS);
      default -> pick(NUMBERS);
    };
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
