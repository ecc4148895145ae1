package io.quorate.chaos.invariant;

import static io.quorate.chaos.invariant.RaftInvariantsTest.assertViolation;
import static io.quorate.chaos.invariant.RaftInvariantsTest.elected;

import io.grpc.InsecureChannelCredentials;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class NodeProbeIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  /** The checker skips what it cannot read, so a changed format could silently disable it. */
  @Test
  void understandsTheMessagesStatusAndFilesOfARealNode() {
    var node = clusters.start(Cluster.named("node-probe").inProcess().nodes(1)).node("n1");
    node.client().kv().put("key", "value");
    var probe =
        NodeProbe.of("n1", node.data(), node.address(), InsecureChannelCredentials.create());
    var seen = probe.observe().orElseThrow();
    var status = seen.status().orElseThrow().toBuilder();
    var invariants = new RaftInvariants(1);
    invariants.check(List.of(), node.log().lines());

    var secondLeader = List.of(elected("other", status.getTerm(), seen.epoch().groupId()));
    assertViolation("leader of term", () -> invariants.check(List.of(), secondLeader));
    status.getRaftConfigurationBuilder().addVoterIds("other");
    var altered = List.of(new NodeProbe("n1", node.data(), () -> Optional.of(status.build())));
    assertViolation("configurations differ", () -> invariants.check(altered, List.of()));
  }
}
