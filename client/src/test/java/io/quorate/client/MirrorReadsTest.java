package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.proto.v1.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class MirrorReadsTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final FakeNode europe = cluster.addMirror("eu");
  private final List<QuorateClient> clients = new ArrayList<>();

  @AfterEach
  void close() {
    clients.forEach(QuorateClient::close);
    cluster.close();
  }

  private QuorateClient open(QuorateClientBuilder builder) {
    var client = builder.timeout(Duration.ofSeconds(20)).build();
    clients.add(client);
    return client;
  }

  private QuorateClient connectTo(String... endpoints) {
    return open(QuorateClient.builder().endpoints(endpoints));
  }

  private static Set<String> servedBy(Kv kv) {
    var nodes = new HashSet<String>();
    for (var i = 0; i < 12; i++) {
      nodes.add(kv.get("a").header().node());
    }
    return nodes;
  }

  private static void awaitServedBy(Kv kv, String... nodes) {
    await().untilAsserted(() -> assertEquals(Set.of(nodes), servedBy(kv)));
  }

  @Test
  void aClientOfAMirrorReadsFromItAndWritesToTheLeader() {
    var client = connectTo(europe.address());
    var put = client.kv().put("a", "1");
    for (var level : List.of("linearizable", "lease", "bounded:1s", "eventual", "session")) {
      var kv = client.kv().withConsistency(Consistency.parse(level));
      assertEquals(Set.of("m1"), servedBy(kv), level);
    }
    var received = europe.received();
    var sessionRead = received.get(received.size() - 1).getRead();
    assertEquals(put.write().token().index(), sessionRead.getOptions().getToken().getIndex());
    assertEquals(Set.of("n1"), servedBy(client.kv().withReadPreference(ReadPreference.PRIMARY)));
    assertEquals(3, client.topology().nodes().size());
    assertEquals("m1", client.topology().mirrors().get(0).name());
  }

  @Test
  void readsAreSpreadOverTheConfiguredMirrorsEvenAtOtherAddresses() {
    var asia = cluster.addMirror("asia");
    var unused = cluster.addMirror("asia");
    asia.kill();
    var kv = connectTo(europe.address(), asia.address().replace("127.0.0.1", "localhost")).kv();
    var put = kv.put("a", "1");
    assertEquals(put.write().token(), kv.get("a").header().token());
    asia.restart();
    awaitServedBy(kv, "m1", "m2");
  }

  @Test
  void aMirrorServesReadsWhileNoMemberIsReachable() {
    for (var i = 1; i <= 3; i++) {
      cluster.node(i).kill();
    }
    europe.setReadSettings("eu", 0);
    var client = connectTo(europe.address());
    assertEquals(Set.of("m1"), servedBy(client.kv()));
    var impatient = client.kv().withTimeout(Duration.ofMillis(300));
    var failed = assertThrows(QuorateException.class, () -> impatient.put("a", "1"));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
    assertTrue(failed.attempts().toString().contains(cluster.node(1).address()), failed::toString);
    assertTrue(europe.received().stream().noneMatch(Request::hasWrite));
    assertEquals("fake", client.admin().statusFromAllEndpoints().cluster());
  }

  @Test
  void aMirrorWithTheIdOfAMemberDoesNotHideThatMember() {
    var duplicate = europe.describeAsMirror().toBuilder().setId("id-n1");
    cluster.node(1).fixTopology(cluster.topology().toBuilder().addMirrors(duplicate).build());
    var kv = connectTo(cluster.node(1).address()).kv();
    assertEquals(Set.of("n1"), servedBy(kv.withReadPreference(ReadPreference.PRIMARY)));
  }

  @Test
  void aFileBasedReplicaNeedsNoMembers() {
    europe.fixTopology(cluster.topology().toBuilder().clearNodes().clearLeader().build());
    var client = connectTo(europe.address());
    assertEquals(Set.of("m1"), servedBy(client.kv()));
    assertEquals(Optional.empty(), client.topology().leader());
  }

  @Test
  void withoutDiscoveryAMirrorRejectsWrites() {
    var kv = open(QuorateClient.builder().endpoints(europe.address()).discover(false)).kv();
    assertEquals(Set.of("m1"), servedBy(kv.withReadPreference(ReadPreference.SECONDARY)));
    var impatient = kv.withTimeout(Duration.ofMillis(300));
    assertThrows(QuorateException.class, () -> impatient.put("a", "1"));
    assertEquals(0, cluster.node(1).streams());
  }

  @Test
  void administrativeCallsGoToAMember() {
    cluster.firstFrameDelayMs = 50;
    var unused = connectTo(europe.address()).admin().status();
    assertEquals(1, europe.callers().size(), "the mirror receives only the stream");
  }

  @Test
  void aPromotionRequestSkipsMirrors() {
    var member = cluster.node(2).address();
    assertEquals("n2", connectTo(europe.address(), member).admin().planRecovery().to());
    assertEquals("n1", connectTo(europe.address()).admin().planRecovery().to());
  }

  @Test
  void theOutdatedTopologyOfAMirrorIsIgnored() {
    europe.fixTopology(cluster.topology());
    var client = connectTo(europe.address());
    client.awaitReady(Duration.ofSeconds(20));
    cluster.elect(cluster.node(2));
    var leader = Optional.of(cluster.node(2).address());
    await().until(() -> client.topology().leader().equals(leader));
    for (var i = 1; i <= 3; i++) {
      cluster.node(i).kill();
    }
    europe.pushTopology();
    var impatient = client.kv().withTimeout(Duration.ofMillis(300));
    assertThrows(QuorateException.class, () -> impatient.put("a", "1"));
    assertEquals(Set.of("m1"), servedBy(client.kv()));
    assertEquals(leader, client.topology().leader());
  }

  @Test
  void aClientWithoutARegionDoesNotConnectToMirrors() {
    var kv = open(cluster.client()).kv();
    awaitServedBy(kv, "n1");
    awaitServedBy(kv.withReadPreference(ReadPreference.SECONDARY), "n2", "n3");
    assertEquals(List.of(), europe.callers());
  }

  @Test
  void aMirrorAmongMemberEndpointsIsOnlyASecondary() {
    var kv = connectTo(europe.address(), cluster.node(2).address()).kv();
    awaitServedBy(kv.withReadPreference(ReadPreference.SECONDARY), "m1", "n2", "n3");
    awaitServedBy(kv, "n1");
  }

  @Test
  void evenTheFirstReadGoesToTheClientsRegion() {
    var asia = cluster.addMirror("asia");
    cluster.firstFrameDelayMs = 20;
    var client = open(cluster.client().region("eu"));
    var kv = client.kv();
    assertEquals(Set.of("m1"), servedBy(kv));
    assertEquals(List.of(), asia.callers());
    client.awaitReady(Duration.ofSeconds(20));
    assertEquals(Set.of("n1"), servedBy(kv.withReadPreference(ReadPreference.PRIMARY_PREFERRED)));
  }

  @Test
  void readsUseMembersAndMirrorsOfTheRegionAndPreferALocalLeader() {
    cluster.node(3).setReadSettings("eu", 1);
    var kv = open(cluster.client().region("eu")).kv();
    awaitServedBy(kv, "n3", "m1");
    cluster.elect(cluster.node(3));
    awaitServedBy(kv, "n3");
  }

  @ParameterizedTest
  @EnumSource(names = {"STALENESS_NOT_MET", "UNAVAILABLE"})
  void aReadLeavesTheRegionAfterAllLocalNodesHaveRefusedIt(ErrorCode code) {
    var unused = cluster.addMirror("eu");
    var client = open(cluster.client().region("eu"));
    var kv = client.kv();
    awaitServedBy(kv, "m1", "m2");
    client.awaitReady(Duration.ofSeconds(20));
    cluster.script((node, request) -> node.isVoter() ? Reaction.SERVE : Reaction.error(code));
    assertEquals("n1", kv.get("a").header().node());
    cluster.script((node, request) -> Reaction.SERVE);
    awaitServedBy(kv, "m1", "m2");
  }

  @Test
  void readsFollowMirrorsThatStopServingLeaveAndJoin() {
    var client = open(cluster.client().region("eu"));
    awaitServedBy(client.kv(), "m1");
    europe.setReadSettings("eu", 0);
    awaitServedBy(client.kv(), "n1");
    var second = cluster.addMirror("eu");
    awaitServedBy(client.kv(), "m2");
    cluster.removeMirror(europe);
    await()
        .until(() -> {
          second.pushTopology();
          return client.topology().mirrors().size() == 1;
        });
  }

  @Test
  void aReadThatAMirrorDoesNotAnswerIsAlsoSentToTheLeader() {
    var client = open(cluster.client().region("eu"));
    var kv = client.kv();
    awaitServedBy(kv, "m1");
    client.awaitReady(Duration.ofSeconds(20));
    cluster.script((node, request) -> node == europe ? Reaction.IGNORE : Reaction.SERVE);
    assertEquals("n1", kv.get("a").header().node());
  }
}
