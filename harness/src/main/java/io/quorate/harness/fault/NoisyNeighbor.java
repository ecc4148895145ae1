package io.quorate.harness.fault;

import com.google.common.util.concurrent.Uninterruptibles;
import io.quorate.client.Bytes;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Filter;
import io.quorate.client.Kv;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.client.SearchOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;

/** A client that overloads a cluster from many threads, with data of its own. Not thread-safe. */
public final class NoisyNeighbor {
  /** The request that a caller repeats. */
  public enum Load {
    UNINDEXED_QUERIES,
    EXACT_SEARCHES,
    FULL_SCANS,
    LARGE_PUTS
  }

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int DIMENSION = 8;
  private static final int BATCH = 1000;

  private final Kv kv;
  private final DocumentCollection collection;
  private final String prefix;
  private final Random random = new Random(1);
  private final List<Thread> callers = new ArrayList<>();
  private final LongAdder completed = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private volatile boolean stopped;

  /** Uses the collection with the given name, and the keys that start with {@code NAME/}. */
  public NoisyNeighbor(QuorateClient client, String name) {
    kv = client.kv().withTimeout(TIMEOUT);
    collection = client.collection(name).withTimeout(TIMEOUT);
    prefix = name + "/";
  }

  /** Writes the given number of documents, and as many keys. */
  public void createData(int records) {
    collection.create(CollectionOptions.vectors(DIMENSION, DistanceMetric.COSINE));
    for (var first = 0; first < records; first += BATCH) {
      var documents = new ArrayList<Document>();
      var keys = new HashMap<Bytes, Bytes>();
      for (var i = first; i < Math.min(records, first + BATCH); i++) {
        documents.add(Document.of("d" + i, vector(), Map.of("n", i)));
        keys.put(Bytes.utf8(prefix + "small/" + i), Bytes.utf8("value"));
      }
      collection.upsertAll(documents);
      kv.putAll(keys);
    }
  }

  public void deleteData() {
    kv.deletePrefix(prefix);
    if (collection.describe().isPresent()) collection.drop();
  }

  private float[] vector() {
    var vector = new float[DIMENSION];
    for (var i = 0; i < DIMENSION; i++) vector[i] = (float) random.nextGaussian();
    return vector;
  }

  /** Adds callers, each of which sends up to {@code calls} requests, one after the other. */
  public void start(Load load, int count, long calls) {
    stopped = false;
    for (var i = 0; i < count; i++) {
      var request = request(load, i);
      callers.add(
          Thread.ofPlatform()
              .daemon()
              .name("quorate-noisy-" + i)
              .start(() -> repeat(request, calls)));
    }
  }

  /** Returns a task that sends one request for the caller with the given number. */
  public Runnable request(Load load, int caller) {
    return switch (load) {
      case UNINDEXED_QUERIES -> () -> collection.query(Filter.eq("n", -1));
      case EXACT_SEARCHES ->
          () -> collection.search(vector(), SearchOptions.nearest(10).withExactSearch());
      case FULL_SCANS ->
          () -> {
            try (var scan = kv.scan(ScanOptions.prefix(prefix + "small/"))) {
              scan.forEach(_ -> {});
            }
          };
      case LARGE_PUTS -> {
        var bytes = new byte[1_000_000];
        random.nextBytes(bytes);
        var value = Bytes.of(bytes);
        yield () -> kv.put(Bytes.utf8(prefix + "large/" + caller), value);
      }
    };
  }

  private void repeat(Runnable request, long calls) {
    for (var i = 0L; i < calls && !stopped; i++) {
      try {
        request.run();
        completed.increment();
      } catch (QuorateException e) {
        failed.increment();
      }
    }
  }

  /** Stops all callers, and waits for their last requests. */
  public void stop() {
    stopped = true;
    callers.forEach(Uninterruptibles::joinUninterruptibly);
    callers.clear();
  }

  public long completed() {
    return completed.sum();
  }

  public long failed() {
    return failed.sum();
  }
}
