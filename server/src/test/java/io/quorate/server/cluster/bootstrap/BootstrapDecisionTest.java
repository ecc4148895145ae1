package io.quorate.server.cluster.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.FakeReplicator;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BootstrapDecisionTest {
  private static final String[] ALL = {"n1", "n2", "n3"};

  static NodeProfile profile(String name, String... members) {
    return new NodeProfile(
        "c",
        name,
        name + ":0",
        name + ":1",
        name + ":2",
        Stream.of(members)
            .collect(Collectors.toMap(m -> m, m -> m + ":0", (a, b) -> a, TreeMap::new)),
        "voter",
        "0.1.0");
  }

  private static HelloReply reply(String name, UnaryOperator<Identity.Builder> change) {
    return HelloReply.newBuilder()
        .setSelf(change.apply(profile(name, ALL).identity("id-" + name, false).toBuilder()))
        .build();
  }

  private static HelloReply reply(String name) {
    return reply(name, UnaryOperator.identity());
  }

  private static HelloReply member(String name, String leader, String... peers) {
    GroupSpec group =
        new GroupSpec(
            "g",
            1,
            Stream.of(peers)
                .map(p -> new GroupSpec.Member("id-" + p, p, p + ":0", p + ":1", "", true))
                .toList());
    return reply(name, identity -> identity.setGroup(group.toProto())).toBuilder()
        .setLeaderGrpc(leader)
        .build();
  }

  private static BootstrapDecision decide(String name, Map<String, HelloReply> replies) {
    return BootstrapDecision.decide(
        profile(name, ALL), new FakeIdentity("id-" + name, false), replies);
  }

  private static String failure(Map<String, HelloReply> replies) {
    return assertInstanceOf(BootstrapDecision.Fail.class, decide("n1", replies)).reason();
  }

  private static String waiting(String name, Map<String, HelloReply> replies) {
    return assertInstanceOf(BootstrapDecision.Wait.class, decide(name, replies)).reason();
  }

  @Test
  void soleInitialMemberBootstrapsACluster() {
    NodeProfile alone = profile("n1", "n1");
    BootstrapDecision decision =
        BootstrapDecision.decide(alone, new FakeIdentity("id", false), Map.of());
    var created = assertInstanceOf(BootstrapDecision.Create.class, decision);
    assertEquals(List.of(GroupSpec.Member.of(alone.address("id"), true)), created.voters());
  }

  @Test
  void aNodeWithoutMembersWaitsToBeAdded() {
    BootstrapDecision decision =
        BootstrapDecision.decide(profile("n1"), new FakeIdentity("id", false), Map.of());
    String reason = assertInstanceOf(BootstrapDecision.Wait.class, decision).reason();
    assertTrue(reason.contains("node add n1:0") && reason.contains("n1=n1:0"), reason);
  }

  @Test
  void firstMemberByNameBootstrapsOnceAllHaveResponded() {
    var created =
        assertInstanceOf(
            BootstrapDecision.Create.class,
            decide("n1", Map.of("n2", reply("n2"), "n3", reply("n3"))));
    assertEquals(
        List.of("id-n1", "id-n2", "id-n3"),
        created.voters().stream().map(GroupSpec.Member::id).toList());
    assertTrue(created.voters().stream().allMatch(GroupSpec.Member::voter));
  }

  @Test
  void otherMembersWaitForTheBootstrapNode() {
    assertEquals(
        "waiting for n1 to bootstrap the cluster",
        waiting("n2", Map.of("n1", reply("n1"), "n3", reply("n3"))));
  }

  @Test
  void aMajorityIsNotEnoughToBootstrap() {
    assertEquals("waiting for n3 (n3:0)", waiting("n1", Map.of("n2", reply("n2"))));
    assertEquals("waiting for n2 (n2:0), n3 (n3:0)", waiting("n1", Map.of()));
  }

  @Test
  void entersAGroupThatListsThisIdentity() {
    var entered =
        assertInstanceOf(
            BootstrapDecision.Enter.class,
            decide("n2", Map.of("n1", member("n1", "", "n1", "n2", "n3"), "n3", reply("n3"))));
    assertEquals("g", entered.group().groupId());
  }

  @Test
  void asksToJoinAnExistingGroupStartingWithTheLeader() {
    var join =
        assertInstanceOf(
            BootstrapDecision.AskToJoin.class,
            decide(
                "n1",
                new TreeMap<>(
                    Map.of(
                        "n2",
                        member("n2", "n3:0", "n2", "n3"),
                        "n3",
                        member("n3", "n3:0", "n2", "n3")))));
    assertEquals(List.of("n3:0", "n2:0"), join.addresses());
  }

  @Test
  void oneSurvivorPreventsAWipedMajorityFromBootstrapping() {
    assertInstanceOf(
        BootstrapDecision.AskToJoin.class,
        decide("n1", Map.of("n2", reply("n2"), "n3", member("n3", "", "n1-old", "n2-old", "n3"))));
  }

  @Test
  void membersThatLostTheirLogsDoNotBootstrap() {
    String reason =
        waiting(
            "n1",
            Map.of("n2", reply("n2"), "n3", reply("n3", identity -> identity.setRejoins(true))));
    assertTrue(reason.contains("n3 previously had it"), reason);
    BootstrapDecision own =
        BootstrapDecision.decide(profile("n1", "n1"), new FakeIdentity("id-n1", true), Map.of());
    assertTrue(
        assertInstanceOf(BootstrapDecision.Wait.class, own)
            .reason()
            .contains("n1 previously had it"));
  }

  @Test
  void aNodeOutsideTheInitialMembersOnlyJoins() {
    NodeProfile fourth = profile("n4", ALL);
    var self = new FakeIdentity("id-n4", false);
    Map<String, HelloReply> unformed =
        Map.of("n1", reply("n1"), "n2", reply("n2"), "n3", reply("n3"));
    assertInstanceOf(
        BootstrapDecision.Wait.class, BootstrapDecision.decide(fourth, self, unformed));
    Map<String, HelloReply> formed = Map.of("n1", member("n1", "n1:0", ALL));
    assertInstanceOf(
        BootstrapDecision.AskToJoin.class, BootstrapDecision.decide(fourth, self, formed));
  }

  @Test
  void differentInitialMembersFailWithBothLists() {
    String reason =
        failure(
            Map.of(
                "n2",
                reply(
                    "n2",
                    identity -> identity.clearInitialMembers().addInitialMembers("n2=n2:0"))));
    assertTrue(
        reason.contains("[n1=n1:0, n2=n2:0, n3=n3:0]") && reason.contains("[n2=n2:0]"), reason);
  }

  @Test
  void acceptsDifferentInitialMembersOnceTheClusterExists() {
    HelloReply grown = member("n2", "n2:0", "n2", "n3").toBuilder().build();
    HelloReply other =
        grown.toBuilder()
            .setSelf(grown.getSelf().toBuilder().clearInitialMembers().addInitialMembers("n2=n2:0"))
            .build();
    assertInstanceOf(BootstrapDecision.AskToJoin.class, decide("n1", Map.of("n2", other)));
  }

  @Test
  void failsOnAMismatchedClusterProtocolOrName() {
    assertTrue(failure(Map.of("n2", reply("n2", i -> i.setCluster("d")))).contains("\"d\""));
    assertTrue(failure(Map.of("n2", reply("n2", i -> i.setProtocol(1)))).contains("protocol 1"));
    assertTrue(failure(Map.of("n2", reply("n2", i -> i.setName("n9")))).contains("named n9"));
  }

  @Test
  void nodeWithARecordedGroupIgnoresOtherResponses() {
    var self = new FakeIdentity("id-n1", false);
    GroupSpec own =
        new GroupSpec(
            "own", 1, List.of(GroupSpec.Member.of(FakeReplicator.peer("id-n1", "n1"), true)));
    self.enter(own);
    assertEquals(
        new BootstrapDecision.Enter(own),
        BootstrapDecision.decide(
            profile("n1", ALL), self, Map.of("n2", reply("n2", i -> i.setCluster("d")))));
  }
}
