package io.quorate.e2e.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.etcd.proto.Event;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.RangeResponse;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.etcd.proto.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Reads and deletes more data than fits in the heap of nodes with the smallest memory budget. */
@Tag(Tier.SERIAL)
class EtcdLargeDataIT {
  @RegisterExtension
  static final SharedCluster CLUSTER =
      new SharedCluster(
          Cluster.named("etcd-large-data")
              .productionJvm()
              .mirror("m1", "n1", "n2", "n3")
              .set("etcd.enabled", "true")
              .set("memory.budget", "512MiB"));

  private final Cluster cluster = CLUSTER.get();
  private final ClusterNode leader = cluster.leader();
  private final long term = leader.status().raft().term();
  private final ClusterNode follower = cluster.followers().getFirst();
  private final EtcdStubs etcd = EtcdStubs.connect(cluster, leader);

  @AfterEach
  void noNodeHasFailed() {
    assertEquals(term, leader.status().raft().term());
    cluster.awaitEqualDigests();
  }

  private static RangeRequest range(String start, String end) {
    return RangeRequest.newBuilder()
        .setKey(copyFromUtf8(start))
        .setRangeEnd(copyFromUtf8(end))
        .build();
  }

  private WatchClient watch(String fields) {
    var client = new WatchClient(EtcdCluster.channel(cluster, follower));
    client.create(fields);
    return client;
  }

  private static void assertDeletes(String prefix, int keys, long revision, List<Event> events) {
    assertEquals(keys, events.size());
    for (int i = 0; i < keys; i++) {
      assertEquals(prefix + (100_000 + i), events.get(i).getKv().getKey().toStringUtf8());
      assertEquals(revision, events.get(i).getKv().getModRevision());
    }
  }

  @Test
  void listsAndDeletesAHundredMegabytes() throws Exception {
    etcd.fill("large/", 200, 500_000);
    RangeRequest twentyMegabytes = range("large/", "large/100040");
    List<? extends Future<RangeResponse>> ranges =
        IntStream.range(0, 10)
            .mapToObj(_ -> KVGrpc.newFutureStub(EtcdCluster.channel(cluster, follower)))
            .map(stub -> stub.range(twentyMegabytes))
            .toList();
    for (Future<RangeResponse> range : ranges) {
      assertEquals(40, range.get().getKvsCount());
    }
    EtcdCluster.assertFails(
        Status.Code.INVALID_ARGUMENT,
        "raise memory.budget",
        () -> etcd.kv().range(range("large/", "large0")));

    String all = "key: 'large/' range_end: 'large0' ";
    try (var keys = watch(all);
        var fragments = watch(all + "prev_kv: true fragment: true");
        var tooLarge = watch(all + "prev_kv: true")) {
      long revision = etcd.delete("large/").getHeader().getRevision();
      assertDeletes("large/", 200, revision, keys.next().getEventsList());
      var events = new ArrayList<Event>();
      for (boolean more = true; more; ) {
        WatchResponse fragment = fragments.next();
        for (Event event : fragment.getEventsList()) {
          assertEquals(500_000, event.getPrevKv().getValue().size());
          events.add(event.toBuilder().clearPrevKv().build());
        }
        more = fragment.getFragment();
      }
      assertDeletes("large/", 200, revision, events);
      assertEquals(revision + 1, tooLarge.next().getCompactRevision());
    }
  }

  @Test
  void deletesAHundredThousandKeysWhileANodeIsKilled() throws Exception {
    etcd.fill("small/", 100_000, 16);
    ClusterNode killed = cluster.followers().getLast();
    cluster.awaitEqualDigests();
    String all = "key: 'small/' range_end: 'small0' ";
    try (var keys = watch(all);
        var previous = watch(all + "prev_kv: true");
        var one = watch("key: 'small/150000'");
        var puts = watch(all + "filters: NODELETE")) {
      long index = leader.status().raft().commitIndex();
      var delete = CompletableFuture.supplyAsync(() -> etcd.delete("small/"));
      await().until(() -> killed.status().raft().commitIndex() > index);
      killed.kill();
      assertEquals(100_000, delete.get().getDeleted());
      long revision = delete.get().getHeader().getRevision();
      assertDeletes("small/", 100_000, revision, keys.next().getEventsList());
      assertDeletes("small/", 100_000, revision, previous.next().getEventsList());
      assertEquals(1, one.next().getEventsCount());
      etcd.put("small/after", 0).get();
      for (WatchClient client : List.of(keys, previous, puts)) {
        WatchResponse next = client.next();
        assertFalse(next.getFragment());
        assertEquals(revision + 1, next.getEvents(0).getKv().getModRevision());
      }
    }
    cluster.start(killed.name());
    assertEquals(1, EtcdStubs.connect(cluster, killed).list("small/").size());
  }

  @Test
  void aSmallTransactionCannotExhaustTheHeapByRewritingLargeValues() {
    etcd.fill("kept/", 32, 1_000_000);
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < 32; i++) {
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(copyFromUtf8("kept/" + (100_000 + i)))
          .setIgnoreValue(true);
      if (i == 15) {
        assertTrue(etcd.kv().txn(txn.build()).getSucceeded());
      }
    }
    EtcdCluster.assertFails(
        Status.Code.INVALID_ARGUMENT, "32 MiB of memory", () -> etcd.kv().txn(txn.build()));
    assertEquals(32, etcd.delete("kept/").getDeleted());
  }

  @Test
  void aClientThatDoesNotReadItsRangeIsDisconnectedWhenOthersNeedTheMemory() throws Exception {
    etcd.fill("stalled/", 80, 500_000);
    RangeRequest all = range("stalled/", "stalled0");
    var channel = EtcdCluster.channel(cluster, leader);
    var headers = new CompletableFuture<Metadata>();
    var closed = new CompletableFuture<Status>();
    ClientCall<RangeRequest, RangeResponse> stalled =
        channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
    stalled.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata received) {
            headers.complete(received);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
          }
        },
        new Metadata());
    stalled.sendMessage(all);
    stalled.halfClose();
    headers.get();

    var large = KVGrpc.newFutureStub(etcd.channel()).range(all);
    etcd.fill("stalled/", 2, 500_000);
    assertEquals(2, etcd.kv().range(range("stalled/", "stalled/100002")).getKvsCount());
    assertEquals(80, large.get().getKvsCount());
    // The client keeps the part that it has received until it reads, which Netty reports as a leak.
    stalled.request(1);
    assertFalse(closed.get().isOk());
    assertEquals(80, etcd.delete("stalled/").getDeleted());
  }
}
