package io.quorate.e2e.documents;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.DocumentCollection;
import io.quorate.client.DocumentCursor;
import io.quorate.client.Filter;
import io.quorate.client.PageExpiredException;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.RestorePoint;
import io.quorate.e2e.TestBackups;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a scan of a collection returns its entire snapshot or fails. */
@Timeout(120)
class CollectionScanIT {
  /** Three pages, of which a cursor prefetches only the second. */
  private static final int COUNT = 2_100;

  private static final String REPLICA = "n2";

  @RegisterExtension final Clusters clusters = new Clusters();

  /** Returns a cluster whose cursors do not expire during a test. */
  private static ClusterBuilder withMirror() {
    return Cluster.named("collection-scan")
        .inProcess()
        .mirror("m1", "n1")
        .set("reads.cursor_timeout", "1m");
  }

  private static DocumentCollection create(ClusterNode node, int count) {
    var collection = node.client().collection("c");
    collection.create(CollectionOptions.vectors(2, DistanceMetric.DOT));
    collection.upsertAll(
        IntStream.range(0, count).mapToObj(i -> Document.of("d" + i).withVector(1, i)).toList());
    return collection;
  }

  /** Returns the collection as the node has it, once it has the given number of documents. */
  private static DocumentCollection awaitCount(ClusterNode node, int count) {
    var preference = node.name().equals(REPLICA) ? ReadPreference.SECONDARY : ReadPreference.LOCAL;
    var local =
        node.client()
            .collection("c")
            .withConsistency(Consistency.EVENTUAL)
            .withReadPreference(preference);
    await()
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> local.count(Filter.all()) == count);
    return local;
  }

  private static DocumentCursor startScan(ClusterNode node) {
    var cursor = awaitCount(node, COUNT).scan();
    assertEquals(node.name(), cursor.header().node());
    return cursor;
  }

  @Test
  void aScanOnAReplicaOrMirrorOutlivesItsCollection() {
    var cluster = clusters.start(withMirror().nodes(2).primary("semi-sync"));
    cluster.start("m1");
    var primary = cluster.node("n1");
    var replica = cluster.node(REPLICA);
    var mirror = cluster.node("m1");
    var collection = create(primary, COUNT);
    try (var onReplica = startScan(replica);
        var onMirror = startScan(mirror)) {
      collection.drop();
      create(primary, 1);
      awaitCount(replica, 1);
      awaitCount(mirror, 1);
      assertComplete(onReplica);
      assertComplete(onMirror);
    }
    // The final check would wait for the snapshots, which finished scans keep for 5 s.
    cluster.stop("m1", REPLICA);
  }

  private static void assertComplete(DocumentCursor cursor) {
    assertEquals(COUNT, Iterables.size(Iterables.filter(cursor, it -> it.vector().length == 2)));
    assertEquals(COUNT, cursor.collection().documents());
  }

  @Test
  void aRestoreAndTheFullSyncAfterItFailOpenScans(@TempDir Path repository) throws Exception {
    var cluster = clusters.start(withMirror().nodes(1));
    var member = cluster.node("n1");
    var mirror = cluster.node("m1");
    var collection = create(member, 1);
    var backup = TestBackups.create(member.client(), repository);
    collection.drop();
    create(member, COUNT);
    cluster.start("m1");
    try (var onMember = startScan(member);
        var onMirror = startScan(mirror)) {
      var point =
          new RestorePoint(repository.toString(), backup.id(), backup.term(), backup.index());
      var restored = member.client().admin().restore(point, _ -> {});
      assertTrue(restored.done(), restored::message);
      awaitCount(member, 1);
      awaitCount(mirror, 1);
      assertThrows(PageExpiredException.class, () -> Iterables.size(onMember));
      assertThrows(PageExpiredException.class, () -> Iterables.size(onMirror));
    }
  }
}
