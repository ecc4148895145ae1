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
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Metric;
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

/** When, and with what share of the machine, an index is made. */
class SearchIndexesTest {
  private static final String NAME = "documents";
  private static final Duration SOON = Duration.ofSeconds(60);

  private final Path folder;
  private final Engine engine;
  private final AtomicInteger steps = new AtomicInteger();
  private volatile boolean isFull;

  /** Of the thread that was last about to go on with the index. */
  private volatile int niceness = niceness();

  SearchIndexesTest(@TempDir Path folder) {
    this.folder = folder;
    this.engine = Engine.open(folder.resolve("state"), StoreOptions.SMALL);
    var options = Collection.newBuilder().setName(NAME).setDimension(2).setMetric(Metric.EUCLIDEAN);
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
        folder,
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
  void noIndexIsMadeOfTheRoomThatIsKeptForTheLog() {
    isFull = true;
    try (var indexes = open()) {
      await().atMost(SOON).until(() -> steps.get() > 20);
      assertTrue(search(indexes).getExact());
      isFull = false;
      await().atMost(SOON).until(() -> !search(indexes).getExact());
    }
  }

  @Test
  void anIndexThatIsThereIsOpenedOnAFullDiskAndNotMadeAgain() {
    awaitIndex();
    isFull = true;
    try (var indexes = open();
        var view = engine.view()) {
      await().atMost(SOON).until(() -> !search(indexes).getExact());
      var collection = view.read(IndexedContent::all).getFirst().collection();
      await().until(() -> indexes.of(1).progress(collection).getFirst().getDocuments() == 2_000);
    }
  }

  /** Searches that compare all vectors would else keep the processors from what ends that. */
  @Test
  @Tag("integration") // needs Linux
  void anIndexThatSearchesMissIsMadeWithTheirPriority() {
    var usual = niceness;
    assertTrue(usual < 10, "run this test at normal process priority");
    isFull = true;
    try (var indexes = open()) {
      await().atMost(SOON).until(() -> niceness > usual);
      await().atMost(SOON).until(() -> search(indexes).getExact() && niceness == usual);
    }
  }

  private static List<String> ids(SearchResult found) {
    return found.getHitsList().stream().map(hit -> hit.getDocument().getId()).toList();
  }

  /**
   * Writes an index, and then changes the state without it. As many documents stay, as fewer would
   * get no index.
   *
   * @return the id of a deleted one: far from those that are written, or a search for these would
   *     find too few in an index that has it, and compare all vectors
   */
  private String leaveAnIndexBehind() {
    String deleted;
    try (var indexes = open()) {
      await().atMost(SOON).until(() -> !search(indexes).getExact());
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

  /** From the first search on, until one is by the index. */
  private void assertNothingIsHidden(String deleted) {
    isFull = true; // so it is not one that was made anew
    try (var indexes = open()) {
      await()
          .atMost(SOON)
          .until(
              () -> {
                var found = search(indexes);
                assertEquals(List.of("new", "d0"), ids(found).subList(0, 2));
                assertFalse(ids(search(indexes, 1, 1)).contains(deleted), "it is deleted");
                return !found.getExact();
              });
    }
  }

  /** A killed node has the index of its last commit, and the state of its whole log. */
  @Test
  void anIndexThatACrashLeftBehindHidesNothing() {
    assertNothingIsHidden(leaveAnIndexBehind());
  }

  /** A full sync brings the files of the sender's last commit. */
  @Test
  void anIndexThatComesWithANewerStateHidesNothing() throws IOException {
    var sent = Files.createDirectory(folder.resolve("sent"));
    var deleted = leaveAnIndexBehind();
    try (var indexes = open()) {
      await().atMost(SOON).until(() -> !indexes.link(sent).isEmpty());
    }
    DurableFiles.deleteTree(folder.resolve("vectors"));
    SearchIndexes.receive(sent, folder);
    assertNothingIsHidden(deleted);
  }

  /** As after a commit that fell just before the last step of making it. */
  @Test
  void anIndexThatLackedNothingIsNotLookedThroughAtEachStart() throws IOException {
    awaitIndex();
    try (var found = Files.list(folder.resolve("vectors"));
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
      await().atMost(SOON).until(() -> !search(indexes).getExact());
    }
  }
}
