package io.quorate.server.storage.index;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.document.IndexedContent;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchResult;
import io.quorate.server.TestOperations;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.storage.disk.TestDisks;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.DurableFiles;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.store.FSDirectory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests when search indexes are built, and at which CPU priority. */
class SearchIndexesTest {
  private static final String NAME = "documents";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Path directory;
  private final Engine engine;
  private final LocalState state = new LocalState(Runnable::run);
  private final AtomicInteger steps = new AtomicInteger();
  private volatile boolean isFull;

  /** The nice value of the thread that most recently ran an indexing step. */
  private volatile int niceness = niceness();

  SearchIndexesTest(@TempDir Path directory) {
    this.directory = directory;
    this.engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL);
    state.onOpened(engine);
    var options =
        Collection.newBuilder().setName(NAME).setDimension(2).setMetric(DistanceMetric.EUCLIDEAN);
    apply(TestOperations.createCollection(options.build()));
    var random = new Random(1);
    for (var from = 0; from < 2_000; from += 1_000) {
      var some =
          IntStream.range(from, from + 1_000)
              .mapToObj(i ->
                  Document.newBuilder()
                      .setId("d" + i)
                      .addVector(random.nextFloat())
                      .addVector(random.nextFloat())
                      .build())
              .toList();
      apply(TestOperations.putDocuments(NAME, some, TestOperations.NONE));
    }
    engine.flush();
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void apply(Command command) {
    long index = Math.max(0, engine.applied().index()) + 1;
    var _ = engine.apply(1, index, new Entry(index, index, List.of(ProposedCommand.of(command))));
    state.applied(engine.applied());
  }

  private SearchIndexes open() {
    return new SearchIndexes(
        directory,
        state,
        () -> {
          niceness = niceness();
          steps.incrementAndGet();
          return isFull ? TestDisks.FULL : TestDisks.EMPTY;
        },
        FileDescriptorBudget.create(),
        damage -> {
          throw damage;
        });
  }

  private static int niceness() {
    try {
      if (!OS.LINUX.isCurrentOs()) {
        return 0;
      }
      var stat = Files.readString(Path.of("/proc/thread-self/stat"));
      return Integer.parseInt(stat.substring(stat.lastIndexOf(')')).split(" ", -1)[17]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private SearchResult search(SearchIndexes indexes) {
    return search(indexes, 0, 0);
  }

  private SearchResult search(SearchIndexes indexes, float x, float y) {
    var request =
        SearchDocuments.newBuilder().setCollection(NAME).setLimit(10).addVector(x).addVector(y);
    try (var view = engine.view()) {
      var result = view.search(request.build(), indexes.of(1), () -> {});
      assertEquals(10, result.getHitsCount());
      return result;
    }
  }

  @Test
  void buildsNoIndexOnAFullDisk() {
    isFull = true;
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> steps.get() > 20);
      assertTrue(search(indexes).getExact());
      isFull = false;
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
    }
  }

  @Test
  void measuresRecallOnlyWhenAskedTo() {
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
      indexes.measureRecall();
      assertFalse(search(indexes).getExact());
      await().atMost(TIMEOUT).until(() -> indexes.recallEstimates().containsKey(NAME));
      assertEquals(1, Objects.requireNonNull(indexes.recallEstimates().get(NAME)).getSamples());
    }
  }

  @Test
  void opensAnExistingIndexOnAFullDisk() {
    awaitIndex();
    isFull = true;
    try (var indexes = open();
        var view = engine.view()) {
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
      var collection = view.read(data -> IndexedContent.of(data, NAME)).getFirst().collection();
      await().until(() -> indexes.of(1).progress(collection).getFirst().getDocuments() == 2_000);
    }
  }

  /**
   * Indexing normally runs at low CPU priority. It must switch to normal priority when searches
   * fall back to brute force, because those searches would otherwise starve it of CPU.
   */
  @Test
  @Tag("integration") // This is tagged as an integration test because it requires Linux.
  void buildsAtNormalPriorityWhenSearchesMissTheIndex() {
    var normalNiceness = niceness;
    assertTrue(normalNiceness < 10, "run this test at normal process priority");
    isFull = true;
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> niceness > normalNiceness);
      await().atMost(TIMEOUT).until(() -> search(indexes).getExact() && niceness == normalNiceness);
    }
  }

  private static List<String> ids(SearchResult found) {
    return found.getHitsList().stream().map(hit -> hit.getDocument().getId()).toList();
  }

  /**
   * Builds an index, and then changes the documents while the index is closed. The number of
   * documents stays the same, because a smaller collection would not be indexed.
   *
   * @return the ID of a deleted document that is still in the stale index. Its vector is far from
   *     the newly written ones, so searches near those do not fall back to brute force
   */
  private String createStaleIndex() {
    String deleted;
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
      deleted = ids(search(indexes, 1, 1)).getFirst();
    }
    var added = Document.newBuilder().setId("new").addVector(0).addVector(0).build();
    var moved = Document.newBuilder().setId("d0").addVector(1e-4f).addVector(0).build();
    apply(TestOperations.putDocuments(NAME, List.of(added, moved), TestOperations.NONE));
    apply(
        TestOperations.deleteDocuments(
            NAME, List.of(deleted), TestOperations.NONE, Fields.getDefaultInstance()));
    return deleted;
  }

  /** Repeats a search until it is served from the index, and asserts that no result is stale. */
  private void assertResultsAreCurrent(String deleted) {
    // Simulate a full disk, so that the stale index cannot be rebuilt.
    isFull = true;
    try (var indexes = open()) {
      await()
          .atMost(TIMEOUT)
          .until(() -> {
            var found = search(indexes);
            assertEquals(List.of("new", "d0"), ids(found).subList(0, 2));
            assertFalse(
                ids(search(indexes, 1, 1)).contains(deleted), "a deleted document was returned");
            return !found.getExact();
          });
    }
  }

  /**
   * After a crash, the search index reverts to its last Lucene commit, while the documents are
   * fully recovered from the Raft log.
   */
  @Test
  void returnsCurrentResultsFromAStaleIndexAfterACrash() {
    assertResultsAreCurrent(createStaleIndex());
  }

  /**
   * A snapshot transfer includes the sender's last Lucene commit, which may be older than the
   * documents in the snapshot.
   */
  @Test
  void returnsCurrentResultsFromAStaleIndexAfterAFullSync() throws IOException {
    var sent = Files.createDirectory(directory.resolve("sent"));
    var deleted = createStaleIndex();
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> !indexes.link(sent).isEmpty());
    }
    DurableFiles.deleteTree(directory.resolve("vectors"));
    SearchIndexes.receive(sent, directory);
    assertResultsAreCurrent(deleted);
  }

  /**
   * Simulates an index whose last Lucene commit was made just before its build finished. Checks
   * that the documents are not rescanned at every later startup.
   */
  @Test
  void doesNotSweepACompleteIndexAtEveryStart() throws IOException {
    awaitIndex();
    try (var found = Files.list(directory.resolve("vectors"));
        var files = FSDirectory.open(found.findFirst().orElseThrow());
        var writer = new IndexWriter(files, new IndexWriterConfig())) {
      IndexPosition.NONE.write(writer, "");
    }
    awaitIndex();
    isFull = true;
    awaitIndex();
  }

  /** Comparing all vectors of a large collection takes much longer than opening its index. */
  @Test
  void theFirstSearchAfterARestartUsesTheIndex() {
    awaitIndex();
    try (var indexes = open()) {
      assertFalse(search(indexes).getExact());
    }
  }

  private void awaitIndex() {
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
    }
  }
}
