package io.quorate.e2e.documents;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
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
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.Quorate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a scan of a collection returns its entire snapshot or fails. */
@Timeout(120)
class CollectionScanTest {
  /** Three pages, of which a cursor prefetches only the second. */
  private static final int COUNT = 2_100;

  private static final String REPLICA = "n2";

  private static DocumentCollection create(EmbeddedNode node, int count) {
    var collection = node.client().collection("c");
    collection.create(CollectionOptions.vectors(2, DistanceMetric.DOT));
    collection.upsertAll(
        IntStream.range(0, count).mapToObj(i -> Document.of("d" + i).withVector(1, i)).toList());
    return collection;
  }

  /** Returns the collection as the node has it, once it has the given number of documents. */
  private static DocumentCollection awaitCount(EmbeddedNode node, int count) {
    var preference = node.name().equals(REPLICA) ? ReadPreference.SECONDARY : ReadPreference.LOCAL;
    var local =
        node.client()
            .collection("c")
            .withConsistency(Consistency.EVENTUAL)
            .withReadPreference(preference);
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(QuorateException.class)
        .until(() -> local.count(Filter.all()) == count);
    return local;
  }

  private static DocumentCursor startScan(EmbeddedNode node) {
    var cursor = awaitCount(node, COUNT).scan();
    assertEquals(node.name(), cursor.header().node());
    return cursor;
  }

  @Test
  void aScanOnAReplicaOrMirrorOutlivesItsCollection() {
    try (var primary = Quorate.embedded().name("n1").primary().start();
        var replica = Quorate.embedded().name(REPLICA).replicaOf(primary.address()).start();
        var mirror = Quorate.embedded().name("m1").mirrorOf(primary.address()).start()) {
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
    }
  }

  private static void assertComplete(DocumentCursor cursor) {
    assertEquals(COUNT, Iterables.size(Iterables.filter(cursor, it -> it.vector().length == 2)));
    assertEquals(COUNT, cursor.collection().documents());
  }

  @Test
  void aRestoreAndTheFullSyncAfterItFailOpenScans(@TempDir Path repository) throws Exception {
    try (var member = Quorate.embedded().name("n1").start()) {
      var collection = create(member, 1);
      var backup = TestBackups.create(member.client(), repository);
      collection.drop();
      create(member, COUNT);
      try (var mirror = Quorate.embedded().name("m1").mirrorOf(member.address()).start();
          var onMember = startScan(member);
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
}
