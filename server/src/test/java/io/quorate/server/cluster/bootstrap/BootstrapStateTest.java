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
  private final BootstrapState standing = new BootstrapState(n2, identity);

  private HelloReply founded(String founder) {
    GroupSpec group =
        new GroupSpec(
            "g-" + founder,
            1,
            List.of(
                GroupSpec.Member.of(n1.address(founder), true),
                GroupSpec.Member.of(n2.address("b"), true)));
    return HelloReply.newBuilder()
        .setSelf(n1.identity(founder, false).toBuilder().setGroup(group.toProto()))
        .build();
  }

  private BootstrapDecision hear(HelloReply reply, long asked) {
    return standing.decide(Map.of("n1", new BootstrapState.Heard(reply, asked)));
  }

  @Test
  void aDelayedAnswerOfAWipedFounderIsVoidOnceItsSuccessorWasAnswered() {
    long asked = standing.asking();
    assertEquals(Optional.empty(), standing.answer(n1.identity("a2", false)));
    assertInstanceOf(BootstrapDecision.Wait.class, hear(founded("a1"), asked));
    assertEquals(Optional.empty(), identity.formed());
    var entered = assertInstanceOf(BootstrapDecision.Enter.class, hear(founded("a2"), asked));
    assertEquals("g-a2", entered.group().groupId());
  }

  @Test
  void aDelayedAnswerThatIsHeardFirstBindsTheNodeForTheSuccessorToo() {
    assertInstanceOf(BootstrapDecision.Enter.class, hear(founded("a1"), standing.asking()));
    assertEquals("g-a1", standing.answer(n1.identity("a2", false)).orElseThrow().groupId());
  }

  @Test
  void aDelayedQuestionOfTheWipedFounderDoesNotReviveItsAnswer() {
    long asked = standing.asking();
    standing.answer(n1.identity("a2", false));
    standing.answer(n1.identity("a1", false)); // was on the way for long
    assertInstanceOf(BootstrapDecision.Wait.class, hear(founded("a1"), asked));
  }

  @Test
  void aDelayedQuestionOfAWipedNodeDoesNotShutOutTheLivingOne() {
    standing.answer(n1.identity("a2", false));
    standing.answer(n1.identity("a1", false)); // was on the way for long
    long asked = standing.asking();
    assertInstanceOf(BootstrapDecision.Enter.class, hear(founded("a2"), asked));
  }
}
