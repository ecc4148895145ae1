package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.QuorateClient;
import io.quorate.client.SearchOptions;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that the result of an exact search depends only on the applied log index. Each query is
 * sent to all nodes while documents change, and each response is compared with a model of the
 * writes up to its index. Vector components are integers, so distances have no rounding error and
 * ties are common.
 */
@Tag(Tier.STORAGE)
class ExactSearchIT {
  private static final int DOCUMENTS = 10_000;
  private static final int QUERIES = TestScale.of(200, 100_000);

  /** The minimum number of document writes to perform while queries are running. */
  private static final int CHANGES = 40;

  private static final int THREADS = 4;
  private static final int DIMENSION = 8;
  private static final int K = 10;

  /**
   * The pause between writes. Writing less often keeps exact searches fast, because a search has to
   * skip every overwritten version of a document until RocksDB compacts it away.
   */
  private static final Duration BETWEEN_WRITES = Duration.ofMillis(TestScale.of(50, 1_000));

  private record Hit(String id, double distance) {}

  private static final Comparator<Hit> ORDER =
      Comparator.comparingDouble(Hit::distance).thenComparing(Hit::id);

  /** One node's response to a search query. Only a hash of the search results is kept. */
  private record Response(String node, long index, long querySeed, int hits) {}

  /** The acknowledged writes by log index. A document without a vector represents a delete. */
  private final NavigableMap<Long, List<Document>> writes = new TreeMap<>();

  private final AtomicInteger changes = new AtomicInteger();

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void exactSearchMatchesTheLogAtTheAppliedIndex() throws Exception {
    Cluster.named("exact-search")
        .jvm(List.of("-XX:TieredStopAtLevel=" + TestScale.of(1, 4)))
        .run(cluster -> {
          var random = TestSeed.random("exact-search");
          var documents = cluster.client().collection("documents");
          documents.create(CollectionOptions.vectors(DIMENSION, DistanceMetric.EUCLIDEAN));
          for (var from = 0; from < DOCUMENTS; from += 500) {
            upsert(documents, IntStream.range(from, from + 500), random);
          }
          var nodes =
              cluster.nodes().stream().map(node -> collectionAt(cluster, node.address())).toList();
          cluster.awaitEqualDigests();
          var responses = new ArrayList<Response>();
          try (var threads = Executors.newFixedThreadPool(THREADS)) {
            var searchers = new ArrayList<Future<List<Response>>>();
            for (var i = 0; i < THREADS; i++) {
              var threadRandom = random.split();
              searchers.add(threads.submit(() -> runQueries(nodes, threadRandom)));
            }
            try {
              while (!searchers.stream().allMatch(Future::isDone)) {
                changes.incrementAndGet();
                change(documents, random);
                LockSupport.parkNanos(BETWEEN_WRITES.toNanos());
              }
            } finally {
              // Mark all writes as done, so that the query threads exit even if a write has
              // failed.
              changes.set(CHANGES);
            }
            for (var searcher : searchers) {
              responses.addAll(searcher.get());
            }
          }
          var indexes = responses.stream().map(Response::index).distinct().count();
          assertTrue(indexes > 10, "too few writes happened during the searches");
          compare(responses);
          TestLog.line(
              "%d responses at %d log indexes all matched the model", responses.size(), indexes);
        });
  }

  private static DocumentCollection collectionAt(Cluster cluster, String address) {
    var client = QuorateClient.builder().endpoints(address).discover(false).build();
    cluster.onClose(client::close);
    return client
        .collection("documents")
        .withConsistency(Consistency.EVENTUAL)
        .withTimeout(Cluster.TIMEOUT);
  }

  private static float[] vector(long seed) {
    var random = new SplittableRandom(seed);
    var vector = new float[DIMENSION];
    for (var i = 0; i < DIMENSION; i++) {
      vector[i] = random.nextInt(-8, 8);
    }
    return vector;
  }

  /**
   * Changes up to 20 documents in one write, so that a search at the wrong log index would often
   * return different hits.
   */
  private void change(DocumentCollection documents, SplittableRandom random) {
    var numbers = random.ints(20, 0, DOCUMENTS).distinct();
    if (random.nextInt(20) > 0) {
      upsert(documents, numbers, random);
      return;
    }
    var ids = numbers.mapToObj(i -> "d" + i).toList();
    var deleted = ids.stream().map(Document::of).toList();
    documents.delete(ids).write().ifPresent(write -> writes.put(write.token().index(), deleted));
  }

  private void upsert(DocumentCollection documents, IntStream numbers, SplittableRandom random) {
    var batch =
        numbers.mapToObj(i -> Document.of("d" + i, vector(random.nextLong()), Map.of())).toList();
    writes.put(documents.upsert(batch).write().token().index(), batch);
  }

  private List<Response> runQueries(List<DocumentCollection> nodes, SplittableRandom random) {
    var responses = new ArrayList<Response>();
    for (var i = 0; i < QUERIES / THREADS || changes.get() < CHANGES; i++) {
      var querySeed = random.nextLong();
      for (var node : nodes) {
        var found = node.search(vector(querySeed), SearchOptions.nearest(K).withExactSearch());
        var hits =
            found.hits().stream().map(hit -> new Hit(hit.document().id(), hit.distance())).toList();
        var header = found.header();
        responses.add(
            new Response(header.node(), header.appliedIndex(), querySeed, hits.hashCode()));
      }
    }
    return responses;
  }

  private void compare(List<Response> responses) {
    assertEquals(3, responses.stream().map(Response::node).distinct().count());
    responses.sort(Comparator.comparingLong(Response::index));
    var state = new HashMap<String, float[]>();
    for (var response : responses) {
      while (!writes.isEmpty() && writes.firstKey() <= response.index()) {
        writes
            .pollFirstEntry()
            .getValue()
            .forEach(document -> state.put(document.id(), document.vector()));
      }
      var expected = nearest(state, vector(response.querySeed()));
      assertEquals(
          expected.hashCode(),
          response.hits(),
          () -> response + " does not match the expected hits " + expected);
    }
  }

  private static List<Hit> nearest(Map<String, float[]> state, float[] query) {
    var nearest = new TreeSet<>(ORDER);
    var farthest = Double.MAX_VALUE;
    for (var document : state.entrySet()) {
      var vector = document.getValue();
      var squares = 0f;
      for (var i = 0; i < vector.length; i++) {
        squares += (vector[i] - query[i]) * (vector[i] - query[i]);
      }
      if (vector.length > 0 && Math.sqrt(squares) <= farthest) {
        nearest.add(new Hit(document.getKey(), Math.sqrt(squares)));
        if (nearest.size() > K) {
          nearest.removeLast();
          farthest = nearest.last().distance();
        }
      }
    }
    return List.copyOf(nearest);
  }
}
