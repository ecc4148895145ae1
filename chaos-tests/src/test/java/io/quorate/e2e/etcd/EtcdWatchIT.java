package io.quorate.e2e.etcd;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodeFaults.NodeThread;
import io.quorate.client.Grant;
import io.quorate.client.Kv;
import io.quorate.client.Op;
import io.quorate.client.Permission;
import io.quorate.client.Transaction;
import io.quorate.etcd.proto.CompactionRequest;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.MaintenanceGrpc;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.StatusRequest;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchResponse;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Outcome;
import io.quorate.server.api.KvApi;
import io.quorate.server.api.RequestException;
import io.quorate.testing.TestSeed;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class EtcdWatchIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          EtcdCluster.withStableLeader("etcd-watch")
              .set("change_log.operations", "1000")
              .set("etcd.progress_notify_interval", "1s"));

  private final Cluster cluster = SHARED.get();
  private final Kv kv = cluster.client().kv();

  /** A follower applies writes late, so it is usually behind the revisions that a test has seen. */
  private final ClusterNode node = cluster.followers().getFirst();

  private final Channel channel = EtcdCluster.channel(cluster, node);
  @AutoClose private final WatchClient stream = new WatchClient(channel);

  private long put(String key) {
    return put(kv, key);
  }

  private static long put(Kv target, String key) {
    return target.put(key, "v").write().observedRevision();
  }

  private void transaction(Stream<Op> steps) {
    kv.transaction(Transaction.when().then(steps.toArray(Op[]::new)));
  }

  private void trimChangeLog() {
    for (int i = 0; i < 11; i++) {
      transaction(IntStream.range(0, 100).mapToObj(n -> Op.put("filler/" + n, "")));
    }
  }

  @Test
  void everyHeaderIsAnExactResumePointDuringRandomWrites() {
    var random = new Random(TestSeed.random("etcd-watch").nextLong());
    var writes = new Random(random.nextLong());
    var model = new WatchModel(put("other"));
    var writer =
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 200).forEach(_ -> model.write(kv, writes)),
            Thread::startVirtualThread);
    var watches = new ArrayList<WatchCreateRequest>();
    var responses = new ArrayList<WatchResponse>();
    for (boolean last = false; !last; ) {
      last = writer.isDone();
      if (watches.size() < 60) {
        watches.add(model.randomWatch(random));
        stream.send("create_request {" + watches.getLast() + "}");
      }
      long written = model.revision();
      stream.send("progress_request {}");
      do {
        responses.add(stream.next());
      } while (responses.getLast().getWatchId() != -1);
      assertTrue(responses.getLast().getHeader().getRevision() >= written);
    }
    writer.join();
    for (int id = 0; id < watches.size(); id++) {
      model.check(id, watches.get(id), responses);
    }
  }

  @Test
  void aSlowFollowerShowsEveryWriteThatItHasAcknowledged() {
    var etcd = KVGrpc.newBlockingStub(channel);
    var key = ByteString.copyFromUtf8("own");
    var put = PutRequest.newBuilder().setKey(key).build();
    var get = RangeRequest.newBuilder().setKey(key).setSerializable(true);
    node.faults().slowApply(Duration.ofMillis(20));
    try {
      // A burst of watches starts without a linearizable read, so the later rounds depend on none.
      for (int round = 0; round < 30; round++) {
        long revision = etcd.put(put).getHeader().getRevision();
        long shown =
            switch (round % 4) {
              case 0 -> etcd.range(get.setRevision(0).build()).getKvs(0).getModRevision();
              case 1 -> etcd.range(get.setRevision(revision).build()).getHeader().getRevision();
              case 2 -> stream.create("key: 'other'").getHeader().getRevision();
              default ->
                  MaintenanceGrpc.newBlockingStub(channel)
                      .status(StatusRequest.getDefaultInstance())
                      .getHeader()
                      .getRevision();
            };
        assertEquals(revision, shown, "round " + round);
        IntStream.range(0, 3).forEach(_ -> stream.create("key: 'other'"));
      }
    } finally {
      node.faults().end();
    }
  }

  @Test
  void aStalledFollowerAcknowledgesNoWriteButRenewsLeasesAndServesItsData() throws Exception {
    var etcd = EtcdStubs.connect(cluster, node);
    long lease = etcd.grant();
    var get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setSerializable(true);
    node.faults().block(NodeThread.APPLY);
    try {
      var put = etcd.put("stalled", 0);
      await().until(() -> kv.get("stalled").kv().isPresent());
      var renewals = etcd.keepAlives();
      renewals.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
      long renewed = renewals.read().getHeader().getRevision();
      assertTrue(etcd.kv().range(get.build()).getHeader().getRevision() >= renewed);
      assertEquals("etcdserver: request timed out", EtcdStubs.failure(put::get));
    } finally {
      node.faults().end();
    }
  }

  @Test
  void oneStreamCanHaveThousandsOfOverlappingRanges() {
    int count = 2_500;
    for (int i = 0; i < count; i++) {
      stream.create("key: 'many/" + i + "' range_end: 'manz'");
    }
    assertEquals(Collections.nCopies(count, put("many/z")), stream.drainRevisions());
  }

  @Test
  void requestsAreAnsweredInOrderAndABadOneAffectsNoOtherWatch() {
    List.of(1, 0, 1, 0)
        .forEach(id -> stream.send("create_request { key: 'id' watch_id: " + id + "}"));
    assertEquals(
        List.of(1L, 0L, -1L, 2L),
        Stream.generate(stream::next).limit(4).map(WatchResponse::getWatchId).toList());
    assertEquals(
        "mvcc: duplicate watch ID provided on the WatchStream", stream.refusal("watch_id: 2"));
    assertEquals("mvcc: watcher range is empty", stream.refusal("key: 'b' range_end: 'b'"));
    assertTrue(stream.refusal("start_revision: -1").endsWith("has been compacted"));
    assertTrue(stream.refusal("key: '" + "k".repeat(20_000) + "'").contains("20000 bytes"));

    List.of(99, 0, 2).forEach(id -> stream.send("cancel_request { watch_id: " + id + "}"));
    assertEquals(0, stream.next().getWatchId());
    assertTrue(stream.next().getCanceled());
    stream.call().halfClose();
    put("id");
    assertEquals(1, stream.next().getWatchId());
  }

  @Test
  void aFutureWatchGetsNoEarlierEventOrProgress() {
    long start = put("future") + 3;
    stream.create("key: 'future' progress_notify: true start_revision: " + start);
    stream.send("progress_request {}");
    long idle = stream.create("key: 'idle' progress_notify: true").getWatchId();
    WatchResponse notification = stream.next();
    assertEquals(idle, notification.getWatchId());
    assertEquals(start - 3, notification.getHeader().getRevision());

    IntStream.range(0, 3).forEach(_ -> put("future"));
    assertEquals(List.of(start), stream.drainRevisions());
  }

  @Test
  void aRevisionIsSplitOnlyIntoRequestedAndConsecutiveFragments() {
    List<Op> puts =
        IntStream.range(0, 4).mapToObj(i -> Op.put("large/" + i, "x".repeat(300_000))).toList();
    transaction(puts.stream());
    String watch = "key: 'large/' range_end: 'large0' prev_kv: true fragment: ";
    List.of(false, true, true).forEach(fragment -> stream.create(watch + fragment));
    transaction(puts.stream());

    var shapes = new StringBuilder();
    for (WatchResponse response : stream.drain()) {
      shapes.append(
          "%d:%d%s"
              .formatted(
                  response.getWatchId(),
                  response.getEventsCount(),
                  response.getFragment() ? "+" : "\n"));
    }
    assertEquals(List.of("0:4", "1:3+1:1", "2:3+2:1"), shapes.toString().lines().sorted().toList());
  }

  @Test
  void aStalledReplayStarvesNoOtherWatchAndIsCanceledOnceItsEventsAreTrimmed() {
    long start = put("replay");
    IntStream.range(0, 16).forEach(_ -> kv.put("replay", "x".repeat(270_000)));
    var narrow =
        NettyChannelBuilder.forTarget(node.etcd())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .build();
    cluster.onClose(narrow::shutdownNow);
    try (var slow = new WatchClient(narrow)) {
      long live = slow.create("key: 'live'").getWatchId();
      slow.create("key: 'replay' start_revision: " + start);
      // The progress reply shows that this node has dispatched the event.
      stream.create("key: 'live'");
      assertEquals(List.of(put("live")), stream.drainRevisions());

      long next = start;
      WatchResponse response = slow.next();
      for (; !response.getCanceled(); response = slow.next()) {
        if (response.getWatchId() == live) {
          trimChangeLog();
          assertEquals(List.of(), stream.drain());
        } else {
          assertEquals(next, response.getEvents(0).getKv().getModRevision());
          next += response.getEventsCount();
          assertTrue(next < start + 16, "the replay was buffered, or preceded the live event");
        }
      }
      assertTrue(response.getCompactRevision() > next);
    }
  }

  @Test
  void aWatchCanStartAtTheRevisionThatATrimmedOneReports() {
    long old = put("trimmed");
    trimChangeLog();
    long recent = put("trimmed");
    String watch = "key: 'trimmed' prev_kv: true start_revision: ";
    stream.create(watch + stream.compaction(watch + old));
    assertEquals(List.of(recent), stream.drainRevisions());
  }

  @Test
  void aWatchBelowTheCompactionRevisionEndsItsHalfClosedStream() throws Exception {
    long old = put("foo");
    long floor = put("foo");
    var _ =
        KVGrpc.newBlockingStub(channel)
            .compact(CompactionRequest.newBuilder().setRevision(floor).build());
    assertEquals(floor, stream.compaction("key: 'foo' start_revision: " + old));
    stream.create("key: 'foo' start_revision: " + floor);
    assertEquals(List.of(floor), stream.drainRevisions());
    for (int id = 0; id < 2; id++) {
      stream.send("cancel_request { watch_id: " + id + "}");
      assertTrue(stream.next().getCanceled());
    }
    stream.call().halfClose();
    assertNull(stream.call().read());

    try (var http = cluster.security().newHttpClient()) {
      var request =
          EtcdCluster.post(
              cluster,
              node,
              "/v3/watch",
              "{'create_request':{'key':'Zm9v','start_revision':" + old + "}}");
      List<String> lines = http.send(request.build(), BodyHandlers.ofLines()).body().toList();
      assertEquals(2, lines.size(), lines::toString);
      assertTrue(lines.getLast().contains("\"compact_revision\":\"" + floor), lines::toString);
    }
  }

  @Test
  void aRestoreEndsTheStreamAndItsDiscardedRevisionsAreCompacted(@TempDir Path backups)
      throws Exception {
    EtcdCluster.named("etcd-watch-restore")
        .nodes(1)
        .run(single -> {
          String endpoints = "--endpoints=" + single.node(1).address();
          Channel connection = EtcdCluster.channel(single, single.node(1));
          String watch = "key: 'k' prev_kv: true start_revision: ";
          var before = new WatchClient(connection);
          before.create(watch + 1);
          long kept = put(single.client().kv(), "k");
          InProcessCli.run("backup", "create", backups.toString(), endpoints).expect(0);
          long lost = put(single.client().kv(), "k");
          assertEquals(List.of(kept, lost), before.drainRevisions());

          InProcessCli.run(
                  "backup", "restore", backups.toString(), "--in-place", "--accept-loss", endpoints)
              .expect(0);
          var ended = assertThrows(StatusException.class, () -> before.call().read()).getStatus();
          assertEquals(Status.Code.UNAVAILABLE, ended.getCode());
          assertFalse(
              ended.toString().contains("etcdserver: no leader"), "clients would not resume");

          single.awaitAllServing();
          try (var after = new WatchClient(connection)) {
            long jump = after.compaction(watch + (lost + 1));
            assertTrue(jump > lost + 1);
            after.create(watch + jump);
            assertEquals(List.of(), after.drain());
            put(single.recreateClient().client().kv(), "k");
            var event = after.next().getEvents(0);
            assertEquals(jump + 1, event.getKv().getModRevision());
            assertEquals(kept, event.getPrevKv().getModRevision());
          }
        });
  }

  @Test
  void aPassingConditionDoesNotRefuseAWatch() throws Exception {
    var failures = new ConcurrentLinkedQueue<Supplier<RequestException>>();
    KvApi.Interceptor failOnce =
        api ->
            new KvApi(
                api.writes(),
                api.reads(),
                (request, context) -> {
                  var failure = failures.poll();
                  return failure == null
                      ? api.watches().watch(request, context)
                      : CompletableFuture.supplyAsync(failure, Thread::startVirtualThread)
                          .thenCompose(CompletableFuture::failedFuture);
                });
    EtcdCluster.named("etcd-watch-start")
        .nodes(1)
        .beforeStart(created -> created.node(1).intercept(failOnce))
        .run(single -> {
          // On full disks, a write trims the revision that precedes it.
          Supplier<RequestException> trimmed =
              () -> {
                put(single.client().kv(), "k");
                return RequestException.of(
                    ErrorCode.CURSOR_EXPIRED, Outcome.NOT_APPLIED, "injected");
              };
          try (var watches = new WatchClient(EtcdCluster.channel(single, single.node(1)))) {
            failures.add(trimmed);
            watches.create("key: 'k' prev_kv: true");
            assertEquals(List.of(put(single.client().kv(), "k")), watches.drainRevisions());

            failures.add(() -> RequestException.overloaded(20, "injected"));
            watches.send("create_request { key: 'k' }");
            EtcdCluster.assertFails(Status.Code.UNAVAILABLE, "injected", watches.call()::read);
          }
          try (var watches = new WatchClient(EtcdCluster.channel(single, single.node(1)))) {
            failures.addAll(Collections.nCopies(20, trimmed));
            watches.send("create_request { key: 'k' }");
            EtcdCluster.assertFails(Status.Code.UNAVAILABLE, "injected", watches.call()::read);
          }
        });
  }

  @Test
  void permissionsApplyToEachWatchAlsoAfterItHasStarted() throws Exception {
    EtcdCluster.named("etcd-watch-auth")
        .nodes(1)
        .tls()
        .run(secure -> {
          var auth = secure.client().admin().auth();
          for (String prefix : List.of("a", "b")) {
            auth.createRole(prefix, List.of(Grant.keys(Permission.READ, prefix)));
          }
          auth.createUser("app", List.of("a", "b"));
          auth.enable();
          String denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
          var connection =
              secure.connect(secure.node(1).etcd(), secure.security().issueClient("app"));
          secure.onClose(connection::shutdownNow);
          try (var app = new WatchClient(connection)) {
            assertEquals(denied, app.refusal("key: 'a' range_end: 'c0'"));
            assertEquals(denied, app.refusal("key: 'a' range_end: '\\0'"));
            long both = app.create("key: 'a5' range_end: 'b5' prev_kv: true").getWatchId();
            app.create("key: 'a'");

            auth.revokeRole("app", "b");
            put(secure.client().kv(), "b1");
            assertEquals(
                WatchResponse.newBuilder()
                    .setWatchId(both)
                    .setCanceled(true)
                    .setCancelReason(denied)
                    .build(),
                app.next().toBuilder().clearHeader().build());
            assertEquals(List.of(put(secure.client().kv(), "a")), app.drainRevisions());
          }
        });
  }
}
