package io.quorate.e2e.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.quorate.e2e.etcd.EtcdStubs.SLOW_COMMIT_SECONDS;
import static io.quorate.e2e.etcd.EtcdStubs.failure;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.quorate.chaos.SharedCluster;
import io.quorate.etcd.proto.LeaderKey;
import io.quorate.etcd.proto.LeaderRequest;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.LeaseLeasesRequest;
import io.quorate.etcd.proto.LeaseStatus;
import io.quorate.etcd.proto.LeaseTimeToLiveRequest;
import io.quorate.etcd.proto.LeaseTimeToLiveResponse;
import io.quorate.etcd.proto.ProclaimRequest;
import io.quorate.etcd.proto.ResignRequest;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.proto.v1.WriteReply;
import io.quorate.server.admission.ProcessResources;
import io.quorate.server.api.ClientKey;
import io.quorate.server.api.Deadline;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import io.quorate.server.api.RequestMemoryLimiter;
import java.net.http.HttpClient;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the behavior of leases and locks that depends on size, time or concurrent calls. */
@Timeout(300)
class EtcdLeasesAndLocksIT {
  private static final int MAX_WAITS = 4;

  /** A write that the test submits and answers itself. */
  private record HeldWrite(
      ClientKey client, Supplier<WriteReply> submit, CompletableFuture<WriteReply> reply) {
    void release() {
      reply.complete(submit.get());
    }
  }

  private static volatile Runnable afterRead = () -> {};

  private static final AtomicReference<@Nullable CompletableFuture<HeldWrite>> NEXT_WRITE =
      new AtomicReference<>();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          EtcdCluster.named("etcd-locks")
              .nodes(1)
              .beforeStart(cluster ->
                  cluster.node(1).intercept((KvApi.Interceptor) EtcdLeasesAndLocksIT::intercept))
              .set("lock.max_waits_per_client", String.valueOf(MAX_WAITS)));

  private final EtcdStubs etcd = EtcdStubs.connect(SHARED.get(), SHARED.get().node(1));

  @AfterEach
  void disconnect() {
    etcd.channel().shutdownNow();
  }

  @Test
  void aLargeLeaseIsListedAndRevokedCompletely() {
    long lease = leaseWithKeys("large/", 4000);
    assertEquals(4000, timeToLive(lease).getKeysCount());

    etcd.revoke(lease);
    assertEquals(List.of(), etcd.list("large/"));
    assertEquals(-1, timeToLive(lease).getTTL());
  }

  @Test
  void keysThatDoNotFitInAResponseAreRefused() {
    long lease = leaseWithKeys("x".repeat(4000), 1100);
    String refusal = failure(() -> timeToLive(lease));
    assertTrue(refusal.contains("`quorate lease show`"), refusal);
  }

  @Test
  void manyLeasesAreListedAndRenewedInOrder() throws Exception {
    var ids = LongStream.rangeClosed(1, 1100).boxed().toList();
    var stub = LeaseGrpc.newFutureStub(etcd.channel());
    for (List<Long> batch : Lists.partition(ids, 100)) {
      Futures.allAsList(
              batch.stream()
                  .map(id ->
                      stub.leaseGrant(
                          LeaseGrantRequest.newBuilder().setID(id).setTTL(600 + id).build()))
                  .toList())
          .get();
    }
    var listed = etcd.leases().leaseLeases(LeaseLeasesRequest.getDefaultInstance());
    assertTrue(Lists.transform(listed.getLeasesList(), LeaseStatus::getID).containsAll(ids));

    var stream = etcd.keepAlives();
    for (long id = -1; id < 300; id++) {
      stream.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    }
    stream.halfClose();
    for (long id = -1; id < 300; id++) {
      var response = stream.read();
      assertEquals(id, response.getID());
      assertEquals(
          id > 0 ? 600 + (double) id : 0,
          (double) response.getTTL(),
          id > 0 ? SLOW_COMMIT_SECONDS : 0);
      assertTrue(response.getHeader().getRevision() > 0);
    }
    assertNull(stream.read());
  }

  @Test
  void theRemainingTimeDecreasesWithoutWrites() {
    long lease = etcd.grant();
    await().until(() -> timeToLive(lease).getTTL() < 599);
  }

  @Test
  void aReplyAfterASlowCommitReportsNoMoreTimeThanTheLeaseHas() throws Exception {
    long lease = 1L << 40;
    var write = holdNextWrite();
    var granted =
        LeaseGrpc.newFutureStub(etcd.channel())
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
    replyOnceTtlIs(596, lease, write.get());
    // The remaining time is rounded down, and has decreased since the reply.
    assertTrue(granted.get().getTTL() <= timeToLive(lease).getTTL() + 2);

    var stream = etcd.keepAlives();
    write = holdNextWrite();
    stream.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    replyOnceTtlIs(598, lease, write.get());
    long reported = stream.read().getTTL();
    assertTrue(reported > 590 && reported <= 599, "TTL " + reported);

    // A TTL of 0 would tell the client that a lease is gone, although it may still exist.
    var _ = etcd.leases().leaseGrant(LeaseGrantRequest.newBuilder().setID(lease + 1).build());
    write = holdNextWrite();
    stream.write(LeaseKeepAliveRequest.newBuilder().setID(lease + 1).build());
    replyOnceTtlIs(-1, lease + 1, write.get());
    assertEquals("etcdserver: request timed out", failure(stream::read));
  }

  private void replyOnceTtlIs(long seconds, long lease, HeldWrite write) {
    WriteReply committed = write.submit.get();
    await().until(() -> timeToLive(lease).getTTL() <= seconds);
    write.reply.complete(committed);
  }

  @Test
  void aMissingLeaseFailsAPutOrALock() {
    for (long lease : List.of(-1L, Long.MAX_VALUE)) {
      assertEquals("etcdserver: requested lease not found", failure(etcd.put("k", lease)::get));
      assertEquals("etcdserver: requested lease not found", failure(etcd.lock("k", lease)::get));
    }
  }

  @Test
  void canceledAndExpiredWaitersLeaveTheQueue() throws Exception {
    long lease = etcd.grant();
    ByteString held = etcd.lock("queue", lease).get().getKey();
    assertEquals("queue/" + Long.toHexString(lease), held.toStringUtf8());
    long revoked = etcd.grant();
    var canceled = etcd.lock("queue", etcd.grant());
    var expired = etcd.campaign("queue", revoked, "value");
    etcd.awaitKeys("queue/", 3);
    var last = etcd.lock("queue", 0);
    etcd.awaitKeys("queue/", 4);

    canceled.cancel(true);
    etcd.revoke(revoked);
    assertEquals("mutex: session is expired", failure(expired::get));
    etcd.awaitKeys("queue/", 2);
    assertFalse(last.isDone());
    etcd.unlock(held).get();
    assertEquals(last.get().getKey(), etcd.list("queue/").getFirst().getKey());
  }

  @Test
  void cancelingAnEarlierCallDoesNotAffectItsRetry() throws Exception {
    ByteString held = etcd.lock("retry", etcd.grant()).get().getKey();
    long lease = etcd.grant();
    var earlier = etcd.lock("retry", lease);
    etcd.awaitKeys("retry/", 2);
    var retry = etcd.lock("retry", lease);
    await().until(() -> etcd.list("retry/").stream().anyMatch(key -> key.getVersion() == 2));
    earlier.cancel(true);
    etcd.unlock(held).get();
    assertEquals(retry.get().getKey(), etcd.list("retry/").getFirst().getKey());
  }

  @Test
  void theLateCleanupOfACanceledCallDoesNotReleaseTheLockOfItsRetry() throws Exception {
    ByteString held = etcd.lock("late", etcd.grant()).get().getKey();
    long lease = etcd.grant();
    var earlier = etcd.lock("late", lease);
    etcd.awaitKeys("late/", 2);
    var heldWrite = holdNextWrite();
    earlier.cancel(true);
    HeldWrite cleanup = heldWrite.get();
    etcd.unlock(held).get();
    etcd.lock("late", lease).get();
    cleanup.release();
    assertEquals(1, etcd.list("late/").size());
  }

  @Test
  void aRejectedCleanupIsRepeated() throws Exception {
    etcd.lock("overload", etcd.grant()).get();
    var waiter = etcd.lock("overload", 0);
    etcd.awaitKeys("overload/", 2);
    var cleanup = holdNextWrite();
    waiter.cancel(true);
    cleanup.get().reply.completeExceptionally(RequestException.overloaded(1, "injected"));
    etcd.awaitKeys("overload/", 1);
  }

  @Test
  void aCanceledCallDoesNotTakeOverTheKeyOfItsRetry() throws Exception {
    ByteString held = etcd.lock("slow", etcd.grant()).get().getKey();
    long lease = etcd.grant();
    var heldWrite = holdNextWrite();
    var earlier = etcd.campaign("slow", lease, "earlier");
    HeldWrite join = heldWrite.get();
    earlier.cancel(true);
    var retry = etcd.campaign("slow", lease, "retry");
    etcd.awaitKeys("slow/", 2);
    join.release();
    etcd.unlock(held).get();
    retry.get();
    assertEquals("retry", etcd.list("slow/").getFirst().getValue().toStringUtf8());
  }

  @Test
  void aClientThatHasUsedUpItsMemoryKeepsItsLeases() throws Exception {
    etcd.put("share", 0).get();
    var write = holdNextWrite();
    var put = etcd.put("share", 0);
    write.get().release();
    put.get();
    var limiter = ProcessResources.ofThisProcess().requests();
    var load = new ArrayList<>(List.of(limiter.open(write.get().client)));
    try {
      load.getFirst().resize(Runtime.getRuntime().maxMemory());
      assertThrows(
          RequestException.class,
          () -> {
            while (true) {
              load.add(limiter.open(write.get().client));
              load.getLast().grow(8 << 10);
            }
          });
      load.getLast().resize(16 << 10);
      assertEquals("etcdserver: too many requests", failure(etcd.put("share", 0)::get));
      var stream = etcd.keepAlives();
      stream.write(LeaseKeepAliveRequest.newBuilder().setID(etcd.grant()).build());
      assertEquals(600, (double) stream.read().getTTL(), SLOW_COMMIT_SECONDS);
    } finally {
      load.forEach(RequestMemoryLimiter.Reservation::close);
    }
  }

  @Test
  void theLargeReplyOfAReadOnlyTransactionNeedsMemory() throws Exception {
    leaseWithKeys("a".repeat(4000), 300);
    assertEquals(300, etcd.list("aaa").size());
    String txn = "{'success':[{'request_range':{'key':'YWFh','range_end':'YWFi'}}]}";
    var request = EtcdCluster.post(SHARED.get(), SHARED.get().node(1), "/v3/kv/txn", txn).build();
    try (var http = HttpClient.newHttpClient();
        var load = ProcessResources.ofThisProcess().requests().open(ClientKey.UNIDENTIFIED)) {
      assertEquals(200, http.send(request, BodyHandlers.discarding()).statusCode());
      afterRead = () -> load.resize(Runtime.getRuntime().maxMemory());
      assertEquals(429, http.send(request, BodyHandlers.discarding()).statusCode());
    } finally {
      afterRead = () -> {};
    }
  }

  private static Future<HeldWrite> holdNextWrite() {
    var held = new CompletableFuture<HeldWrite>();
    NEXT_WRITE.set(held);
    return held;
  }

  private static KvApi intercept(KvApi api) {
    return api.withReads((read, context) ->
            api.reads().read(read, context).whenComplete((_, _) -> afterRead.run()))
        .withWrites((writes, context, executor) -> {
          var held = NEXT_WRITE.getAndSet(null);
          if (held == null) {
            return api.writes().writeAll(writes, context, executor);
          }
          var reply = new CompletableFuture<WriteReply>();
          var extended = context.withDeadline(Deadline.after(Duration.ofMinutes(1)));
          held.complete(
              new HeldWrite(
                  context.caller().client(),
                  () -> api.writes().writeAll(writes, extended, executor).getFirst().join(),
                  reply));
          return List.of(reply);
        });
  }

  @Test
  void theLimitOnWaitersDoesNotApplyToAFreeLock() throws Exception {
    etcd.lock("busy", etcd.grant()).get();
    var waiters = Stream.generate(() -> etcd.lock("busy", 0)).limit(MAX_WAITS + 1).toList();
    await().until(() -> waiters.stream().anyMatch(Future::isDone));
    var rejected = waiters.stream().filter(Future::isDone).findFirst().orElseThrow();
    assertEquals(
        Status.Code.RESOURCE_EXHAUSTED, Status.fromThrowable(rejected.exceptionNow()).getCode());
    etcd.lock("free", 0).get();

    // A rejected call removes its key even if the reply to the key's creation was lost.
    long lease = etcd.grant();
    var join = holdNextWrite();
    var unanswered = etcd.lock("busy", lease);
    var _ = join.get().submit.get();
    join.get()
        .reply
        .completeExceptionally(
            RequestException.of(ErrorCode.LEADERSHIP_LOST, Outcome.UNKNOWN, "injected"));
    assertEquals("etcdserver: too many requests", failure(unanswered::get));
    waiters.forEach(waiter -> waiter.cancel(true));
    etcd.awaitKeys("busy/", 1);
  }

  @Test
  void theKeysOfNativeLocksAreRefused() {
    assertTrue(failure(etcd.lock("job/.waiters", 0)::get).contains("native lock"));
    assertTrue(failure(etcd.unlock(copyFromUtf8("job/.lock"))::get).contains("native lock"));
  }

  @Test
  void anObserverSeesEveryLeaderAndValue() throws Exception {
    var name = LeaderRequest.newBuilder().setName(copyFromUtf8("vote")).build();
    var observed = etcd.elections().observe(name);
    assertEquals("election: no leader", failure(() -> etcd.elections().leader(name)));
    LeaderKey first = etcd.campaign("vote", etcd.grant(), "a").get().getLeader();
    assertEquals("a", observed.next().getKv().getValue().toStringUtf8());
    var second = etcd.campaign("vote", etcd.grant(), "c");
    etcd.awaitKeys("vote/", 2);

    var proclaim =
        ProclaimRequest.newBuilder().setLeader(first).setValue(copyFromUtf8("b")).build();
    var _ = etcd.elections().proclaim(proclaim);
    var _ = etcd.elections().resign(ResignRequest.newBuilder().setLeader(first).build());
    assertEquals("b", observed.next().getKv().getValue().toStringUtf8());
    assertEquals("c", observed.next().getKv().getValue().toStringUtf8());
    assertEquals(second.get().getLeader().getKey(), etcd.elections().leader(name).getKv().getKey());
    assertEquals("election: not leader", failure(() -> etcd.elections().proclaim(proclaim)));
  }

  private long leaseWithKeys(String prefix, int count) {
    long lease = etcd.grant();
    for (int start = 0; start < count; start += 100) {
      var txn = TxnRequest.newBuilder();
      for (int i = start; i < start + 100; i++) {
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(copyFromUtf8(prefix + i))
            .setLease(lease);
      }
      assertTrue(etcd.kv().txn(txn.build()).getSucceeded());
    }
    return lease;
  }

  private LeaseTimeToLiveResponse timeToLive(long lease) {
    return etcd.leases()
        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build());
  }
}
