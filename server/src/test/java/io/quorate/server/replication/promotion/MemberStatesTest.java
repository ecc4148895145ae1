package io.quorate.server.replication.promotion;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ClusterCodec;
import io.quorate.command.ReplicaSet;
import io.quorate.proto.internal.v1.PromotionStepReply;
import io.quorate.server.api.RequestException;
import io.quorate.server.raft.GroupSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests what a promotion concludes from the states that the members report. The cluster consists of
 * the witness a and the data-bearing nodes b and c.
 */
class MemberStatesTest {
  private static final ReplicaSet ALL = electing("a", "b", "c");

  private static ReplicaSet electing(String... members) {
    return ReplicaSet.ofVoters("b", Set.of(members), false, 1);
  }

  private static PromotionStepReply reply(String id, long end, ReplicaSet... known) {
    return PromotionStepReply.newBuilder()
        .setNodeId(id)
        .setLastTerm(1)
        .setLastIndex(end)
        .addWitnesses("a")
        .addAllInDoubt(Arrays.stream(known).map(ClusterCodec::encode).toList())
        .build();
  }

  private static MemberStates states(PromotionStepReply... replies) {
    Map<String, PromotionStepReply> byId = new TreeMap<>();
    for (PromotionStepReply reply : replies) {
      byId.put(reply.getNodeId(), reply);
    }
    return new MemberStates(new GroupSpec("group", 1, List.of(), null), byId);
  }

  @Test
  void prefersAMemberWithDataAmongEqualLogs() {
    assertEquals("b", states(reply("a", 7, ALL), reply("b", 7, ALL)).firstPrimary("a"));
    assertEquals("a", states(reply("a", 8, ALL), reply("b", 7, ALL)).firstPrimary("b"));
    MemberStates all = states(reply("a", 7, ALL), reply("b", 7, ALL), reply("c", 7, ALL));
    assertEquals("b", all.firstPrimary("b"));
    assertEquals("c", all.firstPrimary("c"));
  }

  @Test
  void prefersAWritableMemberIfTheTargetIsMissing() {
    PromotionStepReply full =
        reply("b", 7, ALL).toBuilder().setIneligibleReason("its disk is full").build();
    assertEquals("c", states(full, reply("c", 7, ALL)).firstPrimary("d"));
  }

  /**
   * Node c was the leader and crashed after only the witness had received the membership change.
   */
  @Test
  void canElectFromAWitnessLogDuringASingleMemberChange() {
    ReplicaSet removed = electing("a", "b");
    assertFalse(states(reply("a", 8, ALL, removed), reply("b", 7, ALL)).isStuck("b"));
    ReplicaSet added = electing("a", "b", "c", "d");
    MemberStates three = states(reply("a", 8, ALL, added), reply("b", 7, ALL), reply("d", 7, ALL));
    assertFalse(three.isStuck("b"));
    assertTrue(three.canStartWithElection("a"));
  }

  @Test
  void cannotStartFromAWitnessLogWhileAMemberIsReplaced() {
    ReplicaSet next = electing("a", "b", "d");
    assertTrue(states(reply("a", 8, ALL, next), reply("b", 7, ALL)).isStuck("b"));
    assertFalse(states(reply("a", 8, ALL, next), reply("b", 8, ALL, next)).isStuck("b"));
    assertFalse(states(reply("a", 8, ALL), reply("b", 7, ALL)).isStuck("b"));
  }

  @Test
  void aDamagedLogCountsOnlyIfAnotherLogReachesItsFloor() {
    PromotionStepReply damaged =
        reply("b", 5, ALL).toBuilder().setFloorTerm(1).setFloorIndex(9).build();

    assertFalse(states(damaged, reply("c", 7, ALL)).loss().isNone());
    assertTrue(states(damaged, reply("c", 9, ALL)).loss().isNone());
    // Entries 8 and 9 never reached a majority, so they were not acknowledged and do not count as
    // lost.
    assertTrue(states(reply("a", 7, ALL), damaged, reply("c", 7, ALL)).loss().isNone());
  }

  @Test
  void aWitnessCannotContinueAlone() {
    assertThrows(RequestException.class, states(reply("a", 7, ALL))::checkHasData);
    states(reply("a", 7, ALL), reply("b", 1, ALL)).checkHasData();
  }
}
