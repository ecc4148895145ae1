package io.quorate.e2e.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.Tier;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.client.NodeStatus;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseRevokeRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.etcd.proto.TxnRequest;
import io.quorate.store.RocksLibrary;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the range deletes of etcd's clients on disks that are nearly full. */
class EtcdDiskReserveIT {
  private static final int PREFIXES = 8;
  private static final int KEYS = 20;

  private final Map<ClusterNode, TmpfsDisk> disks = new HashMap<>();

  /** The previous values of each delete fit in the reserve, but not those of all deletes. */
  @Test
  void concurrentRangeDeletesDoNotExhaustTheDisk() throws Exception {
    cluster("etcd-disk-reserve")
        .inProcess()
        .nodes(1)
        .run(cluster -> {
          var leader = cluster.leader();
          var etcd = EtcdStubs.connect(cluster, leader);
          fill(etcd);
          var leases = LeaseGrpc.newBlockingStub(etcd.channel());
          long lease =
              leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
          var _ =
              etcd.kv()
                  .put(
                      PutRequest.newBuilder().setKey(copyFromUtf8("lock")).setLease(lease).build());
          await().until(() -> leader.server().status().getLogBytes() < 24 << 20);
          disk(leader).fillLeaving(72 << 20);

          var kv = KVGrpc.newFutureStub(etcd.channel());
          var deletes =
              IntStream.range(0, PREFIXES).mapToObj(i -> kv.deleteRange(range(i))).toList();

          var revoked = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
          for (var delete : deletes) {
            assertEquals(KEYS, delete.get().getDeleted());
            assertTrue(
                delete.get().getHeader().getRevision() < revoked.getHeader().getRevision(),
                "the revocation overtook a delete");
          }
          assertEquals(0, leader.log().count("space left"));
          disk(leader).free();
          cluster.awaitAllServing();
        });
  }

  @Test
  void rangeDeletesDoNotExhaustTheDisksOfTheFollowers() throws Exception {
    cluster("etcd-follower-reserve")
        .inProcess()
        .set("disk.min_free_bytes", "40MiB")
        .run(cluster -> {
          var etcd = EtcdStubs.connect(cluster, cluster.leader());
          // Zeros are compressed, except in the change log, so the deletes free little space.
          IntStream.range(0, PREFIXES).forEach(i -> etcd.fill(i + "/", KEYS, 1_000_000));
          var followers = cluster.followers();
          cluster.awaitEqualDigests();
          for (var follower : followers) {
            compact(follower);
            disk(follower).fillLeaving(48 << 20);
          }

          var kv = KVGrpc.newFutureStub(etcd.channel());
          var deletes =
              IntStream.range(0, PREFIXES).mapToObj(i -> kv.deleteRange(range(i))).toList();

          for (var delete : deletes) {
            assertEquals(KEYS, delete.get().getDeleted());
          }
          cluster.awaitEqualDigests();
          for (var follower : followers) {
            assertEquals(0, follower.log().count("space left"));
            disk(follower).free();
          }
          cluster.awaitAllServing();
        });
  }

  /** The delete waits on the full leader, which then steps down. */
  @Test
  void aWaitingRangeDeleteIsAppliedOnceAfterALeaderChange() throws Exception {
    cluster("etcd-waiting-delete")
        .inProcess()
        .run(cluster -> {
          var leader = cluster.leader();
          var etcd = EtcdStubs.connect(cluster, leader);
          etcd.fill("0/", KEYS, 16);
          var txn = TxnRequest.newBuilder();
          txn.addSuccessBuilder().setRequestDeleteRange(range(0));
          txn.addSuccessBuilder().getRequestPutBuilder().setKey(copyFromUtf8("applied"));
          disk(leader).fillLeaving(56 << 20);

          var reply = etcd.kv().txn(txn.build());

          assertEquals(KEYS, reply.getResponses(0).getResponseDeleteRange().getDeleted());
          cluster.awaitOtherLeader(leader);
          disk(leader).free();
          cluster.awaitAllServing();
          assertEquals(1, etcd.list("applied").getFirst().getVersion());
        });
  }

  @Test
  void aRangeDeleteThatRunsOutOfSpaceIsAppliedOnceSpaceIsFreed() throws Exception {
    interruptARangeDelete(cluster("etcd-interrupted-delete").inProcess(), ClusterNode::terminate);
  }

  @Test
  @Tag(Tier.STORAGE)
  void aRangeDeleteThatRunsOutOfSpaceSurvivesAKill() throws Exception {
    interruptARangeDelete(cluster("etcd-killed-delete"), ClusterNode::kill);
  }

  /** The reserve is too small for the previous values, so both followers fail during the delete. */
  private void interruptARangeDelete(ClusterBuilder builder, Consumer<ClusterNode> stop)
      throws Exception {
    int keys = 30_000;
    builder
        .set("disk.min_free_bytes", "4MiB")
        .set("state.memtable", "2MiB")
        .allowErrors("space left", "could not be applied", "StateMachineUpdater", "RaftLog")
        .run(cluster -> {
          var etcd = EtcdStubs.connect(cluster, cluster.leader());
          etcd.fill("0/", keys, 1000);
          var followers = cluster.followers();
          cluster.awaitEqualDigests();
          for (var follower : followers) {
            compact(follower);
            disk(follower).fillLeaving(8 << 20);
          }
          long revision = etcd.put("mark", 0).get().getHeader().getRevision();

          var _ = KVGrpc.newFutureStub(etcd.channel()).deleteRange(range(0));

          for (var follower : followers) {
            follower.awaitLogged("stopping the local Raft member until space", Cluster.TIMEOUT);
            follower.awaitState(NodeStatus.State.DISK_FULL);
          }
          var restarted = followers.getFirst();
          stop.accept(restarted);
          for (var follower : followers) {
            disk(follower).free();
          }
          restarted.start();
          cluster.awaitAllServing();
          cluster.awaitEqualDigests();
          for (var follower : followers) {
            await().until(() -> EtcdCluster.isOpen(follower));
            var all = RangeRequest.newBuilder().setKey(range(0).getKey()).setSerializable(true);
            all.setRangeEnd(range(0).getRangeEnd());
            var remaining = EtcdStubs.connect(cluster, follower).kv().range(all.build());
            assertEquals(0, remaining.getCount());
            assertEquals(revision + 1, remaining.getHeader().getRevision());
          }
        });
  }

  /** Frees the space that would otherwise become available during the test. */
  private static void compact(ClusterNode node) {
    InProcessCli.run("node", "compact", node.name(), "--endpoints", node.address()).expect(0);
    await().until(() -> node.status().raft().logBytes() < 24 << 20);
  }

  private ClusterBuilder cluster(String name) {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    return Cluster.named(name)
        .set("etcd.enabled", "true")
        .set("disk.min_free_bytes", "64MiB")
        .set("raft.log_retention_bytes", "8MiB")
        .set("raft.log_segment_size", "4MiB")
        .set("state.memtable", "8MiB")
        .set("state.flush_interval", "1s")
        .beforeStart(cluster -> {
          // The node would load the library from its disk, which could then not be unmounted.
          var _ = RocksLibrary.loadFrom(cluster.directory().resolve("native"));
          for (var node : cluster.nodes()) {
            disks.put(node, TmpfsDisk.mount(node.data(), 768));
            cluster.onClose(disk(node)::close);
          }
        });
  }

  private TmpfsDisk disk(ClusterNode node) {
    return Objects.requireNonNull(disks.get(node));
  }

  private static void fill(EtcdStubs etcd) {
    // Random values cannot be compressed.
    var random = new Random(7);
    var value = new byte[1_000_000];
    for (int i = 0; i < PREFIXES * KEYS; i++) {
      random.nextBytes(value);
      var put = PutRequest.newBuilder().setKey(copyFromUtf8(i / KEYS + "/" + i));
      var _ = etcd.kv().put(put.setValue(ByteString.copyFrom(value)).build());
    }
  }

  private static DeleteRangeRequest range(int prefix) {
    return DeleteRangeRequest.newBuilder()
        .setKey(copyFromUtf8(prefix + "/"))
        .setRangeEnd(copyFromUtf8(prefix + "0"))
        .build();
  }
}
