package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.client.internal.Results;
import io.quorate.proto.v1.Operation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how lease operations, bulk writes and long reads share one client. */
class PriorityTest {
  private static final String LARGE = "v".repeat(1_000_000);

  private final FakeCluster cluster = new FakeCluster(3);
  private final QuorateClient client =
      cluster.client().timeout(Duration.ofMinutes(1)).maxInFlight(3).build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private void react(Predicate<Operation> kind, Reaction reaction) {
    cluster.script((node, request) ->
        kind.test(request.getWrite().getOperation()) ? reaction : Reaction.SERVE);
  }

  private long received(Predicate<Operation> kind) {
    return Stream.of(1, 2, 3)
        .flatMap(number -> cluster.node(number).received().stream())
        .filter(request -> kind.test(request.getWrite().getOperation()))
        .count();
  }

  @Test
  void aRenewalOvertakesABacklogButARevocationDoesNot() {
    // Each connection has its own window, so all writes must go to the leader.
    client.awaitReady(Duration.ofSeconds(10));
    var lease = client.leases().grant(Duration.ofMinutes(1));
    react(Operation::hasPut, Reaction.IGNORE);
    var puts = Stream.generate(() -> client.kv().async().put("key", LARGE)).limit(3).toList();
    var revoked = client.leases().async().revoke(lease.id());
    await().until(() -> received(Operation::hasPut) > 0);

    client.leases().keepAlive(lease.id());
    var impatient = client.leases().withTimeout(Duration.ofMillis(100));
    var failure = assertThrows(QuorateException.class, () -> impatient.revoke(lease.id()));
    assertEquals(Outcome.NOT_APPLIED, failure.outcome());
    assertTrue(String.valueOf(failure.getMessage()).contains("earlier writes"), failure::toString);
    assertEquals(
        List.of(1L, 0L), List.of(received(Operation::hasPut), received(Operation::hasLeaseRevoke)));

    puts.forEach(put -> put.cancel(true));
    revoked.join();
  }

  @Test
  void aCanceledWriteStaysInTheWindowUntilTheNodeHasReceivedIt() {
    try (var single = new FakeCluster(1);
        var own = single.client().timeout(Duration.ofMinutes(1)).build()) {
      var node = single.node(1);
      var lease = own.leases().grant(Duration.ofMinutes(1));
      own.kv().put("key", "opens the session");
      var delivered = new CompletableFuture<Void>();
      node.holdPingsUntil(delivered);
      single.script((unused, request) -> delivered.isDone() ? Reaction.SERVE : Reaction.IGNORE);
      var start = node.received().size();
      var canceled = own.kv().async().put("key", LARGE);
      await().until(() -> node.received().size() == start + 1);
      canceled.cancel(true);

      var next = own.kv().async().put("key", LARGE);
      // The first renewal may overtake the put anyway, but the second only if the put is held back.
      for (var count : List.of(2, 3)) {
        var unused = own.leases().async().keepAlive(lease.id());
        await().until(() -> node.received().size() >= start + count);
        assertTrue(
            node.received().get(start + count - 1).getWrite().getOperation().hasLeaseKeepAlive());
      }
      delivered.complete(null);
      next.join();
    }
  }

  @Test
  void cancelingAQueryAsksTheNodeToStopIt() {
    cluster.script((node, request) -> Reaction.IGNORE);
    var query = client.collection("c").async().query(DocumentQuery.where(Filter.lt("n", 0)));
    var nodes = List.of(cluster.node(1), cluster.node(2), cluster.node(3));
    var node =
        await()
            .until(
                () -> nodes.stream().filter(it -> !it.received().isEmpty()).findAny(),
                Optional::isPresent)
            .orElseThrow();
    var sent = node.received().get(0);
    assertTrue(sent.getRead().hasQueryDocuments());
    assertEquals(List.of(), node.canceledIds());

    query.cancel(true);

    await().until(node::canceledIds, List.of(sent.getId())::equals);
  }

  @Test
  void aLargeWriteIsNotCopiedWhileItsNodeIsAlive() {
    react(Operation::hasPut, Reaction.delayed(1500));
    client.kv().put("key", LARGE);
    assertEquals(1, received(Operation::hasPut));
  }

  @Test
  void aLargeWriteLeavesAFrozenNode() {
    client.kv().put("key", "value");
    cluster.node(1).freeze();
    var put = client.kv().async().put("key", LARGE);
    await().until(() -> received(Operation::hasPut) > 2);
    cluster.elect(cluster.node(2));
    put.join();
  }

  @Test
  void aLateReplyToARenewalCountsFromWhenItWasSent() {
    var lease = client.leases().grant(Duration.ofSeconds(1));
    react(Operation::hasLeaseKeepAlive, Reaction.delayed(400));
    // Only a reply can bring the remaining time below this.
    var described =
        new Results.Lease(lease.id(), lease.ttl(), Duration.ofHours(1), System.nanoTime());
    try (var keepAlive = client.leases().autoKeepAlive(described)) {
      var remaining =
          await().until(() -> keepAlive.lease().remaining(), time -> time.toMinutes() == 0);
      assertTrue(remaining.toMillis() <= 600, remaining::toString);
      assertFalse(keepAlive.completion().isDone());
    }
  }
}
