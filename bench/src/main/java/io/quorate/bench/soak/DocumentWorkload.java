package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;

import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Replaces and updates the documents of one collection, and searches it. Each write leaves a
 * deleted entry in a field index, and each replacement also in the vector and full-text indexes.
 */
final class DocumentWorkload implements SoakWorkload {
  /** The name by which the workload uses its collection. */
  static final String ALIAS = "articles";

  private static final int DIMENSION = 64;
  private static final int DOCUMENTS = 5_000;
  private static final int BATCH = 2;
  private static final int HITS = 10;
  private static final int VOCABULARY = 2_000;
  private static final int WORDS_PER_TEXT = 20;

  static final CollectionOptions OPTIONS =
      CollectionOptions.vectors(DIMENSION, DistanceMetric.COSINE)
          .withIndexes("step")
          .withTextFields("text");

  private final QuorateClient client;
  private final DocumentCollection collection;
  private final Latencies latencies;
  private final SplittableRandom random;

  /** The step that last wrote each document. */
  private final long[] lastSteps = new long[DOCUMENTS];

  private long step;

  DocumentWorkload(QuorateClient client, Latencies latencies, SplittableRandom random) {
    this.client = client;
    this.collection = client.collection(ALIAS);
    this.latencies = latencies;
    this.random = random;
  }

  @Override
  public Duration period() {
    return Duration.ofMillis(400);
  }

  @Override
  public void load() {
    client.collection(ALIAS + "-0").create(OPTIONS);
    client.setAlias(ALIAS, ALIAS + "-0");
    // Each batch counts as a step, so that few documents are the oldest.
    var all = new ArrayList<Document>();
    for (var first = 0; first < DOCUMENTS; first += BATCH) {
      Arrays.fill(lastSteps, first, first + BATCH, ++step);
      all.addAll(documents(IntStream.range(first, first + BATCH), step, random));
    }
    collection.upsertAll(all);
  }

  @Override
  public void step() {
    step++;
    var replaced = documents(choose(), step, random);
    latencies.time("document upsert", () -> collection.upsert(replaced));
    var updated = choose().mapToObj(Integer::toString).toList();
    latencies.time(
        "document update",
        () -> collection.updateMetadata(updated, Map.of("step", step), List.of()));

    var oldest = Arrays.stream(lastSteps).min().orElseThrow();
    var found =
        latencies.time("document query", () -> collection.query(Filter.lte("step", oldest)));
    requireEqual(
        Arrays.stream(lastSteps).filter(last -> last == oldest).count(),
        (long) found.documents().size(),
        "documents of step " + oldest);
    var vector = replaced.getFirst().vector();
    var nearest = latencies.time("vector search", () -> collection.search(vector, HITS));
    requireEqual(HITS, nearest.hits().size(), "hits of a vector search");
    var words = words(2, random);
    latencies.time("text search", () -> collection.search(words, HITS));
  }

  /** Chooses the documents for a write of the current step. */
  private IntStream choose() {
    var numbers = random.ints(0, DOCUMENTS).distinct().limit(BATCH).toArray();
    for (var number : numbers) lastSteps[number] = step;
    return IntStream.of(numbers);
  }

  @Override
  public void verify() {
    var count = 0;
    try (var cursor = collection.scan()) {
      for (var document : cursor) {
        var expected = lastSteps[Integer.parseInt(document.id())];
        requireEqual(expected, document.get("step"), "step of document " + document.id());
        count++;
      }
    }
    requireEqual(DOCUMENTS, count, "documents in the collection");
  }

  /** Returns documents with the given numbers as IDs, and random vectors and texts. */
  static List<Document> documents(IntStream numbers, long step, SplittableRandom random) {
    return numbers
        .mapToObj(number -> {
          var vector = new float[DIMENSION];
          for (var i = 0; i < DIMENSION; i++) vector[i] = (float) random.nextGaussian();
          var metadata = Map.of("step", step, "text", words(WORDS_PER_TEXT, random));
          return Document.of(Integer.toString(number), vector, metadata);
        })
        .toList();
  }

  private static String words(int count, SplittableRandom random) {
    return random
        .ints(count, 0, VOCABULARY)
        .mapToObj(n -> "w" + n)
        .collect(Collectors.joining(" "));
  }
}
