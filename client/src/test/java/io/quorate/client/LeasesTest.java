package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.Concern;
import io.quorate.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeasesTest {
  private static final Duration TTL = Duration.ofSeconds(1);

  private final FakeCluster cluster = new FakeCluster(1);
  private final QuorateClient client = cluster.client().build();

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  private long renewals() {
    return cluster.applied().stream()
        .filter(write -> write.getOperation().hasLeaseKeepAlive())
        .count();
  }

  @Test
  void renewsALeaseUntilItIsNotFound() {
    var lease = client.leases().grant(Duration.ofSeconds(1));
    assertEquals(7, lease.id());
    try (var keepAlive = client.leases().autoKeepAlive(lease)) {
      await().until(() -> renewals() >= 2);
      assertFalse(keepAlive.completion().isDone());
      cluster.script((node, request) ->
          request.getWrite().getOperation().hasLeaseKeepAlive()
              ? Reaction.error(ErrorCode.NOT_FOUND)
              : Reaction.SERVE);
      await().until(() -> keepAlive.completion().isCompletedExceptionally());
    }
  }

  /**
   * Verifies that lease renewals wait only for a majority of the members. With a stronger write
   * concern, a single unavailable member would block the renewals and the lease would expire.
   */
  @Test
  void renewalsWaitOnlyForAMajority() {
    try (var concernAllClient = cluster.client().writeConcern(WriteConcern.ALL).build();
        var keepAlive =
            concernAllClient.leases().autoKeepAlive(concernAllClient.leases().grant(TTL))) {
      await().until(() -> renewals() >= 2);
      assertFalse(keepAlive.completion().isDone());
    }
    assertTrue(
        cluster.applied().stream()
            .filter(write -> write.getOperation().hasLeaseKeepAlive())
            .allMatch(write -> write.getConcern().getKind() == Concern.Kind.MAJORITY));
  }

  @Test
  void notifiesTheHolderWhenTheLeaseMayHaveExpired() {
    var unresponsive = new AtomicBoolean();
    cluster.script((node, request) ->
        request.getWrite().getOperation().hasLeaseGrant()
            ? Reaction.delayed(600)
            : unresponsive.get() ? Reaction.IGNORE : Reaction.SERVE);
    var lease = client.leases().grant(Duration.ofSeconds(1));
    unresponsive.set(true);
    try (var keepAlive = client.leases().autoKeepAlive(lease)) {
      var remaining = keepAlive.lease().remaining();
      assertTrue(
          remaining.toMillis() <= 400,
          () ->
              "the TTL should be counted from the request, not the response; remaining: "
                  + remaining);
      await().until(() -> keepAlive.completion().isCompletedExceptionally());
      assertEquals(Duration.ZERO, keepAlive.lease().remaining());
    }
  }

  @Test
  void rejectsADuplicateLeaseId() {
    assertEquals(5, client.leases().grant(5, Duration.ofMinutes(1)).id());
    var failed =
        assertThrows(
            PreconditionFailedException.class,
            () -> client.leases().grant(5, Duration.ofMinutes(1)));
    assertEquals(Outcome.NOT_APPLIED, failed.outcome());
  }

  @Test
  void allLeasesAreListed() {
    for (var id = 1; id <= 5; id++) {
      var unused = client.leases().grant(id, Duration.ofMinutes(1));
    }
    assertEquals(
        List.of(1L, 2L, 3L, 4L, 5L),
        client.leases().list().stream().map(info -> info.lease().id()).toList());
  }

  @Test
  void keepAliveStopsWhenTheClientCloses() {
    var lease = client.leases().grant(Duration.ofMinutes(1));
    var keepAlive = client.leases().autoKeepAlive(lease);
    // Wait for the first renewal; the next one is not due yet.
    await().until(() -> keepAlive.lease().ttl().toSeconds() == 1);
    client.close();
    await().until(() -> keepAlive.completion().isDone());
    keepAlive.completion().join();
    client.leases().autoKeepAlive(lease).completion().join();
  }

  @Test
  void closingAKeepAliveStopsIt() {
    var keepAlive = client.leases().autoKeepAlive(client.leases().grant(Duration.ofSeconds(1)));
    keepAlive.close();
    assertTrue(keepAlive.completion().isDone());
  }

  @Test
  void closeAndRevokeStopsRenewingAndRevokes() {
    var keepAlive = client.leases().autoKeepAlive(client.leases().grant(Duration.ofMinutes(1)));
    keepAlive.closeAndRevoke();
    assertTrue(keepAlive.completion().isDone());
    assertTrue(cluster.applied().stream().anyMatch(write -> write.getOperation().hasLeaseRevoke()));

    cluster.script((node, request) ->
        request.getWrite().getOperation().hasLeaseRevoke()
            ? Reaction.error(ErrorCode.NOT_FOUND)
            : Reaction.SERVE);
    // Revoking must succeed even though the lease no longer exists.
    keepAlive.closeAndRevoke();
  }
}
