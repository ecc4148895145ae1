package io.quorate.chaos;

import static io.quorate.chaos.explorer.AvailabilityCheck.BOUND;
import static io.quorate.chaos.explorer.AvailabilityCheck.STUCK_BOUND;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodeFaults;
import io.quorate.chaos.cluster.NodeFaults.NodeThread;
import io.quorate.chaos.explorer.AvailabilityCheck;
import io.quorate.chaos.explorer.TruthfulnessCheck;
import io.quorate.chaos.network.Connection;
import io.quorate.chaos.network.Link;
import io.quorate.proto.v1.Consistency;
import io.quorate.server.api.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a cluster with the default timeouts serves again, and reports the truth, while one of
 * its parts half works.
 */
@Tag(Tier.SERIAL)
@SuppressWarnings("NullAway.Init") // Each test calls start().
class PartialFaultsIT {
  /** Allows each node one attempt to lead, and a few split votes. */
  private static final int MAX_NEW_TERMS = 5;

  @RegisterExtension final Clusters clusters = new Clusters();

  private Cluster cluster;
  private AvailabilityCheck availability;
  private TruthfulnessCheck truthfulness;
  private ClusterNode leader;
  private long firstTerm;

  private static ClusterBuilder builder() {
    return Cluster.named("partial-faults").inProcess().preset("lan");
  }

  private void start(ClusterBuilder builder) {
    cluster = clusters.start(builder);
    availability = new AvailabilityCheck(cluster);
    cluster.onClose(availability::close);
    truthfulness = new TruthfulnessCheck(cluster, Set.of());
    cluster.onClose(truthfulness::close);
    awaitTruth(Set.of(), Deadline.after(BOUND));
    leader = cluster.leader();
    firstTerm = highestTerm();
  }

  @Test
  void aLeaderThatCannotSendLargePacketsGivesWay() {
    start(builder());
    for (var follower : cluster.followers()) {
      link(leader, follower).dropLargePackets();
      link(follower, leader).dropLargePackets();
    }
    assertSurvivesFaultOf(leader, BOUND);
    var elections = cluster.client().admin().elections(10);
    assertTrue(
        elections.stream()
            .anyMatch(it -> it.trigger().equals("unhealthy") && it.cause().contains(leader.name())),
        elections::toString);
  }

  @Test
  void aLeaderThatHasReplicatedNoEntryOfItsTermGivesWay() {
    start(builder());
    var followers = cluster.followers();
    var between =
        List.of(link(followers.get(0), followers.get(1)), link(followers.get(1), followers.get(0)));
    between.forEach(Link::drop);
    followers.forEach(follower -> link(leader, follower).dropLargePackets());
    assertTrue(availability.attempt().isPresent());
    // Only this node can win, and its first request contains the large entry.
    leader.kill();
    leader.start();
    Await.until(
        leader + " is elected again",
        Cluster.TIMEOUT,
        () ->
            followers.stream()
                .map(follower -> follower.status().raft())
                .allMatch(it -> it.term() > firstTerm && it.leader().isPresent()),
        cluster::describe);
    between.forEach(Link::release);
    assertSurvivesFaultOf(leader, BOUND);
  }

  @Test
  void replicasStayReadyWhileThePrimarysEntriesDoNotArrive() {
    start(builder().primary("semi-sync"));
    var replicas = cluster.nodes().stream().filter(node -> node != leader).toList();
    replicas.forEach(replica -> link(leader, replica).block(Connection.ENTRIES));
    assertTrue(availability.attempt().isPresent());
    Await.until(
        "the replicas notice that they lack entries",
        Cluster.TIMEOUT,
        () ->
            replicas.stream().allMatch(it -> it.direct().status(Cluster.TIMEOUT).getCannotAppend()),
        cluster::describe);
    awaitTruth(Set.of(leader), Deadline.after(BOUND));
    cluster.network().heal();
  }

  @Test
  void aLeaderWhosePeerPortIsUnreachableGivesWay() {
    start(builder());
    cluster.followers().forEach(follower -> link(follower, leader).block(Connection.PEER));
    assertSurvivesFaultOf(leader, BOUND);
  }

  @Test
  void aDeadlockedLeaderIsReplaced() {
    start(builder());
    block(leader, NodeThread.RAFT_MONITOR);
  }

  @Test
  void aDeadlockedFollowerIsReported() {
    start(builder());
    block(cluster.followers().getFirst(), NodeThread.RAFT_MONITOR);
  }

  @Test
  void aLeaderWithABlockedApplyThreadIsReplaced() {
    start(builder());
    block(leader, NodeThread.APPLY);
  }

  @Test
  void aLeaderWithABlockedProposerIsReplaced() {
    start(builder());
    block(leader, NodeThread.PROPOSER);
  }

  private void block(ClusterNode node, NodeThread thread) {
    cluster.allowErrors(NodeFaults.BLOCKED_THREAD_ERRORS);
    node.faults().block(thread);
    Await.until(
        "the thread is blocked",
        BOUND,
        () -> {
          var _ = cluster.client().kv().async().put("trigger", "1");
          return node.faults().hasBlockedThread();
        },
        cluster::describe);
    assertSurvivesFaultOf(node, STUCK_BOUND);
  }

  @Test
  void nodesReconnectWhileTheNameServerIsSilent() {
    start(builder().hostNames());
    cluster.network().names().silence();
    forAllLinks(Link::drop);
    assertAllLive(Duration.ofSeconds(3));
    cluster.network().heal();
    var deadline = Deadline.after(BOUND);
    assertAll(
        () -> availability.await(deadline),
        () -> awaitServing(Set.of(), deadline),
        () -> awaitTruth(Set.of(), deadline));
    repair();
  }

  @Test
  void slowDisksOnAllNodesAreNamed() {
    start(builder());
    cluster.nodes().forEach(node -> node.faults().slowDisk(Duration.ofMillis(1200)));
    var deadline = Deadline.after(BOUND);
    assertAllLive(BOUND);
    assertAll(
        this::assertFewElections,
        // The reports must not change between two slow writes.
        () ->
            Await.during(
                "/readyz names the disk",
                Duration.ofSeconds(2),
                () -> cluster.nodes().stream().allMatch(node -> readyz(node).contains("disk")),
                () -> cluster.nodes().stream().map(this::readyz).toList().toString()),
        () -> {
          var status = checkStatus();
          assertTrue(status.code() != 0 && status.out().contains("disk"), status::toString);
        },
        () -> awaitTruth(Set.copyOf(cluster.nodes()), deadline));
    repair();
  }

  @Test
  void leadershipDoesNotRotateIfAllLinksDropLargePackets() {
    start(builder());
    forAllLinks(Link::dropLargePackets);
    var deadline = Deadline.after(BOUND);
    assertAllLive(BOUND.plusSeconds(5));
    assertAll(this::assertFewElections, () -> awaitTruth(Set.copyOf(cluster.nodes()), deadline));
    repair();
  }

  /** Checks the other nodes and the reports under a fault that has just begun, and ends it. */
  private void assertSurvivesFaultOf(ClusterNode node, Duration bound) {
    var deadline = Deadline.after(bound);
    assertAll(
        () -> availability.await(deadline),
        () -> awaitServing(Set.of(node), deadline),
        () ->
            Await.until(
                "the status names " + node,
                deadline.remaining(),
                () ->
                    truthfulness
                        .status()
                        .filter(status -> !status.health().healthy())
                        .filter(status -> TruthfulnessCheck.reportsFault(status, node))
                        .isPresent(),
                () -> checkStatus().toString()),
        () -> awaitTruth(Set.of(node), deadline),
        () -> {
          var status = checkStatus();
          assertNotEquals(0, status.code(), "the exit code of status --check");
          assertTrue(
              status.out().matches("(?s).*\n" + node + ": [^\n]*(no response|blocked).*"),
              status::toString);
        });
    repair();
  }

  /** Blocks until every node except the impaired ones serves writes and linearizable reads. */
  private void awaitServing(Set<ClusterNode> impaired, Deadline deadline) {
    var timeout = Duration.ofSeconds(1);
    for (var node : cluster.nodes()) {
      if (impaired.contains(node)) continue;
      Await.until(
          node + " serves",
          deadline.remaining(),
          () -> {
            var _ = node.direct().put("direct", "1", timeout);
            return node.direct()
                .get("direct", Consistency.LINEARIZABLE, timeout)
                .value()
                .isPresent();
          },
          cluster::describe);
    }
  }

  private void awaitTruth(Set<ClusterNode> impaired, Deadline deadline) {
    truthfulness.await(cluster.nodes(), impaired, deadline);
  }

  /** Keeps a client writing for a period, in which no node may fail its liveness probe. */
  private void assertAllLive(Duration period) {
    Await.during(
        "all nodes are live",
        period,
        () -> {
          var _ = availability.attempt();
          return cluster.nodes().stream()
              .allMatch(node -> truthfulness.probe(node, "/livez").startsWith("200"));
        },
        cluster::describe);
  }

  private void assertFewElections() {
    var terms = highestTerm() - firstTerm;
    assertTrue(terms <= MAX_NEW_TERMS, "the term has grown by " + terms);
  }

  private void repair() {
    cluster.network().heal();
    cluster.network().names().restore();
    cluster.nodes().forEach(node -> node.faults().end());
    var deadline = Deadline.after(BOUND);
    availability.await(deadline);
    awaitServing(Set.of(), deadline);
    awaitTruth(Set.of(), deadline);
  }

  private long highestTerm() {
    return cluster.status().values().stream().mapToLong(it -> it.raft().term()).max().orElseThrow();
  }

  private String readyz(ClusterNode node) {
    return truthfulness.probe(node, "/readyz");
  }

  private CliRunner.Result checkStatus() {
    var endpoints =
        cluster.nodes().stream().map(ClusterNode::address).collect(Collectors.joining(","));
    return InProcessCli.run("status", "--check", "--endpoints", endpoints);
  }

  private Link link(ClusterNode from, ClusterNode to) {
    return cluster.network().link(from.name(), to.name());
  }

  private void forAllLinks(Consumer<Link> fault) {
    cluster.nodes().forEach(from -> cluster.nodes().forEach(to -> fault.accept(link(from, to))));
  }
}
