package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.Error;
import io.quorate.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FailoverTest {
  private final FakeCluster cluster = new FakeCluster(3).inOneRegion();
  private final QuorateClient client = cluster.client().build();
  private final Kv kv = client.kv();

  @BeforeEach
  void open() {
    FakeCluster.awaitConnections(client);
    var unused = kv.put("opens", "the session");
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private List<CompletableFuture<PutResult>> puts(int count) {
    var puts = new ArrayList<CompletableFuture<PutResult>>();
    for (var i = 0; i < count; i++) {
      puts.add(kv.async().put("k" + i, "v"));
    }
    return puts;
  }

  private static void join(List<CompletableFuture<PutResult>> puts) {
    CompletableFuture.allOf(puts.toArray(CompletableFuture[]::new)).join();
  }

  private long received(int node) {
    return cluster.node(node).received().stream().filter(request -> request.hasWrite()).count();
  }

  @Test
  void writesFollowTheLeader() {
    cluster.elect(cluster.node(2));
    await().until(() -> client.topology().leader().equals(leader(2)));
    var before = received(2);
    var unused = kv.put("a", "1");
    assertEquals(before + 1, received(2));
  }

  private Optional<String> leader(int node) {
    return Optional.of(cluster.node(node).address());
  }

  @Test
  void followsARedirectImmediately() {
    var error =
        Error.newBuilder()
            .setCode(ErrorCode.NOT_LEADER)
            .setLeader(cluster.node(3).address())
            .setMessage("n3 leads");
    cluster.script((node, request) ->
        request.hasWrite() && node != cluster.node(3) ? Reaction.error(error) : Reaction.SERVE);
    var unused = kv.put("a", "1");
    assertEquals(leader(3), client.topology().leader());
    assertEquals(1, received(3));
  }

  /**
   * When a leader removes itself from the cluster, the client learns of the removal before it
   * receives the response. The call must still complete.
   */
  @Test
  void completesACallWhoseNodeLeavesTheCluster() {
    var change = client.admin().removeNode("n1");
    assertEquals("", change.node());
    var former = cluster.node(1);
    await().until(() -> former.streams() == 0);
  }

  @Test
  void completesACommandWhoseNodeIsEjectedBecauseOfAnotherCall() {
    var stalled = cluster.node(1);
    var transfer =
        CompletableFuture.supplyAsync(
            () -> client.admin().transferLeadership("n2", Duration.ofSeconds(30)));
    var response = stalled.pendingTransfer.join();
    var unused = kv.get("a");
    await().until(() -> stalled.streams() == 0);

    response.onNext(io.quorate.proto.v1.LeaderChange.newBuilder().setLeader("n2").build());
    response.onCompleted();

    assertEquals("n2", transfer.join().leader());
  }

  @Test
  void doesNotReconnectToARemovedMember() {
    var former = cluster.node(1);
    former.freeze();
    var unused = kv.get("a");
    await().until(() -> former.streams() == 0);
    // If the node were still a member, the client would reconnect within two seconds.
    cluster.remove(former);
    await().until(() -> client.topology().nodes().size() == 2);
    former.thaw();
    await().during(Duration.ofMillis(2_500)).until(() -> former.streams() == 0);
  }

  @Test
  void retriesWaitingCallsWhenALeaderIsElected() {
    cluster.elect(null);
    var puts = puts(256);
    await().until(() -> received(1) + received(2) + received(3) > 256);
    cluster.elect(cluster.node(2));
    var startNanos = System.nanoTime();
    join(puts);
    var tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    assertTrue(tookMs < 2_000, tookMs + " ms after the election");
    assertEquals(257, cluster.applied().size());
  }

  /**
   * Verifies that learning of a new leader makes the client retry all waiting calls immediately, so
   * that they arrive in one batch. If each call waited for its own backoff, they would arrive one
   * by one.
   */
  @Test
  void topologyUpdateWakesAllWaitingCallsTogether() {
    var callers = 128;
    cluster.elect(null);
    var puts = puts(callers);
    // By now every call has used up its fast retries and backs off for 400 ms or more.
    await().until(() -> received(1) + received(2) + received(3) > 8L * callers);
    var before = cluster.node(2).frames().size();
    cluster.elect(cluster.node(2));
    join(puts);
    var frames = cluster.node(2).frames();
    var largestFrame = Collections.max(frames.subList(before, frames.size()));
    assertTrue(
        largestFrame >= callers / 2,
        "at most " + largestFrame + " of " + callers + " in one frame");
  }

  @Test
  void noCallFailsWhenTheLeaderIsKilled() {
    var puts = puts(200);
    cluster.node(1).kill();
    puts.addAll(puts(200));
    cluster.elect(cluster.node(3));
    join(puts);
    assertEquals(401, cluster.applied().size(), "each put should be applied exactly once");
  }

  @Test
  void noCallFailsWhenTheLeaderIsFrozen() {
    cluster.node(1).freeze();
    var puts = puts(200);
    // The client notices the overdue responses and tries the other nodes, which reject the writes
    // until there is a new leader.
    await().until(() -> received(2) + received(3) > 0);
    cluster.elect(cluster.node(2));
    join(puts);
    assertEquals(201, cluster.applied().size());
  }

  @Test
  @Tag("integration") // slow
  void aLongReadStaysOnANodeThatAnswersPingsAndLeavesAFrozenOne() {
    var node = cluster.node(1);
    cluster.script((receiver, request) ->
        request.getRead().hasCountDocuments() ? Reaction.IGNORE : Reaction.SERVE);
    var collection = client.collection("c").withTimeout(Duration.ofMinutes(10));
    var unused = collection.async().count(Filter.all());
    await().until(() -> counts(1) == 1);
    var pings = node.pings.get();
    await().until(() -> node.pings.get() >= pings + 2);
    assertEquals(1, counts(1) + counts(2) + counts(3));

    node.freeze();
    await().until(() -> counts(2) + counts(3) == 1);
  }

  private long counts(int node) {
    return cluster.node(node).received().stream()
        .filter(request -> request.getRead().hasCountDocuments())
        .count();
  }

  @Test
  @Tag("integration") // slow
  void aLockWaiterLeavesAFrozenLeaderOnceItIsReplaced() {
    var waiter = cluster.client().timeout(Duration.ofMinutes(10)).build();
    try (waiter) {
      var unused = CompletableFuture.runAsync(() -> waiter.locks().acquire("lock").close());
      await().until(() -> cluster.node(1).lockRequests.get() > 0);
      cluster.node(1).freeze();
      cluster.elect(cluster.node(2));
      await().atMost(Duration.ofMinutes(1)).until(() -> cluster.node(2).lockRequests.get() > 0);
    }
  }

  @Test
  void avoidsAFrozenNodeUntilItRecovers() {
    var node = cluster.node(1);
    node.freeze();
    cluster.elect(cluster.node(2));
    await().until(() -> client.topology().leader().equals(leader(2)));
    var secondaries = kv.withReadPreference(ReadPreference.SECONDARY);
    for (var i = 0; i < 20; i++) {
      var unused = secondaries.get("a");
    }
    var tries = node.received().size();
    for (var i = 0; i < 100; i++) {
      var unused = secondaries.get("a");
    }
    assertTrue(node.received().size() <= tries + 1, "the frozen node should have been ejected");
    node.thaw();
    await()
        .atMost(Duration.ofSeconds(10))
        .until(() -> {
          var unused = secondaries.get("a");
          return node.received().size() > tries + 1;
        });
  }

  @Test
  void reconnectsQuicklyToARestartedNode() {
    for (var i = 1; i <= 3; i++) {
      cluster.node(i).kill();
    }
    var put = kv.async().withTimeout(Duration.ofSeconds(20)).put("a", "1");
    await().until(() -> client.topology().nodes().size() == 3);
    cluster.node(1).restart();
    var startNanos = System.nanoTime();
    assertEquals(1, put.join().version());
    var tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    assertTrue(tookMs < 2_500, tookMs + " ms");
  }

  @Test
  void statusSucceedsDespiteAnUnresponsiveNode() {
    cluster.node(1).freeze();
    var status = client.admin().withTimeout(Duration.ofSeconds(20)).status();
    assertEquals("fake", status.cluster());
  }

  @Test
  void unimplementedCommandIsNotApplied() {
    var failed = assertThrows(InvalidArgumentException.class, () -> client.admin().stepDown());
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
  }

  @Test
  void reportsWhyNodesAreNotServing() {
    for (var number = 1; number <= 2; number++) {
      cluster
          .node(number)
          .reject(
              Error.newBuilder()
                  .setCode(ErrorCode.UNAVAILABLE)
                  .setMessage("waiting for n3")
                  .setNode("n" + number)
                  .build());
    }
    cluster.node(3).kill();
    try (var other = cluster.client().build()) {
      var failure =
          assertThrows(
              QuorateException.class,
              () -> other.admin().withTimeout(Duration.ofSeconds(2)).status());
      assertTrue(failure.toString().contains("; waiting for n3"), failure::toString);
      assertEquals("n1", failure.node().orElseThrow());
    }
  }

  @Test
  void discoversMembersFromOneSeed() {
    try (var other = QuorateClient.builder().endpoints(cluster.node(3).address()).build()) {
      other.awaitReady(Duration.ofSeconds(10));
      assertEquals(3, other.topology().nodes().size());
      cluster.node(3).kill();
      assertEquals(1, other.kv().put("a", "1").version());
    }
  }

  /** A node that is named after its container may advertise an invalid host name. */
  @Test
  void toleratesAMemberWithAnInvalidAddress() {
    cluster.advertise("my_db:7400");
    try (var other = cluster.client().build()) {
      assertEquals(1, other.kv().put("a", "1").version());
      assertEquals(4, other.topology().nodes().size());
    }
  }

  @Test
  void withoutDiscoveryOnlyTheEndpointsAreUsed() {
    var before = received(1) + received(2);
    var endpoint = cluster.node(3).address();
    try (var other = QuorateClient.builder().endpoints(endpoint).discover(false).build()) {
      // Node 1 is the leader, so with discovery enabled this write would go there.
      assertEquals(1, other.kv().put("a", "1").version());
      assertEquals(leader(1), other.topology().leader());
      for (var preference : ReadPreference.values()) {
        if (preference != ReadPreference.PRIMARY) {
          assertEquals("n3", servingNode(other, preference));
        }
      }
      var connections = cluster.node(1).streams() + cluster.node(2).streams();
      assertEquals(
          2, connections, "only the client with discovery should be connected to n1 and n2");
    }
    assertEquals(before, received(1) + received(2));
  }

  private static String servingNode(QuorateClient reader, ReadPreference preference) {
    return reader.kv().withReadPreference(preference).get("a").header().node();
  }
}
