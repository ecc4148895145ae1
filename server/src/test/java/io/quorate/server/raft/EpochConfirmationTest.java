package io.quorate.server.raft;

import static io.quorate.server.cluster.FakeReplicator.peer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.command.ReplicaSet;
import io.quorate.server.cluster.FakeReplicator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EpochConfirmationTest {
  private static List<String> replicas(int count) {
    return IntStream.range(0, count).mapToObj(i -> "r" + i).toList();
  }

  private static ReplicaSet set(int replicas, int writeQuorum) {
    var members = new HashSet<>(replicas(replicas));
    members.add("p");
    return new ReplicaSet("p", members, writeQuorum, "sync", 1, false);
  }

  private static boolean isConfirmed(int replicas, int confirmed, ReplicaSet... inDoubt) {
    var group = new FakeReplicator("p");
    group.members(List.of(peer("p")), replicas(replicas).stream().map(id -> peer(id)).toList());
    return EpochConfirmation.waitingFor(
            "p", group.membership(), List.of(inDoubt), Set.copyOf(replicas(confirmed)))
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0,1,0", "1,1,1", "1,2,1", "2,1,1", "2,2,1", "2,3,1", "3,2,1", "3,3,2", "4,5,2"})
  void enoughReplicasMustConfirmToRuleOutAPromotion(int replicas, int writeQuorum, int needed) {
    for (int confirmed = 0; confirmed <= replicas; confirmed++) {
      assertEquals(
          confirmed >= needed, isConfirmed(replicas, confirmed, set(replicas, writeQuorum)));
    }
  }

  @Test
  void considersEveryInSyncSetThatMayBeInEffect() {
    assertFalse(isConfirmed(3, 1, set(3, 2), set(3, 3)));
  }

  @Test
  void removedReplicasAreNotAwaited() {
    assertTrue(isConfirmed(0, 0, set(1, 2)));
  }

  @Test
  void anElectedLeaderDoesNotWaitForLearners() {
    assertTrue(isConfirmed(2, 0));
  }
}
