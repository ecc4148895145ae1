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
 * What an exact search finds depends on the index of the log alone. Each is sent to all nodes while
 * documents change, and each answer is compared with what the writes up to its index have left.
 * Vectors are of whole numbers, so that distances have no rounding, and many are equal.
 */
@Tag(Tier.STORAGE)
class ExactSearchIT {
  private static final int DOCUMENTS = 10_000;
  private static final int QUESTIONS = Scale.of(200, 100_000);

  /** Questions go on at least for so many. */
  private static final int CHANGES = 40;

  private static final int THREADS = 4;
  private static final int DIMENSION = 8;
  private static final int K = 10;

  /** A scan steps over each version that was overwritten, until RocksDB has compacted it away. */
  private static final Duration BETWEEN_WRITES = Duration.ofMillis(Scale.of(50, 1_000));

  private record Hit(String id, double distance) {}

  private static final Comparator<Hit> ORDER =
      Comparator.comparingDouble(Hit::distance).thenComparing(Hit::id);

  /** Of the hits only a hash is kept. */
  private record Answer(String node, long index, long question, int hits) {}

  /** By index; a document without a vector is deleted. */
  private final NavigableMap<Long, List<Document>> writes = new TreeMap<>();

  private final AtomicInteger changes = new AtomicInteger();

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS) // for the full count
  void everyNodeFindsWhatTheLogHasUpToItsIndex() throws Exception {
    Cluster.named("exact-search")
        .jvm(List.of("-XX:TieredStopAtLevel=" + Scale.of(1, 4)))
        .run(
            cluster -> {
              var random = Seed.random("exact-search");
              var documents = cluster.client().collection("documents");
              documents.create(CollectionOptions.vectors(DIMENSION, DistanceMetric.EUCLIDEAN));
              for (var from = 0; from < DOCUMENTS; from += 500) {
                upsert(documents, IntStream.range(from, from + 500), random);
              }
              var nodes =
                  cluster.nodes().stream().map(node -> alone(cluster, node.address())).toList();
              cluster.awaitEqualDigests();
              var answers = new ArrayList<Answer>();
              try (var threads = Executors.newFixedThreadPool(THREADS)) {
                var asking = new ArrayList<Future<List<Answer>>>();
                for (var i = 0; i < THREADS; i++) {
                  var own = random.split();
                  asking.add(threads.submit(() -> ask(nodes, own)));
                }
                try {
                  while (!asking.stream().allMatch(Future::isDone)) {
                    changes.incrementAndGet();
                    change(documents, random);
                    LockSupport.parkNanos(BETWEEN_WRITES.toNanos());
                  }
                } finally {
                  changes.set(CHANGES); // so that all end when a write has failed
                }
                for (var each : asking) {
                  answers.addAll(each.get());
                }
              }
              var indexes = answers.stream().map(Answer::index).distinct().count();
              assertTrue(indexes > 10, "nothing was written meanwhile");
              compare(answers);
              Report.line(
                  "%d answers at %d indexes of the log, no difference", answers.size(), indexes);
            });
  }

  private static DocumentCollection alone(Cluster cluster, String address) {
    var client = QuorateClient.builder().endpoints(address).discover(false).build();
    cluster.onClose(client::close);
    return client
        .collection("documents")
        .withConsistency(Consistency.EVENTUAL)
        .withTimeout(Cluster.SOON);
  }

  private static float[] vector(long seed) {
    var random = new SplittableRandom(seed);
    var vector = new float[DIMENSION];
    for (var i = 0; i < DIMENSION; i++) {
      vector[i] = random.nextInt(-8, 8);
    }
    return vector;
  }

  /** So many at once that a search of the wrong index would often find others. */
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
    var some =
        numbers.mapToObj(i -> Document.of("d" + i, vector(random.nextLong()), Map.of())).toList();
    writes.put(documents.upsert(some).write().token().index(), some);
  }

  private List<Answer> ask(List<DocumentCollection> nodes, SplittableRandom random) {
    var answers = new ArrayList<Answer>();
    for (var i = 0; i < QUESTIONS / THREADS || changes.get() < CHANGES; i++) {
      var question = random.nextLong();
      for (var node : nodes) {
        var found = node.search(vector(question), SearchOptions.nearest(K).exactly());
        var hits =
            found.hits().stream().map(hit -> new Hit(hit.document().id(), hit.distance())).toList();
        var evidence = found.evidence();
        answers.add(
            new Answer(evidence.node(), evidence.appliedIndex(), question, hits.hashCode()));
      }
    }
    return answers;
  }

  private void compare(List<Answer> answers) {
    assertEquals(3, answers.stream().map(Answer::node).distinct().count());
    answers.sort(Comparator.comparingLong(Answer::index));
    var state = new HashMap<String, float[]>();
    for (var answer : answers) {
      while (!writes.isEmpty() && writes.firstKey() <= answer.index()) {
        writes.pollFirstEntry().getValue().forEach(each -> state.put(each.id(), each.vector()));
      }
      var expected = nearest(state, vector(answer.question()));
      assertEquals(expected.hashCode(), answer.hits(), () -> answer + " is not " + expected);
    }
  }

  private static List<Hit> nearest(Map<String, float[]> state, float[] wanted) {
    var nearest = new TreeSet<>(ORDER);
    var farthest = Double.MAX_VALUE;
    for (var document : state.entrySet()) {
      var vector = document.getValue();
      var squares = 0f;
      for (var i = 0; i < vector.length; i++) {
        squares += (vector[i] - wanted[i]) * (vector[i] - wanted[i]);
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
