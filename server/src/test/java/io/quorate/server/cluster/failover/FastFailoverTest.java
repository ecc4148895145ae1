package io.quorate.server.cluster.failover;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.TermIndex;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.LinkFrame;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.Membership;
import io.quorate.server.transport.peer.FakeGroup;
import io.quorate.server.transport.peer.PeerConnectionManager;
import io.quorate.server.transport.peer.TestPeerServer;
import io.quorate.server.transport.rpc.Dialer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Three nodes' links on real sockets; consensus is played by the test. */
class FastFailoverTest {
  private static final long TERM = 7;

  private static final Logger LOG = LoggerFactory.getLogger(FastFailover.class);

  private final List<String> started = new CopyOnWriteArrayList<>();
  private final List<Node> nodes = new ArrayList<>();

  private final class Node implements ElectionControl, AutoCloseable {
    final FakeGroup group;
    final long lastIndex;
    final List<String> reachable = new CopyOnWriteArrayList<>();
    final Map<String, String> routes;
    final Ticker ticker = new Ticker();
    final PeerConnectionManager links;
    final FastFailover failover;
    final TestPeerServer server;
    volatile boolean willing = true;
    volatile boolean fit = true;

    Node(String name, long lastIndex, boolean enabled, Map<String, String> routes) {
      this.routes = routes;
      this.lastIndex = lastIndex;
      this.group = new FakeGroup(name, name);
      if (name.equals("n1")) {
        group.leads(TERM);
      } else {
        group.follows("n1", TERM);
      }
      links = new PeerConnectionManager(group, Dialer.plaintext(), ticker, LOG);
      failover = new FastFailover(group, this, links, enabled, 0, LOG);
      server = new TestPeerServer(group, failover::heard, failover::resigned);
      nodes.add(this);
      nodes.forEach(Node::findPeers);
    }

    private void findPeers() {
      group.membership =
          new Membership(
              Set.of("n1", "n2", "n3"),
              Set.of(),
              Set.of(),
              nodes.stream()
                  .map(
                      node ->
                          FakeGroup.peer(
                              node.group.self(),
                              routes.getOrDefault(node.group.self(), node.server.address())))
                  .toList());
    }

    /** Another process at the same address. */
    void restart() {
      server.stop();
      server.startAgain();
    }

    void tell(String peer, LeadershipIntent intent) {
      links.tell(peer, LinkFrame.newBuilder().setLeadershipIntent(intent).build());
    }

    @Override
    public TermIndex lastEntry() {
      return new TermIndex(TERM, lastIndex);
    }

    @Override
    public boolean isFit() {
      return fit;
    }

    @Override
    public boolean start(String leader, long term) {
      if (!willing) {
        started.add(group.self() + " cannot");
        return false;
      }
      started.add(group.self() + " against " + leader + " in " + term);
      group.leads(term + 1);
      return true;
    }

    @Override
    public void reachable(String peer) {
      reachable.add(peer);
    }

    @Override
    public void close() {
      server.close();
      failover.close();
      links.close();
      ticker.close();
    }
  }

  private Node node(String name, long lastIndex) {
    return new Node(name, lastIndex, true, Map.of());
  }

  private Node node(String name, long lastIndex, TcpProxy toLeader) {
    return new Node(name, lastIndex, true, Map.of("n1", toLeader.address()));
  }

  private static void awaitLinks(Node... all) {
    for (Node node : all) {
      await(node.group.self()).until(() -> node.reachable.size() >= all.length - 1);
    }
  }

  /** As a leader does whose disk hangs. */
  private static void resign(Node leader) {
    LeadershipIntent intent =
        LeadershipIntent.newBuilder()
            .setNodeId("n1")
            .setTerm(TERM)
            .setTrigger("disk_stalled")
            .setReason("a write hangs")
            .build();
    leader.tell("n2", intent);
    leader.tell("n3", intent);
  }

  @AfterEach
  void close() {
    for (Node node : nodes) {
      node.close();
    }
  }

  @Test
  void theVoterWithTheLongestLogStartsWhenTheLeadersProcessIsGone() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    awaitLinks(leader, behind, best);

    leader.close();

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 against n1 in 7"), started);
    for (Node witness : List.of(best, behind)) { // whoever wins can say who saw it
      await()
          .untilAsserted(
              () ->
                  assertEquals(
                      Set.of("n2", "n3"),
                      witness.failover.sawGone("n1", TERM),
                      witness.group.self()));
      assertEquals(ProbeResult.GONE, witness.failover.sight("n1"));
    }
    assertEquals(Set.of(), best.failover.sawGone("n1", TERM - 1));
  }

  @Test
  void theNextOneStartsWhenTheBestDoesNot() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    best.willing = false;
    awaitLinks(leader, behind, best);

    leader.close();

    await().until(() -> started.size() >= 2);
    assertEquals(List.of("n3 cannot", "n2 against n1 in 7"), started);
  }

  @Test
  void theVotersElectAtOnceWhenTheLeaderSaysThatItLeadsNoMore() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    awaitLinks(leader, behind, best);

    resign(leader);

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 against n1 in 7"), started);
  }

  @Test
  void aHandOverIsToldAndStartsNothing() {
    Node leader = node("n1", 20);
    Node one = node("n2", 18);
    Node two = node("n3", 19);
    awaitLinks(leader, one, two);

    LeadershipIntent intent =
        LeadershipIntent.newBuilder()
            .setNodeId("n1")
            .setTerm(TERM)
            .setTrigger("transfer")
            .setBy("alice")
            .setTarget("n2")
            .build();
    leader.tell("n2", intent);
    leader.tell("n3", intent);

    await().until(() -> !one.server.intents.isEmpty() && !two.server.intents.isEmpty());
    assertEquals(List.of(), started);
    assertEquals(ProbeResult.ALIVE, one.failover.sight("n1"));
  }

  @Test
  void aProcessThatTakesConnectionsAndSaysNothingIsSilent() throws IOException {
    try (var toLeader = new TcpProxy();
        var still = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Node leader = node("n1", 20);
      toLeader.target(leader.server.address());
      Node one = node("n2", 19, toLeader);
      awaitLinks(leader, one);
      toLeader.target("localhost:" + still.getLocalPort());
      assertEquals(ProbeResult.SILENT, one.failover.sight("n1"));
      assertEquals(ProbeResult.UNKNOWN, one.failover.sight("n9"));
    }
  }

  @Test
  void aVoterWhoseDiskTakesNoWritesNeitherStartsNorCountsAsOneThatCould() {
    Node leader = node("n1", 20);
    Node sound = node("n2", 18);
    Node stalled = node("n3", 19);
    stalled.fit = false;
    awaitLinks(leader, sound, stalled);

    resign(leader);
    await().until(() -> !sound.server.intents.isEmpty() && !stalled.server.intents.isEmpty());
    assertEquals(List.of(), started);
    stalled.fit = true;
    leader.close();

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 against n1 in 7"), started);
  }

  @Test
  void aNewProcessAtTheLeadersAddressMeansThatTheOldOneIsGone() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    awaitLinks(leader, behind, best);

    leader.restart();

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 against n1 in 7"), started);
  }

  @Test
  void nothingIsStartedWhenAFollowerIsGone() {
    Node leader = node("n1", 20);
    Node gone = node("n2", 19);
    Node other = node("n3", 19);
    awaitLinks(leader, gone, other);
    int before = other.reachable.size();

    gone.restart();

    // It has seen the end and the new process, and had nothing to do about it.
    await().until(() -> other.reachable.size() > before && leader.reachable.size() > 2);
    assertEquals(List.of(), started);
  }

  @Test
  void nothingIsStartedWhenOnlyTheConnectionsBreak() throws IOException {
    try (var toLeader = new TcpProxy()) {
      Node leader = node("n1", 20);
      toLeader.target(leader.server.address());
      Node one = node("n2", 19, toLeader);
      Node two = node("n3", 19, toLeader);
      awaitLinks(leader, one, two);
      int before = one.reachable.size() + two.reachable.size();

      toLeader.breakConnections();

      await().until(() -> one.reachable.size() + two.reachable.size() >= before + 2);
      assertEquals(List.of(), started);
    }
  }

  @Test
  void nothingIsStartedByOneThatCannotReachALeaderWhomTheOtherReaches() throws IOException {
    try (var fromCut = new TcpProxy();
        var fromSound = new TcpProxy()) {
      Node leader = node("n1", 20);
      fromCut.target(leader.server.address());
      fromSound.target(leader.server.address());
      Node cut = node("n2", 19, fromCut);
      Node sound = node("n3", 19, fromSound);
      awaitLinks(leader, cut, sound);
      int before = fromSound.connections();

      fromCut.refuse();

      // It was told, and has looked for itself more than once.
      await().until(() -> fromSound.connections() > before + 2);
      assertEquals(List.of(), started);
    }
  }

  @Test
  void switchedOffItAnswersAndNeverStarts() {
    Node leader = node("n1", 20);
    Node off = new Node("n2", 19, false, Map.of());
    Node alsoOff = new Node("n3", 19, false, Map.of());
    awaitLinks(leader, off, alsoOff);
    int before = off.reachable.size() + alsoOff.reachable.size();

    leader.restart();

    await().until(() -> off.reachable.size() + alsoOff.reachable.size() >= before + 2);
    assertEquals(List.of(), started);
  }
}
