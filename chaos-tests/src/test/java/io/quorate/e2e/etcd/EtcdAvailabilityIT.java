package io.quorate.e2e.etcd;

import static io.quorate.e2e.etcd.EtcdCluster.assertFails;
import static io.quorate.e2e.etcd.EtcdCluster.withMetadata;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status.Code;
import io.grpc.stub.BlockingClientCall;
import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.NodeStatus.State;
import io.quorate.etcd.proto.AlarmRequest;
import io.quorate.etcd.proto.AlarmType;
import io.quorate.etcd.proto.AuthGrpc;
import io.quorate.etcd.proto.AuthenticateRequest;
import io.quorate.etcd.proto.ClusterGrpc;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseKeepAliveRequest;
import io.quorate.etcd.proto.MaintenanceGrpc;
import io.quorate.etcd.proto.Member;
import io.quorate.etcd.proto.MemberListRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.StatusRequest;
import io.quorate.etcd.proto.WatchCreateRequest;
import io.quorate.etcd.proto.WatchGrpc;
import io.quorate.etcd.proto.WatchRequest;
import io.quorate.etcd.proto.WatchResponse;
import io.quorate.store.StateDirectory;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests etcd's API on nodes that stop, start, halt, or lack a leader, data or space. */
class EtcdAvailabilityIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();
  private static final RangeRequest LOCAL_GET =
      RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();

  @RegisterExtension
  static final SharedCluster CLUSTER =
      new SharedCluster(
          EtcdCluster.withStableLeader("etcd-availability").set("election.transfer_timeout", "5s"));

  private final Cluster cluster = CLUSTER.get();

  private static BlockingClientCall<WatchRequest, WatchResponse> watch(Channel channel, String key)
      throws Exception {
    var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
    stream.write(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
            .build());
    assertTrue(stream.read().getCreated());
    return stream;
  }

  @Test
  void aRestartRejectsNoWrite() throws Exception {
    ClusterNode node = cluster.leader();
    ManagedChannel channel = EtcdCluster.channel(cluster, node);
    var idle = watch(channel, "idle");
    var kv = KVGrpc.newBlockingStub(channel).withWaitForReady();
    var stop = new AtomicBoolean();
    try (var threads = Executors.newCachedThreadPool()) {
      Callable<Long> writer =
          () -> {
            long term = 0;
            while (!stop.get()) {
              long next = kv.put(PUT).getHeader().getRaftTerm();
              assertTrue(next >= term, "the term decreased");
              term = next;
            }
            return term;
          };
      var writers = Stream.generate(() -> threads.submit(writer)).limit(4).toList();
      try {
        kv.put(PUT);
        node.terminate();
        assertFails(Code.UNAVAILABLE, "etcdserver: server stopped", idle::read);
        var started = threads.submit(() -> node.start());
        await()
            .atMost(Cluster.TIMEOUT)
            .until(() -> {
              channel.resetConnectBackoff();
              return channel.getState(true) == ConnectivityState.READY;
            });
        started.get();
      } finally {
        stop.set(true);
      }
      for (var result : writers) {
        result.get();
      }
    }
    cluster.awaitAllServing();
  }

  @Test
  @Tag(Tier.ETCD)
  void aNodeThatIsCutOffEndsWatchesAndCallsThatRequireALeader() throws Exception {
    ClusterNode node = cluster.followers().getFirst();
    Channel plain = EtcdCluster.channel(cluster, node);
    Channel strict = withMetadata(plain, "hasleader", "true");
    var plainWatch = watch(plain, "healed");
    var strictWatch = watch(strict, "healed");
    var renewals = LeaseGrpc.newBlockingV2Stub(strict).leaseKeepAlive();
    renewals.write(LeaseKeepAliveRequest.newBuilder().setID(1).build());
    assertEquals(0, renewals.read().getTTL());
    for (ClusterNode other : cluster.nodes()) {
      if (!other.equals(node)) {
        cluster.network().link(other.name(), node.name()).drop();
        cluster.network().link(node.name(), other.name()).drop();
      }
    }
    try {
      // Clients resume after this error, and give up if the next node has no leader either.
      assertFails(Code.UNAVAILABLE, "resume the watch on another node", plainWatch::read);
      assertFails(Code.UNAVAILABLE, "leader", strictWatch::read);
      assertFails(Code.UNAVAILABLE, "etcdserver: no leader", renewals::read);
      assertFails(Code.UNAVAILABLE, "etcdserver: no leader", () -> watch(strict, "healed"));
      assertFails(
          Code.UNAVAILABLE,
          "etcdserver: no leader",
          () -> KVGrpc.newBlockingStub(strict).range(LOCAL_GET));
      KVGrpc.newBlockingStub(plain).range(LOCAL_GET);
    } finally {
      cluster.network().heal();
    }
    var resumed = await().ignoreExceptions().until(() -> watch(strict, "healed"), _ -> true);
    cluster.client().kv().put("healed", "1");
    assertEquals(1, resumed.read().getEventsCount());
    KVGrpc.newBlockingStub(strict).range(LOCAL_GET);
  }

  @Test
  void aLoginReportsThatAccessControlIsOff() {
    var auth = AuthGrpc.newBlockingStub(EtcdCluster.channel(cluster, cluster.node(1)));
    assertFails(
        Code.FAILED_PRECONDITION,
        "etcdserver: authentication is not enabled",
        () -> auth.authenticate(AuthenticateRequest.getDefaultInstance()));
  }

  @Test
  void aFullDiskRaisesNoSpaceAndStillAllowsReadsAndDeletes() throws Exception {
    EtcdCluster.named("etcd-full")
        .nodes(1)
        .run(full -> {
          ClusterNode node = full.node(1);
          full.client().kv().put("key", "value");
          EtcdStubs.connect(full, node).fill("many/", 20_000, 16);
          full.checkSafetyOnly();
          full.stop("n1");
          node.start("disk.min_free_bytes=1024TiB");
          node.awaitState(State.DISK_FULL);
          node.awaitReady();
          var etcd = EtcdStubs.connect(full, node);
          String noSpace = "etcdserver: mvcc: database space exceeded";
          await()
              .untilAsserted(
                  () -> assertFails(Code.RESOURCE_EXHAUSTED, noSpace, () -> etcd.kv().put(PUT)));

          var maintenance = MaintenanceGrpc.newBlockingStub(etcd.channel());
          var alarm = maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarms(0);
          assertEquals(AlarmType.NOSPACE, alarm.getAlarm());
          assertEquals(
              List.of("memberID:" + alarm.getMemberID() + " alarm:NOSPACE"),
              maintenance.status(StatusRequest.getDefaultInstance()).getErrorsList());
          try (var http = full.security().newHttpClient()) {
            var health = EtcdCluster.post(full, node, "/health", "").GET().build();
            assertTrue(http.send(health, BodyHandlers.ofString()).body().contains("ALARM NOSPACE"));
          }
          assertEquals(1, etcd.list("key").size());
          var delete = DeleteRangeRequest.newBuilder().setKey(KEY).build();
          assertEquals(1, etcd.kv().deleteRange(delete).getDeleted());
          assertEquals(20_000, etcd.delete("many/").getDeleted());
        });
  }

  @Test
  void witnessesAndHaltedNodesRefuseConnections() throws Exception {
    EtcdCluster.named("etcd-refusals")
        .nodes(1)
        .allowErrors("halted by a test")
        .run(own -> {
          ClusterNode node = own.node(1);
          ClusterNode witness = own.addNode("w", "node.role=witness");
          own.start("w");
          assertFalse(EtcdCluster.isOpen(witness));
          var members = ClusterGrpc.newBlockingStub(EtcdCluster.channel(own, node));
          await()
              .untilAsserted(() ->
                  assertEquals(
                      Map.of("n1", 1, "w", 0),
                      members
                          .memberList(MemberListRequest.getDefaultInstance())
                          .getMembersList()
                          .stream()
                          .collect(Collectors.toMap(Member::getName, Member::getClientURLsCount))));

          own.checkSafetyOnly();
          witness.kill();
          node.kill();
          new StateDirectory(node.group().resolve("state")).markUnusable("halted by a test");
          node.start();
          node.awaitState(State.HALTED);
          assertFalse(EtcdCluster.isOpen(node));
        });
  }
}
