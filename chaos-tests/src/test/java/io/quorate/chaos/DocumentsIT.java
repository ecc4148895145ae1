package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.Fault;
import io.quorate.chaos.fault.RecurringFault;
import io.quorate.chaos.load.BackgroundWriters;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.ConsistencyToken;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.Filter;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.NotFoundException;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.ResyncStatus;
import io.quorate.client.SearchOptions;
import io.quorate.client.SearchResult;
import io.quorate.client.TooLargeException;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/**
 * Tests that every node finds a document as soon as its write is acknowledged, and never after its
 * delete is acknowledged, even while leaders are being killed. All nodes must also return the same
 * results for vector and full-text searches. The collection is large enough for each node to build
 * both kinds of index.
 */
@Tag(Tier.SERIAL)
class DocumentsIT {
  private static final int THREADS = 4;
  private static final int KILLS = TestScale.of(2, 30);
  private static final int DIMENSION = 8;
  private static final int FILLER_DOCUMENTS = 3_000;

  /** The number of documents that are imported repeatedly. Every node must index each round. */
  private static final int REIMPORTED_DOCUMENTS = TestScale.of(20, FILLER_DOCUMENTS);

  /** The number of full-text and hybrid queries that are compared across all nodes at the end. */
  private static final int QUERIES = TestScale.of(50, 1_000);

  /**
   * The minimum number of successful searches for a document that was just written. The test
   * requires the same number of searches for a document that was just deleted.
   */
  private static final int MIN_SEARCHES = TestScale.of(50, 10_000);

  /**
   * The number of linearizable searches that found a document right after it was written through a
   * different node.
   */
  private final AtomicInteger found = new AtomicInteger();

  /**
   * The number of searches that correctly omitted a document right after it was deleted through a
   * different node.
   */
  private final AtomicInteger omitted = new AtomicInteger();

  private volatile boolean stopped;

  @Test
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void everyNodeFindsExactlyTheExistingDocuments() throws Exception {
    Cluster.named("documents")
        .run(cluster -> {
          var documents = cluster.client().collection("documents");
          documents.create(
              CollectionOptions.vectors(DIMENSION, DistanceMetric.EUCLIDEAN)
                  .withIndexes("by")
                  .withTextFields("text"));
          var random = TestSeed.random("documents");
          var writers = new Writer[THREADS];
          try (var kills =
              RecurringFault.start(cluster, Duration.ofSeconds(1), killsAndFullSyncs())) {
            // Keep importing documents until a leader has been killed, so that the import
            // overlaps with a failover.
            while (kills.injections() == 0) {
              upsertFiller(documents.withTimeout(Cluster.TIMEOUT), REIMPORTED_DOCUMENTS, random);
            }
            fill(documents.withTimeout(Cluster.TIMEOUT), random);
            var targetKills = kills.injections() + KILLS;
            for (var i = 0; i < THREADS; i++) {
              writers[i] = new Writer(documents, i, random.split());
              writers[i].start();
            }
            Await.until(
                "enough leader kills and searches have happened",
                Duration.ofSeconds(60L * KILLS),
                () ->
                    Stream.of(writers).anyMatch(writer -> writer.failure != null)
                        || (kills.injections() >= targetKills
                            && found.get() >= MIN_SEARCHES
                            && omitted.get() >= MIN_SEARCHES),
                () -> found + " found, " + omitted + " correctly omitted; " + cluster.describe());
            stopped = true;
            for (var writer : writers) {
              writer.join();
            }
            TestLog.line(
                "%d written documents found, %d deleted documents omitted, %d leader kills",
                found.get(), omitted.get(), kills.injections());
          }
          for (var writer : writers) {
            writer.rethrow();
          }
          cluster.awaitAllServing();
          cluster.awaitEqualDigests();
          assertEqualResults(cluster, writers);
          assertEqualRanks(cluster, random);
          assertEqualRejections(cluster);
        });
  }

  /**
   * Returns a fault that kills the leader. After the second kill and every tenth kill after that,
   * the fault also forces a follower to receive a full snapshot from the leader.
   */
  private static Fault killsAndFullSyncs() {
    var kills = new AtomicInteger();
    return cluster -> {
      Fault.killedLeader().injectAndHeal(cluster);
      if (kills.incrementAndGet() % 10 == 2) {
        var admin = cluster.client().admin();
        var node = cluster.followers().getFirst().name();
        var _ = admin.startResync(node);
        Await.until(
            node + " finishes its resync",
            Cluster.TIMEOUT,
            () -> admin.resyncStatus(node).state() == ResyncStatus.State.DONE,
            () -> admin.resyncStatus(node) + "; " + cluster.describe());
        cluster.awaitAllServing();
      }
    };
  }

  /**
   * A wiped node must receive the search indexes together with the snapshot, because rebuilding the
   * indexes would take minutes for a large collection.
   */
  @Test
  @Tag(Tier.STORAGE)
  void wipedNodeReceivesIndexesInsteadOfRebuildingThem() throws Exception {
    Cluster.named("documents-wiped")
        .set("raft.log_segment_size", "4MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("state.flush_bytes", "1MiB")
        .run(cluster -> {
          var documents = cluster.client().collection("documents");
          documents.create(
              CollectionOptions.vectors(DIMENSION, DistanceMetric.EUCLIDEAN)
                  .withTextFields("text"));
          fill(documents, TestSeed.random("documents"));
          for (var node : cluster.nodes()) {
            for (var kind : List.of("vectors", "text")) {
              Await.until(
                  node + " has committed its index in directory " + kind,
                  Cluster.TIMEOUT,
                  () -> hasCommit(node.group().resolve(kind)),
                  cluster::describe);
            }
          }
          try (var load = BackgroundWriters.start(cluster.client(), 4, 64 << 10)) {
            Await.until(
                "the start of the log is purged",
                Cluster.TIMEOUT,
                () -> cluster.status(cluster.leader()).raft().logStartIndex() > 1,
                () -> load.ledger() + "; " + cluster.describe());
          }
          var wiped = cluster.followers().getFirst();
          wiped.kill();
          wiped.wipe();
          wiped.start();
          cluster.awaitAllServing();
          for (var kind : List.of("vectors", "text")) {
            Await.until(
                wiped + " has received the index for " + kind,
                Cluster.TIMEOUT,
                () -> wiped.log().contains("received the " + kind + " index"),
                () -> wiped.log().tail(20));
          }
          try (var directClient =
              QuorateClient.builder().endpoints(wiped.address()).discover(false).build()) {
            var onWipedNode = directClient.collection("documents");
            Await.until(
                wiped + " uses its index for searches",
                Cluster.TIMEOUT,
                () -> !onWipedNode.search(new float[DIMENSION], 10).exact(),
                () -> "searches still scan all vectors");
            assertFalse(wiped.log().contains("rebuilding the "));
            assertEquals(
                documents.search("word1", 10).hits(), onWipedNode.search("word1", 10).hits());
          }
        });
  }

  private static boolean hasCommit(Path indexes) throws IOException {
    try (var files = Files.walk(indexes)) {
      return files.anyMatch(each -> each.getFileName().toString().startsWith("segments_"));
    } catch (NoSuchFileException e) {
      // The index directory does not exist yet or is being replaced, so it has no Lucene commit.
      return false;
    }
  }

  private static void upsertFiller(
      DocumentCollection documents, int count, SplittableRandom random) {
    for (var from = 0; from < count; from += 500) {
      var batch = new ArrayList<Document>();
      for (var i = from; i < Math.min(count, from + 500); i++) {
        var vector = new float[DIMENSION];
        for (var j = 0; j < DIMENSION; j++) {
          vector[j] = -1_000 * random.nextFloat();
        }
        batch.add(Document.of("other" + i, vector, Map.of("text", words(random))));
      }
      documents.upsert(batch);
    }
  }

  private static void fill(DocumentCollection documents, SplittableRandom random) {
    upsertFiller(documents, FILLER_DOCUMENTS, random);
    Await.until(
        "the vector index is built",
        Cluster.TIMEOUT,
        () -> !documents.search(new float[DIMENSION], 1).exact(),
        () -> "searches still scan all vectors");
  }

  /** Returns a few random words from a large vocabulary with a skewed frequency distribution. */
  private static String words(SplittableRandom random) {
    var words = new StringBuilder();
    for (var i = random.nextInt(3, 12); i > 0; i--) {
      words.append("word").append((int) Math.pow(500, random.nextDouble())).append(' ');
    }
    return words.toString();
  }

  /**
   * A thread that writes, deletes and searches documents that no other thread modifies. The thread
   * therefore knows which of these documents exist, except after a write with an unknown outcome.
   */
  private final class Writer extends Thread {
    private final DocumentCollection documents;
    private final int number;
    private final SplittableRandom random;
    private final Map<String, float[]> there = new HashMap<>();
    private final Set<String> unknown = new HashSet<>();
    private volatile @Nullable Throwable failure;

    Writer(DocumentCollection documents, int number, SplittableRandom random) {
      this.documents = documents;
      this.number = number;
      this.random = random;
    }

    @Override
    public void run() {
      try {
        for (var i = 0; !stopped; i++) {
          step(number + "-" + random.nextInt(40), i);
        }
      } catch (RuntimeException | AssertionError e) {
        failure = e;
      }
    }

    void rethrow() {
      if (failure != null) {
        throw new AssertionError("writer " + number, failure);
      }
    }

    private void step(String id, int step) {
      // Derive the vector from the writer's number and the step, so that no two writes use the
      // same vector.
      var vector = new float[DIMENSION];
      vector[0] = number;
      vector[1] = step;
      vector[2] = 1;
      var isDelete = there.containsKey(id) && random.nextInt(4) > 0;
      ConsistencyToken token;
      try {
        token =
            isDelete
                ? documents.delete(id).write().orElseThrow().token()
                : documents
                    .upsert(
                        id,
                        vector,
                        Map.of(
                            "by",
                            number,
                            "step",
                            step,
                            "text",
                            uniqueWordFor(vector) + " " + words(random)))
                    .write()
                    .token();
      } catch (QuorateException e) {
        unknown.add(id);
        there.remove(id);
        return;
      }
      unknown.remove(id);
      if (isDelete) {
        verifyBySearch(token, id, true, Objects.requireNonNull(there.remove(id)));
      } else {
        there.put(id, vector);
        verifyBySearch(token, id, false, vector);
      }
    }

    private static String uniqueWordFor(float[] vector) {
      return "only%.0fx%.0f".formatted(vector[0], vector[1]);
    }

    private void verifyBySearch(
        ConsistencyToken token, String id, boolean isDelete, float[] vector) {
      var elsewhere = documents.withReadPreference(ReadPreference.SECONDARY_PREFERRED);
      var isLinearizable = random.nextInt(4) > 0;
      var view =
          isLinearizable
              ? elsewhere.withConsistency(Consistency.LINEARIZABLE)
              : elsewhere.withConsistency(Consistency.atLeast(token));
      try {
        var isByWords = random.nextBoolean();
        var result = isByWords ? view.search(uniqueWordFor(vector), 1) : view.search(vector, 1);
        var ids = result.hits().stream().map(hit -> hit.document().id()).toList();
        if (isDelete) {
          assertFalse(
              ids.contains(id), () -> id + " was found after its deletion: " + result.header());
          omitted.incrementAndGet();
        } else {
          assertEquals(List.of(id), ids, () -> "written document not found: " + result.header());
          assertTrue(isByWords || result.hits().getFirst().distance() == 0);
          found.addAndGet(isLinearizable ? 1 : 0);
        }
      } catch (QuorateException e) {
        // A failed search is acceptable as long as enough searches succeed.
      }
    }
  }

  private static void assertEqualResults(Cluster cluster, Writer[] writers) {
    var vector = new float[DIMENSION];
    vector[1] = 100;
    var writerDocuments = SearchOptions.nearest(1000).where(Filter.exists("by")).withExactSearch();
    var results = new ArrayList<List<SearchResult.Hit>>();
    for (ClusterNode node : cluster.nodes()) {
      try (QuorateClient directClient =
          QuorateClient.builder().endpoints(node.address()).discover(false).build()) {
        results.add(directClient.collection("documents").search(vector, writerDocuments).hits());
        assertEquals(results.getFirst(), results.getLast(), node.name());
      }
    }
    var ids = new HashSet<String>();
    results.getFirst().forEach(hit -> ids.add(hit.document().id()));
    for (var writer : writers) {
      assertTrue(
          ids.containsAll(writer.there.keySet()),
          () -> "some of these documents were lost: " + writer.there.keySet());
      ids.removeAll(writer.there.keySet());
      ids.removeAll(writer.unknown);
    }
    assertEquals(Set.of(), ids, "found documents that were deleted or never written");
  }

  private static void assertEqualRejections(Cluster cluster) {
    cluster
        .client()
        .collection("cosine")
        .create(CollectionOptions.vectors(2, DistanceMetric.COSINE).withTextFields("text"));
    var results = new HashSet<List<String>>();
    for (ClusterNode node : cluster.nodes()) {
      try (var directClient =
          QuorateClient.builder().endpoints(node.address()).discover(false).build()) {
        var rejections =
            badInput(directClient).map(call -> assertThrows(RuntimeException.class, call)).toList();
        rejections.forEach(each ->
            assertTrue(
                // The client library throws IllegalArgumentException for input that it
                // rejects without asking a server.
                each instanceof IllegalArgumentException
                    || each instanceof InvalidArgumentException
                    || each instanceof TooLargeException
                    || each instanceof NotFoundException,
                each::toString));
        results.add(rejections.stream().map(Throwable::getMessage).toList());
      }
    }
    assertEquals(1, results.size(), results::toString);
    results.iterator().next().stream()
        .distinct()
        .forEach(each -> TestLog.line("rejected: %s", each));
    cluster.awaitAllServing();
  }

  private static Stream<Executable> badInput(QuorateClient client) {
    var cosine = client.collection("cosine");
    var good = new float[] {1, 0};
    var vectors =
        Stream.of(
            new float[3],
            new float[2],
            new float[] {1e-30f, 0},
            new float[] {Float.NaN, 1},
            new float[] {Float.POSITIVE_INFINITY, 1});
    return Stream.concat(
        vectors.flatMap(bad ->
            Stream.<Executable>of(
                () -> cosine.insert("a", bad, Map.of()), () -> cosine.search(bad, 1))),
        Stream.<Executable>of(
            () -> client.collection("none").search(good, 1),
            () ->
                client
                    .collection("wide")
                    .create(CollectionOptions.vectors(4097, DistanceMetric.DOT)),
            () -> cosine.search(good, 0),
            () -> cosine.search(good, 10_000_000),
            () ->
                cosine.search(
                    IntStream.range(0, 5_000)
                        .mapToObj(i -> "w" + i)
                        .collect(Collectors.joining(" ")),
                    1),
            () ->
                cosine.search(
                    good,
                    1,
                    Stream.iterate(Filter.eq("a", 1), Filter::not)
                        .skip(1_000)
                        .findFirst()
                        .orElseThrow()),
            () -> cosine.insert("a", good, Map.of("$inc", 1)),
            () -> cosine.insert("a", good, Map.of("large", "x".repeat(1 << 20)))));
  }

  /**
   * Checks that all nodes rank search results identically, even though each node's Lucene index has
   * different segments and retains different deleted documents.
   */
  private static void assertEqualRanks(Cluster cluster, SplittableRandom random) {
    var clients = new ArrayList<QuorateClient>();
    try {
      for (ClusterNode node : cluster.nodes()) {
        clients.add(QuorateClient.builder().endpoints(node.address()).discover(false).build());
      }
      for (var i = 0; i < QUERIES; i++) {
        var text = words(random);
        var vector = new float[DIMENSION];
        vector[1] = random.nextInt(1000);
        var options = SearchOptions.nearest(10).withExactSearch();
        // A node that was just restarted may have to rebuild its full-text index first.
        var first = clients.getFirst().collection("documents").withTimeout(Cluster.TIMEOUT);
        var byWords = first.search(text, options).hits();
        var byVector = first.search(vector, options).hits();
        var byBoth = first.search(vector, text, options).hits();
        for (var client : clients) {
          var documents = client.collection("documents").withTimeout(Cluster.TIMEOUT);
          assertEquals(byWords, documents.search(text, options).hits(), text);
          assertEquals(byVector, documents.search(vector, options).hits());
          assertEquals(byBoth, documents.search(vector, text, options).hits(), text);
          var approximate = documents.search(vector, text, SearchOptions.nearest(10));
          assertTrue(!approximate.exact() || approximate.hits().equals(byBoth), text);
        }
      }
    } finally {
      clients.forEach(QuorateClient::close);
    }
  }
}
