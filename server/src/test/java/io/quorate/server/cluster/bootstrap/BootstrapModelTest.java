package io.quorate.server.cluster.bootstrap;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.internal.v1.HelloReply;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.server.cluster.NodeProfile;
import io.quorate.server.raft.GroupSpec;
import io.quorate.testing.TestScale;
import io.quorate.testing.TestSeed;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

/**
 * Runs the real bootstrap logic in a randomized simulation. The network delays, reorders and drops
 * messages, and processes are killed and data directories wiped at arbitrary points. Joining an
 * existing group is not modeled, because it only adds learners, which do not affect quorums.
 */
class BootstrapModelTest {
  private static final int STEPS = 400;
  private static final int RUNS = TestScale.of(60, 500, 500);

  /**
   * A message in flight. It can be delivered at any later step, to whichever process is running at
   * the destination then.
   */
  private interface Message {
    void deliver();
  }

  /**
   * A data directory and the process that currently uses it. Each restart creates a new process
   * object.
   */
  private static final class Node {
    final NodeProfile profile;
    FakeIdentity identity;
    int wipes;
    NodeProcess process;

    Node(NodeProfile profile) {
      this.profile = profile;
      this.identity = new FakeIdentity(profile.name() + "#0", false);
      this.process = new NodeProcess(this);
    }

    String name() {
      return profile.name();
    }
  }

  private static final class NodeProcess {
    final BootstrapState state;
    final Map<String, BootstrapState.TimedReply> replies = new HashMap<>();
    boolean roundInProgress;

    NodeProcess(Node node) {
      state = new BootstrapState(node.profile, node.identity, () -> "g" + GROUPS.next());
    }
  }

  private static final class Counter {
    private int last;

    int next() {
      return ++last;
    }
  }

  private static final Counter GROUPS = new Counter();

  private final List<Node> nodes = new ArrayList<>();
  private final List<Message> network = new ArrayList<>();
  private final Map<String, GroupSpec> groups = new HashMap<>();
  private int runsWithLiveCluster;

  private void simulate(long seed, int size, int faultPercent) {
    Random random = new Random(seed);
    nodes.clear();
    network.clear();
    groups.clear();
    String[] names = IntStream.rangeClosed(1, size).mapToObj(i -> "n" + i).toArray(String[]::new);
    for (String name : names) {
      nodes.add(new Node(BootstrapDecisionTest.profile(name, names)));
    }
    for (int step = 0; step < STEPS; step++) {
      Node node = nodes.get(random.nextInt(size));
      int dice = random.nextInt(100);
      if (dice < faultPercent) {
        // Restart the node that bootstraps the cluster more often than the others, because the
        // riskiest case is a new group that only some members have heard about.
        restart(random.nextBoolean() ? nodes.getFirst() : node, random.nextInt(3) > 0);
      } else if (!network.isEmpty() && (dice < 50 || network.size() > 6 * size)) {
        Message message = network.remove(random.nextInt(network.size()));
        if (random.nextInt(20) > 0) {
          message.deliver();
        }
      } else {
        advance(node);
      }
      check(seed, size);
    }
    runWithoutFaults(seed, size, random);
  }

  /**
   * Advances the node's discovery by one step. The node either sends Hello requests to all members,
   * or makes a decision from the responses received so far.
   */
  private void advance(Node node) {
    NodeProcess process = node.process;
    if (!process.roundInProgress) {
      process.roundInProgress = true;
      process.replies.clear();
      sendHellos(node);
      return;
    }
    process.roundInProgress = false;
    if (process.state.decide(process.replies) instanceof BootstrapDecision.Enter(var group)) {
      groups.putIfAbsent(group.groupId(), group);
    }
  }

  private void sendHellos(Node node) {
    NodeProcess process = node.process;
    FakeIdentity identity = node.identity;
    long sentAt = process.state.logicalTime();
    Identity from = node.profile.identity(identity.nodeId(), identity.isRejoining());
    for (Node other : nodes) {
      if (other != node) {
        network.add(() -> respond(other, from, process, sentAt));
      }
    }
  }

  private void respond(Node node, Identity from, NodeProcess requester, long sentAt) {
    Identity.Builder self = node.profile.identity(node.identity.nodeId(), false).toBuilder();
    node.process.state.onHello(from).ifPresent(group -> self.setGroup(group.toProto()));
    HelloReply reply = HelloReply.newBuilder().setSelf(self).build();
    // Delay the response so that it can arrive after the node has sent its next batch of discovery
    // requests.
    network.add(
        () -> requester.replies.put(node.name(), new BootstrapState.TimedReply(reply, sentAt)));
  }

  private static void restart(Node node, boolean wiped) {
    if (wiped) {
      node.identity = new FakeIdentity(node.name() + "#" + ++node.wipes, false);
    }
    node.process = new NodeProcess(node);
  }

  /**
   * Returns the IDs of the voters that have joined the given Raft group and still have their data.
   */
  private Set<String> liveVoters(GroupSpec group) {
    Set<String> voters = new HashSet<>();
    for (Node node : nodes) {
      node.identity
          .enteredGroup()
          .filter(formed -> formed.groupId().equals(group.groupId()))
          .filter(formed -> formed.peer(node.identity.nodeId()).orElseThrow().voter())
          .ifPresent(formed -> voters.add(node.identity.nodeId()));
    }
    return voters;
  }

  private boolean hasQuorum(GroupSpec group) {
    return liveVoters(group).size() > group.peers().size() / 2;
  }

  private void check(long seed, int size) {
    List<String> alive =
        groups.values().stream().filter(this::hasQuorum).map(GroupSpec::groupId).toList();
    assertTrue(
        alive.size() <= 1, () -> "two clusters have a quorum: " + alive + describe(seed, size));
  }

  /**
   * Runs without further faults, then asserts that a cluster was bootstrapped and that no node is
   * stranded in a group without a quorum, unless a majority of that group was wiped.
   */
  private void runWithoutFaults(long seed, int size, Random random) {
    for (int round = 0; round < 12; round++) {
      for (Node node : nodes) {
        advance(node);
        while (!network.isEmpty()) {
          network.remove(random.nextInt(network.size())).deliver();
        }
        advance(node);
        check(seed, size);
      }
    }
    boolean hasLiveCluster = groups.values().stream().anyMatch(this::hasQuorum);
    runsWithLiveCluster += hasLiveCluster ? 1 : 0;
    for (Node node : nodes) {
      var formed = node.identity.enteredGroup();
      if (formed.isEmpty()) {
        assertTrue(
            nodes.stream().anyMatch(other -> other.identity.enteredGroup().isPresent()),
            () -> "no node bootstrapped a cluster" + describe(seed, size));
      } else {
        assertTrue(
            hasQuorum(formed.get()) || isMajorityWiped(formed.get()),
            () -> node.name() + " is stranded in " + formed.get().groupId() + describe(seed, size));
      }
    }
  }

  private boolean isMajorityWiped(GroupSpec group) {
    long kept =
        group.peers().stream()
            .filter(
                peer -> nodes.stream().anyMatch(node -> node.identity.nodeId().equals(peer.id())))
            .count();
    return kept <= group.peers().size() / 2;
  }

  private String describe(long seed, int size) {
    StringBuilder text = new StringBuilder("; seed " + seed + ", " + size + " nodes:");
    for (Node node : nodes) {
      text.append(' ').append(node.identity.nodeId()).append('=');
      text.append(node.identity.enteredGroup().map(GroupSpec::groupId).orElse("-"));
    }
    return text.toString();
  }

  /**
   * Replays a random seed that triggers a race between a wipe and a delayed response. A node
   * receives a response about a Raft group whose other members have since been wiped. One of the
   * wiped members has already contacted the node under its new ID.
   */
  @Test
  void noNodeIsStrandedWhenTheBootstrapNodeAndAnotherAreWiped() {
    simulate(3196030459516766936L, 5, 3);
  }

  @RepeatedTest(5)
  void neverProducesTwoLiveClusters(RepetitionInfo repetition) {
    long seed = TestSeed.value();
    long first = seed + (long) RUNS * repetition.getCurrentRepetition();
    for (int run = 0; run < RUNS; run++) {
      simulate(first + run, 3 + 2 * (run % 2), run % 4 * 3);
    }
    assertTrue(
        runsWithLiveCluster > RUNS / 5,
        "too few runs ended with a live cluster for the test to be meaningful: "
            + runsWithLiveCluster
            + "; seed "
            + seed);
  }

  @Test
  void withoutFaultsAllEnterOneGroup() {
    for (int seed = 0; seed < 200; seed++) {
      simulate(seed, 5, 0);
      assertTrue(
          groups.size() == 1 && liveVoters(groups.values().iterator().next()).size() == 5,
          describe(seed, 5));
    }
  }
}
