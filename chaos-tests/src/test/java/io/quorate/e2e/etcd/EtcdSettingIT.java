package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.StatusRuntimeException;
import io.quorate.chaos.Await;
import io.quorate.chaos.InProcessCli;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.command.ReplicaSet;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.proto.v1.KvGrpc;
import io.quorate.proto.v1.ReadReply;
import io.quorate.proto.v1.ReadRequest;
import io.quorate.server.node.group.EpochMigration;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import io.quorate.server.storage.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code etcd.enabled} and past revisions with mode changes, recoveries and restores. */
class EtcdSettingIT {
  private static final String REASON = "requires consensus mode";
  private static final String COMPACTED = "has been compacted";

  @TempDir private Path repository;

  @Test
  void oneMemberWithTheSettingPreventsAModeChangeButNotARecovery() throws Exception {
    Cluster.named("etcd-recovery")
        .inProcess()
        .nodes(2)
        .set("watch.previous_values", "true")
        .beforeStart(cluster -> cluster.node(2).set("etcd.enabled", true))
        .run(cluster -> {
          var survivor = cluster.node(2);
          Await.until(
              "previous values are kept",
              Cluster.TIMEOUT,
              () ->
                  put(survivor, "first")
                      >= read(survivor, "history {}").getHistory().getOldestRevision(),
              cluster::describe);
          long old = put(survivor, "old");
          String refusal =
              quorate(cluster.node(1), "replication", "auto-failover", "off").expect(5).err();
          assertTrue(refusal.contains(REASON) && refusal.contains("from n2"), refusal);

          cluster.node(1).kill();
          cluster.checkSafetyOnly();
          Await.until(
              "the leader steps down",
              Cluster.TIMEOUT,
              () -> cluster.readyLeader().isEmpty(),
              cluster::describe);
          quorate(survivor, "recover", "quorum", "--accept-loss").expect(0);
          put(survivor, "new");
          awaitValue("old", survivor, old);
        });
  }

  @Test
  void repeatingAnInterruptedRecoveryReturnsToConsensusMode() throws Exception {
    Cluster.named("etcd-interrupted-recovery")
        .inProcess()
        .nodes(1)
        .set("etcd.enabled", "true")
        .run(cluster -> {
          var node = cluster.node(1);
          put(node, "kept");
          String name = node.client().admin().status().cluster();
          node.terminate();
          makeTemporaryPrimary(name, node);
          cluster.start("n1");
          Await.until(
              "the status says how to complete the recovery",
              Cluster.TIMEOUT,
              () -> quorate(node, "status").out().contains("temporary primary"),
              cluster::describe);
          quorate(node, "recover", "quorum").expect(0);
          Await.until(
              "the cluster is in consensus mode",
              Cluster.TIMEOUT,
              () -> quorate(node, "status").out().contains("consensus, "),
              cluster::describe);
          awaitValue("kept", node, 0);
        });
  }

  /** Leaves a stopped node as if it had crashed in the first of a recovery's two epochs. */
  private static void makeTemporaryPrimary(String cluster, ClusterNode node) throws IOException {
    try (var directory = DataDirectory.open(node.data(), cluster, node.name())) {
      var last = directory.enteredGroup().orElseThrow();
      var end = EpochMigration.participantState(directory, last).end();
      var ancestors = EpochHistory.ancestorsUpTo(end, last).orElseThrow();
      String self = directory.nodeId();
      var set = new ReplicaSet(self, Set.of(self), 1, "semi-sync", 1, false, last.epoch() + 1);
      var history =
          new EpochHistory(
              UUID.randomUUID().toString(), ancestors, set, List.of(), false, "consensus");
      directory.enterEpoch(new GroupSpec(last.groupId(), set.epoch(), last.peers(), history));
    }
  }

  @Test
  void restoresAndMirrorsNeverAnswerWithOtherData() throws Exception {
    Cluster.named("etcd-restore")
        .inProcess()
        .nodes(1)
        .mirror("m1", "n1")
        .set("etcd.enabled", "true")
        .run(cluster -> {
          var node = cluster.node(1);
          awaitValue("", node, 1);
          long first = put(node, "first");
          long saved = put(node, "saved");
          quorate(node, "backup", "create", repository.toString()).expect(0);
          long lost = put(node, "lost");
          quorate(node, "backup", "restore", repository.toString(), "--in-place", "--accept-loss")
              .expect(0);
          long latest = put(node, "new");
          awaitValue("first", node, first);
          awaitValue("saved", node, saved);
          assertFails(COMPACTED, () -> valueAt(node, lost));

          var mirror = cluster.node("m1");
          cluster.start("m1");
          Await.until(
              "the mirror has caught up",
              Cluster.TIMEOUT,
              () -> read(mirror, "get { key: 'k' }").getGet().getKv().getRevision() == latest,
              cluster::describe);
          assertEquals(
              "first",
              read(mirror, "get { key: 'k' at_revision: %d }".formatted(first))
                  .getGet()
                  .getKv()
                  .getValue()
                  .toStringUtf8());
          assertEquals(
              saved,
              read(mirror, "scan { at_revision: %d }".formatted(saved))
                  .getScan()
                  .getKvs(0)
                  .getRevision());
          assertFalse(EtcdCluster.isOpen(mirror));
          node.client().admin().forcePromoteMirror(mirror.address());
          cluster.checkSafetyOnly();
          long promoted = put(mirror, "promoted");
          awaitValue("promoted", mirror, promoted);
          assertFails(COMPACTED, () -> valueAt(mirror, first));
        });

    Cluster.named("etcd-restored-as-primary")
        .inProcess()
        .nodes(1)
        .primary("async")
        .beforeStart(cluster ->
            InProcessCli.run(
                    "backup",
                    "restore",
                    repository.toString(),
                    "--config=" + cluster.node(1).config())
                .expect(0))
        .run(cluster -> {
          var node = cluster.node(1);
          node.awaitLogged("turning off etcd.enabled", Cluster.TIMEOUT);
          assertEquals("saved", quorate(node, "kv", "get", "k").expect(0).out().strip());
          quorate(node, "replication", "auto-failover", "on").expect(0);

          // The stored mode overrides a configuration that claims consensus mode.
          cluster.stop("n1");
          node.start(
              "replication.role=none",
              "replication.mode=consensus",
              "members=n1=" + node.address(),
              "etcd.enabled=true");
          node.awaitLogged("previousValues=true, etcdApi=false", Cluster.TIMEOUT);
          node.awaitReady();
          assertFalse(EtcdCluster.isOpen(node));
          String status = quorate(node, "status").out();
          assertTrue(status.contains("etcd.enabled is not in effect"), status);
        });
  }

  private static CliRunner.Result quorate(ClusterNode node, String... args) {
    return InProcessCli.run(
        Stream.concat(Stream.of(args), Stream.of("--endpoints=" + node.address()))
            .toArray(String[]::new));
  }

  private static long put(ClusterNode node, String value) {
    try (var client = node.clientBuilder().build()) {
      return client.kv().put("k", value).revision();
    }
  }

  private static ReadReply read(ClusterNode node, String request) throws TextFormat.ParseException {
    return KvGrpc.newBlockingStub(node.direct().channel())
        .read(TextFormat.parse(request, ReadRequest.class));
  }

  private static String valueAt(ClusterNode node, long revision) {
    var request =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setRevision(revision);
    var channel = Grpc.newChannelBuilder(node.etcd(), InsecureChannelCredentials.create()).build();
    try {
      var reply =
          KVGrpc.newBlockingStub(channel)
              .withWaitForReady()
              .withDeadlineAfter(Cluster.TIMEOUT)
              .range(request.build());
      return reply.getKvsCount() == 0 ? "" : reply.getKvs(0).getValue().toStringUtf8();
    } finally {
      channel.shutdownNow();
    }
  }

  /** Waits until the node serves etcd's API, and checks its first answer. */
  private static void awaitValue(String expected, ClusterNode node, long revision) {
    assertEquals(
        expected,
        Await.value(
            "an answer from etcd's API",
            Cluster.TIMEOUT,
            () -> Optional.of(valueAt(node, revision)),
            node::toString));
  }

  private static void assertFails(String expected, Executable call) {
    String failure = assertThrows(StatusRuntimeException.class, call).toString();
    assertTrue(failure.contains(expected), failure);
  }
}
