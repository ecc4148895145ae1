package io.quorate.e2e.keys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.CancelledException;
import io.quorate.client.ConcernNotMetException;
import io.quorate.client.DiskFullException;
import io.quorate.client.DistributedLock;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.KeyValue;
import io.quorate.client.LockHolder;
import io.quorate.client.LockLoss;
import io.quorate.client.Locks;
import io.quorate.client.Op;
import io.quorate.client.Outcome;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ScanOptions;
import io.quorate.client.TooLargeException;
import io.quorate.client.Transaction;
import io.quorate.client.WriteConcern;
import io.quorate.client.internal.Results;
import io.quorate.e2e.TestBackups;
import io.quorate.proto.v1.AcquireLockReply;
import io.quorate.proto.v1.AcquireLockRequest;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.LockGrpc;
import io.quorate.proto.v1.ReleaseLockRequest;
import io.quorate.proto.v1.WriteRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests locks and elections through the Java client and the gRPC service. */
@Timeout(60)
class LocksIT {
  private static final Duration LONG = Duration.ofMinutes(10);

  @RegisterExtension static final SharedCluster SHARED = new SharedCluster(singleNode());

  @RegisterExtension final Clusters clusters = new Clusters();
  private final ClusterNode node = SHARED.get().node("n1");
  private final QuorateClient client = node.client();
  private final Locks locks = client.locks().withTtl(LONG);

  private static ClusterBuilder singleNode() {
    return Cluster.named("locks").inProcess().nodes(1);
  }

  private static ClusterBuilder primaryAndReplica() {
    return Cluster.named("locks").inProcess().nodes(2).primary("async");
  }

  @Test
  void waitersAcquireInOrderWithIncreasingTokens() {
    var first = locks.acquire("order");
    var waiters = new ArrayList<CompletableFuture<DistributedLock>>();
    while (waiters.size() < 5) {
      waiters.add(inBackground(() -> locks.acquire("order")));
      awaitWaiters("order", waiters.size());
    }
    var holder = first;
    while (!waiters.isEmpty()) {
      assertTrue(waiters.stream().noneMatch(CompletableFuture::isDone));
      holder.close();
      var next = waiters.removeFirst().join();
      assertTrue(next.fencingToken() > holder.fencingToken());
      holder = next;
    }
    holder.close();
    assertEquals(List.of(), keys("order/"));
    assertEquals(Optional.empty(), client.leases().get(first.leaseId()));
  }

  @Test
  void aCallThatGivesUpLeavesTheQueue() {
    try (var _ = locks.tryAcquire("busy").orElseThrow()) {
      assertEquals(Optional.empty(), locks.tryAcquire("busy"));
      assertEquals(Optional.empty(), locks.tryAcquire("busy", Duration.ofMillis(30)));
      assertEquals(List.of(), keys("busy/.waiters/"));

      var thread = new CompletableFuture<Thread>();
      var waiter =
          inBackground(() -> {
            thread.complete(Thread.currentThread());
            assertThrows(CancelledException.class, () -> locks.acquire("busy"));
            return Thread.interrupted();
          });
      awaitWaiters("busy", 1);
      thread.join().interrupt();
      assertTrue(waiter.join(), "the interrupt status must stay set");
      assertEquals(List.of(), keys("busy/.waiters/"));
    }
  }

  @Test
  void aFormerHolderIsNotifiedAndCanNeitherWriteNorRelease() {
    var former = locks.acquire("stolen");
    var write = Transaction.when(former.guard()).then(Op.put("stolen-data", "x"));
    assertTrue(client.kv().transaction(write).succeeded());
    var _ = client.kv().delete("stolen/.lock");
    try (var current = locks.acquire("stolen")) {
      assertEquals(LockLoss.Reason.REMOVED, loss(former).join().reason());
      assertFalse(former.isHeld());
      assertFalse(client.kv().transaction(write).succeeded());
      former.close();
      assertEquals(current.fencingToken(), locks.holder("stolen").orElseThrow().fencingToken());
    }
  }

  @Test
  void aWaiterWhoseLeaseEndsRejoinsAtTheEnd() {
    var holder = locks.acquire("rejoin");
    var first = inBackground(() -> locks.acquire("rejoin"));
    long lease = awaitWaiters("rejoin", 1).getFirst().leaseId().orElseThrow();
    var second = inBackground(() -> locks.acquire("rejoin"));
    awaitWaiters("rejoin", 2);
    var _ = client.leases().revoke(lease);
    awaitWaiters("rejoin", 2);
    holder.close();
    second.join().close();
    first.join().close();
  }

  @Test
  void closingTheClientEndsItsLocksAndWaits() {
    var other = QuorateClient.connect(node.address());
    var theirs = other.locks().withTtl(Duration.ofSeconds(1));
    var lost = loss(theirs.acquire("crash"));
    var waiter = inBackground(() -> theirs.acquire("crash"));
    awaitWaiters("crash", 1);
    other.close();
    assertEquals(LockLoss.Reason.CLIENT_CLOSED, lost.join().reason());
    var failure = assertThrows(CompletionException.class, waiter::join);
    assertInstanceOf(QuorateException.class, failure.getCause());
    // Both leases expire.
    locks.acquire("crash").close();
  }

  @Test
  void aCallThatCannotLeaveTheQueueHasAnUnknownOutcome() {
    var cluster = clusters.start(singleNode());
    var unreachable = cluster.node("n1");
    var _ = unreachable.client().locks().withTtl(LONG).acquire("stuck");
    var waiters = ScanOptions.prefix("stuck/.waiters/");
    var other = QuorateClient.connect(unreachable.address());
    var waiter = inBackground(() -> other.locks().withTtl(LONG).acquire("stuck"));
    await().until(() -> unreachable.client().kv().scanPage(waiters).kvs().size() == 1);

    cluster.stop("n1");
    other.close();

    var failure = assertThrows(CompletionException.class, waiter::join).getCause();
    assertEquals(Outcome.UNKNOWN, assertInstanceOf(QuorateException.class, failure).outcome());
    cluster.start("n1");
    assertEquals(1, cluster.client().kv().scanPage(waiters).kvs().size());
  }

  @Test
  void observersSeeEachLeaderAndValue() throws InterruptedException {
    var elections = client.elections();
    var seen = new LinkedBlockingQueue<Optional<LockHolder>>();
    try (var _ = elections.observe("chair", seen::add)) {
      assertEquals(Optional.empty(), seen.take());
      var leader = elections.campaign("chair", "a");
      var next = inBackground(() -> elections.campaign("chair", "b"));
      awaitWaiters("chair", 1);
      assertEquals("a", seen.take().orElseThrow().value());
      assertTrue(leader.proclaim("a2"));
      var proclaimed =
          Optional.of(new Results.LockHolder("a2", leader.fencingToken(), leader.leaseId()));
      assertEquals(proclaimed, seen.take());
      assertEquals(proclaimed, elections.leader("chair"));
      assertTrue(leader.isHeld());
      leader.resign();
      assertEquals(Optional.empty(), seen.take());
      assertEquals("b", seen.take().orElseThrow().value());
      assertFalse(leader.proclaim("late"));
      next.join().resign();
    }
  }

  @Test
  void repeatedRequestsKeepThePlaceAndTheToken() {
    long holder = lease();
    long waiter = lease();
    var granted = acquire("repeat", holder, 0);
    assertTrue(granted.getAcquired());
    long place = acquire("repeat", waiter, 1).getQueuedRevision();
    assertEquals(place, acquire("repeat", waiter, 1).getQueuedRevision());
    var again = acquire("repeat", holder, 1);
    assertTrue(again.getAcquired());
    assertEquals(granted.getHolder(), again.getHolder());

    assertTrue(release("repeat", holder));
    assertFalse(acquire("repeat", lease(), 0).getAcquired(), "must not overtake an absent waiter");
    await().until(() -> acquire("repeat", waiter, 0).getAcquired());
    assertFalse(release("repeat", holder));
    assertEquals(waiter, locks.holder("repeat").orElseThrow().leaseId());
  }

  @Test
  void aWaitingRequestEndsWhenItsPlaceIsGone() {
    assertTrue(acquire("gone", lease(), 0).getAcquired());
    long lease = lease();
    var withdrawn = inBackground(() -> acquire("gone", lease, 60_000));
    awaitWaiters("gone", 1);
    assertFalse(release("gone", lease));
    assertFalse(withdrawn.join().getAcquired());
    assertEquals(List.of(), keys("gone/.waiters/"));

    var revoked = inBackground(() -> failure(() -> acquire("gone", lease, 60_000)));
    awaitWaiters("gone", 1);
    var _ = client.leases().revoke(lease);
    assertEquals(Status.Code.NOT_FOUND, revoked.join());
  }

  @Test
  void invalidRequestsAreRejected() {
    for (var name : List.of("", "x".repeat(1025), "a/.waiters", "a/.waiters/1")) {
      assertThrows(InvalidArgumentException.class, () -> locks.acquire(name));
    }
    assertThrows(IllegalArgumentException.class, () -> locks.withTtl(Duration.ZERO));
    assertThrows(TooLargeException.class, () -> client.elections().campaign("a", "x".repeat(4097)));
    assertEquals(Status.Code.INVALID_ARGUMENT, failure(() -> acquire("a", 0, 0)));
    assertEquals(Status.Code.INVALID_ARGUMENT, failure(() -> acquire("a", lease(), -1)));
    assertEquals(Status.Code.NOT_FOUND, failure(() -> acquire("a", 12345, 0)));
  }

  @Test
  void aHolderThatIsCutOffIsNotifiedOneGracePeriodEarly() {
    var cluster = clusters.start(singleNode());
    try (var holder = QuorateClient.connect(cluster.node("n1").address())) {
      var lock = holder.locks().withTtl(Duration.ofSeconds(5)).acquire("cut-off");
      long startNanos = System.nanoTime();
      var lost = loss(lock);
      cluster.stop("n1");
      assertEquals(LockLoss.Reason.EXPIRED, lost.join().reason());
      var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      assertTrue(elapsed.toMillis() < 4500, elapsed::toString);
      assertFalse(lock.isHeld());
    }
  }

  @Test
  void aLossIsFinalAndTheLockProtectsItsHolderUntilItIsClosed() {
    var cluster = clusters.start(primaryAndReplica());
    var primary = cluster.node("n1").client();
    var elections = primary.elections().withTtl(Duration.ofSeconds(8));
    assertThrows(
        IllegalArgumentException.class, () -> elections.withGracePeriod(Duration.ofMillis(4001)));
    var early = elections.withGracePeriod(Duration.ofSeconds(4));
    assertThrows(IllegalArgumentException.class, () -> early.withTtl(Duration.ofSeconds(7)));
    try (var leadership = early.campaign("final", "")) {
      long startNanos = System.nanoTime();
      // The primary applies the renewals, but no majority confirms them.
      cluster.stop("n2");
      assertEquals(LockLoss.Reason.EXPIRED, loss(leadership).join().reason());
      var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      assertTrue(elapsed.toMillis() < 5000, elapsed::toString);
      cluster.start("n2");
      var write = Transaction.when(leadership.guard()).then(Op.put("checkpoint", "x"));
      assertTrue(primary.kv().withWriteConcern(WriteConcern.ALL).transaction(write).succeeded());
      assertFalse(leadership.isHeld());
    }
    assertEquals(Optional.empty(), primary.elections().leader("final"));
  }

  @Test
  void aLockIsGrantedAndKeptOnlyWithAMajority() {
    var cluster = clusters.start(primaryAndReplica());
    // The holder must be notified even if the application has blocked its callback executor.
    var blocked = new LinkedBlockingQueue<Runnable>();
    try (var primary = cluster.node("n1").clientBuilder().callbackExecutor(blocked::add).build()) {
      var lost = loss(primary.locks().withTtl(Duration.ofSeconds(2)).acquire("held"));
      long lease = primary.leases().grant(LONG).id();
      cluster.stop("n2");
      // The first request creates the holder key on the primary, and the second one finds it.
      var service = LockGrpc.newBlockingStub(cluster.node("n1").direct().channel());
      var request = AcquireLockRequest.newBuilder().setName("new").setLeaseId(lease).build();
      var first = inBackground(() -> failure(() -> service.acquire(request)));
      await().until(() -> primary.locks().holder("new").isPresent());
      assertEquals(failure(() -> service.acquire(request)), first.join());
      assertEquals(LockLoss.Reason.EXPIRED, lost.join().reason());
    }
  }

  @Test
  void onlyALeaseThatHoldsOrAwaitsALockIsRenewedWithAMajority() throws Exception {
    var cluster = clusters.start(primaryAndReplica().set("replication.forward_writes", "true"));
    var n1 = cluster.node("n1");
    var primary = n1.client();
    long holder = primary.leases().grant(LONG).id();
    long waiter = primary.leases().grant(LONG).id();
    long former = primary.leases().grant(LONG).id();
    assertTrue(acquire(n1, "other", former, 0).getAcquired());
    assertTrue(acquire(n1, "job", holder, 0).getAcquired());
    assertFalse(acquire(n1, "job", waiter, 1).getAcquired());
    var _ = primary.kv().delete("other/.lock");
    primary.kv().put("plain", "v", PutOptions.defaults().withLeaseId(former));

    var forwarded = WriteRequest.newBuilder();
    forwarded.getConcernBuilder().setKind(Concern.Kind.LOCAL);
    forwarded.getOperationBuilder().getLeaseKeepAliveBuilder().setLeaseId(holder);
    var replica = KvGrpc.newBlockingStub(cluster.node("n2").direct().channel());
    assertEquals(Concern.Kind.MAJORITY, replica.write(forwarded.build()).getConcern().getKind());

    cluster.stop("n2");
    for (long lease : List.of(holder, waiter)) {
      // The last request is a deduplicated retry.
      for (var concern : List.of("", "&concern=local", "&concern=1", "&concern=1")) {
        var response = renew(n1.http(), lease, "timeout_ms=300" + concern);
        assertTrue(response.contains("CONCERN_NOT_MET"), response);
      }
    }
    var response = renew(n1.http(), former, "");
    assertTrue(response.contains("remaining_ms"), response);

    var local = primary.kv().withWriteConcern(WriteConcern.PRIMARY);
    var claim = Transaction.when().then(Op.put("direct/.lock", "", former));
    assertThrows(
        ConcernNotMetException.class,
        () -> local.withTimeout(Duration.ofSeconds(1)).transaction(claim));
  }

  @Test
  void keysWithoutALeaseNeitherHoldNorBlockALock() {
    long lease = lease();
    long copied = client.kv().put("copied/.lock", "stale").revision();
    IntStream.range(0, 40).forEach(i -> client.kv().put("copied/.waiters/0" + i, ""));
    client.kv().put("copied/.waiters/" + lease, "");
    assertEquals(Optional.empty(), locks.holder("copied"));

    var first = locks.tryAcquire("copied").orElseThrow();
    assertTrue(first.fencingToken() > copied);
    assertTrue(acquire("copied", lease, 1).getQueuedRevision() > first.fencingToken());
    // A put without a lease detaches the holder's key.
    client.kv().put("copied/.lock", "stale");
    assertEquals(LockLoss.Reason.REMOVED, loss(first).join().reason());
    assertEquals(Optional.empty(), locks.tryAcquire("copied"), "must not overtake the waiter");
    var second = acquire("copied", lease, 60_000);
    assertTrue(second.getAcquired());
    assertTrue(second.getHolder().getCreateRevision() > first.fencingToken());
    first.close();
  }

  @Test
  void waitersKeepTheirPlacesOnAFullDisk() {
    var cluster = clusters.start(singleNode().primary("async"));
    var n1 = cluster.node("n1");
    var other = n1.newClient();
    var holder = other.locks().withTtl(LONG).acquire("full");
    long lease = other.leases().grant(LONG).id();
    long place = acquire(n1, "full", lease, 1).getQueuedRevision();
    var last = inBackground(() -> other.locks().withTtl(LONG).acquire("full"));
    var waiters = ScanOptions.prefix("full/.waiters/");
    await().until(() -> other.kv().scanPage(waiters).kvs().size() == 2);

    cluster.stop("n1");
    cluster.set("disk.min_free_bytes", "1024TiB");
    cluster.start("n1");
    await()
        .untilAsserted(() -> assertThrows(DiskFullException.class, () -> other.kv().put("k", "v")));
    // The second request finds this node's copy of the queue.
    for (int i = 0; i < 2; i++) {
      assertEquals(place, acquire(n1, "full", lease, 1).getQueuedRevision());
    }
    assertThrows(DiskFullException.class, () -> other.locks().acquire("full"));

    holder.close();
    await().ignoreExceptions().until(() -> acquire(n1, "full", lease, 100).getAcquired());
    assertFalse(last.isDone());
    var _ = other.leases().revoke(lease);
    last.join().close();
    cluster.checkSafetyOnly();
  }

  @Test
  void aRequestThatIsRepeatedAfterARestoreGetsANewToken(@TempDir Path repository) throws Exception {
    var n1 = clusters.start(singleNode()).node("n1");
    var admin = n1.client();
    long lease = admin.leases().grant(LONG).id();
    assertTrue(acquire(n1, "job", lease, 0).getAcquired());
    var backup = TestBackups.create(admin, repository);
    var _ = admin.leases().revoke(lease);
    var lost = acquire(n1, "job", admin.leases().grant(LONG).id(), 0).getHolder();

    assertTrue(admin.admin().restore(TestBackups.point(repository, backup), _ -> {}).done());
    var repeated =
        await()
            .ignoreExceptions()
            .until(() -> acquire(n1, "job", lease, 0), AcquireLockReply::getAcquired);
    assertTrue(repeated.getHolder().getCreateRevision() > lost.getCreateRevision());
    assertEquals(repeated.getHolder(), acquire(n1, "job", lease, 0).getHolder());
  }

  /** Renews a lease over HTTP, with an idempotency key that depends only on the arguments. */
  private static String renew(String address, long lease, String query)
      throws IOException, InterruptedException {
    var url = URI.create("http://%s/v1/leases/%d/keep-alive?%s".formatted(address, lease, query));
    var request = HttpRequest.newBuilder(url).header("Idempotency-Key", lease + query);
    try (var http = HttpClient.newHttpClient()) {
      return http.send(request.POST(BodyPublishers.noBody()).build(), BodyHandlers.ofString())
          .body();
    }
  }

  private long lease() {
    return client.leases().grant(LONG).id();
  }

  private AcquireLockReply acquire(String name, long lease, int waitMs) {
    return acquire(node, name, lease, waitMs);
  }

  private static AcquireLockReply acquire(ClusterNode target, String name, long lease, int waitMs) {
    var request = AcquireLockRequest.newBuilder().setName(name).setLeaseId(lease).setWaitMs(waitMs);
    return LockGrpc.newBlockingStub(target.direct().channel())
        .withWaitForReady()
        .acquire(request.build());
  }

  private boolean release(String name, long lease) {
    var request = ReleaseLockRequest.newBuilder().setName(name).setLeaseId(lease).build();
    return LockGrpc.newBlockingStub(node.direct().channel()).release(request).getReleased();
  }

  private static Status.Code failure(Supplier<?> call) {
    return assertThrows(StatusRuntimeException.class, call::get).getStatus().getCode();
  }

  private List<KeyValue> keys(String prefix) {
    return client.kv().scanPage(ScanOptions.prefix(prefix)).kvs();
  }

  private List<KeyValue> awaitWaiters(String name, int count) {
    return await().until(() -> keys(name + "/.waiters/"), found -> found.size() == count);
  }

  private static CompletableFuture<LockLoss> loss(DistributedLock lock) {
    var lost = new CompletableFuture<LockLoss>();
    lock.onLost(lost::complete);
    return lost;
  }

  private static <T> CompletableFuture<T> inBackground(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, Thread::startVirtualThread);
  }
}
