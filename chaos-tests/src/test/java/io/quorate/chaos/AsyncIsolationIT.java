package io.quorate.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.VirtualNetwork;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that a bulk load does not make the replicas of an async primary too slow for locks. */
@Tag(Tier.SERIAL)
class AsyncIsolationIT {
  /** The puts need almost half a minute at this rate. */
  private static final int SLOW_KILOBITS = 4_000;

  private static final int PUTS = 200;
  private static final String VALUE = "v".repeat(64 << 10);

  @Test
  void aRenewalOvertakesWritesThatDoNotNeedAReplica() throws Exception {
    Privileged.require("slow links", FaultInjectionPrivileges.missingForNetworks());
    try (var network = VirtualNetwork.create()) {
      Cluster.named("async-isolation")
          .primary("async")
          .site(network)
          .run(cluster -> renewDuringPuts(cluster, network));
    }
  }

  private static void renewDuringPuts(Cluster cluster, VirtualNetwork network) {
    var replicas = cluster.followers();
    try (var bulk = cluster.clientBuilder().timeout(Cluster.TIMEOUT).maxInFlight(PUTS).build();
        var lock = cluster.client().locks().acquire("lock")) {
      replicas.forEach(node -> network.limitInbound(node, SLOW_KILOBITS));
      var puts = IntStream.range(0, PUTS).mapToObj(_ -> bulk.kv().async().put("k", VALUE)).toList();
      await().until(() -> puts.stream().filter(Future::isDone).count() >= 20);
      cluster.client().leases().keepAlive(lock.leaseId());
      assertTrue(puts.stream().filter(Future::isDone).count() < PUTS / 2, "the puts came first");

      // The primary still works without its replicas.
      replicas.forEach(network::removeInboundLimit);
      replicas.forEach(ClusterNode::pause);
      puts.forEach(CompletableFuture::join);
      replicas.forEach(ClusterNode::resume);
    }
  }
}
