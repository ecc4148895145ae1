package io.quorate.server.storage.index;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.Command;
import io.quorate.command.Entry;
import io.quorate.command.ProposedCommand;
import io.quorate.document.DistinctVectors;
import io.quorate.document.DocumentQuery;
import io.quorate.document.IndexedContent;
import io.quorate.document.RecallSample;
import io.quorate.document.RecallScan;
import io.quorate.document.RecallTarget;
import io.quorate.document.SearchIndex;
import io.quorate.engine.Engine;
import io.quorate.engine.StateView;
import io.quorate.proto.v1.Collection;
import io.quorate.proto.v1.DistanceMetric;
import io.quorate.proto.v1.Document;
import io.quorate.proto.v1.Field;
import io.quorate.proto.v1.Fields;
import io.quorate.proto.v1.Hit;
import io.quorate.proto.v1.RecallEstimate;
import io.quorate.proto.v1.SearchDocuments;
import io.quorate.proto.v1.Value;
import io.quorate.server.TestOperations;
import io.quorate.server.concurrent.ManualClock;
import io.quorate.server.storage.index.RecallMonitor.Timing;
import io.quorate.server.storage.state.LocalState;
import io.quorate.store.Hash128;
import io.quorate.store.StoreOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests recall measurement with an index that has lost half of its vectors. */
class RecallMonitorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Timing FAST = new Timing(Duration.ofMillis(16), Duration.ZERO, TIMEOUT);

  private final Engine engine;
  private final LocalState state = new LocalState(Runnable::run);
  private final ManualClock clock = new ManualClock();
  private final Random random = new Random(1);
  private final List<RecallTarget> targets = new ArrayList<>();
  private final List<RecallSample> samples = new ArrayList<>();

  RecallMonitorTest(@TempDir Path directory) {
    this.engine = Engine.open(directory, StoreOptions.SMALL);
    state.onOpened(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  @Test
  void measuresTheSameRecallAsAnExactSearch() {
    // Several documents share each vector, so there are ties.
    create("c", 400, i -> i % 130);
    var expected = new double[60];
    for (var i = 0; i < expected.length; i++) {
      var request = request("c").setLimit(1 + i % 12);
      if (i % 2 == 0) {
        request.setFilter(parity(i / 2));
      }
      var hits = search(request, this::capture);
      double lowest = search(request.setExact(true), this::capture).getLast().getScore();
      expected[i] =
          hits.stream().filter(hit -> hit.getScore() >= lowest).count() / (double) hits.size();
    }
    assertArrayEquals(expected, scanCaptured(), 1e-9);
    assertTrue(IntStream.range(0, expected.length).anyMatch(i -> expected[i] < 0.5));
  }

  @Test
  void documentsThatChangeAfterTheSearchAreNotMisses() {
    create("c", 100, i -> i);
    var request = request("c").setVector(0, 0);
    var hits = search(request, this::capture, hash -> true);
    put("c", List.of(document("nearer", 0, -0.5f), document("d50", 0, 0.5f)));
    var deleted = List.of(hits.getFirst().getDocument().getId());
    apply(
        TestOperations.deleteDocuments(
            "c", deleted, TestOperations.NONE, Fields.getDefaultInstance()));
    assertArrayEquals(new double[] {1}, scanCaptured());
  }

  @Test
  void aSearchWhoseHitsHaveAllChangedIsNotMeasured() {
    create("c", 100, i -> i);
    var hits = search(request("c").setVector(0, 0), this::capture);
    put("c", hits.stream().map(hit -> document(hit.getDocument().getId(), 0, 1_000)).toList());
    assertArrayEquals(new double[0], scanCaptured());
  }

  @Test
  void samplesHybridSearchesButNotExactOrExplainedOnes() {
    create("c", 400, i -> i);
    search(request("c").setExact(true), this::capture);
    search(request("c").setExplain(true), this::capture);
    // The index yields too few hits, so this search falls back to an exact scan.
    search(request("c").setLimit(399), this::capture);
    assertEquals(0, samples.size());
    search(request("c").setText("word"), this::capture);
    assertEquals(0.5, scanCaptured()[0], 0.2);
  }

  @Test
  void theEstimateForgetsOldSearches() {
    create("c", 100, i -> i);
    try (var monitor = monitor(FAST)) {
      searchUntil(monitor, this::isKept, it -> it.getSamples() == RecallMonitor.WINDOW);
      assertEquals(0.5, Objects.requireNonNull(monitor.estimates().get("c")).getValue(), 0.25);
      searchUntil(monitor, hash -> true, it -> it.getValue() == 1);

      await()
          .atMost(TIMEOUT)
          .until(() -> {
            clock.advance(FAST.maxAge());
            return monitor.estimates().isEmpty();
          });
    }
  }

  @Test
  void forgetsACollectionThatIsDroppedOrReplaced() {
    create("c", 100, i -> i);
    try (var monitor = monitor(FAST)) {
      searchUntil(monitor, this::isKept, it -> true);
      apply(TestOperations.dropCollection("c"));
      create("c", 100, i -> i);
      assertEquals(Map.of(), monitor.estimates());

      searchUntil(monitor, this::isKept, it -> true);
      state.onClosed();
      state.onOpened(engine);
      assertEquals(Map.of(), monitor.estimates());
    }
  }

  @Test
  void aLargeCollectionDoesNotDelayOthersOrKeepASnapshotOpen() {
    create("large", 1_000, i -> i);
    create("small", 5, i -> i);
    // Each slice compares one vector, so the large collection takes at least 50 seconds.
    try (var monitor = monitor(new Timing(Duration.ZERO, Duration.ofMillis(50), TIMEOUT))) {
      search(request("large"), offerTo(monitor));
      search(request("small").setLimit(1), offerTo(monitor), hash -> true);
      await().atMost(TIMEOUT).until(() -> !monitor.estimates().isEmpty());
      assertEquals(Set.of("small"), monitor.estimates().keySet());
      await().atMost(TIMEOUT).until(() -> engine.openViews() == 0);
    }
  }

  @Test
  void limitsTheNumberOfCollections() {
    create("c", 5, i -> i);
    search(request("c").setLimit(1), this::capture, hash -> true);
    try (var monitor = monitor(new Timing(FAST.slice(), TIMEOUT, TIMEOUT))) {
      for (var generation = 0; generation < RecallMonitor.MAX_COLLECTIONS; generation++) {
        monitor.offer(generation, targets.getFirst(), samples::getFirst);
      }
      monitor.offer(-1, targets.getFirst(), samples::removeFirst);
      assertFalse(samples.isEmpty());
    }
  }

  @Test
  void pausesKeepTheThreadBelowTwoPercent() {
    for (var millis : List.of(1, 16, 20, 500, 5_000)) {
      assertTrue(Timing.DEFAULT.pauseAfter(Duration.ofMillis(millis)).toMillis() > 50L * millis);
    }
  }

  private RecallMonitor monitor(Timing timing) {
    return new RecallMonitor(
        state,
        timing,
        clock,
        damage -> {
          throw damage;
        });
  }

  private BiConsumer<RecallTarget, Supplier<RecallSample>> offerTo(RecallMonitor monitor) {
    return (target, sample) -> monitor.offer(state.generation(), target, sample);
  }

  private void capture(RecallTarget target, Supplier<RecallSample> sample) {
    targets.add(target);
    samples.add(sample.get());
  }

  /** Measures the captured samples, with a new snapshot for each vector. */
  private double[] scanCaptured() {
    var scan = new RecallScan(targets.getFirst(), samples);
    while (true) {
      try (var view = engine.view()) {
        if (view.advance(scan, () -> true)) {
          return scan.recalls();
        }
      }
    }
  }

  private void searchUntil(
      RecallMonitor monitor, Predicate<Hash128> indexed, Predicate<RecallEstimate> condition) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> {
          for (var i = 0; i < 5; i++) {
            search(request("c"), offerTo(monitor), indexed);
          }
          return monitor.estimates().values().stream().anyMatch(condition);
        });
  }

  private SearchDocuments.Builder request(String collection) {
    return SearchDocuments.newBuilder()
        .setCollection(collection)
        .setLimit(10)
        .addVector(random.nextInt(100));
  }

  private boolean isKept(Hash128 vector) {
    return vector.hashCode() % 2 == 0;
  }

  private List<Hit> search(
      SearchDocuments.Builder request, BiConsumer<RecallTarget, Supplier<RecallSample>> sampler) {
    return search(request, sampler, this::isKept);
  }

  private List<Hit> search(
      SearchDocuments.Builder request,
      BiConsumer<RecallTarget, Supplier<RecallSample>> sampler,
      Predicate<Hash128> indexed) {
    try (var view = engine.view()) {
      return view.search(request.build(), new LossyIndex(view, indexed, sampler), () -> {})
          .getHitsList();
    }
  }

  private void create(String name, int documents, IntFunction<Integer> position) {
    var options =
        Collection.newBuilder()
            .setName(name)
            .setDimension(1)
            .setMetric(DistanceMetric.EUCLIDEAN)
            .addTextFields("text");
    apply(TestOperations.createCollection(options.build()));
    put(
        name,
        IntStream.range(0, documents)
            .mapToObj(i -> document("d" + i, i / 7, position.apply(i)))
            .toList());
  }

  private static Document document(String id, int number, float position) {
    return Document.newBuilder().setId(id).setMetadata(parity(number)).addVector(position).build();
  }

  private static Fields parity(int number) {
    var value = Value.newBuilder().setInteger(number % 2);
    return Fields.newBuilder()
        .addFields(Field.newBuilder().setName("parity").setValue(value))
        .build();
  }

  private void put(String collection, List<Document> documents) {
    apply(TestOperations.putDocuments(collection, documents, TestOperations.NONE));
  }

  private void apply(Command command) {
    long index = Math.max(0, engine.applied().index()) + 1;
    var _ = engine.apply(1, index, new Entry(index, index, List.of(ProposedCommand.of(command))));
    state.applied(engine.applied());
  }

  /** An index that returns all vectors that it has, and leaves the ranking to the search. */
  private record LossyIndex(
      StateView view,
      Predicate<Hash128> indexed,
      BiConsumer<RecallTarget, Supplier<RecallSample>> sampler)
      implements SearchIndex {
    @Override
    public VectorSnapshot vectorIndex(long collection, long changes, Runnable pause) {
      var vectors =
          view
              .read(data -> IndexedContent.of(data, DocumentQuery.nameOf(data, collection)))
              .stream()
              .filter(DistinctVectors.class::isInstance)
              .map(DistinctVectors.class::cast)
              .flatMap(it -> view.read(reader -> it.list(reader, null, 10_000)).stream());
      return new Vectors(vectors.filter(indexed).toList(), changes);
    }

    @Override
    public @Nullable TextSnapshot textIndex(long collection, long changes, Runnable pause) {
      return null;
    }

    @Override
    public TextSnapshot emptyTextIndex() {
      return new TextSearcher(null, () -> {});
    }

    @Override
    public void offerSample(RecallTarget target, Supplier<RecallSample> sample) {
      sampler.accept(target, sample);
    }
  }

  private record Vectors(List<Hash128> all, long changes) implements SearchIndex.VectorSnapshot {
    @Override
    public List<SearchIndex.Neighbor> nearest(
        float[] query,
        int limit,
        SearchIndex.Effort effort,
        @Nullable Predicate<Hash128> filter,
        Runnable pause) {
      return all.stream().map(vector -> new SearchIndex.Neighbor(vector, null)).toList();
    }

    @Override
    public long comparisons() {
      return all.size();
    }

    @Override
    public SearchIndex.QuantizationUse quantizationUse() {
      return SearchIndex.QuantizationUse.NOT_NEEDED;
    }

    @Override
    public List<SearchIndex.DocumentUpdate> pendingUpdates() {
      return List.of();
    }

    @Override
    public void close() {}
  }
}
