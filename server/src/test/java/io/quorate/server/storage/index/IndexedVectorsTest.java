package io.quorate.server.storage.index;

import static io.quorate.proto.v1.Quantization.QUANTIZATION_OFF;
import static io.quorate.proto.v1.SearchMethod.SEARCH_METHOD_GRAPH;
import static io.quorate.proto.v1.SearchMethod.SEARCH_METHOD_QUANTIZED_GRAPH;
import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Bytes;
import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.Limits;
import io.quorate.command.ProposedCommand;
import io.quorate.document.DistinctVectors;
import io.quorate.document.IndexedContent;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.AlterCollection;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.SearchExplanation;
import io.quorate.proto.v1.Value;
import io.quorate.server.TestOperations;
import io.quorate.server.admission.FileDescriptorBudget;
import io.quorate.server.storage.disk.TestDisks;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Hash128;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.lucene.codecs.CodecUtil;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.StringHelper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a vector index by running its indexing steps manually against a real storage engine. */
@Tag("integration")
class IndexedVectorsTest {
  private static final String NAME = "documents";
  private static final int DIMENSION = 16;
  private static final SearchIndex.Effort EFFORT = new SearchIndex.Effort(64, 64, true);

  @TempDir Path directory;

  static void apply(Engine engine, Command command) {
    long index = Math.max(0, engine.applied().index()) + 1;
    var _ = engine.apply(1, index, new Entry(index, index, List.of(ProposedCommand.of(command))));
  }

  private Engine open(String name) {
    return open(name, DIMENSION);
  }

  private Engine open(String name, int dimension) {
    return open(name, dimension, DistanceMetric.EUCLIDEAN);
  }

  private Engine open(String name, int dimension, DistanceMetric metric) {
    var engine = Engine.open(directory.resolve(name), StoreOptions.SMALL);
    var options = Collection.newBuilder().setName(NAME).setDimension(dimension).setMetric(metric);
    apply(engine, TestOperations.createCollection(options.build()));
    return engine;
  }

  private static Document document(String id, float[] vector) {
    var document = Document.newBuilder().setId(id);
    for (var each : vector) {
      document.addVector(each);
    }
    return document.build();
  }

  private static void put(Engine engine, List<Document> documents) {
    apply(engine, TestOperations.putDocuments(NAME, documents, TestOperations.NONE));
  }

  private VectorIndex index(StateView view) throws IOException {
    var vectors = (DistinctVectors) view.read(data -> IndexedContent.of(data, NAME)).getFirst();
    return new VectorIndex(vectors, directory.resolve("index"));
  }

  /** Runs indexing steps until the index reflects all documents in the given view. */
  private static void catchUp(VectorIndex index, StateView view) throws IOException {
    index.attach(view, 1);
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInSameThread()
        .until(() -> {
          do {
            if (index.nextChangeToRead() > 0 && index.nextChangeToRead() <= view.operations()) {
              index.onChanges(view.changes(index.nextChangeToRead(), 10_000));
            }
          } while (index.step(view));
          return index.isComplete() && !hasPendingUpdates(index, view);
        });
  }

  private static boolean hasPendingUpdates(VectorIndex index, StateView view) {
    try (var searcher = Objects.requireNonNull(index.searcher(1, view.operations()))) {
      return !searcher.pendingUpdates().isEmpty();
    }
  }

  /** Builds a new or unfinished index without the waits of {@link #catchUp}. */
  static void prepare(VectorIndex index, StateView view) throws IOException {
    index.attach(view, 1);
    while (index.isSweeping()) {
      index.step(view);
    }
    try (var reader = DirectoryReader.open(index.writer)) {
      index.improve(reader, Long.MAX_VALUE);
    }
    index.step(view);
  }

  private static float[] randomVector(Random random, float center, float spread) {
    var vector = new float[DIMENSION];
    for (var i = 0; i < DIMENSION; i++) {
      vector[i] = center + spread * (float) random.nextGaussian();
    }
    return vector;
  }

  /**
   * Checks that the largest supported vectors can be indexed, although Lucene's default vector
   * format allows only 1,024 dimensions.
   */
  @Test
  void indexesVectorsOfTheMaximumDimension() throws IOException {
    var vector = new float[Limits.DIMENSION];
    vector[Limits.DIMENSION - 1] = 1;
    try (var engine = open("state", vector.length)) {
      put(engine, List.of(document("wide", vector)));
      try (var view = engine.view();
          var index = index(view)) {
        prepare(index, view);
        try (var searcher = Objects.requireNonNull(index.searcher(1, view.operations()))) {
          assertEquals(1, searcher.nearest(vector, 1, EFFORT, null, () -> {}).size());
        }
      }
    }
  }

  /**
   * Closes the index while it is indexing a write, and then rolls that write back. Searches must
   * still find every document.
   */
  @Test
  void aRolledBackEntryHidesNoDocument() throws IOException {
    var shared = randomVector(new Random(1), 0, 1);
    try (var kept = open("kept");
        var ahead = open("ahead")) {
      for (var engine : List.of(kept, ahead)) {
        put(engine, List.of(document("a", shared), document("b", shared)));
      }
      put(ahead, List.of(document("b", randomVector(new Random(2), 0, 1))));
      try (var before = kept.view();
          var after = ahead.view()) {
        try (var index = index(before)) {
          prepare(index, before);
          for (var each : index.keys(after, null, 10)) {
            if (index.contains(each)) {
              index.reindex(after, each);
            }
          }
        }
        try (var index = index(before)) {
          catchUp(index, before);
          try (var searcher = Objects.requireNonNull(index.searcher(1, before.operations()))) {
            assertNull(
                searcher.nearest(shared, 1, EFFORT, null, () -> {}).getFirst().documentId(),
                "two documents share the vector");
          }
        }
      }
    }
  }

  @Test
  void mergesAnIdleIndexIntoOneSegment() throws IOException {
    var random = new Random(7);
    try (var engine = open("state")) {
      for (var round = 0; round < 2; round++) {
        var from = 500 * round;
        put(
            engine,
            IntStream.range(from, from + 500)
                .mapToObj(i -> document("d" + i, randomVector(random, 0, 1)))
                .toList());
        try (var view = engine.view();
            var index = index(view)) {
          catchUp(index, view);
          var snapshot = Objects.requireNonNull(index.acquireSnapshot(1, view.operations()));
          assertEquals(1, snapshot.reader().leaves().size());
          snapshot.reader().decRef();
        }
      }
    }
  }

  /**
   * Deleted vectors must not be returned from the index. Otherwise, a search near them would find
   * too few live documents and fall back to brute force.
   */
  @Test
  void omitsDeletedUnreachableVectors() throws IOException {
    var random = new Random(7);
    try (var engine = open("state", 64)) {
      var spokes = putHubAndSpokes(engine, random);
      try (var before = engine.view();
          var index = index(before)) {
        prepare(index, before);
        assertFalse(unreachable(index, before).isEmpty(), "expected some unreachable vectors");
        // Few enough that Lucene does not rewrite the segment.
        var deleted = spokes.subList(0, 40);
        var ids = deleted.stream().map(Document::getId).toList();
        apply(
            engine,
            TestOperations.deleteDocuments(
                NAME, ids, TestOperations.NONE, Fields.getDefaultInstance()));
        try (var view = engine.view()) {
          catchUp(index, view);
          try (var searcher = Objects.requireNonNull(index.searcher(1, view.operations()))) {
            for (var spoke : spokes) {
              var vector = new float[64];
              IntStream.range(0, vector.length).forEach(i -> vector[i] = spoke.getVector(i));
              var hits = searcher.nearest(vector, 1, EFFORT, null, () -> {});
              var nearest = requireNonNull(hits.getFirst().documentId());
              assertEquals(!deleted.contains(spoke), Bytes.utf8(spoke.getId()).equals(nearest));
            }
          }
        }
      }
    }
  }

  /**
   * Writes vectors that are all closer to one central vector than to each other. Most of them lose
   * their incoming edges, because the hub has room for only a few.
   */
  private static List<Document> putHubAndSpokes(Engine engine, Random random) {
    var hub = new float[64];
    hub[0] = 1000;
    var spokes = new ArrayList<Document>();
    for (var i = 0; i < 800; i++) {
      var spoke = randomVector(random, hub.length);
      spoke[0] += hub[0];
      spokes.add(document("spoke" + i, spoke));
    }
    put(engine, List.of(document("hub", hub)));
    put(engine, spokes);
    return spokes;
  }

  private static double distance(Document document, float[] from) {
    var sum = 0.0;
    for (var i = 0; i < from.length; i++) {
      var difference = (double) document.getVector(i) - from[i];
      sum += difference * difference;
    }
    return sum;
  }

  @Test
  void remembersTheUnreachableVectorsAfterARestart() throws IOException {
    var random = new Random(7);
    try (var engine = open("state", 64)) {
      putHubAndSpokes(engine, random);
      try (var view = engine.view()) {
        List<Integer> found;
        try (var index = index(view)) {
          prepare(index, view);
          found = unreachable(index, view);
          assertFalse(found.isEmpty(), "expected some unreachable vectors");
        }
        // A restart that ends immediately must not discard them.
        index(view).close();
        try (var index = index(view);
            var reader = DirectoryReader.open(index.writer)) {
          // A negative time limit lets the index check no vector.
          assertTrue(index.improve(reader, -1));
          assertEquals(found, entryPoints(index.auxiliaryData(reader)));
        }
      }
    }
  }

  private static List<Integer> unreachable(VectorIndex index, StateView view) throws IOException {
    var snapshot = Objects.requireNonNull(index.acquireSnapshot(1, view.operations()));
    snapshot.reader().decRef();
    return entryPoints(snapshot.auxiliaryData());
  }

  private static List<Integer> entryPoints(List<SegmentGraph> graphs) {
    return graphs.stream().flatMap(graph -> graph.entryPoints().stream()).toList();
  }

  @Test
  void anIndexOfAnotherFormatIsNotOpened() throws IOException {
    try (var engine = open("state");
        var view = engine.view()) {
      try (var files = FSDirectory.open(directory.resolve("index"));
          var writer = new IndexWriter(files, new IndexWriterConfig())) {
        writer.setLiveCommitData(Map.of("changes", "1").entrySet());
      }
      assertThrows(IOException.class, () -> index(view));
      assertThrows(IOException.class, () -> IndexPosition.of(directory.resolve("index")));
    }
  }

  /** Verifying the checksums of a large index takes seconds, so searches must not wait for it. */
  @Test
  void servesSearchesBeforeItVerifiesChecksums() throws IOException {
    try (var engine = open("state", 64)) {
      putFrom(engine, 0, new Random(7));
      try (var view = engine.view()) {
        try (var index = index(view)) {
          prepare(index, view);
        }
        var file = directory.resolve("index/_0.cfs");
        var bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
        try (var index = index(view)) {
          index.attach(view, 1);
          index.step(view);
          Objects.requireNonNull(index.searcher(1, view.operations())).close();
          assertThrows(CorruptIndexException.class, () -> catchUp(index, view));
        }
      }
    }
  }

  /** With several length ranges, the vector files end with a map from vectors to documents. */
  @Test
  void aSearchThatReadsACorruptDocumentMapFallsBackToAScan() throws IOException {
    var random = new Random(7);
    var request = search(randomVector(random, 64), false).toBuilder().setLimit(800).build();
    try (var engine = open("state", 64)) {
      var documents = new ArrayList<Document>();
      for (var i = 0; i < 800; i++) {
        var vector = randomVector(random, 64);
        var factor = (1 + i % 2) / LengthRange.length(vector);
        documents.add(document("d" + i, LengthRange.scaled(vector, factor)));
      }
      put(engine, documents);
      mergeAndExplain(engine, request);
      try (var files = Files.newDirectoryStream(directory.resolve("index"), "*.{vec,veq}")) {
        for (var file : files) {
          var bytes = Files.readAllBytes(file);
          var end = bytes.length - CodecUtil.footerLength();
          Arrays.fill(bytes, end - 100, end, (byte) -1);
          Files.write(file, bytes);
        }
      }
      try (var view = engine.view();
          var index = index(view)) {
        index.attach(view, 1);
        index.step(view);
        assertEquals(800, view.search(request, searchIndex(index), () -> {}).getHitsCount());
        assertTrue(index.isDamaged());
      }
    }
  }

  @Test
  void anExceptionFromAFilterDoesNotMarkTheIndexAsDamaged() throws IOException {
    var vector = randomVector(new Random(1), 0, 1);
    try (var engine = open("state")) {
      put(engine, List.of(document("a", vector)));
      try (var view = engine.view();
          var index = index(view)) {
        prepare(index, view);
        Predicate<Hash128> filter =
            _ -> {
              throw new IllegalArgumentException();
            };
        try (var searcher = requireNonNull(index.searcher(1, view.operations()))) {
          assertThrows(
              IllegalArgumentException.class,
              () -> searcher.nearest(vector, 1, EFFORT, filter, () -> {}));
        }
        assertFalse(index.isDamaged());
      }
    }
  }

  /**
   * Otherwise the next start would read these changes again before it serves searches, or scan all
   * documents if the change log no longer has them.
   */
  @Test
  void recordsUnrelatedChangesAsReadWhenItIsClosed() throws IOException {
    try (var engine = open("state")) {
      put(engine, List.of(document("a", randomVector(new Random(1), 0, 1))));
      for (var i = 0; i < 2; i++) {
        apply(engine, TestOperations.put(Bytes.utf8("key" + i), Bytes.utf8("value")));
        try (var view = engine.view()) {
          try (var index = index(view)) {
            catchUp(index, view);
          }
          assertEquals(view.operations(), IndexPosition.of(directory.resolve("index")).changes());
        }
      }
    }
  }

  @Test
  void rebuildsADamagedIndexWithoutAnotherWrite() {
    try (var engine = open("state")) {
      put(engine, List.of(document("a", randomVector(new Random(1), 0, 1))));
      try (var manager = newManager(engine);
          var view = engine.view()) {
        long collection = view.read(data -> IndexedContent.of(data, NAME)).getFirst().collection();
        await().until(() -> manager.get(collection, () -> {}) != null && manager.isIdle());
        VectorIndex damaged = requireNonNull(manager.get(collection, () -> {}));
        damaged.markDamaged();
        await().until(() -> !damaged.equals(manager.get(collection, () -> {})) && manager.isIdle());
        assertEquals(1, manager.progress(collection).count());
      }
    }
  }

  private static LocalState stateOf(Engine engine) {
    var state = new LocalState(Runnable::run);
    state.onOpened(engine);
    return state;
  }

  private IndexManager<DistinctVectors, VectorIndex> newManager(Engine engine) {
    return new IndexManager<>(
        new IndexManager.Kind<>("vectors", DistinctVectors.class, 1, false, VectorIndex::new),
        IndexPool.Capacity.of(FileDescriptorBudget.create()),
        directory,
        stateOf(engine),
        () -> TestDisks.EMPTY,
        damage -> {
          throw damage;
        });
  }

  /** Returns the ID of the latest Lucene commit of an index. */
  private static List<String> segmentIds(Path index) throws IOException {
    try (var files = FSDirectory.open(index)) {
      return SegmentInfos.readLatestCommit(files).asList().stream()
          .map(segment -> StringHelper.idToString(segment.info.getId()))
          .toList();
    }
  }

  @Test
  void prefersTheLocalIndexToAReceivedOneWithUnknownPosition() throws IOException {
    try (var engine = open("state")) {
      put(engine, List.of(document("a", randomVector(new Random(1), 0, 1))));
      try (var view = engine.view()) {
        var vectors = (DistinctVectors) view.read(data -> IndexedContent.of(data, NAME)).getFirst();
        var own = directory.resolve("vectors").resolve(vectors.label());
        try (var _ = newManager(engine)) {
          await().ignoreExceptions().until(() -> !IndexPosition.of(own).isUnknown());
        }
        var before = segmentIds(own);
        var received =
            directory.resolve("received/vectors").resolve(Long.toString(vectors.collection()));
        try (var unfinished = new VectorIndex(vectors, received)) {
          unfinished.reindex(view, unfinished.keys(view, null, 1).getFirst());
        }
        assertTrue(IndexPosition.of(received).isUnknown());
        try (var _ = newManager(engine)) {
          await().until(() -> !Files.exists(received));
        }
        assertEquals(before, segmentIds(own));
      }
    }
  }

  /**
   * Adds the missing vectors to an index as a bulk load does, and merges it into one segment.
   *
   * @param minQuantizedBytes the size from which the segment may be quantized
   */
  static void buildInOneMerge(
      DistinctVectors vectors, StateView view, Path directory, long minQuantizedBytes)
      throws IOException {
    try (var index = new VectorIndex(vectors, directory, minQuantizedBytes)) {
      index.update(vectors);
      index.scheduleMerges(true);
      var keys = index.keys(view, null, Integer.MAX_VALUE);
      for (var half : List.of(keys.subList(0, keys.size() / 2), keys)) {
        for (var key : half) {
          index.reindex(view, key);
        }
        index.writer.flush();
      }
      index.writer.forceMerge(1);
    }
  }

  private static List<Boolean> quantizedSegments(VectorIndex index, StateView view)
      throws IOException {
    var snapshot = Objects.requireNonNull(index.acquireSnapshot(1, view.operations()));
    try {
      return snapshot.reader().leaves().stream()
          .map(leaf -> ((SegmentReader) leaf.reader()).getSegmentInfo().info)
          .map(WideVectors::isQuantized)
          .toList();
    } finally {
      snapshot.reader().decRef();
    }
  }

  /** Returns search indexes that consist of one vector index. */
  static SearchIndex searchIndex(VectorIndex index) {
    return new SearchIndex() {
      @Override
      public @Nullable VectorSnapshot vectorIndex(long collection, long changes, Runnable pause) {
        return index.searcher(1, changes);
      }

      @Override
      public @Nullable TextSnapshot textIndex(long collection, long changes, Runnable pause) {
        return null;
      }

      @Override
      public TextSnapshot emptyTextIndex() {
        return NONE.emptyTextIndex();
      }
    };
  }

  /** The index still names the first document of a vector after another one has taken it over. */
  @Test
  void findsAVectorThatMovedToAnotherDocument() throws IOException {
    var moved = randomVector(new Random(1), 0, 1);
    try (var engine = open("state")) {
      put(engine, List.of(document("first", moved)));
      try (var view = engine.view();
          var index = index(view)) {
        prepare(index, view);
      }
      var distant = randomVector(new Random(2), 100, 1);
      put(engine, List.of(document("first", distant), document("second", moved)));
      try (var view = engine.view();
          var index = index(view)) {
        catchUp(index, view);
        var request = search(moved, false).toBuilder().setLimit(1).build();
        var found = view.search(request, searchIndex(index), () -> {});
        assertFalse(found.getExact());
        assertEquals("second", found.getHits(0).getDocument().getId());
      }
    }
  }

  /** Writes 400 documents with 64 dimensions. The field "even" is true in every other one. */
  private static void putFrom(Engine engine, int first, Random random) {
    var documents = new ArrayList<Document>();
    for (var i = first; i < first + 400; i++) {
      documents.add(
          document("d" + i, randomVector(random, 64)).toBuilder()
              .setMetadata(even(i % 2 == 0))
              .build());
    }
    put(engine, documents);
  }

  private static Fields even(boolean isEven) {
    var field = Field.newBuilder().setName("even").setValue(Value.newBuilder().setBoolean(isEven));
    return Fields.newBuilder().addFields(field).build();
  }

  /**
   * Starts with a full-precision index, and lets a merge quantize it. Hits are compared including
   * their scores.
   */
  @ParameterizedTest
  @EnumSource(names = {"COSINE", "DOT", "EUCLIDEAN"})
  void aQuantizedIndexReturnsTheHitsOfAnExactSearch(DistanceMetric metric) throws IOException {
    var random = new Random(7);
    try (var engine = open("state", 64, metric)) {
      putFrom(engine, 0, random);
      try (var view = engine.view();
          var index = index(view)) {
        prepare(index, view);
        assertEquals(List.of(false), quantizedSegments(index, view));
      }
      putFrom(engine, 400, random);
      try (var view = engine.view()) {
        var vectors = (DistinctVectors) view.read(data -> IndexedContent.of(data, NAME)).getFirst();
        buildInOneMerge(vectors, view, directory.resolve("index"), 0);
        try (var index = index(view)) {
          prepare(index, view);
          assertEquals(List.of(true), quantizedSegments(index, view));
          var missed = 0;
          for (var i = 0; i < 100; i++) {
            var request = search(randomVector(random, 64), false).toBuilder();
            if (i % 5 == 0) {
              request.setFilter(even(true));
            }
            var found = view.search(request.build(), searchIndex(index), () -> {});
            var exact = view.search(request.setExact(true).build(), SearchIndex.NONE, () -> {});
            assertFalse(found.getExact());
            for (var hit : exact.getHitsList()) {
              missed += found.getHitsList().contains(hit) ? 0 : 1;
            }
          }
          assertTrue(missed <= 20, "missed %d of 1,000 hits".formatted(missed));
        }
      }
    }
  }

  @Test
  void turningQuantizationOffAffectsSearchesAtOnceAndSegmentsAtTheirNextMerge() throws IOException {
    var random = new Random(7);
    var request = search(randomVector(random, 64), false).toBuilder().setExplain(true).build();
    try (var engine = open("state", 64)) {
      putFrom(engine, 0, random);
      assertEquals(SEARCH_METHOD_QUANTIZED_GRAPH, mergeAndExplain(engine, request).getMethod());
      var off = AlterCollection.newBuilder().setName(NAME).setQuantization(QUANTIZATION_OFF);
      apply(engine, TestOperations.alterCollection(off.build()));
      try (var view = engine.view();
          var index = index(view)) {
        prepare(index, view);
        assertEquals(List.of(true), quantizedSegments(index, view));
        var found = view.search(request, searchIndex(index), () -> {});
        assertEquals(SEARCH_METHOD_GRAPH, found.getExplanation().getMethod());
        var exact = view.search(request, SearchIndex.NONE, () -> {});
        assertEquals(exact.getHitsList(), found.getHitsList());
      }
      putFrom(engine, 400, random);
      assertEquals(SEARCH_METHOD_GRAPH, mergeAndExplain(engine, request).getMethod());
      try (var view = engine.view();
          var index = index(view)) {
        prepare(index, view);
        assertEquals(List.of(false), quantizedSegments(index, view));
      }
    }
  }

  /** A cluster that is a large part of the data prevents quantization; a small one does not. */
  @ParameterizedTest
  @CsvSource({"400, a sample showed", "60, searched again at full precision"})
  void explainsWhyATightClusterIsSearchedAtFullPrecision(int size, String reason)
      throws IOException {
    var random = new Random(7);
    var center = randomVector(random, 64);
    var cluster = tightCluster(center, size, random);
    try (var engine = open("state", 64, DistanceMetric.COSINE)) {
      putFrom(engine, 0, random);
      put(engine, cluster);
      var request = search(center, false).toBuilder().setExplain(true).build();
      var explanation = mergeAndExplain(engine, request);
      assertEquals(SEARCH_METHOD_GRAPH, explanation.getMethod());
      assertTrue(explanation.getReason().contains(reason), explanation::getReason);
    }
  }

  private static List<Document> tightCluster(float[] center, int size, Random random) {
    var cluster = new ArrayList<Document>();
    for (var i = 0; i < size; i++) {
      var vector = randomVector(random, 64);
      IntStream.range(0, 64).forEach(at -> vector[at] = center[at] + vector[at] / 1000);
      cluster.add(document("copy" + i, vector));
    }
    return cluster;
  }

  /** A segment's share of the candidates must not be too small to detect the cluster. */
  @Test
  void searchesATightClusterAtFullPrecisionInOneOfSeveralSegments() throws IOException {
    var random = new Random(7);
    var center = randomVector(random, 64);
    try (var engine = open("state", 64)) {
      put(engine, tightCluster(center, 250, random));
      IntStream.range(0, 4).forEach(i -> putFrom(engine, 400 * i, random));
      var request = search(center, false).toBuilder().setLimit(100).setExplain(true).build();
      assertEquals(SEARCH_METHOD_GRAPH, mergeAndExplain(engine, request).getMethod());
      IntStream.range(4, 21).forEach(i -> putFrom(engine, 400 * i, random));
      try (var view = engine.view();
          var index = index(view)) {
        index.scheduleMerges(true);
        for (var key : index.keys(view, null, Integer.MAX_VALUE)) {
          index.reindex(view, key);
        }
        var reader = DirectoryReader.open(index.writer);
        var snapshot =
            new IndexSnapshot<>(
                reader, 1, index.position, 0, List.of(), index.auxiliaryData(reader));
        try (var searcher = new VectorSearcher(snapshot, DistanceMetric.EUCLIDEAN, () -> {})) {
          searcher.nearest(center, 100, new SearchIndex.Effort(300, 300, true), null, () -> {});
          assertEquals(SearchIndex.QuantizationUse.ABANDONED, searcher.quantizationUse());
        }
      }
    }
  }

  /** The cluster makes the merge build its graph at full precision. */
  @ParameterizedTest
  @CsvSource({"DOT, 1", "EUCLIDEAN, 60"})
  void quantizesASegmentWithAnEmptyLengthRange(DistanceMetric metric, int clusterSize)
      throws IOException {
    var random = new Random(7);
    var request = search(randomVector(random, 64), false).toBuilder().setExplain(true).build();
    var distant = LengthRange.scaled(randomVector(random, 64), 1000);
    try (var engine = open("state", 64, metric)) {
      put(engine, List.of(document("distant", distant), document("zero", new float[64])));
      put(engine, tightCluster(randomVector(random, 64), clusterSize, random));
      for (var round = 0; round < 3; round++) {
        putFrom(engine, 400 * round, random);
        assertEquals(SEARCH_METHOD_QUANTIZED_GRAPH, mergeAndExplain(engine, request).getMethod());
        try (var view = engine.view();
            var index = index(view)) {
          var keys = index.keys(view, null, Integer.MAX_VALUE);
          put(engine, List.of(document("distant", new float[64])));
          try (var after = engine.view()) {
            for (var key : keys) {
              index.reindex(after, key);
            }
          }
        }
      }
    }
  }

  private SearchExplanation mergeAndExplain(Engine engine, SearchDocuments request)
      throws IOException {
    try (var view = engine.view()) {
      var vectors = (DistinctVectors) view.read(data -> IndexedContent.of(data, NAME)).getFirst();
      buildInOneMerge(vectors, view, directory.resolve("index"), 0);
      try (var index = index(view)) {
        prepare(index, view);
        return view.search(request, searchIndex(index), () -> {}).getExplanation();
      }
    }
  }

  /** Also deletes all vectors of most lengths, whose Lucene fields remain after the merge. */
  @ParameterizedTest
  @EnumSource(names = {"DOT", "EUCLIDEAN"})
  void findsVectorsOfEveryLengthThatAFloatAllows(DistanceMetric metric) throws IOException {
    var random = new Random(7);
    var vectors = new ArrayList<float[]>();
    for (var length : List.of(0f, 70 * Float.MIN_VALUE, 1e-30f, 1f, 1e20f, 5e37f)) {
      for (var i = 0; i < 12; i++) {
        var vector = randomVector(random, 64);
        IntStream.range(0, 64).forEach(at -> vector[at] *= length);
        vectors.add(vector);
      }
    }
    var ids = IntStream.range(0, vectors.size()).mapToObj(Integer::toString).toList();
    try (var engine = open("state", 64, metric)) {
      put(engine, ids.stream().map(id -> document(id, vectors.get(ids.indexOf(id)))).toList());
      assertFindsTheExactScores(engine, vectors);
      apply(
          engine,
          TestOperations.deleteDocuments(
              NAME, ids.subList(24, ids.size()), TestOperations.NONE, Fields.getDefaultInstance()));
      assertFindsTheExactScores(engine, vectors.subList(0, 24));
    }
  }

  private void assertFindsTheExactScores(Engine engine, List<float[]> queries) throws IOException {
    try (var view = engine.view()) {
      var vectors = (DistinctVectors) view.read(data -> IndexedContent.of(data, NAME)).getFirst();
      try (var index = new VectorIndex(vectors, directory.resolve("index"), 0)) {
        catchUp(index, view);
        index.writer.forceMerge(1);
      }
      try (var index = index(view)) {
        catchUp(index, view);
        for (var query : queries) {
          var found = view.search(search(query, false), searchIndex(index), () -> {});
          var exact = view.search(search(query, true), SearchIndex.NONE, () -> {});
          assertFalse(found.getExact());
          assertEquals(
              exact.getHitsList().stream().map(Hit::getScore).toList(),
              found.getHitsList().stream().map(Hit::getScore).toList());
        }
      }
    }
  }

  private static float[] randomWideVector(Random random) {
    return randomVector(random, 128);
  }

  private static float[] randomVector(Random random, int dimension) {
    var vector = new float[dimension];
    for (var i = 0; i < vector.length; i++) {
      vector[i] = (float) random.nextGaussian();
    }
    return vector;
  }

  private static SearchDocuments search(float[] vector, boolean exact) {
    return SearchDocuments.newBuilder()
        .setCollection(NAME)
        .setLimit(10)
        .addAllVector(document("wanted", vector).getVectorList())
        .setExact(exact)
        .build();
  }

  /**
   * Checks that the exact search misses no neighbors, because other tests use it as the ground
   * truth for recall. The dimension is high enough that an approximate search would miss some.
   */
  @Test
  void exactSearchFindsAllDocumentsAboveItsLowestScore() {
    var random = new Random(7);
    var any = randomWideVector(random);
    try (var engine = open("state", any.length)) {
      var all =
          IntStream.range(0, 4_000)
              .mapToObj(i -> document("d" + i, randomWideVector(random)))
              .toList();
      for (var i = 0; i < all.size(); i += 500) {
        put(engine, all.subList(i, i + 500));
      }
      try (var indexes =
              new SearchIndexes(
                  directory,
                  stateOf(engine),
                  () -> TestDisks.EMPTY,
                  FileDescriptorBudget.create(),
                  damage -> {
                    throw damage;
                  });
          var view = engine.view()) {
        await()
            .atMost(Duration.ofMinutes(1))
            .pollInterval(Duration.ofMillis(250))
            .pollInSameThread()
            .until(() -> !view.search(search(any, false), indexes.of(1), () -> {}).getExact());
        for (var i = 0; i < 50; i++) {
          var target = randomWideVector(random);
          var hits = view.search(search(target, true), indexes.of(1), () -> {}).getHitsList();
          var minScore = hits.getLast().getScore() - 1e-9;
          assertEquals(
              all.stream()
                  .filter(each -> -Math.sqrt(distance(each, target)) >= minScore)
                  .map(Document::getId)
                  .collect(Collectors.toSet()),
              hits.stream().map(hit -> hit.getDocument().getId()).collect(Collectors.toSet()));
        }
      }
    }
  }
}
