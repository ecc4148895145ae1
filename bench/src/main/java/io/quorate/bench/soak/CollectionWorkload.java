package io.quorate.bench.soak;

import static io.quorate.bench.soak.SoakWorkload.requireEqual;

import io.quorate.client.DocumentCollection;
import io.quorate.client.Filter;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Creates a collection with a new name, fills it over several steps, and drops it. */
final class CollectionWorkload implements SoakWorkload {
  private static final int DOCUMENTS_PER_STEP = 40;

  /** Creations and drops are too rare to have percentiles of their own. */
  private static final String OPERATION = "collection change";

  private final QuorateClient client;
  private final int lifetimeSteps;
  private final Latencies latencies;
  private final SplittableRandom random;
  private long step;

  /**
   * Creates the workload.
   *
   * @param lifetimeSteps the number of steps for which a collection exists; after 50, it is large
   *     enough to get a vector index
   */
  CollectionWorkload(
      QuorateClient client, int lifetimeSteps, Latencies latencies, SplittableRandom random) {
    this.client = client;
    this.lifetimeSteps = lifetimeSteps;
    this.latencies = latencies;
    this.random = random;
  }

  @Override
  public Duration period() {
    return Duration.ofSeconds(1);
  }

  @Override
  public void step() {
    DocumentCollection collection =
        client.collection("temporary-%d-%d".formatted(lifetimeSteps, step / lifetimeSteps));
    var age = (int) (step++ % lifetimeSteps);
    if (age == 0) latencies.time(OPERATION, () -> collection.create(DocumentWorkload.OPTIONS));
    var size = (age + 1) * DOCUMENTS_PER_STEP;
    var documents =
        DocumentWorkload.documents(IntStream.range(size - DOCUMENTS_PER_STEP, size), 0, random);
    latencies.time(OPERATION, () -> collection.insert(documents));
    if (age == lifetimeSteps - 1) {
      // A search creates per-collection state, such as metrics, which the drop must release.
      collection.search(documents.getFirst().vector(), 1);
      requireEqual((long) size, collection.count(Filter.all()), "size of " + collection.name());
      latencies.time(OPERATION, collection::drop);
    }
  }
}
