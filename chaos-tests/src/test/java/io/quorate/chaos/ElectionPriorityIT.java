package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.Election;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the cluster status correctly predicts which node will be elected when the leader dies.
 */
@Tag(Tier.CONSENSUS)
class ElectionPriorityIT {
  private static final int KILLS = 3;

  @Test
  void electsTheSuccessorNamedInTheStatus() throws Exception {
    var cluster = Cluster.named("election-priority").build();
    try {
      for (var number = 1; number <= 3; number++) {
        cluster.node(number).start("election.priority=" + number);
      }
      cluster.awaitWritable(Cluster.TIMEOUT);
      for (var kill = 0; kill < KILLS; kill++) {
        cluster.awaitAllServing();
        cluster.awaitEqualDigests();
        var leader = cluster.leader();
        var next =
            cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
        Await.until(
            next + " is listed as the first successor",
            Cluster.TIMEOUT,
            () -> successors(cluster).getFirst().equals(next.name()),
            () -> successors(cluster).toString());
        var term = cluster.status(leader).raft().term();
        leader.kill();
        var election =
            Await.value(
                "a new leader is elected",
                Cluster.TIMEOUT,
                () -> firstAfter(cluster, term),
                cluster::describe);
        assertEquals(next.name(), election.to(), election::toString);
        leader.start("election.priority=" + leader.name().substring(1));
      }
    } finally {
      cluster.close();
    }
  }

  private static List<String> successors(Cluster cluster) {
    return cluster.client().admin().status().successors();
  }

  private static Optional<Election> firstAfter(Cluster cluster, long term) {
    return cluster.client().admin().elections(0).stream()
        .filter(election -> election.term() > term)
        .min(Comparator.comparingLong(Election::term));
  }
}
