package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadPreferenceTest {
  private final FakeCluster cluster = new FakeCluster(3, 1).inOneRegion();
  private final QuorateClient client = cluster.client().build();
  private final Kv kv = client.kv();

  @BeforeEach
  void open() {
    FakeCluster.awaitConnections(client);
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private Map<String, Integer> servedBy(ReadPreference preference, int reads) {
    var served = new HashMap<String, Integer>();
    for (var i = 0; i < reads; i++) {
      var node = kv.withReadPreference(preference).get("a").header().node();
      served.merge(node, 1, Integer::sum);
    }
    return served;
  }

  @Test
  void primaryReadsGoToTheLeader() {
    assertEquals(Map.of("n1", 30), servedBy(ReadPreference.PRIMARY, 30));
    assertEquals(Map.of("n1", 30), servedBy(ReadPreference.PRIMARY_PREFERRED, 30));
  }

  @Test
  void secondaryReadsRotateOverFollowersAndLearners() {
    assertEquals(Map.of("n2", 10, "n3", 10, "n4", 10), servedBy(ReadPreference.SECONDARY, 30));
  }

  @Test
  void nearestReadsPreferTheShortestRoundTrip() {
    cluster.script(
        (node, request) -> node == cluster.node(3) ? Reaction.SERVE : Reaction.delayed(30));
    var served = servedBy(ReadPreference.NEAREST, 60);
    assertTrue(served.getOrDefault("n3", 0) > 30, served::toString);
  }

  @Test
  void skipsALaggingNodeUntilItCatchesUp() {
    cluster.setLagging(cluster.node(3), true);
    await().until(() -> !serving("n3"));
    assertEquals(Map.of("n2", 10, "n4", 10), servedBy(ReadPreference.SECONDARY, 20));
    cluster.node(2).pushTopology();
    assertFalse(servedBy(ReadPreference.NEAREST, 20).containsKey("n3"));
    cluster.setLagging(cluster.node(3), false);
    await().until(() -> serving("n3"));
    assertEquals(Map.of("n2", 10, "n3", 10, "n4", 10), servedBy(ReadPreference.SECONDARY, 30));
  }

  @Test
  void fallsBackToThePrimaryWhenAllReplicasLag() {
    for (var i = 2; i <= 4; i++) {
      cluster.setLagging(cluster.node(i), true);
    }
    await().until(() -> !serving("n2") && !serving("n3") && !serving("n4"));
    assertEquals(Map.of("n1", 10), servedBy(ReadPreference.SECONDARY_PREFERRED, 10));
  }

  @Test
  void readsAreSpreadByWeightAndAStandbyGetsNone() {
    cluster.node(3).setReadSettings("", 3);
    cluster.node(4).setReadSettings("", 0);
    await().until(() -> !serving("n4") && node("n3").readWeight() == 3);
    assertEquals(Map.of("n2", 10, "n3", 30), servedBy(ReadPreference.SECONDARY, 40));
  }

  @Test
  void prefersNodesInTheClientsRegion() {
    cluster.node(2).setReadSettings("us-east-1", 1);
    cluster.node(3).setReadSettings("eu-west-1", 1);
    try (var near = cluster.client().region("eu-west-1").build()) {
      var reads = near.kv().withReadPreference(ReadPreference.SECONDARY);
      await().until(() -> reads.get("a").header().node().equals("n3"));
      for (var i = 0; i < 10; i++) {
        assertEquals("n3", reads.get("a").header().node());
      }
      cluster.node(3).setReadSettings("eu-west-1", 0);
      await().until(() -> !reads.get("a").header().node().equals("n3"));
    }
  }

  private Topology.Node node(String name) {
    return client.topology().nodes().stream()
        .filter(node -> node.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private boolean serving(String name) {
    return node(name).serving();
  }

  @Test
  void withoutALeaderPrimaryPreferredFallsBackAndPrimaryFails() {
    cluster.elect(null);
    await().until(() -> client.topology().leader().isEmpty());
    assertFalse(servedBy(ReadPreference.PRIMARY_PREFERRED, 4).isEmpty());
    var primary = kv.withReadPreference(ReadPreference.PRIMARY).withTimeout(Duration.ofMillis(200));
    var failed = assertThrows(UnavailableException.class, () -> primary.get("a"));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
  }

  @Test
  void retriesARejectedReadOnAnotherNode() {
    cluster.script((node, request) ->
        node == cluster.node(1) ? Reaction.error(ErrorCode.STALENESS_NOT_MET) : Reaction.SERVE);
    var read = kv.withConsistency(Consistency.bounded(Duration.ofMillis(100))).get("a");
    assertFalse(read.header().node().equals("n1"));
  }

  @Test
  void sessionReadsCarryTheHighestTokenSeen() {
    var put = kv.put("a", "1");
    var session = kv.withConsistency(Consistency.SESSION);
    var read = session.withReadPreference(ReadPreference.SECONDARY).get("a");
    assertEquals(put.write().token(), read.header().token());
    var sent =
        cluster.node(2).received().stream()
            .filter(request -> request.getRead().getOptions().getToken().getIndex() != 0)
            .count();
    sent +=
        cluster.node(3).received().stream()
            .filter(request -> request.getRead().getOptions().getToken().getIndex() != 0)
            .count();
    sent +=
        cluster.node(4).received().stream()
            .filter(request -> request.getRead().getOptions().getToken().getIndex() != 0)
            .count();
    assertEquals(1, sent);
  }

  @Test
  void reportsALostWriteOnceAndThenServesSessionReads() {
    var unused = kv.put("a", "1");
    cluster.script((node, request) ->
        request.getRead().getOptions().hasToken()
            ? Reaction.error(ErrorCode.WRITE_LOST)
            : Reaction.SERVE);
    var session = kv.withConsistency(Consistency.SESSION);
    assertThrows(WriteLostException.class, () -> session.get("a"));
    assertTrue(session.get("a").found());
  }
}
