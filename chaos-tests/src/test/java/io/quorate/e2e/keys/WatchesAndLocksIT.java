package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CollectionOptions;
import io.quorate.client.CursorExpiredException;
import io.quorate.client.DataLoss;
import io.quorate.client.DistributedLock;
import io.quorate.client.Document;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadPreference;
import io.quorate.client.ReplayStatus;
import io.quorate.client.ResyncStatus;
import io.quorate.client.RolledBackException;
import io.quorate.client.RolledBackRecord;
import io.quorate.client.ScanOptions;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import io.quorate.client.WriteConcern;
import io.quorate.client.WrongClusterException;
import io.quorate.command.Limits;
import io.quorate.e2e.TestBackups;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.server.backup.restore.RestoreJob;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests watches and locks across restores, replays, full syncs, witnesses and recoveries. */
@Timeout(120)
class WatchesAndLocksIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** A time to live that outlasts a test, so that no lock is lost to the local clock. */
  private static final Duration LONG = Duration.ofMinutes(10);

  @RegisterExtension final Clusters clusters = new Clusters();
  @TempDir private Path repository;

  @Test
  void aRestoreInPlaceToAPointInTimeAndItsReplay() {
    var node = startArchiving();
    var before = node.newClient();
    var watch = before.kv().watchPrefix("k/").open();
    var released = acquire(before, "released");
    before.kv().put("k/1", "kept");
    long point = before.kv().put("k/2", "kept").write().token().index();
    before.kv().put("k/3", "lost");
    released.close();
    var discarded = acquire(before, "discarded");
    var events = List.of(next(watch), next(watch), next(watch));

    var restore = TestBackups.point(repository, TestBackups.awaitArchived(repository, point));
    assertTrue(node.client().admin().restore(restore, _ -> {}).done());
    assertThrows(RolledBackException.class, () -> next(watch));
    await().until(() -> !discarded.isHeld());

    var after = node.newClient();
    assertThrows(
        RolledBackException.class,
        after.kv().watch("k/3").startAtRevision(events.getLast().revision() + 1)::open);
    var resumed = after.kv().watchPrefix("k/").resumeAfter(events.getFirst().cursor());
    try (var unaffected = resumed.open()) {
      assertEquals(events.get(1), next(unaffected));
      // A replay neither takes nor releases a lock, and its writes are new changes.
      var skipped = after.replication().replay(after.replication().rollbacks().getFirst());
      assertEquals(
          List.of(ReplayStatus.LEASED, ReplayStatus.LEASED),
          skipped.stream().map(RolledBackRecord::status).toList());
      var replayed = next(unaffected);
      assertEquals("k/3", key(replayed));
      assertTrue(replayed.revision() > discarded.fencingToken());
    }
    assertEquals(released.leaseId(), after.locks().holder("released").orElseThrow().leaseId());
    assertTrue(acquire(after, "discarded").fencingToken() > discarded.fencingToken());
  }

  @Test
  void aRestoreReturnsAnAliasToItsCollectionAtThatTime() {
    var node = startArchiving();
    var before = node.newClient();
    before.collection("a").create(CollectionOptions.documents());
    before.collection("b").create(CollectionOptions.documents());
    before.setAlias("docs", "a");
    long point = before.collection("docs").insert(Document.of("d")).write().token().index();
    before.setAlias("docs", "b");

    var restore = TestBackups.point(repository, TestBackups.awaitArchived(repository, point));
    assertTrue(node.client().admin().restore(restore, _ -> {}).done());

    assertTrue(node.newClient().collection("docs").get("d").isPresent());
  }

  @Test
  void aSnapshotOfTheLongestKeysCanBeResumed() {
    var kv = clusters.start(Cluster.named("long-keys").inProcess().nodes(1)).client().kv();
    String prefix = "k".repeat(Limits.KEY_BYTES - 1);
    kv.put(prefix + "1", "v");
    kv.put(prefix + "2", "v");
    try (var first = kv.watchPrefix(prefix).withSnapshot().open();
        var rest = kv.watchPrefix(prefix).resumeAfter(next(first).cursor()).open()) {
      assertEquals(prefix + "2", key(next(rest)));
    }
  }

  @Test
  void aRestoreIntoANewCluster() throws IOException {
    var node = startArchiving();
    var before = node.newClient();
    var watch = before.kv().watchPrefix("k/").open();
    var first = before.locks().withTtl(Duration.ofSeconds(2)).acquire("lock");
    var kept = before.kv().put("k/1", "kept");
    first.close();
    long lostToken = acquire(before, "lock").fencingToken();
    String cursor = next(watch).cursor();
    var plan = TestBackups.awaitArchived(repository, kept.write().token().index());
    node.terminate();

    var restored = clusters.create(Cluster.named("restored").inProcess().nodes(1));
    new RestoreJob(TestBackups.open(repository), plan)
        .into(List.of(restored.node("n1").effectiveConfig()));
    restored.start("n1");
    var after = restored.node("n1").client();
    assertThrows(WrongClusterException.class, after.kv().watch("k/1").resumeAfter(cursor)::open);
    assertThrows(
        RolledBackException.class, after.kv().watch("k/1").startAtRevision(lostToken + 1)::open);
    assertThrows(
        CursorExpiredException.class,
        after.kv().watch("k/1").startAtRevision(kept.revision())::open);
    try (var snapshot = after.kv().watchPrefix("k/").withSnapshot().open()) {
      assertEquals("k/1", key(next(snapshot)));
      cursor = next(snapshot).cursor();
    }
    after.kv().put("k/2", "new");
    try (var resumed = after.kv().watchPrefix("k/").resumeAfter(cursor).open();
        var continued = after.kv().watchPrefix("k/").startAtRevision(kept.revision() + 1).open()) {
      assertEquals("k/2", key(next(resumed)));
      assertEquals("k/2", key(next(continued)));
    }
    // The restored holder delays the lock until its lease expires.
    assertTrue(acquire(after, "lock").fencingToken() > lostToken);
  }

  @Test
  void aFullSyncOfTheNodeThatServesThem() {
    var cluster = clusters.start(Cluster.named("full-sync").inProcess().nodes(1).laterNodes(2));
    cluster.start("n2", "n3");
    var client = cluster.node("n1").client();
    await().until(() -> client.admin().status().health().failureTolerance() == 1);
    var follower = cluster.node("n2");
    var local = follower.clientBuilder().discover(false).build();
    cluster.onClose(local::close);
    var watch = local.kv().withReadPreference(ReadPreference.NEAREST).watchPrefix("k/").open();
    var holder = acquire(client, "lock");
    var stub = LockGrpc.newBlockingStub(follower.direct().channel());
    long lease = client.leases().grant(LONG).id();
    var request =
        AcquireLockRequest.newBuilder().setName("lock").setLeaseId(lease).setWaitMs(60_000).build();
    var first =
        CompletableFuture.supplyAsync(
            () ->
                await()
                    .ignoreExceptions()
                    .until(() -> stub.acquire(request), AcquireLockReply::getAcquired),
            Thread::startVirtualThread);
    awaitWaiters(client, 1);
    var second =
        CompletableFuture.supplyAsync(() -> acquire(client, "lock"), Thread::startVirtualThread);
    awaitWaiters(client, 2);

    var revisions = new ArrayList<Long>();
    var _ = client.admin().startResync("n2");
    await()
        .until(() -> {
          revisions.add(client.kv().put("k/1", "v").revision());
          return client.admin().resyncStatus("n2").state() == ResyncStatus.State.DONE;
        });
    revisions.add(client.kv().put("k/1", "v").revision());
    revisions.forEach(revision -> assertEquals(revision, next(watch).revision()));

    assertTrue(holder.isHeld());
    holder.close();
    long token = first.join().getHolder().getCreateRevision();
    assertFalse(second.isDone());
    var _ = client.leases().revoke(lease);
    assertTrue(second.join().fencingToken() > token);
  }

  @Test
  void aWitnessMakesTheMajorityUntilARecoveryDiscardsIt() {
    var cluster = clusters.start(Cluster.named("witness").inProcess().nodes(1));
    var n2 = cluster.addNode("n2");
    var witness =
        cluster.addNode(
            "w",
            "replication.role=witness",
            "replication.primary_address=" + cluster.node("n1").address());
    cluster.start("n2");
    cluster.start("w");
    await().until(() -> cluster.client().admin().status().health().failureTolerance() == 1);
    var before = witness.newClient();
    var watch = before.kv().watchPrefix("k/").open();
    var kept = acquire(before, "kept");
    before.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k/1", "kept");
    cluster.stop("n2");
    before.kv().put("k/2", "lost");
    var discarded = acquire(before, "discarded");
    String cursor = next(watch).cursor();
    assertEquals("k/2", key(next(watch)));
    cluster.stop("w", "n1");

    n2.start();
    var after = n2.client();
    await().ignoreExceptions().until(() -> after.admin().recover(DataLoss.ACCEPT).done());
    n2.awaitReady();
    assertThrows(RolledBackException.class, () -> next(watch));
    after.kv().put("k/3", "new");
    try (var resumed = after.kv().watchPrefix("k/").resumeAfter(cursor).open()) {
      assertEquals("k/3", key(next(resumed)));
    }
    await().until(() -> !discarded.isHeld());
    assertTrue(acquire(after, "discarded").fencingToken() > discarded.fencingToken());
    assertTrue(after.locks().tryAcquire("kept").isEmpty());
    assertTrue(kept.isHeld());
  }

  private ClusterNode startArchiving() {
    var cluster = clusters.start(TestBackups.archivingCluster("archiving", repository));
    TestBackups.awaitBaseBackup(repository);
    return cluster.node("n1");
  }

  private static DistributedLock acquire(QuorateClient client, String name) {
    return client.locks().withTtl(LONG).tryAcquire(name, TIMEOUT).orElseThrow();
  }

  private static void awaitWaiters(QuorateClient client, int count) {
    await()
        .until(
            () -> client.kv().scanPage(ScanOptions.prefix("lock/.waiters/")).kvs().size() == count);
  }

  private static WatchEvent next(Watch watch) {
    return watch.poll(TIMEOUT).orElseThrow();
  }

  private static String key(WatchEvent event) {
    return event.kv().orElseThrow().keyString();
  }
}
