package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.Consistency;
import io.quorate.client.Kv;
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

/** Mode async with elections: plain puts are answered from the leader's disk. */
@Tag(Tier.PRIMARY)
class TentativePutsIT {
  private static final int AHEAD_ENTRIES = 128;

  @Test
  void putsAreAnsweredByTheLeaderAloneAndTheirLossIsTold() throws Exception {
    Cluster.named("tentative-puts")
        .set("replication.mode", "async")
        .set("replication.auto_failover", "true")
        .set("raft.election_timeout_min", "3s") // for so long a leader goes on alone
        .set("raft.election_timeout_max", "4s")
        .run(
            cluster -> {
              try (var one = cluster.clientBuilder().timeout(Cluster.SOON).build();
                  var two = cluster.clientBuilder().timeout(Cluster.SOON).build()) {
                var warnings = one.admin().status().warnings().toString();
                assertTrue(warnings.contains("a fail-over can lose"), warnings);
                onlyPlainPutsGoOnWithoutFollowers(cluster, one.kv(), two.kv());
                nothingIsToldWhenNothingIsLost(cluster, one.kv());
                aLostTailIsTold(cluster, one, two);
              }
            });
  }

  private static void onlyPlainPutsGoOnWithoutFollowers(Cluster cluster, Kv kv, Kv other)
      throws Exception {
    var leader = cluster.leader();
    var followers = cluster.followers();
    kv.withConcern(WriteConcern.ALL).put("key", "0");
    other.withConcern(WriteConcern.ALL).put("key", "0");
    setByHttp(leader);
    followers.forEach(ClusterNode::pause);

    var byHttp = setByHttp(leader);
    assertTrue(byHttp.contains("\"tentative\":true") && !byHttp.contains("version"), byHttp);
    for (var i = 1; i < 10; i++) {
      assertTrue(kv.put("key", "" + i).tentative());
    }
    var put = kv.withConcern(WriteConcern.LOCAL).put("key", "last");
    assertTrue(put.tentative());
    assertEquals(WriteConcern.LOCAL, put.write().concern());
    assertEquals(List.of(leader.name()), put.write().acknowledgedBy());

    var own = later(() -> kv.withConsistency(Consistency.SESSION).get("key"));
    var foreign = later(() -> other.get("key"));
    var absent = PutOptions.defaults().ifAbsent();
    var conditional = later(() -> other.put(Bytes.utf8("new"), Bytes.utf8("1"), absent));
    var majority = later(() -> kv.withConcern(WriteConcern.MAJORITY).put("majority", "1"));
    // As a client that knows nothing of tentative answers.
    assertThrows(
        RuntimeException.class, () -> leader.direct().put("old", "1", Duration.ofMillis(300)));
    assertFalse(CompletableFuture.anyOf(own, foreign, conditional, majority).isDone());

    followers.forEach(ClusterNode::resume);
    assertEquals("last", own.join().valueString().orElseThrow());
    assertEquals("last", foreign.join().valueString().orElseThrow());
    assertTrue(foreign.join().evidence().readIndex() >= put.write().token().index());
    assertEquals(1, conditional.join().version());
    assertEquals(1, majority.join().version());
    assertEquals(12, kv.get("key").kv().orElseThrow().version(), "each put once");
  }

  private static void nothingIsToldWhenNothingIsLost(Cluster cluster, Kv kv) {
    var leader = cluster.leader();
    var followers = cluster.followers();
    followers.forEach(ClusterNode::pause);
    assertTrue(kv.put("key", "kept").tentative());
    followers.forEach(ClusterNode::resume);
    cluster.awaitEqualDigests();
    cluster.client().kv().withConcern(WriteConcern.ALL).put("behind", "1");
    leader.kill();
    assertEquals("kept", kv.get("key").valueString().orElseThrow());
    leader.start();
    cluster.awaitAllServing();
  }

  private static void aLostTailIsTold(Cluster cluster, QuorateClient reader, QuorateClient writer) {
    var leader = cluster.leader();
    var followers = cluster.followers();
    reader.kv().withConcern(WriteConcern.ALL).put("before", "1");
    writer.kv().withConcern(WriteConcern.ALL).put("before", "2");
    followers.forEach(ClusterNode::kill);
    assertTrue(writer.kv().put("key", "lost").tentative());
    var impatient = reader.kv().withTimeout(Duration.ofSeconds(1));
    var answered = new int[] {1};
    assertThrows(
        QuorateException.class,
        () -> {
          for (; answered[0] <= AHEAD_ENTRIES; answered[0]++) {
            impatient.put("key", "lost");
          }
        });
    Report.line("%d puts answered without followers", answered[0]);
    assertTrue(answered[0] > 1);
    leader.kill();
    followers.forEach(ClusterNode::start);

    // The new leader's log is shorter than the reader's token.
    assertThrows(WriteLostException.class, () -> reader.kv().get("key"));
    assertThrows(WriteLostException.class, () -> writer.kv().put("key", "refused"));
    var session = reader.kv().withConsistency(Consistency.SESSION);
    assertEquals("kept", session.get("key").valueString().orElseThrow());
    writer.kv().put("key", "after");
    assertEquals("after", reader.kv().get("key").valueString().orElseThrow());
    leader.start();
    cluster.awaitAllServing();
  }

  private static <T> CompletableFuture<T> later(Supplier<T> call) {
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
