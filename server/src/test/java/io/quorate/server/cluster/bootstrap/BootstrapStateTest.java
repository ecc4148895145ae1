package io.quorate.server.cluster.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BootstrapStateTest {
  private final NodeProfile n1 = BootstrapDecisionTest.profile("n1", "n1", "n2");
  private final NodeProfile n2 = BootstrapDecisionTest.profile("n2", "n1", "n2");
  private final FakeIdentity identity = new FakeIdentity("b", false);
  private final BootstrapState state = new BootstrapState(n2, identity);

  private HelloReply replyWithGroup(String bootstrapNodeId) {
    GroupSpec group =
        new GroupSpec(
            "g-" + bootstrapNodeId,
            1,
            List.of(
                GroupSpec.Member.of(n1.address(bootstrapNodeId), true),
                GroupSpec.Member.of(n2.address("b"), true)));
    return HelloReply.newBuilder()
        .setSelf(n1.identity(bootstrapNodeId, false).toBuilder().setGroup(group.toProto()))
        .build();
  }

  private BootstrapDecision receive(HelloReply reply, long sentAt) {
    return state.decide(Map.of("n1", new BootstrapState.TimedReply(reply, sentAt)));
  }

  @Test
  void ignoresADelayedReplyFromAWipedNodeAfterRespondingToItsReplacement() {
    long sentAt = state.logicalTime();
    assertEquals(Optional.empty(), state.onHello(n1.identity("a2", false)));
    assertInstanceOf(BootstrapDecision.Wait.class, receive(replyWithGroup("a1"), sentAt));
    assertEquals(Optional.empty(), identity.enteredGroup());
    var entered =
        assertInstanceOf(BootstrapDecision.Enter.class, receive(replyWithGroup("a2"), sentAt));
    assertEquals("g-a2", entered.group().groupId());
  }

  @Test
  void reportsTheOldGroupToTheReplacementIfTheDelayedReplyArrivedFirst() {
    assertInstanceOf(
        BootstrapDecision.Enter.class, receive(replyWithGroup("a1"), state.logicalTime()));
    assertEquals("g-a1", state.onHello(n1.identity("a2", false)).orElseThrow().groupId());
  }

  @Test
  void delayedRequestFromAWipedNodeDoesNotRevalidateItsReply() {
    long sentAt = state.logicalTime();
    state.onHello(n1.identity("a2", false));
    // A delayed request arrives from a1, the ID that n1 had before its data was wiped.
    state.onHello(n1.identity("a1", false));
    assertInstanceOf(BootstrapDecision.Wait.class, receive(replyWithGroup("a1"), sentAt));
  }

  @Test
  void delayedRequestFromAWipedNodeDoesNotBlockItsReplacement() {
    state.onHello(n1.identity("a2", false));
    // A delayed request arrives from a1, the ID that n1 had before its data was wiped.
    state.onHello(n1.identity("a1", false));
    long sentAt = state.logicalTime();
    assertInstanceOf(BootstrapDecision.Enter.class, receive(replyWithGroup("a2"), sentAt));
  }
}
