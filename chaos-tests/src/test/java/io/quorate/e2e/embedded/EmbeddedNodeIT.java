package io.quorate.e2e.embedded;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Admin;
import io.quorate.client.Bytes;
import io.quorate.client.CollectionOptions;
import io.quorate.client.Consistency;
import io.quorate.client.Document;
import io.quorate.client.Filter;
import io.quorate.client.InvalidArgumentException;
import io.quorate.client.NodeStatus;
import io.quorate.client.Op;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadPreference;
import io.quorate.client.ReplicationSettings;
import io.quorate.client.TooLargeException;
import io.quorate.client.Transaction;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.harness.os.PortAllocator;
import io.quorate.server.api.StartupException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the embedded API, and basic tasks on a primary and its replicas. */
@Timeout(120)
class EmbeddedNodeIT {
  private static final Bytes KEY = Bytes.utf8("user:1");
  private static final Bytes VALUE = Bytes.utf8("Ada");

  @RegisterExtension final Clusters clusters = new Clusters();

  private static ClusterBuilder nodes(int count) {
    return Cluster.named("embedded-node").inProcess().nodes(count);
  }

  private static ClusterNode addReplica(Cluster cluster, String name, String primaryAddress) {
    return cluster.addNode(
        name, "replication.role=replica", "replication.primary_address=" + primaryAddress);
  }

  @Test
  void singleNodeFormsACluster() {
    try (var node = Quorate.embedded().start()) {
      assertTrue(node.isLeader());
      assertEquals(Optional.of(node.name()), node.currentLeader());
      node.client().kv().put(KEY, VALUE);
      assertEquals(Optional.of(VALUE), node.client().kv().get(KEY).value());
      var status = node.clusterStatus();
      assertTrue(status.writable());
      assertEquals(Optional.of(node.name()), status.leader());
    }
  }

  @Test
  void dataInAnExplicitDirectorySurvivesARestart(@TempDir Path dataDir) {
    try (var node = Quorate.embedded().name("n1").dataDir(dataDir).start()) {
      node.client().kv().put(KEY, VALUE);
    }
    try (var node = Quorate.embedded().name("n1").dataDir(dataDir).start()) {
      assertEquals(Optional.of(VALUE), node.client().kv().get(KEY).value());
    }
  }

  /**
   * An oversized log entry would bring down every leader that accepts it, or prevent nodes from
   * starting.
   */
  @Test
  void rejectsAnOversizedTransactionBeforeLoggingIt() {
    var quarter = new byte[896 << 10];
    // Use random bytes, so that compression cannot make the log entry smaller.
    new Random(1).nextBytes(quarter);
    var value = Bytes.of(Arrays.copyOf(quarter, quarter.length - 1));
    var largest = Transaction.when();
    for (String key : List.of("a", "b", "d", "e")) {
      largest = largest.then(Op.put(Bytes.utf8(key), value));
    }
    var tooLarge = largest.then(Op.put("c", "more"));
    var cluster = clusters.start(nodes(1));
    var node = cluster.node("n1");
    var term = node.status().raft().term();
    var kv = node.client().kv();
    kv.transaction(largest);
    var failure = assertThrows(TooLargeException.class, () -> kv.transaction(tooLarge));
    assertEquals(Outcome.NOT_APPLIED, failure.outcome());
    assertEquals(term, node.status().raft().term());
    cluster.stop("n1");
    cluster.start("n1");
    assertEquals(quarter.length - 1, node.client().kv().get("b").value().orElseThrow().size());
    assertFalse(node.client().kv().get("c").found());
  }

  @Test
  void replicaReceivesThePrimarysWrites() {
    try (var primary = Quorate.embedded().primary().start();
        var replica = Quorate.embedded().replicaOf(primary.address()).start()) {
      assertTrue(primary.isLeader());
      assertFalse(replica.isLeader());
      assertEquals(Optional.of(primary.name()), replica.currentLeader());
      primary.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put(KEY, VALUE);
      var read =
          replica
              .client()
              .kv()
              .withReadPreference(ReadPreference.SECONDARY)
              .withConsistency(Consistency.EVENTUAL)
              .get(KEY);
      assertEquals(Optional.of(VALUE), read.value());
      assertEquals(replica.name(), read.header().node());

      await().until(() -> replica.replicationLag().operations().equals(OptionalLong.of(0)));
      var replication = replica.client().replication();
      await().until(() -> replication.status().connectedReplicas() == 1);
      assertEquals(primary.address(), replication.status().primary().orElseThrow().address());
      assertEquals(primary.name(), replication.status().primary().orElseThrow().name());
      var replicaStatus = replication.status().replicas().getFirst();
      assertEquals(replica.name(), replicaStatus.name());
      assertEquals(replica.address(), replicaStatus.address());
      await().until(() -> replication.status().stats().bytesSent() > 0);

      long epoch = replica.promoteToPrimary().epoch();
      assertEquals(epoch, primary.demoteToReplica(replica.address()).epoch());
      assertFalse(primary.isLeader());
      assertThrows(UnsafeOperationException.class, () -> replica.demoteToReplica(replica.name()));
      await().until(() -> replica.isLeader() && replication.status().connectedReplicas() == 1);
      replica.demoteToReplica(primary.name());
      await().until(primary::isLeader);
    }
  }

  @Test
  void replicaServesFilteredQueries() {
    var cluster = clusters.start(nodes(2).primary("semi-sync"));
    var users = cluster.node("n1").client().collection("users");
    users.create(CollectionOptions.documents());
    users.insert(Document.of("ada").with("status", "active"));
    users.insert(Document.of("bob").with("status", "retired"));

    var onReplica = cluster.node("n2").client().collection("users");
    var active = Filter.eq("status", "active");
    var page = onReplica.withReadPreference(ReadPreference.SECONDARY).query(active);
    assertEquals(List.of("ada"), page.documents().stream().map(Document::id).toList());
    assertEquals("n2", page.header().node());
  }

  @Test
  void replicaFindsThePrimaryByHostName() {
    var cluster = clusters.start(nodes(1).primary("semi-sync"));
    var address = "localhost:" + cluster.node("n1").port();
    assertNotEquals(cluster.node("n1").address(), address);
    var replica = addReplica(cluster, "n2", address);
    cluster.start("n2");
    assertEquals(Optional.of("n1"), replica.status().raft().leader());
  }

  @Test
  void votersBootstrapFromAStaticListOfMembers() {
    int port1 = PortAllocator.block();
    int port2 = PortAllocator.block();
    String[] members = {"n1=127.0.0.1:" + port1, "n2=127.0.0.1:" + port2};
    // Start n1 in the background, because its startup blocks until n2 is running.
    var starting = CompletableFuture.supplyAsync(() -> startVoter("n1", port1, members));
    try (var second = startVoter("n2", port2, members);
        var first = starting.join()) {
      first.client().kv().put(KEY, VALUE);
      assertEquals(Optional.of(VALUE), second.client().kv().get(KEY).value());
      assertEquals(2, first.clusterStatus().nodes().stream().filter(NodeStatus::voter).count());
    }
  }

  private static EmbeddedNode startVoter(String name, int port, String[] members) {
    return voter(name).listen("127.0.0.1", port).members(members).start();
  }

  /** Returns a voter that does not wait long for a successor when it is the last one to stop. */
  private static EmbeddedNodeBuilder voter(String name) {
    return Quorate.embedded().name(name).set("election.transfer_timeout", "100ms");
  }

  @Test
  @SuppressWarnings("try") // closes the primary early
  void witnessLetsTwoDataNodesSurviveAFailure() {
    var first = Quorate.embedded().set("replication.auto_failover", "true");
    var second = Quorate.embedded().set("replication.auto_failover", "true");
    try (var primary = first.primary().start();
        var replica = second.replicaOf(primary.address()).start();
        var witness = Quorate.embedded().witnessOf(primary.address()).start()) {
      await().until(() -> primary.clusterStatus().health().failureTolerance() == 1);
      witness.client().kv().withTimeout(Cluster.TIMEOUT).put(KEY, VALUE);
      primary.close();
      await().until(replica::isLeader);
      assertEquals(Optional.of(VALUE), witness.client().kv().get(KEY).value());
    }
  }

  /** Each node picks free ports at startup, so its address changes when it is restarted. */
  @Test
  void nodesKeepTheirRolesAfterAnAddressChange(@TempDir Path dataDir) {
    var first = Quorate.embedded().primary().dataDir(dataDir.resolve("p"));
    var second = Quorate.embedded().dataDir(dataDir.resolve("r"));
    for (int start = 0; start < 2; start++) {
      try (var primary = first.start();
          var _ = second.replicaOf(primary.address()).start()) {
        primary.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put(KEY, VALUE);
        awaitVotes(primary, Map.of("p", true, "r", false));
      }
    }
  }

  @Test
  void statusAdvisesANewReplicaAfterTheOnlyOneIsRemoved() {
    var cluster = clusters.start(nodes(2).primary("semi-sync"));
    var admin = cluster.node("n1").client().admin();
    await().until(() -> admin.status().writeQuorum().orElseThrow().members() == 2);
    cluster.stop("n2");
    admin.forceRemoveNode("n2");
    await().until(() -> healthReason(admin), reason -> reason.endsWith("start another replica"));
  }

  private static String healthReason(Admin admin) {
    return admin.status().health().reason().orElse("");
  }

  /**
   * Verifies that when both replicas are down, replacing one of them requires the other to return
   * or be removed first. Until then, the primary cannot rule out that a replica was promoted in its
   * place.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replicaIsReplacedOnceTheOtherReturnsOrIsRemoved(boolean comesBack) {
    var cluster =
        clusters.start(nodes(1).primary("semi-sync").set("membership.replace_after", "1s"));
    var primary = cluster.node("n1");
    var admin = primary.client().admin();
    var kv = primary.client().kv();
    addReplica(cluster, "down", primary.address());
    var wiped = addReplica(cluster, "wiped", primary.address());
    cluster.start("down");
    cluster.start("wiped");
    // Wait until both replicas count toward the write quorum, so that either could stop.
    await()
        .until(() ->
            admin.status().writeQuorum().orElseThrow().members() == 2
                && admin.okToStop("down").ok()
                && admin.okToStop("wiped").ok());
    cluster.stop("wiped", "down");
    await().until(() -> healthReason(admin).contains("down, wiped cannot be reached"));
    assertThrows(UnsafeOperationException.class, () -> admin.removeNode("wiped"));
    admin.forceRemoveNode("wiped");

    wiped.wipe();
    wiped.move();
    wiped.start();
    await().until(() -> admin.status().nodes().size() == 3);
    assertThrows(
        QuorateException.class, () -> kv.withTimeout(Duration.ofSeconds(3)).put(KEY, VALUE));
    var reason = healthReason(admin);
    assertTrue(reason.contains("and down cannot be reached"), reason);
    if (comesBack) {
      cluster.start("down");
    } else {
      admin.forceRemoveNode("down");
    }
    wiped.awaitReady();
    kv.withWriteConcern(WriteConcern.parse("all:applied")).put(KEY, VALUE);
  }

  /**
   * Waits until the cluster status matches {@code votes}, which maps each node name to whether the
   * node is a voter.
   */
  private static void awaitVotes(EmbeddedNode primary, Map<String, Boolean> votes) {
    await()
        .untilAsserted(() ->
            assertEquals(
                votes,
                primary.clusterStatus().nodes().stream()
                    .collect(Collectors.toMap(NodeStatus::name, NodeStatus::voter))));
  }

  @Test
  void replicationSettingsTakeEffectOnTheNextStart() {
    var cluster = clusters.start(nodes(1).primary("semi-sync").set("replication.role", "primary"));
    var node = cluster.node("n1");
    var replication = node.client().replication();
    var settings = ReplicationSettings.primary().withLogSize(5000);
    var response = replication.configure(node.address(), settings);
    assertTrue(response.contains("restart"), response);
    assertThrows(
        InvalidArgumentException.class,
        () -> replication.configure(node.address(), ReplicationSettings.replicaOf("other:7400")));
    assertEquals(1_000_000, replication.status().stats().logSize().orElseThrow());
    cluster.stop("n1");
    cluster.start("n1");
    assertEquals(5000, node.client().replication().status().stats().logSize().orElseThrow());
  }

  @Test
  void joinedVoterBecomesLeaderAfterAStepDown() {
    try (var first = voter("n1").start();
        var second = voter("n2").join(first.address()).start();
        var third = voter("n3").join(second.address()).start()) {
      first.client().kv().put(KEY, VALUE);
      await().until(() -> first.clusterStatus().health().failureTolerance() == 1);
      var change = third.stepDown();
      assertEquals("n1", change.previous());
      assertNotEquals("n1", change.leader());
      await().until(() -> first.currentLeader().equals(Optional.of(change.leader())));
      assertFalse(first.isLeader());
      assertEquals(Optional.of(VALUE), first.client().kv().get(KEY).value());
    }
  }

  @Test
  void clustersInOneJvmAreIndependent() {
    try (var one = Quorate.embedded().start()) {
      try (var other = Quorate.embedded().start()) {
        one.client().kv().put(KEY, VALUE);
        assertEquals(Optional.empty(), other.client().kv().get(KEY).value());
        assertEquals(1, other.clusterStatus().nodes().size());
      }
      assertEquals(Optional.of(VALUE), one.client().kv().get(KEY).value());
      assertTrue(one.isLeader());
    }
  }

  @Test
  void cleanupWorksOnAnInterruptedThread() {
    var client = clusters.start(nodes(1)).client();
    var leases = client.leases();
    var ttl = Duration.ofMinutes(10);
    long lease = leases.grant(ttl).id();
    var renewed = leases.autoKeepAlive(leases.grant(ttl));
    var lock = client.locks().acquire("lock");
    assertAll(
        () -> interrupted(() -> assertEquals(0, leases.revoke(lease))),
        () -> interrupted(renewed::closeAndRevoke),
        () -> interrupted(lock::close),
        () -> assertEquals(List.of(), leases.list()));
  }

  @Test
  void closeOnAnInterruptedThreadStopsTheNodeCleanly(@TempDir Path dataDir) {
    var builder = Quorate.embedded().name("n1").dataDir(dataDir);
    var log = new ListAppender<ILoggingEvent>();
    var root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    try (var node = builder.start()) {
      node.client().kv().put(KEY, VALUE);
      log.start();
      root.addAppender(log);
      interrupted(node::close);
    } finally {
      root.detachAppender(log);
    }
    assertEquals(
        List.of(),
        log.list.stream().filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN)).toList());
    try (var node = builder.start()) {
      assertEquals(Optional.of(VALUE), node.client().kv().get(KEY).value());
    }
  }

  private static void interrupted(Runnable cleanup) {
    Thread.currentThread().interrupt();
    try {
      cleanup.run();
      assertTrue(Thread.currentThread().isInterrupted(), "the interrupt status must stay set");
    } finally {
      var _ = Thread.interrupted();
    }
  }

  @Test
  void closeReleasesDirectoryPortAndThreads() throws Exception {
    var threads = threads();
    Path dataDir;
    String address;
    try (var node = Quorate.embedded().start()) {
      dataDir = Path.of(System.getProperty("java.io.tmpdir"), node.name());
      assertTrue(Files.exists(dataDir), dataDir + " should exist and be named after the node");
      address = node.address();
      node.client().kv().put(KEY, VALUE);
    }
    assertFalse(Files.exists(dataDir));
    try (var socket = new ServerSocket(Integer.parseInt(address.replaceFirst(".*:", "")))) {
      assertTrue(socket.isBound());
    }
    // The gRPC threads shared by all clients in the JVM exit only after an idle period.
    await()
        .pollInSameThread()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          var leaked = threads();
          leaked.removeAll(threads);
          assertEquals(Set.of(), leaked, "leaked threads");
        });
  }

  /**
   * Returns all live threads except those of the JDK's shared pools, which outlive the code that
   * first used them.
   */
  private static Set<Thread> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !thread.getName().startsWith("ForkJoinPool"))
        .filter(thread -> !String.valueOf(thread.getThreadGroup()).contains("Innocuous"))
        .collect(Collectors.toSet());
  }

  @Test
  void removedNodeFailsToStartWithAClearError(@TempDir Path dataDir) {
    try (var first = Quorate.embedded().start()) {
      var second =
          Quorate.embedded()
              .name("n2")
              .dataDir(dataDir)
              .join(first.address())
              // Add n2 as a learner. If n2 were the second voter, the leader would have no quorum
              // to remove n2 after n2 stops.
              .set("node.role", "learner");
      second.start().close();
      first.client().admin().forceRemoveNode("n2");
      var failure = assertThrows(RuntimeException.class, second::start);
      assertTrue(String.valueOf(failure.getMessage()).contains("removed"), failure::toString);
    }
  }

  /** Without its peer, a new voter waits to bootstrap, and a restarted one waits for a leader. */
  @Test
  void startGivesUpWithTheReasonAndReleasesItsResources(@TempDir Path dataDir) {
    int port1 = PortAllocator.block();
    int port2 = PortAllocator.block();
    String[] members = {"n1=127.0.0.1:" + port1, "n2=127.0.0.1:" + port2};
    var first = voter("n1").dataDir(dataDir).listen("127.0.0.1", port1).members(members);
    assertStartTimesOut(first, "n2");

    // The same directory and ports can be used again.
    var starting = CompletableFuture.supplyAsync(first.startTimeout(Cluster.TIMEOUT)::start);
    try (var second = startVoter("n2", port2, members);
        var _ = starting.join()) {
      second.client().kv().put(KEY, VALUE);
    }
    assertStartTimesOut(first, "leader");
  }

  private static void assertStartTimesOut(EmbeddedNodeBuilder builder, String reason) {
    builder.startTimeout(Duration.ofSeconds(2));
    var expected = ".*n1 was not ready within the startTimeout of 2s: .*" + reason + ".*";
    // In a cold JVM, the first attempt can expire before the node has contacted its peer.
    await()
        .untilAsserted(() -> {
          var failure = assertThrows(StartupException.class, () -> builder.start().close());
          assertTrue(failure.toString().matches(expected), failure::toString);
        });
  }

  @Test
  void builderRejectsExtremeValues() {
    var builder = Quorate.embedded();
    for (var timeout :
        List.of(
            Duration.ofSeconds(Long.MIN_VALUE),
            Duration.ZERO,
            Duration.ofNanos(1),
            Duration.ofSeconds(Long.MAX_VALUE))) {
      var failure =
          assertThrows(IllegalArgumentException.class, () -> builder.startTimeout(timeout));
      assertTrue(failure.toString().contains("startTimeout must be from 1ms to 24d"));
    }
    for (int port : new int[] {Integer.MIN_VALUE, 0, 65_534, Integer.MAX_VALUE}) {
      var failure =
          assertThrows(IllegalArgumentException.class, () -> builder.listen("127.0.0.1", port));
      assertTrue(failure.toString().contains("port must be from 1 to 65533"));
    }
  }

  @Test
  void startupErrorNamesTheInvalidSetting() {
    var failure =
        assertThrows(
            RuntimeException.class, () -> Quorate.embedded().set("raft.logs", "many").start());
    assertTrue(String.valueOf(failure.getMessage()).contains("raft.logs"), failure::toString);
  }
}
