package io.quorate.chaos.invariant;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.quorate.command.ReplicaSet;
import io.quorate.command.TermIndex;
import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.raft.EpochHistory;
import io.quorate.server.raft.GroupSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class RaftInvariantsTest {
  private static final GroupSpec FIRST = new GroupSpec("cluster", 1, List.of());

  private final RaftInvariants invariants = new RaftInvariants(1);
  @TempDir private Path directory;

  @Test
  void detectsTwoLeadersOfOneTerm() {
    invariants.check(
        List.of(), List.of(elected("a", 1, "x"), elected("b", 2, "x"), elected("b", 1, "y")));
    assertViolation(
        "leader of term 1", () -> invariants.check(List.of(), List.of(elected("b", 1, "x"))));
  }

  @Test
  void detectsDifferentEntriesOnlyOnceBothAreCommitted() throws IOException {
    var deposed = new Node(FIRST, put(1, 1), put(1, 2));
    check(deposed.applied(1, 1), new Node(FIRST, put(1, 1), put(2, 2)).applied(2, 2));
    deposed.status.setCommitIndex(2);
    assertViolation("committed entries differ", () -> check(deposed));
  }

  @Test
  void detectsLogsThatDoNotMatchOnStoppedNodes() throws IOException {
    check(new Node(FIRST, put(1, 1), put(1, 2), put(3, 3)));
    var changed = put(1, 1);
    changed.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFromUtf8("other"));
    assertViolation("content of entry", () -> check(new Node(FIRST, changed)));
    assertViolation("entry before term 3", () -> check(new Node(FIRST, put(2, 2), put(3, 3))));
  }

  @Test
  void detectsDiscardedEntriesBelowASnapshotThatOthersHavePurged() throws IOException {
    check(new Node(FIRST).applied(2, 2));
    var synced = new Node(FIRST, put(1, 3), put(1, 4)).applied(2, 9);
    assertViolation("committed entries differ", () -> check(synced));
  }

  @Test
  void detectsAConfigurationThatIsOlderThanTheNodesOwnLog() throws IOException {
    var node = new Node(FIRST, voters(1, "a"), put(1, 2), voters(3, "a", "b"), put(1, 4));
    check(node.applied(1, 2).uses(3, "b", "a"));
    check(node.applied(1, 4));
    assertViolation("configurations differ", () -> check(node.uses(1, "a")));
  }

  @Test
  void distinguishesAnOldConfigurationFromLagWithoutAnyLog() throws IOException {
    var behind = new Node(FIRST).applied(1, 4).uses(1, "a");
    check(behind, new Node(FIRST).applied(1, 9).uses(5, "a", "b"));
    assertViolation("configurations differ", () -> check(behind.applied(1, 5)));
  }

  @Test
  void detectsDifferentDigestsAtTheSameIndex() throws IOException {
    var one = new Node(FIRST).applied(1, 5);
    var other = new Node(FIRST).applied(1, 4);
    var witness = new Node(FIRST).applied(1, 5);
    one.status.setDigest("aa");
    other.status.setDigest("bb");
    check(one, other, witness);
    assertViolation("digest at index 5", () -> check(other.applied(1, 5)));
  }

  @Test
  void exemptsOnlyTheEntriesThatAPromotionDiscarded() throws IOException {
    check(new Node(FIRST, put(1, 1), put(1, 2), put(1, 3)).applied(1, 3));
    var next = promotedAt("next", 2);
    long term = next.termBefore() + 1;
    assertViolation("committed entries differ", () -> check(new Node(next).applied(term, 2)));
    check(new Node(next, put(1, 2), put(term, 3)).applied(term, 3));
    var competing = promotedAt("competing", 1);
    check(new Node(competing, put(1, 1)).applied(competing.termBefore() + 1, 2));
  }

  @Test
  void doesNotCompareDifferentClusters() throws IOException {
    check(
        new Node(FIRST).applied(1, 1).uses(1, "a"),
        new Node(new GroupSpec("other", 1, List.of())).applied(2, 1).uses(1, "b"));
  }

  @Test
  void toleratesDamagedAndMissingFiles() throws IOException {
    var node = new Node(FIRST, voters(1, "a"), put(1, 2)).applied(1, 2);
    check(node);
    var intact = Files.readAllBytes(node.segment);
    for (var offset = 0; offset < intact.length; offset++) {
      var flipped = intact.clone();
      flipped[offset] = (byte) ~intact[offset];
      for (var damaged : List.of(flipped, Arrays.copyOf(intact, offset))) {
        Files.write(node.segment, damaged);
        check(node);
      }
    }
    Files.writeString(node.data.resolve("node.json"), "{");
    check(node);
    Files.delete(node.data.resolve("node.json"));
    check(node);
  }

  private void check(Node... nodes) {
    invariants.check(Stream.of(nodes).map(Node::probe).toList(), List.of());
  }

  static void assertViolation(String expected, Executable check) {
    var message = String.valueOf(assertThrows(AssertionError.class, check).getMessage());
    assertTrue(message.contains(expected), message);
  }

  static String elected(String member, long term, String cluster) {
    return "member %s is the leader of Raft term %d in cluster %s".formatted(member, term, cluster);
  }

  private static GroupSpec promotedAt(String id, long index) {
    var ancestors = EpochHistory.ancestorsUpTo(new TermIndex(1, index), FIRST).orElseThrow();
    var replicas = new ReplicaSet("a", Set.of("a"), 1, "async", 0, true, 2);
    return new GroupSpec(
        FIRST.groupId(), 2, List.of(), new EpochHistory(id, ancestors, replicas, List.of()));
  }

  private static LogEntryProto.Builder put(long term, long index) {
    var entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    entry.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFromUtf8("put"));
    return entry;
  }

  private static LogEntryProto.Builder voters(long index, String... ids) {
    var entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index);
    for (var id : ids) {
      entry.getConfigurationEntryBuilder().addPeersBuilder().setId(ByteString.copyFromUtf8(id));
    }
    return entry;
  }

  /** The files and status of a node, which counts as stopped until it has applied an entry. */
  private final class Node {
    final NodeStatus.Builder status =
        NodeStatus.newBuilder().setNodeId("id").setRole("follower").setState("running");
    final Path data;
    final Path segment;

    Node(GroupSpec epoch, LogEntryProto.Builder... entries) throws IOException {
      data = Files.createTempDirectory(directory, "node");
      JsonMapper.builder()
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .build()
          .writeValue(data.resolve("node.json").toFile(), Map.of("node_id", "id", "group", epoch));
      var log = Files.createDirectories(data.resolve("groups/" + epoch.groupId() + "/current"));
      segment = log.resolve("log_inprogress_" + (entries.length == 0 ? 0 : entries[0].getIndex()));
      try (var out =
          new SegmentedRaftLogOutputStream(
              segment.toFile(), false, 4096, 0, ByteBuffer.allocateDirect(4096))) {
        for (var entry : entries) out.write(entry.build());
      }
    }

    Node applied(long term, long index) {
      status.setTerm(term).setAppliedTerm(term).setAppliedIndex(index).setDigestIndex(index);
      return this;
    }

    Node uses(long index, String... voters) {
      status.getRaftConfigurationBuilder().clear().setIndex(index).addAllVoterIds(List.of(voters));
      return this;
    }

    NodeProbe probe() {
      return new NodeProbe(
          data.toString(), data, () -> Optional.of(status.build()).filter(it -> it.getTerm() > 0));
    }
  }
}
