package io.quorate.server.cluster.failover;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.command.TermIndex;
import io.quorate.net.HostResolver;
import io.quorate.proto.internal.v1.LeadershipIntent;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.server.concurrent.Ticker;
import io.quorate.server.peer.FakeGroup;
import io.quorate.server.peer.PeerConnectionManager;
import io.quorate.server.peer.TestPeerServer;
import io.quorate.server.raft.ElectionControl;
import io.quorate.server.raft.Membership;
import io.quorate.server.raft.SuccessorRank;
import io.quorate.server.rpc.Dialer;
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

/** Tests fast failover among three nodes with real peer connections and a fake Raft layer. */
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
    final PeerConnectionManager connections;
    final FastFailover failover;
    final TestPeerServer server;
    volatile boolean willing = true;
    volatile boolean fit = true;

    Node(String name, long lastIndex, boolean enabled, Map<String, String> routes) {
      this.routes = routes;
      this.lastIndex = lastIndex;
      this.group = new FakeGroup(name, name);
      if (name.equals("n1")) {
        group.becomeLeader(TERM);
      } else {
        group.becomeFollower("n1", TERM);
      }
      connections = new PeerConnectionManager(group, Dialer.plaintext(), ticker, LOG);
      failover =
          new FastFailover(
              group,
              this,
              connections,
              new HostResolver(),
              enabled,
              () -> new SuccessorRank(name, 100, false, 0),
              LOG);
      server =
          new TestPeerServer(group, failover::onLeaderLostReport, failover::onLeadershipIntent);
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
                  .map(node ->
                      FakeGroup.peer(
                          node.group.self(),
                          routes.getOrDefault(node.group.self(), node.server.address())))
                  .toList());
    }

    /**
     * Restarts this node's peer server, so that other nodes see a new process at the same address.
     */
    void restart() {
      server.stop();
      server.restart();
    }

    void send(String peer, LeadershipIntent intent) {
      connections.sendNotification(
          peer, PeerFrame.newBuilder().setLeadershipIntent(intent).build());
    }

    @Override
    public TermIndex lastEntry() {
      return new TermIndex(TERM, lastIndex);
    }

    @Override
    public boolean canBecomeLeader() {
      return fit;
    }

    @Override
    public boolean start(long term) {
      if (!willing) {
        started.add(group.self() + " cannot");
        return false;
      }
      started.add(group.self() + " in " + term);
      group.becomeLeader(term + 1);
      return true;
    }

    @Override
    public void onPeerReachable(String peer) {
      reachable.add(peer);
    }

    @Override
    public void close() {
      server.close();
      failover.close();
      connections.close();
      ticker.close();
    }
  }

  private Node node(String name, long lastIndex) {
    return new Node(name, lastIndex, true, Map.of());
  }

  private Node node(String name, long lastIndex, TcpProxy toLeader) {
    return new Node(name, lastIndex, true, Map.of("n1", toLeader.address()));
  }

  private static void awaitConnections(Node... all) {
    for (Node node : all) {
      await(node.group.self()).until(() -> node.reachable.size() >= all.length - 1);
    }
  }

  /**
   * Makes the leader announce to its peers that it is stepping down, as it does when its disk
   * stalls.
   */
  private static void resign(Node leader) {
    LeadershipIntent intent =
        LeadershipIntent.newBuilder()
            .setNodeId("n1")
            .setTerm(TERM)
            .setTrigger("disk_stalled")
            .setReason("a write hangs")
            .build();
    leader.send("n2", intent);
    leader.send("n3", intent);
  }

  @AfterEach
  void close() {
    for (Node node : nodes) {
      node.close();
    }
  }

  @Test
  void voterWithTheLongestLogStartsAnElectionWhenTheLeaderExits() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    awaitConnections(leader, behind, best);

    leader.close();

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 in 7"), started);
    for (Node observer : List.of(best, behind)) {
      await()
          .untilAsserted(() ->
              assertEquals(
                  Set.of("n2", "n3"),
                  observer.failover.exitObservers("n1", TERM),
                  observer.group.self()));
      assertEquals(ProbeResult.EXITED, observer.failover.processState("n1"));
    }
    assertEquals(Set.of(), best.failover.exitObservers("n1", TERM - 1));
  }

  @Test
  void nextVoterStartsAnElectionIfTheBestCannot() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    best.willing = false;
    awaitConnections(leader, behind, best);

    leader.close();

    await().until(() -> started.size() >= 2);
    assertEquals(List.of("n3 cannot", "n2 in 7"), started);
  }

  @Test
  void startsAnElectionImmediatelyWhenTheLeaderResigns() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    awaitConnections(leader, behind, best);

    resign(leader);

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 in 7"), started);
  }

  @Test
  void transferAnnouncementStartsNoElection() {
    Node leader = node("n1", 20);
    Node one = node("n2", 18);
    Node two = node("n3", 19);
    awaitConnections(leader, one, two);

    LeadershipIntent intent =
        LeadershipIntent.newBuilder()
            .setNodeId("n1")
            .setTerm(TERM)
            .setTrigger("transfer")
            .setRequestedBy("alice")
            .setTarget("n2")
            .build();
    leader.send("n2", intent);
    leader.send("n3", intent);

    await().until(() -> !one.server.intents.isEmpty() && !two.server.intents.isEmpty());
    assertEquals(List.of(), started);
    assertEquals(ProbeResult.ALIVE, one.failover.processState("n1"));
  }

  @Test
  void probeReportsSilentIfTheProcessAcceptsButDoesNotRespond() throws IOException {
    try (var toLeader = new TcpProxy();
        var pausedServer = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Node leader = node("n1", 20);
      toLeader.target(leader.server.address());
      Node one = node("n2", 19, toLeader);
      awaitConnections(leader, one);
      toLeader.target("localhost:" + pausedServer.getLocalPort());
      assertEquals(ProbeResult.UNRESPONSIVE, one.failover.processState("n1"));
      assertEquals(ProbeResult.UNKNOWN, one.failover.processState("n9"));
    }
  }

  @Test
  void voterWithAStalledDiskNeitherStartsAnElectionNorCounts() {
    Node leader = node("n1", 20);
    Node healthy = node("n2", 18);
    Node stalled = node("n3", 19);
    stalled.fit = false;
    awaitConnections(leader, healthy, stalled);

    resign(leader);
    await().until(() -> !healthy.server.intents.isEmpty() && !stalled.server.intents.isEmpty());
    assertEquals(List.of(), started);
    stalled.fit = true;
    leader.close();

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 in 7"), started);
  }

  @Test
  void treatsANewProcessAtTheLeadersAddressAsAnExit() {
    Node leader = node("n1", 20);
    Node behind = node("n2", 18);
    Node best = node("n3", 19);
    awaitConnections(leader, behind, best);

    leader.restart();

    await().until(() -> !started.isEmpty());
    assertEquals(List.of("n3 in 7"), started);
  }

  @Test
  void startsNoElectionWhenAFollowerExits() {
    Node leader = node("n1", 20);
    Node gone = node("n2", 19);
    Node other = node("n3", 19);
    awaitConnections(leader, gone, other);
    int before = other.reachable.size();

    gone.restart();

    // Wait until both nodes have seen the peer exit and restart. No election should have started.
    await().until(() -> other.reachable.size() > before && leader.reachable.size() > 2);
    assertEquals(List.of(), started);
  }

  @Test
  void startsNoElectionWhenOnlyConnectionsBreak() throws IOException {
    try (var toLeader = new TcpProxy()) {
      Node leader = node("n1", 20);
      toLeader.target(leader.server.address());
      Node one = node("n2", 19, toLeader);
      Node two = node("n3", 19, toLeader);
      awaitConnections(leader, one, two);
      int before = one.reachable.size() + two.reachable.size();

      toLeader.breakConnections();

      await().until(() -> one.reachable.size() + two.reachable.size() >= before + 2);
      assertEquals(List.of(), started);
    }
  }

  @Test
  void startsNoElectionIfOnlyAMinorityLosesTheLeader() throws IOException {
    try (var fromCut = new TcpProxy();
        var fromHealthy = new TcpProxy()) {
      Node leader = node("n1", 20);
      fromCut.target(leader.server.address());
      fromHealthy.target(leader.server.address());
      Node cut = node("n2", 19, fromCut);
      Node healthy = node("n3", 19, fromHealthy);
      awaitConnections(leader, cut, healthy);
      int before = fromHealthy.connections();

      fromCut.refuse();

      // The new connections show that n3 has received n2's report of a lost leader and has probed
      // the leader more than once.
      await().until(() -> fromHealthy.connections() > before + 2);
      assertEquals(List.of(), started);
    }
  }

  @Test
  void startsNoElectionWhenDisabled() {
    Node leader = node("n1", 20);
    Node off = new Node("n2", 19, false, Map.of());
    Node alsoOff = new Node("n3", 19, false, Map.of());
    awaitConnections(leader, off, alsoOff);
    int before = off.reachable.size() + alsoOff.reachable.size();

    leader.restart();

    await().until(() -> off.reachable.size() + alsoOff.reachable.size() >= before + 2);
    assertEquals(List.of(), started);
  }
}
