package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.network.Connection;
import io.quorate.client.Bytes;
import io.quorate.client.Consistency;
import io.quorate.client.Kv;
import io.quorate.client.Outcome;
import io.quorate.client.PutOptions;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.WriteConcern;
import io.quorate.client.WriteLostException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests async replication with automatic failover. In this mode, the leader acknowledges an
 * unconditional put as soon as the put is on its own disk. Such a put is called tentative, because
 * it is not committed yet.
 */
class TentativePutsIT {
  private static final int MAX_UNCOMMITTED_ENTRIES = 128;

  @Test
  void leaderAcknowledgesPutsBeforeCommitAndTheirLossIsReported() throws Exception {
    Cluster.named("tentative-puts")
        .inProcess()
        .set("replication.mode", "async")
        .set("replication.auto_failover", "true")
        // Without its followers, the leader acknowledges puts for one election timeout.
        .set("raft.election_timeout_min", "8s")
        .set("raft.election_timeout_max", "9s")
        .run(cluster -> {
          try (var one = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build();
              var two = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build()) {
            var warnings = one.admin().status().health().warnings().toString();
            assertTrue(warnings.contains("a failover can lose"), warnings);
            assertOnlyPlainPutsSucceedWithoutFollowers(cluster, one.kv(), two.kv());
            assertNoLossIsReportedAfterALosslessFailover(cluster, one.kv());
            assertLostWritesAreReported(cluster, one, two);
          }
        });
  }

  @Test
  @Tag(Tier.SERIAL)
  void extendedElectionTimeoutsDoNotExtendTentativeAcknowledgments() throws Exception {
    Cluster.named("tentative-adapted")
        .preset("lan")
        .set("replication.mode", "async")
        .set("replication.auto_failover", "true")
        // The timeouts of a new JVM start at this limit.
        .set("raft.election_timeout_limit", "30s")
        .run(cluster -> {
          var leader = cluster.leader();
          var followers = cluster.followers();
          try (var client = cluster.clientBuilder().timeout(Cluster.TIMEOUT).build()) {
            client.kv().withWriteConcern(WriteConcern.ALL).put("key", "0");
            followers.forEach(ClusterNode::pause);
            Await.during(
                "the leader accepts writes beyond the configured timeout",
                Duration.ofMillis(400),
                () -> cluster.status(leader).raft().leaderReady(),
                cluster::describe);
            var failure =
                assertThrows(
                    QuorateException.class,
                    () -> client.kv().withTimeout(Duration.ofMillis(500)).put("key", "1"));
            assertEquals(Outcome.UNKNOWN, failure.outcome());
            followers.forEach(ClusterNode::resume);
            assertEquals(leader, cluster.leader());
          }
        });
  }

  @Test
  void heartbeatsAloneDoNotExtendTentativeAcknowledgments() throws Exception {
    Cluster.named("tentative-heartbeats")
        .inProcess()
        .set("replication.mode", "async")
        .set("replication.auto_failover", "true")
        .set("disk.stall_timeout", "1m")
        .run(cluster -> {
          var leader = cluster.leader();
          var kv = leader.client().kv();
          kv.withWriteConcern(WriteConcern.ALL).put("key", "0");
          for (var follower : cluster.followers()) {
            cluster.network().link(leader.name(), follower.name()).block(Connection.ENTRIES);
          }
          assertTrue(kv.put("key", "1").tentative());
          Await.during(
              "the leader accepts writes beyond the election timeout",
              Duration.ofSeconds(2),
              () -> cluster.status(leader).raft().leaderReady(),
              cluster::describe);
          var failure =
              assertThrows(
                  QuorateException.class,
                  () -> kv.withTimeout(Duration.ofMillis(500)).put("key", "2"));
          assertEquals(Outcome.UNKNOWN, failure.outcome());
          cluster.network().heal();
        });
  }

  private static void assertOnlyPlainPutsSucceedWithoutFollowers(Cluster cluster, Kv kv, Kv other)
      throws Exception {
    var leader = cluster.leader();
    kv.withWriteConcern(WriteConcern.ALL).put("key", "0");
    other.withWriteConcern(WriteConcern.ALL).put("key", "0");
    setByHttp(leader);
    holdMessagesFrom(leader, cluster);

    var byHttp = setByHttp(leader);
    assertTrue(byHttp.contains("\"tentative\":true") && !byHttp.contains("version"), byHttp);
    for (var i = 1; i < 10; i++) {
      assertTrue(kv.put("key", "" + i).tentative());
    }
    var put = kv.withWriteConcern(WriteConcern.LOCAL).put("key", "last");
    assertTrue(put.tentative());
    assertEquals(WriteConcern.LOCAL, put.write().concern());
    assertEquals(List.of(leader.name()), put.write().acknowledgedBy());

    var ownRead = inBackground(() -> kv.withConsistency(Consistency.SESSION).get("key"));
    var otherRead = inBackground(() -> other.get("key"));
    var absent = PutOptions.defaults().ifAbsent();
    var conditional = inBackground(() -> other.put(Bytes.utf8("new"), Bytes.utf8("1"), absent));
    var majority =
        inBackground(() -> kv.withWriteConcern(WriteConcern.MAJORITY).put("majority", "1"));
    // Unlike the regular client, this raw gRPC call does not opt in to being acknowledged before
    // commit. The put cannot be committed, so it times out.
    assertThrows(
        RuntimeException.class, () -> leader.direct().put("old", "1", Duration.ofMillis(300)));
    assertFalse(CompletableFuture.anyOf(ownRead, otherRead, conditional, majority).isDone());

    cluster.network().heal();
    assertEquals("last", ownRead.join().valueString().orElseThrow());
    assertEquals("last", otherRead.join().valueString().orElseThrow());
    assertTrue(otherRead.join().header().readIndex().orElseThrow() >= put.write().token().index());
    assertEquals(1, conditional.join().version());
    assertEquals(1, majority.join().version());
    assertEquals(
        12, kv.get("key").kv().orElseThrow().version(), "each put should be applied exactly once");
  }

  private static void assertNoLossIsReportedAfterALosslessFailover(Cluster cluster, Kv kv) {
    var leader = cluster.leader();
    holdMessagesFrom(leader, cluster);
    assertTrue(kv.put("key", "kept").tentative());
    cluster.network().heal();
    cluster.awaitEqualDigests();
    cluster.client().kv().withWriteConcern(WriteConcern.ALL).put("behind", "1");
    leader.kill();
    assertEquals("kept", kv.get("key").valueString().orElseThrow());
    leader.start();
    cluster.awaitAllServing();
  }

  private static void assertLostWritesAreReported(
      Cluster cluster, QuorateClient reader, QuorateClient writer) {
    var leader = cluster.leader();
    var followers = cluster.followers();
    reader.kv().withWriteConcern(WriteConcern.ALL).put("before", "1");
    writer.kv().withWriteConcern(WriteConcern.ALL).put("before", "2");
    followers.forEach(ClusterNode::kill);
    assertTrue(writer.kv().put("key", "lost").tentative());
    var shortTimeoutKv = reader.kv().withTimeout(Duration.ofSeconds(1));
    var acknowledged = new int[] {1};
    assertThrows(
        QuorateException.class,
        () -> {
          for (; acknowledged[0] <= MAX_UNCOMMITTED_ENTRIES; acknowledged[0]++) {
            shortTimeoutKv.put("key", "lost");
          }
        });
    TestLog.line("%d puts acknowledged without followers", acknowledged[0]);
    assertTrue(acknowledged[0] > 1);
    leader.kill();
    followers.forEach(
        node -> node.start("raft.election_timeout_min=1s", "raft.election_timeout_max=2s"));

    // This client has already read a write that the new leader does not have, so its next read
    // must report that the write was lost.
    assertThrows(WriteLostException.class, () -> reader.kv().get("key"));
    assertThrows(WriteLostException.class, () -> writer.kv().put("key", "refused"));
    var session = reader.kv().withConsistency(Consistency.SESSION);
    assertEquals("kept", session.get("key").valueString().orElseThrow());
    writer.kv().put("key", "after");
    assertEquals("after", reader.kv().get("key").valueString().orElseThrow());
    leader.start();
    cluster.awaitAllServing();
  }

  private static void holdMessagesFrom(ClusterNode sender, Cluster cluster) {
    cluster.nodes().stream()
        .filter(node -> node != sender)
        .forEach(node -> cluster.network().link(sender.name(), node.name()).hold());
  }

  private static <T> CompletableFuture<T> inBackground(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
  }

  private static String setByHttp(ClusterNode node) throws Exception {
    try (var http = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(URI.create("http://" + node.http() + "/kv/set"))
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"http\",\"value\":\"1\"}"));
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
    }
  }
}
