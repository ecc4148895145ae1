package io.quorate.e2e.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.QuorateClient;
import io.quorate.client.ScanOptions;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.proto.internal.v1.PromotionStepRequest;
import io.quorate.server.peer.PromotionClient;
import io.quorate.server.rpc.NodeChannels;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Steps that the tests of primary-replica mode share. */
final class Replicas {
  private Replicas() {}

  /** Adds n1, configured with the role of the primary, without starting it. */
  static ClusterNode addPrimary(Cluster cluster) {
    return cluster.addNode("n1", "replication.role=primary", "membership.bootstrap_delay=0s");
  }

  /** Adds a node that is configured as a replica of {@code member}, without starting it. */
  static ClusterNode addReplica(Cluster cluster, String name, ClusterNode member) {
    return cluster.addNode(
        name, "replication.role=replica", "replication.primary_address=" + member.address());
  }

  /** Starts n1 and then the named replicas, and waits until they are in sync. */
  static void startPrimaryAnd(Cluster cluster, String... replicas) {
    cluster.start("n1");
    cluster.start(replicas);
    awaitInSync(cluster, "n1");
  }

  /**
   * Waits until every running replica is connected and in sync, and the primary enforces the full
   * configured write quorum.
   */
  static void awaitInSync(Cluster cluster, String primary) {
    var node = cluster.node(primary);
    var running = cluster.nodes().stream().filter(ClusterNode::isUp).count();
    await()
        .until(
            () -> node.client().admin().status().writeQuorum().orElseThrow(),
            quorum -> quorum.members() == quorum.desiredMembers());
    await().until(() -> node.client().replication().status().connectedReplicas() == running - 1);
    // The primary appends no new writes while a change to the set of in-sync replicas is pending.
    await().until(() -> node.server().status().getReplication().getMemberIdsCount() == running);
  }

  /** Makes a replica stop accepting entries from its primary. */
  static void seal(ClusterNode replica) {
    var group = describe(replica).getGroup();
    var request = PromotionStepRequest.newBuilder().setClusterId(group.getGroupId());
    request
        .getSealBuilder()
        .getBallotBuilder()
        .setEpoch(group.getEpoch() + 1)
        .setId(UUID.randomUUID().toString());
    assertTrue(send(replica, request).getSealed(), replica.name());
  }

  static long lastLogIndex(ClusterNode node) {
    var request = PromotionStepRequest.newBuilder();
    request.setClusterId(describe(node).getGroup().getGroupId()).getQueryBuilder().setBrief(false);
    return send(node, request).getLastIndex();
  }

  private static PromotionStepReply describe(ClusterNode node) {
    var request = PromotionStepRequest.newBuilder();
    request.getQueryBuilder().setBrief(true);
    return send(node, request);
  }

  private static PromotionStepReply send(ClusterNode node, PromotionStepRequest.Builder request) {
    try (var channels = new NodeChannels()) {
      var client = new PromotionClient(channels);
      return client.send(node.address(), request.build(), Cluster.TIMEOUT).join();
    }
  }

  /** Returns the keys and values of a store that fits into one page. */
  static Map<String, String> scanAll(QuorateClient client) {
    var all = new TreeMap<String, String>();
    for (var kv : client.kv().scanPage(ScanOptions.all()).kvs()) {
      all.put(kv.keyString(), kv.valueString());
    }
    return all;
  }
}
