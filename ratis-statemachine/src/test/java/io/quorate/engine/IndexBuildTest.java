package io.quorate.engine;

import static io.quorate.TestMetadata.fields;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.Seeds;
import io.quorate.TestOperations;
import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.document.IndexMaintenance;
import io.quorate.document.SearchIndex;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.CountDocuments;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.ListCollections;
import io.quorate.proto.v1.QueryDocuments;
import io.quorate.store.ColumnFamily;
import io.quorate.store.WorkBudget;
import io.quorate.testing.TestScale;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests adding and dropping indexes on collections that have documents. */
class IndexBuildTest extends EngineFixture {
  private static final List<String> PATHS = List.of("n", "a.n", "a.t", "items.n");

  /**
   * Applies the same random writes to two collections, one of which never has an index. The other
   * one's indexes are added, built and dropped in between, and the engine is restarted at random.
   */
  @Test
  void indexedResultsEqualUnindexedResults(@TempDir Path root) {
    int[] run = {0};
    Seeds.check(
        TestScale.of(1, 2, 2),
        random -> compareUnderWrites(random, root.resolve("run" + run[0]++)));
  }

  private void compareUnderWrites(Random random, Path state) {
    reopen(state);
    create("plain");
    create("c");
    int restartsWhileBuilding = 0;
    int readsOfBuiltIndexes = 0;
    for (int step = 0; step < TestScale.of(200, 400, 400); step++) {
      var commands = new ArrayList<Command>();
      for (int i = random.nextInt(6); i >= 0; i--) {
        String path = PATHS.get(random.nextInt(PATHS.size()));
        long seed = random.nextLong();
        switch (random.nextInt(40)) {
          case 0, 1, 2 -> commands.add(alter(List.of(path), List.of()));
          case 3 -> commands.add(alter(List.of(), List.of(path)));
          case 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 ->
              commands.add(new Command.MaintainIndexes(1 + random.nextInt(12)));
          default -> {
            commands.add(write("plain", new Random(seed)));
            commands.add(write("c", new Random(seed)));
          }
        }
      }
      driver.entry(commands.stream().map(ProposedCommand::of).toArray(ProposedCommand[]::new));
      Collection collection = describe();
      if (collection.getBuildingIndexesCount() > 0 && restartsWhileBuilding * 130 < step) {
        reopen(state);
        restartsWhileBuilding++;
        assertTrue(driver.engine.hasIndexTasks());
      }
      readsOfBuiltIndexes += collection.getIndexesCount() - collection.getBuildingIndexesCount();
      for (String path : PATHS) {
        String operator = List.of("$eq", "$gte", "$lt").get(random.nextInt(3));
        Fields filter = fields(Map.of(path, Map.of(operator, scalar(random))));
        List<String> expected = query("plain", filter);
        assertEquals(expected, query("c", filter), filter::toString);
        assertEquals(expected.size(), count(filter));
      }
    }
    assertTrue(restartsWhileBuilding > 0 && readsOfBuiltIndexes > 0);
    driver.run(alter(PATHS, List.of()));
    finishTasks();
    driver.run(alter(List.of(), PATHS));
    finishTasks();
    assertEquals(0, indexRecords());
    try (StateView view = driver.engine.view()) {
      assertTrue(view.scrub().isClean(), "the digest must match the records");
    }
  }

  private static Command write(String collection, Random random) {
    String id = "d" + random.nextInt(60);
    Object items = List.of(Map.of("n", scalar(random)), Map.of("n", List.of(scalar(random), 1)));
    return switch (random.nextInt(8)) {
      case 0 ->
          TestOperations.deleteDocuments(
              collection,
              List.of(id),
              TestOperations.NONE,
              fields(Map.of("a.n", Map.of("$ne", 1))));
      case 1, 2, 3 -> {
        Map<String, ?> set =
            random.nextBoolean() ? Map.of("a.n", scalar(random)) : Map.of("items", items);
        List<String> unset = List.of(random.nextBoolean() ? "n" : "a.t");
        var update =
            TestOperations.updateDocuments(
                collection, List.of(id), fields(set), unset, TestOperations.NONE);
        // The second update fails if its document is missing, which rolls back the first one.
        var other =
            TestOperations.updateDocuments(
                collection,
                List.of("d" + random.nextInt(60)),
                fields(Map.of("n", 1)),
                List.of(),
                TestOperations.NONE);
        yield TestOperations.transaction(List.of(), List.of(update, other), List.of());
      }
      default ->
          put(
              collection,
              id,
              Map.of(
                  "n",
                  scalar(random),
                  "a",
                  Map.of("n", scalar(random), "t", scalar(random)),
                  "items",
                  items));
    };
  }

  private static Object scalar(Random random) {
    return List.<Object>of(0, 1, 2, 1.5, "", "a", "b", true).get(random.nextInt(8));
  }

  @Test
  void chunksStayWithinTheWorkBudget() {
    create("c");
    var values = IntStream.range(0, Limits.INDEXED_VALUES).boxed().toList();
    for (int i = 0; i < 80; i++) {
      driver.run(put("c", "d" + i, Map.of("n", values)));
    }
    driver.run(alter(List.of("n"), List.of()));
    driver.run(new Command.MaintainIndexes(1000));
    assertTrue(indexRecords() > 0 && indexRecords() < WorkBudget.OPERATION_UNITS / 2);
    assertEquals(List.of("n"), describe().getBuildingIndexesList());
    finishTasks();
    assertEquals(80 * (1 + values.size()), indexRecords());
    assertEquals(List.of(), describe().getBuildingIndexesList());
  }

  @Test
  void documentWithTooManyValuesIsStillFoundAndUpdated() {
    create("c");
    driver.run(put("c", "large", Map.of("n", IntStream.range(0, 1000).boxed().toList())));
    driver.run(alter(List.of("n"), List.of()));
    finishTasks();
    assertEquals(2, indexRecords());
    var update =
        TestOperations.updateDocuments(
            "c", List.of("large"), fields(Map.of("x", 1)), List.of(), TestOperations.NONE);
    assertFalse(driver.run(update).hasRejected());
    assertEquals(List.of("large"), query("c", fields(Map.of("n", 999))));
    assertEquals(List.of(), query("c", fields(Map.of("n", 1000))));
    driver.run(put("c", "large", Map.of()));
    assertEquals(1, indexRecords());
  }

  @Test
  void droppingTheCollectionEndsItsTasks() {
    create("c");
    driver.run(put("c", "a", Map.of("n", 1)));
    driver.run(put("c", "b", Map.of("n", 1)));
    driver.run(alter(List.of("n"), List.of()));
    driver.run(new Command.MaintainIndexes(1));
    driver.run(TestOperations.dropCollection("c"));
    create("c");
    finishTasks();
    driver.run(new Command.DeleteDropped(100));
    assertEquals(0, indexRecords());
    assertEquals(List.of(), describe().getIndexesList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"same collection", "other collection", "dropped collection"})
  void aDroppedIndexIsDeletedWhileBuildsArePaused(String builtIn) {
    String building = builtIn.equals("same collection") ? "c" : "earlier";
    dropAnIndexBehindABuild(building);
    if (builtIn.equals("dropped collection")) {
      driver.run(TestOperations.dropCollection(building));
    }

    while (driver.engine.hasIndexTasks() && !isBuildNext(Entry.VERSION)) {
      driver.run(new Command.MaintainIndexes(1));
    }

    assertEquals(0, indexRecords());
    finishTasks();
    assertEquals(builtIn.equals("dropped collection") ? 0 : 2, indexRecords());
  }

  @Test
  void entriesBeforeVersion3ProcessTasksInKeyOrder() {
    dropAnIndexBehindABuild("c");
    assertTrue(isBuildNext(2));

    var chunk = List.of(ProposedCommand.of(new Command.MaintainIndexes(1000)));
    driver.engine.apply(1, ++driver.index, new Entry(2, driver.timeMs, 0, chunk, false, 0));

    assertEquals(4, indexRecords());
    assertFalse(isBuildNext(2));
  }

  /** Leaves a build, and a deletion of two records whose task has a higher key. */
  private void dropAnIndexBehindABuild(String building) {
    for (String name : List.of("earlier", "c")) {
      create(name);
      driver.run(put(name, "a", Map.of("m", 1, "n", 1)));
      driver.run(put(name, "b", Map.of("m", 1, "n", 1)));
    }
    driver.run(alter(List.of("unused", "n"), List.of()));
    driver.run(alter(List.of(), List.of("unused")));
    finishTasks();
    driver.run(TestOperations.alterCollection(building, List.of("m"), List.of(), null));
    driver.run(alter(List.of(), List.of("n")));
    assertEquals(2, indexRecords());
  }

  private boolean isBuildNext(int entryVersion) {
    try (StateView view = driver.engine.view()) {
      return view.read(state -> IndexMaintenance.isBuildNext(state, entryVersion));
    }
  }

  @Test
  void rejectedChangeLeavesNoTask() {
    create("c");
    driver.run(put("c", "a", Map.of()));
    driver.run(alter(IntStream.range(0, 16).mapToObj(i -> "f" + i).toList(), List.of()));
    finishTasks();
    assertEquals(
        ErrorCode.INVALID_ARGUMENT, Driver.reason(driver.run(alter(List.of("n"), List.of()))));
    assertEquals(
        ErrorCode.NOT_FOUND, Driver.reason(driver.run(alter(List.of(), List.of("f0", "n")))));
    assertFalse(driver.engine.hasIndexTasks());
    assertFalse(driver.run(alter(List.of("n"), List.of("f0"))).hasRejected());
  }

  private void reopen(Path state) {
    driver.engine.flush();
    driver.close();
    driver = new Driver(state);
  }

  private void create(String name) {
    driver.run(TestOperations.createCollection(Collection.newBuilder().setName(name).build()));
  }

  private static Command put(String collection, String id, Map<String, ?> metadata) {
    var document = Document.newBuilder().setId(id).setMetadata(fields(metadata)).build();
    return TestOperations.putDocuments(collection, List.of(document), TestOperations.NONE);
  }

  private static Command alter(List<String> add, List<String> drop) {
    return TestOperations.alterCollection("c", add, drop, null);
  }

  private void finishTasks() {
    while (driver.engine.hasIndexTasks()) {
      driver.run(new Command.MaintainIndexes(1000));
    }
  }

  private Collection describe() {
    try (StateView view = driver.engine.view()) {
      return view.collections(ListCollections.newBuilder().setName("c").build(), SearchIndex.NONE)
          .getCollections(0);
    }
  }

  private List<String> query(String collection, Fields filter) {
    var query = QueryDocuments.newBuilder().setCollection(collection).setFilter(filter).build();
    try (StateView view = driver.engine.view()) {
      return view.query(query, () -> {}).getDocuments().getDocumentsList().stream()
          .map(Document::getId)
          .toList();
    }
  }

  private long count(Fields filter) {
    try (StateView view = driver.engine.view()) {
      return view.count(
              CountDocuments.newBuilder().setCollection("c").setFilter(filter).build(), () -> {})
          .getCount();
    }
  }

  private int indexRecords() {
    try (StateView view = driver.engine.view()) {
      return view.read(state -> {
        var keys = new ArrayList<Bytes>();
        state.scanPrefix(ColumnFamily.DOCUMENT, Bytes.utf8("i"), (key, _) -> keys.add(key));
        return keys.size();
      });
    }
  }
}
