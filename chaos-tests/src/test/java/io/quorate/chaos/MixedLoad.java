package io.quorate.chaos;

import io.quorate.client.Bytes;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Kv;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.ScanOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Continuously writes, reads, scans and watches 100 KB values, and writes and searches documents.
 * The data is several times larger than a small node's caches, but does not grow without limit.
 */
final class MixedLoad implements AutoCloseable {
  enum Kind {
    PUT,
    GET,
    SCAN,
    UPSERT,
    SEARCH,
    WATCH_EVENT
  }

  private static final String PREFIX = "large/";
  private static final int VALUE_BYTES = 100_000;
  private static final int KEYS = 3_000;
  private static final int DOCUMENTS = 50_000;
  private static final int DIMENSION = 128;

  private final Kv kv;
  private final DocumentCollection documents;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> workers = new ArrayList<>();
  private final Map<Kind, AtomicLong> completed = new EnumMap<>(Kind.class);
  private final AtomicLong failures = new AtomicLong();
  private volatile boolean stopped;

  MixedLoad(QuorateClient client) {
    kv = client.kv();
    documents = client.collection("articles");
    documents.create(
        CollectionOptions.vectors(DIMENSION, DistanceMetric.EUCLIDEAN).withTextFields("text"));
    for (var kind : Kind.values()) completed.put(kind, new AtomicLong());
    repeat(8, this::put);
    repeat(1, this::read);
    repeat(1, this::upsertAndSearch);
    repeat(2, _ -> watch(Duration.ZERO));
    repeat(1, _ -> watch(Duration.ofMillis(200)));
  }

  private void repeat(int count, Consumer<Random> step) {
    for (var i = 0; i < count; i++) {
      var random = new Random(workers.size());
      workers.add(
          threads.submit(() -> {
            while (!stopped) {
              try {
                step.accept(random);
              } catch (QuorateException e) {
                if (failures.incrementAndGet() <= 10) TestLog.line("request failed: %s", e);
              }
            }
          }));
    }
  }

  private void put(Random random) {
    var value = new byte[VALUE_BYTES];
    random.nextBytes(value);
    kv.put(Bytes.utf8(key(random)), Bytes.of(value));
    count(Kind.PUT);
  }

  private void read(Random random) {
    var anyNode =
        kv.withConsistency(Consistency.EVENTUAL)
            .withReadPreference(ReadPreference.SECONDARY_PREFERRED);
    for (var i = 0; i < 20; i++) {
      var _ = anyNode.get(key(random));
      count(Kind.GET);
    }
    try (var cursor = anyNode.scan(ScanOptions.range(key(random), PREFIX + "~").withLimit(50))) {
      cursor.forEach(_ -> {});
    }
    count(Kind.SCAN);
  }

  private void upsertAndSearch(Random random) {
    documents.upsert(IntStream.range(0, 20).mapToObj(_ -> document(random)).toList());
    count(Kind.UPSERT);
    var _ = documents.search(vector(random), 10);
    var _ = documents.search(word(random), 10);
    count(Kind.SEARCH);
  }

  /** Consumes events with the given pause after each. A slow consumer fills the node's buffers. */
  private void watch(Duration pause) {
    try (var watch = kv.watchPrefix(PREFIX).open()) {
      while (!stopped) {
        watch.poll(Duration.ofSeconds(1)).ifPresent(_ -> count(Kind.WATCH_EVENT));
        Thread.sleep(pause);
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException("interrupted while watching", e);
    }
  }

  private static String key(Random random) {
    return PREFIX + random.nextInt(KEYS);
  }

  private static String word(Random random) {
    return "word" + random.nextInt(10_000);
  }

  private static Document document(Random random) {
    var text = IntStream.range(0, 50).mapToObj(_ -> word(random)).collect(Collectors.joining(" "));
    return Document.of("d" + random.nextInt(DOCUMENTS), vector(random), Map.of("text", text));
  }

  private static float[] vector(Random random) {
    var vector = new float[DIMENSION];
    for (var i = 0; i < DIMENSION; i++) vector[i] = random.nextFloat();
    return vector;
  }

  private void count(Kind kind) {
    counter(kind).incrementAndGet();
  }

  long completed(Kind kind) {
    return counter(kind).get();
  }

  private AtomicLong counter(Kind kind) {
    return Objects.requireNonNull(completed.get(kind));
  }

  /** Stops the load, and rethrows any failure other than that of a request. */
  @Override
  public void close() throws ExecutionException {
    stopped = true;
    threads.close();
    for (var worker : workers) {
      if (worker.state() == Future.State.FAILED)
        throw new ExecutionException(worker.exceptionNow());
    }
  }

  @Override
  public String toString() {
    return completed + ", " + failures + " failed";
  }
}
