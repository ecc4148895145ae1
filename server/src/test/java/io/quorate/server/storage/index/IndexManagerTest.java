package io.quorate.server.storage.index;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.document.IndexedContent;
import io.quorate.document.TextFields;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.Document;
import io.quorate.server.TestOperations;
import io.quorate.server.storage.disk.TestDisks;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.StoreOptions;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.store.FSDirectory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which indexes are open when there are more than the pool holds. */
@Tag("integration")
class IndexManagerTest {
  private static final int CAPACITY = 4;
  private static final Duration SOON = Duration.ofMillis(500);
  private static final Duration NEVER = Duration.ofHours(1);

  private final Path directory;
  private final Engine engine;
  private final LocalState state = new LocalState(Runnable::run);
  private final List<TextIndex> opened = new CopyOnWriteArrayList<>();
  private final AtomicLong maxOpen = new AtomicLong();
  private final AtomicLong ids = new AtomicLong();

  IndexManagerTest(@TempDir Path directory) {
    this.directory = directory;
    this.engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL);
    state.onOpened(engine);
  }

  @AfterEach
  void close() {
    engine.close();
    assertTrue(maxOpen.get() <= CAPACITY, maxOpen + " indexes were open");
  }

  @Test
  void anIdleIndexIsClosedButStaysCurrent() throws IOException {
    create("idle", 3);
    try (var manager = newManager(SOON)) {
      awaitAllClosed(manager);
      IntStream.range(0, 1_000).forEach(_ -> putKey());
      awaitAllClosed(manager);
      assertEquals(1, opened.size());
      assertEquals(3, indexed(manager, "idle"));
      assertFalse(
          manager.link(Files.createDirectory(directory.resolve("sent"))).getFirst().isEmpty());

      var index = requireNonNull(manager.get(content("idle").collection(), () -> {}));
      try (var searcher = requireNonNull(index.searcher(1, operations()))) {
        assertEquals(operations(), searcher.changes());
      }
      awaitAllClosed(manager);
      putKey();
      awaitAllClosed(manager);
    }
    assertEquals(operations(), IndexPosition.of(files("idle")).changes());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theStoredPositionOfAnIdleIndexKeepsUpWithTheChangeLog(boolean isOpen) {
    int retained = 1_000;
    apply(new Command.Configure(retained, 0, 0, 0, 0, 0));
    create("idle", 3);
    try (var manager = newManager(isOpen ? NEVER : SOON)) {
      await().until(() -> manager.isIdle() && opened.size() == 1 && (isOpen || openCount() == 0));
      // The steps are small, because an index that misses changes is swept and then committed.
      while (operations() < 2L * retained) {
        IntStream.range(0, retained / 4).forEach(_ -> putKey());
        await().until(manager::isIdle);
      }
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> {
            putKey();
            return IndexPosition.of(files("idle")).changes() > operations() - retained;
          });
      assertEquals(1, opened.size());
    }
  }

  @Test
  void deletesTheClosedIndexOfADroppedCollection() {
    create("dropped", 1);
    var files = files("dropped");
    try (var manager = newManager(SOON)) {
      awaitAllClosed(manager);
      assertTrue(Files.exists(files));
      apply(TestOperations.dropCollection("dropped"));
      await().until(() -> !Files.exists(files));
    }
  }

  @Test
  void aLargeCollectionOvertakesSmallOnes() {
    IntStream.range(0, 1_000).forEach(i -> create("small" + i, 1));
    try (var manager = newManager(NEVER)) {
      await().until(() -> !opened.isEmpty());
      create("large", 1_000);
      int before = opened.size();
      await().until(() -> indexed(manager, "large") == 1_000);
      assertTrue(
          opened.stream().map(it -> it.content().name()).toList().indexOf("large") <= before + 2);
    }
  }

  @Test
  void busyCollectionsTakeTurnsAndLoseNoWrite() throws IOException {
    var names = IntStream.range(0, CAPACITY + 2).mapToObj(i -> "busy" + i).toList();
    names.forEach(name -> create(name, 1));
    try (var manager = newManager(SOON)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(100))
          .until(() -> {
            names.forEach(name -> write(name, 1));
            return names.stream().allMatch(name -> indexed(manager, name) > 1);
          });
      // Searches also displace indexes in the middle of their turns.
      var random = TestSeed.random("searches");
      for (int i = 0; i < 100; i++) {
        write(names.get(random.nextInt(names.size())), 1);
        manager.get(content(names.get(random.nextInt(names.size()))).collection(), () -> {});
      }
      awaitAllClosed(manager);
    }
    for (var name : names) {
      try (var files = FSDirectory.open(files(name));
          var reader = DirectoryReader.open(files)) {
        assertEquals(content(name).documents(), reader.numDocs(), name);
      }
    }
  }

  @Test
  void searchesOfManyCollectionsDoNotKeepAnotherFromBeingIndexed() {
    var names = IntStream.range(0, 4 * CAPACITY).mapToObj(i -> "searched" + i).toList();
    names.forEach(name -> create(name, 1));
    var searching = new AtomicBoolean(true);
    try (var manager = newManager(NEVER);
        var searchers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var name : names) {
        long collection = content(name).collection();
        searchers.execute(() -> {
          while (searching.get()) {
            manager.get(collection, () -> {});
            LockSupport.parkNanos(1_000_000);
          }
        });
      }
      try {
        await().atMost(Duration.ofMinutes(1)).until(() -> opened.size() > names.size());
        create("quiet", 1);
        await().atMost(Duration.ofMinutes(1)).until(() -> indexed(manager, "quiet") == 1);
      } finally {
        searching.set(false);
      }
    }
  }

  private IndexManager<TextFields, TextIndex> newManager(Duration idleTimeout) {
    return new IndexManager<>(
        new IndexManager.Kind<>("text", TextFields.class, 1, false, this::open),
        new IndexPool.Capacity(CAPACITY, idleTimeout),
        directory,
        state,
        () -> TestDisks.EMPTY,
        damage -> {
          throw damage;
        });
  }

  private TextIndex open(TextFields content, Path files) throws IOException {
    opened.add(new TextIndex(content, files));
    maxOpen.accumulateAndGet(openCount(), Math::max);
    return opened.getLast();
  }

  private long openCount() {
    return opened.stream().filter(index -> index.writer.isOpen()).count();
  }

  private void awaitAllClosed(IndexManager<?, ?> manager) {
    await().atMost(Duration.ofMinutes(1)).until(() -> openCount() == 0 && manager.isIdle());
  }

  private long indexed(IndexManager<?, ?> manager, String name) {
    return manager.progress(content(name).collection()).mapToLong(it -> it.getDocuments()).sum();
  }

  private IndexedContent content(String name) {
    try (var view = engine.view()) {
      return view.read(data -> IndexedContent.of(data, name)).getFirst();
    }
  }

  private long operations() {
    try (var view = engine.view()) {
      return view.operations();
    }
  }

  private Path files(String name) {
    return directory.resolve("text").resolve(content(name).label());
  }

  private void create(String name, int documents) {
    var options = Collection.newBuilder().setName(name).addTextFields("body");
    apply(TestOperations.createCollection(options.build()));
    write(name, documents);
  }

  private void write(String name, int count) {
    var document = Document.newBuilder();
    document.getMetadataBuilder().addFieldsBuilder().setName("body").getValueBuilder().setText("a");
    var documents =
        IntStream.range(0, count)
            .mapToObj(_ -> document.setId("d" + ids.incrementAndGet()).build());
    apply(TestOperations.putDocuments(name, documents.toList(), TestOperations.NONE));
  }

  private void putKey() {
    apply(TestOperations.put(Bytes.utf8("key"), Bytes.utf8("value")));
  }

  private void apply(Command command) {
    IndexedVectorsTest.apply(engine, command);
    state.applied(engine.applied());
  }
}
