package io.quorate.chaos.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.NodeStatus;
import io.quorate.client.ReplicaState;
import io.quorate.client.ReplicationLag;
import io.quorate.client.internal.AdminResults;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link StateDigestCheck} reports diverged states and treats only identical states as
 * equal.
 */
class StateDigestCheckTest {
  private static final String ONE = "3b1f0c52a9e84d7760c2f1de95a7b38c";
  private static final String OTHER = "d4a86f0be1937c25580e6b9c7712fa03";

  @Test
  void reportsNodesWithDifferentDigestsAtTheSameIndex() {
    var digests = of(status("n1", 40, ONE), status("n2", 40, ONE), status("n3", 40, OTHER));
    var failure = assertThrows(AssertionError.class, digests::areEqual);
    assertEquals(
        "the states differ at index 40: n1 has digest " + ONE + ", n3 has " + OTHER,
        failure.getMessage());
  }

  @Test
  void reportsAMismatchEvenIfAnotherNodeIsBehind() {
    var digests = of(status("n1", 40, ONE), status("n2", 39, ONE), status("n3", 40, OTHER));
    assertThrows(AssertionError.class, digests::areEqual);
  }

  @Test
  void allNodesWithTheSameStateAreEqual() {
    assertTrue(of(status("n1", 40, ONE), status("n2", 40, ONE), status("n3", 40, ONE)).areEqual());
  }

  @Test
  void notEqualWhileANodeIsBehindUnresponsiveOrWithoutADigest() {
    assertFalse(of(status("n1", 40, ONE), status("n2", 40, ONE), status("n3", 39, ONE)).areEqual());
    assertFalse(of(status("n1", 40, ONE), status("n2", 40, ONE)).areEqual());
    assertFalse(of(status("n1", 0, ""), status("n2", 0, ""), status("n3", 0, "")).areEqual());
    assertFalse(of().areEqual());
  }

  private static StateDigestCheck<String> of(NodeStatus... responses) {
    var status = new LinkedHashMap<String, NodeStatus>();
    for (var response : responses) {
      status.put(response.name(), response);
    }
    return new StateDigestCheck<>(status, List.of("n1", "n2", "n3"));
  }

  private static NodeStatus status(String node, long index, String digest) {
    return new AdminResults.NodeStatus(
        node,
        "",
        new AdminResults.Addresses("", Optional.empty(), Optional.empty()),
        Optional.empty(),
        1,
        Optional.empty(),
        NodeStatus.Role.FOLLOWER,
        Optional.empty(),
        true,
        NodeStatus.State.RUNNING,
        true,
        Optional.empty(),
        new AdminResults.Raft(1, Optional.of("n1"), false, index, index, 0, 0, Optional.empty()),
        new AdminResults.Storage(
            index,
            OptionalLong.empty(),
            OptionalLong.empty(),
            OptionalLong.empty(),
            digest.isEmpty()
                ? Optional.empty()
                : Optional.of(new AdminResults.Digest(digest, index)),
            Optional.empty()),
        new AdminResults.Progress(
            ReplicaState.CONNECTED, ReplicationLag.ZERO, Optional.empty(), Optional.empty(), true),
        new AdminResults.Traffic(OptionalLong.empty(), 0, 0, 0, OptionalLong.empty()),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
