package io.quorate.e2e.http;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the probes for load balancers. {@link ProxyIT} uses them with HAProxy. */
@Timeout(120)
class RoleProbesIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void probesFollowTheRoles() throws Exception {
    var cluster =
        clusters.start(
            Cluster.named("probes").inProcess().nodes(2).primary("semi-sync").mirror("m1", "n1"));
    cluster.start("m1");
    var n1 = cluster.node("n1");
    var n2 = cluster.node("n2");
    expect(n1, "/primary", "200 .\"leader\":true");
    expect(n1, "/replica", "503 .*is the leader");
    expect(n2, "/primary", "503 .*is not the leader");
    expect(n2, "/replica?max_lag_ms=5000", "200");
    expect(n2, "/replica?max_lag_ms=-1", "400");
    expect(cluster.node("m1"), "/leader", "503");
    expect(cluster.node("m1"), "/replica", "200");
    expect(cluster.node("m1"), "/replica?max_lag_ms=0", "503 .*max_lag_ms");

    cluster.client().replication().promote("n2");
    expect(n2, "/primary", "200");
    expect(n1, "/primary", "503");
    expect(n1, "/replica", "200");

    // A primary without its write quorum may have been replaced.
    cluster.stop("n1");
    expect(n2, "/primary", "503");
    n1.set("reads.weight", 0);
    cluster.start("n1");
    expect(n2, "/primary", "200");
    expect(n1, "/replica", "503 .*reads.weight");

    cluster.client().replication().setAutoFailover(true);
    var witness =
        cluster.addNode(
            "n3", "replication.role=witness", "replication.primary_address=" + n2.address());
    cluster.start("n3");
    expect(witness, "/replica", "503 .*is a witness");
    expect(witness, "/leader", "503");
  }

  private static void expect(ClusterNode node, String path, String pattern) {
    await()
        .untilAsserted(() -> {
          String response = node.httpGet(path);
          assertTrue(response.matches("(?s)" + pattern + ".*"), response);
        });
  }
}
