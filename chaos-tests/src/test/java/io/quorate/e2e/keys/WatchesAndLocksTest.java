package io.quorate.e2e.keys;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.CursorExpiredException;
import io.quorate.client.DataLoss;
import io.quorate.client.DistributedLock;
import io.quorate.client.QuorateClient;
import io.quorate.client.ReadPreference;
import io.quorate.client.ReplayStatus;
import io.quorate.client.RestorePoint;
import io.quorate.client.ResyncStatus;
import io.quorate.client.RolledBackException;
import io.quorate.client.RolledBackRecord;
import io.quorate.client.ScanOptions;
import io.quorate.client.Watch;
import io.quorate.client.WatchEvent;
import io.quorate.client.WriteConcern;
import io.quorate.client.WrongClusterException;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.e2e.TestPorts;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.RestoreJob;
import io.quorate.server.backup.restore.RestorePlan;
import io.quorate.server.backup.restore.RestorePlanner;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.rpc.NodeChannels;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests watches and locks across restores, replays, full syncs, witnesses and recoveries. */
@Timeout(120)
@Tag("integration")
class WatchesAndLocksTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** A time to live that outlasts a test, so that no lock is lost to the local clock. */
  private static final Duration LONG = Duration.ofMinutes(10);

  private final CloseableStack resources = new CloseableStack();
  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    resources.close();
  }

  @Test
  void aRestoreInPlaceToAPointInTimeAndItsReplay() throws IOException {
    var node = startArchiving();
    var before = connect(node);
    var watch = resources.add(before.kv().watchPrefix("k/").open());
    var released = acquire(before, "released");
    before.kv().put("k/1", "kept");
    long point = before.kv().put("k/2", "kept").write().token().index();
    before.kv().put("k/3", "lost");
    released.close();
    var discarded = acquire(before, "discarded");
    var events = List.of(next(watch), next(watch), next(watch));

    var plan = planTo(point);
    var target = plan.target();
    var restore = new RestorePoint(repository(), plan.backup().id(), target.term(), target.index());
    assertTrue(node.client().admin().restore(restore, _ -> {}).done());
    assertThrows(RolledBackException.class, () -> next(watch));
    soon().until(() -> !discarded.isHeld());

    var after = connect(node);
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
  void aRestoreIntoANewCluster() throws IOException {
    var node = startArchiving();
    var before = connect(node);
    var watch = resources.add(before.kv().watchPrefix("k/").open());
    var first = before.locks().withTtl(Duration.ofSeconds(2)).acquire("lock");
    var kept = before.kv().put("k/1", "kept");
    first.close();
    long lostToken = acquire(before, "lock").fencingToken();
    String cursor = next(watch).cursor();
    var plan = planTo(kept.write().token().index());
    node.close();

    var settings = Map.of("node.name", "new", "node.data_dir", directory.resolve("new").toString());
    new RestoreJob(store(), plan).into(List.of(NodeConfig.load(null, Map.of(), settings)));
    var after = connect(start("new", Quorate.embedded()));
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
    var leader = start("n1", Quorate.embedded());
    var follower = start("n2", Quorate.embedded().join(leader.address()));
    start("n3", Quorate.embedded().join(leader.address()));
    var client = connect(leader);
    soon().until(() -> client.admin().status().health().failureTolerance() == 1);
    var local =
        resources.add(
            QuorateClient.builder()
                .endpoints(follower.address())
                .discover(false)
                .timeout(TIMEOUT)
                .build());
    var watch =
        resources.add(
            local.kv().withReadPreference(ReadPreference.NEAREST).watchPrefix("k/").open());
    var holder = acquire(client, "lock");
    var stub = LockGrpc.newBlockingStub(resources.add(new NodeChannels()).to(follower.address()));
    long lease = client.leases().grant(LONG).id();
    var request =
        AcquireLockRequest.newBuilder().setName("lock").setLeaseId(lease).setWaitMs(60_000).build();
    var first =
        CompletableFuture.supplyAsync(
            () ->
                soon()
                    .ignoreExceptions()
                    .until(() -> stub.acquire(request), AcquireLockReply::getAcquired),
            Thread::startVirtualThread);
    awaitWaiters(client, 1);
    var second =
        CompletableFuture.supplyAsync(() -> acquire(client, "lock"), Thread::startVirtualThread);
    awaitWaiters(client, 2);

    var revisions = new ArrayList<Long>();
    var _ = client.admin().startResync("n2");
    soon()
        .until(
            () -> {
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
    var n1 = start("n1", Quorate.embedded());
    int port = TestPorts.allocate();
    var second = Quorate.embedded().set("members", "n1=" + n1.address()).listen("127.0.0.1", port);
    var n2 = start("n2", second);
    var witness = start("w", Quorate.embedded().witnessOf(n1.address()));
    soon().until(() -> n1.clusterStatus().health().failureTolerance() == 1);
    var before = connect(witness);
    var watch = resources.add(before.kv().watchPrefix("k/").open());
    var kept = acquire(before, "kept");
    before.kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k/1", "kept");
    n2.close();
    before.kv().put("k/2", "lost");
    var discarded = acquire(before, "discarded");
    String cursor = next(watch).cursor();
    assertEquals("k/2", key(next(watch)));
    witness.close();
    n1.close();

    // The startup of n2 blocks until the cluster is recovered.
    var starting =
        CompletableFuture.supplyAsync(() -> start("n2", second), Thread::startVirtualThread);
    var after =
        resources.add(
            QuorateClient.builder().endpoints("127.0.0.1:" + port).timeout(TIMEOUT).build());
    soon().ignoreExceptions().until(() -> after.admin().recover(DataLoss.ACCEPT).done());
    var _ = starting.join();
    assertThrows(RolledBackException.class, () -> next(watch));
    after.kv().put("k/3", "new");
    try (var resumed = after.kv().watchPrefix("k/").resumeAfter(cursor).open()) {
      assertEquals("k/3", key(next(resumed)));
    }
    soon().until(() -> !discarded.isHeld());
    assertTrue(acquire(after, "discarded").fencingToken() > discarded.fencingToken());
    assertTrue(after.locks().tryAcquire("kept").isEmpty());
    assertTrue(kept.isHeld());
  }

  private EmbeddedNode startArchiving() {
    var node =
        start(
            "n1",
            Quorate.embedded()
                .set("backup.repository", repository())
                .set("backup.archive", "true")
                .set("backup.archive_interval", "100ms"));
    // With the base backup first, a restore has to replay the test's writes from the archive.
    soon().ignoreExceptions().until(() -> !RestorePlanner.of(store()).ranges().isEmpty());
    return node;
  }

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    return resources.add(invariants.start(builder.name(name), directory.resolve(name)));
  }

  private QuorateClient connect(EmbeddedNode node) {
    return resources.add(
        QuorateClient.builder().endpoints(node.address()).timeout(TIMEOUT).build());
  }

  private String repository() {
    return directory.resolve("backups").toString();
  }

  private BackupStore store() throws IOException {
    return BackupStore.open(repository(), null, ProgressListener.NONE);
  }

  private RestorePlan planTo(long index) {
    return soon()
        .ignoreExceptions()
        .until(() -> RestorePlanner.of(store()).atIndex(index), plan -> plan.entries() > 0);
  }

  private static DistributedLock acquire(QuorateClient client, String name) {
    return client.locks().withTtl(LONG).tryAcquire(name, TIMEOUT).orElseThrow();
  }

  private static void awaitWaiters(QuorateClient client, int count) {
    soon()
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
