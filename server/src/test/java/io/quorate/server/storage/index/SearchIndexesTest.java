package io.quorate.server.storage.index;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.DocumentOperation;
import io.quorate.command.Entry;
import io.quorate.command.Precondition;
import io.quorate.command.ProposedCommand;
import io.quorate.document.IndexedContent;
import io.quorate.engine.Engine;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchResult;
import io.quorate.server.request.read.EngineReplica;
import io.quorate.store.DurableFiles;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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

/** Tests when indexes are built, and at which CPU priority. */
class SearchIndexesTest {
  private static final String NAME = "documents";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Path directory;
  private final Engine engine;
  private final AtomicInteger steps = new AtomicInteger();
  private volatile boolean isFull;

  /** The nice value of the thread that most recently ran an indexing step. */
  private volatile int niceness = niceness();

  SearchIndexesTest(@TempDir Path directory) {
    this.directory = directory;
    this.engine = Engine.open(directory.resolve("state"), StoreOptions.SMALL);
    var options =
        Collection.newBuilder().setName(NAME).setDimension(2).setMetric(DistanceMetric.EUCLIDEAN);
    apply(new DocumentOperation.CreateCollection(options.build()));
    var random = new Random(1);
    for (var from = 0; from < 2_000; from += 1_000) {
      var some =
          IntStream.range(from, from + 1_000)
              .mapToObj(
                  i ->
                      Document.newBuilder()
                          .setId("d" + i)
                          .addVector(random.nextFloat())
                          .addVector(random.nextFloat())
                          .build())
              .toList();
      apply(new DocumentOperation.Put(NAME, some, Precondition.NONE));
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
  }

  private SearchIndexes open() {
    return new SearchIndexes(
        directory,
        new EngineReplica(engine),
        () -> {
          niceness = niceness();
          steps.incrementAndGet();
          return isFull;
        },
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
        SearchDocuments.newBuilder().setCollection(NAME).setK(10).addVector(x).addVector(y);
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
  void opensAnExistingIndexOnAFullDisk() {
    awaitIndex();
    isFull = true;
    try (var indexes = open();
        var view = engine.view()) {
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
      var collection = view.read(IndexedContent::all).getFirst().collection();
      await().until(() -> indexes.of(1).progress(collection).getFirst().getDocuments() == 2_000);
    }
  }

  /**
   * The indexer must return to normal CPU priority when searches fall back to brute force.
   * Otherwise those searches would starve it, and the index that they need would not get built.
   */
  @Test
  @Tag("integration") // needs Linux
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
   * Builds an index and then changes the documents while the index is closed. The document count
   * stays the same, because a smaller collection would get no index.
   *
   * @return the ID of a deleted document. It is far from the newly written vectors, so that a
   *     search near them still finds enough hits in the stale index and does not fall back to brute
   *     force
   */
  private String createStaleIndex() {
    String deleted;
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
      deleted = ids(search(indexes, 1, 1)).getFirst();
    }
    var added = Document.newBuilder().setId("new").addVector(0).addVector(0).build();
    var moved = Document.newBuilder().setId("d0").addVector(1e-4f).addVector(0).build();
    apply(new DocumentOperation.Put(NAME, List.of(added, moved), Precondition.NONE));
    apply(
        new DocumentOperation.Delete(
            NAME, List.of(deleted), Precondition.NONE, Fields.getDefaultInstance()));
    return deleted;
  }

  /**
   * Asserts that every search returns current results, up to and including the first one that uses
   * the index.
   */
  private void assertResultsAreCurrent(String deleted) {
    isFull = true; // prevents a rebuild
    try (var indexes = open()) {
      await()
          .atMost(TIMEOUT)
          .until(
              () -> {
                var found = search(indexes);
                assertEquals(List.of("new", "d0"), ids(found).subList(0, 2));
                assertFalse(
                    ids(search(indexes, 1, 1)).contains(deleted),
                    "a deleted document was returned");
                return !found.getExact();
              });
    }
  }

  /** After a crash, the index is at its last commit while the state reflects the entire log. */
  @Test
  void returnsCurrentResultsFromAStaleIndexAfterACrash() {
    assertResultsAreCurrent(createStaleIndex());
  }

  /** A full sync transfers the sender's last index commit, which may be older than its state. */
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
   * Simulates a Lucene index that was committed just before the last step of its build, and checks
   * that later starts do not have to rescan it.
   */
  @Test
  void doesNotSweepACompleteIndexAtEveryStart() throws IOException {
    awaitIndex();
    try (var found = Files.list(directory.resolve("vectors"));
        var files = FSDirectory.open(found.findFirst().orElseThrow());
        var writer = new IndexWriter(files, new IndexWriterConfig())) {
      IndexPosition.of(writer).unknown().write(writer);
    }
    awaitIndex();
    isFull = true;
    awaitIndex();
  }

  private void awaitIndex() {
    try (var indexes = open()) {
      await().atMost(TIMEOUT).until(() -> !search(indexes).getExact());
    }
  }
}
