package io.quorate.e2e.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.chaos.Privileged;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.etcd.proto.DeleteRangeRequest;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.LeaseGrantRequest;
import io.quorate.etcd.proto.LeaseGrpc;
import io.quorate.etcd.proto.LeaseRevokeRequest;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.store.RocksLibrary;
import java.util.ArrayList;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the range deletes of etcd's clients on disks that are nearly full. */
class EtcdDiskReserveIT {
  private static final int PREFIXES = 8;
  private static final int KEYS = 20;

  /** The previous values of each delete fit in the reserve, but not those of all deletes. */
  @Test
  void concurrentRangeDeletesDoNotExhaustTheDisk() throws Exception {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    var disks = new ArrayList<TmpfsDisk>();
    Cluster.named("etcd-disk-reserve")
        .inProcess()
        .nodes(1)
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
            disks.add(TmpfsDisk.mount(node.data(), 768));
            cluster.onClose(disks.getLast()::close);
          }
        })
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
          for (var disk : disks) {
            disk.fillLeaving(72 << 20);
          }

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
          for (var disk : disks) {
            disk.free();
          }
          cluster.awaitAllServing();
        });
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
