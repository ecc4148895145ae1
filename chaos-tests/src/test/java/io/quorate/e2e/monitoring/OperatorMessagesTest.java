package io.quorate.e2e.monitoring;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.client.NodeStatus;
import io.quorate.client.Outcome;
import io.quorate.client.QuorateException;
import io.quorate.client.ResyncStatus;
import io.quorate.client.UnavailableException;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WriteConcern;
import io.quorate.embedded.Quorate;
import io.quorate.server.cluster.bootstrap.Bootstrap;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Tests the counters and error messages that an operator sees on a primary with one replica. */
@Timeout(60)
class OperatorMessagesTest {
  @Test
  void bytesSentCountsCompressedBytes() {
    try (var primary = Quorate.embedded().primary().set("replication.compression", "true").start();
        var _ = Quorate.embedded().replicaOf(primary.address()).start()) {
      var client = primary.client();
      client.kv().withWriteConcern(WriteConcern.parse("all")).put("k", "x".repeat(500_000));
      await()
          // Require the condition to hold for a while, because the primary updates the count of
          // sent bytes only periodically.
          .during(Duration.ofMillis(500))
          .until(() -> client.replication().stats().bytesSent(), sent -> sent > 0 && sent < 50_000);
    }
  }

  @Test
  void bytesReceivedGrowsWithEveryResync() {
    try (var primary = Quorate.embedded().primary().start();
        var replica = Quorate.embedded().replicaOf(primary.address()).start()) {
      var admin = primary.client().admin();
      primary.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k", "v");
      long before = 0;
      for (int round = 0; round < 2; round++) {
        // Retry, because the replica may have just restarted its local Raft member and may not be
        // able to reach the primary yet.
        soon()
            .ignoreException(UnavailableException.class)
            .untilAsserted(() -> admin.startResync(replica.name()));
        soon().until(() -> admin.resyncStatus(replica.name()).state() == ResyncStatus.State.DONE);
        long received = admin.localStatus(replica.address()).traffic().snapshotBytesReceived();
        assertTrue(received > before, received + " after " + before);
        before = received;
      }
    }
  }

  @Test
  void aStoppedReplicaKeepsItsLastKnownOffset() {
    try (var primary = Quorate.embedded().primary().set("replication.mode", "async").start()) {
      var client = primary.client();
      long offset;
      try (var _ =
          Quorate.embedded().replicaOf(primary.address()).set("reads.weight", "0").start()) {
        client.kv().withWriteConcern(WriteConcern.parse("2:applied")).put("k", "v");
        var replica = client.replication().status().replicas().getFirst();
        assertEquals(Optional.of(NodeStatus.Standby.WARM), replica.standby());
        offset = replica.storage().operations();
      }
      client.kv().put("k", "w");
      soon()
          .until(
              () -> client.replication().status().replicas().getFirst(),
              replica ->
                  !replica.reachable()
                      && replica.progress().lag().operations().orElse(0) > 0
                      && replica.storage().operations() == offset);
    }
  }

  @Test
  void aReplicaOfAReplicaLogsHowToCascade() {
    var logger = (Logger) LoggerFactory.getLogger(Bootstrap.class);
    var messages = new ListAppender<ILoggingEvent>();
    messages.start();
    logger.addAppender(messages);
    logger.setLevel(Level.INFO);
    try (var primary = Quorate.embedded().primary().start();
        var replica = Quorate.embedded().name("r1").replicaOf(primary.address()).start();
        var _ = Quorate.embedded().replicaOf(replica.address()).start()) {
      var advice =
          messages.list.stream()
              .map(ILoggingEvent::getFormattedMessage)
              .filter(message -> message.contains("joined the cluster as a member"))
              .toList();
      assertEquals(1, advice.size(), advice::toString);
      assertTrue(advice.getFirst().contains("mirror.upstreams: [" + replica.address() + "]"));
    } finally {
      logger.setLevel(null);
      logger.detachAppender(messages);
    }
  }

  @Test
  void errorsNameThePrimaryAndTheNextStep() {
    var primary = Quorate.embedded().name("p").primary().start();
    try (primary;
        var replica = Quorate.embedded().replicaOf(primary.address()).start()) {
      // Retry until the identity of the primary has been recorded in the log. Only then do the two
      // error messages checked below mention the primary.
      soon()
          .until(
              () -> assertThrows(UnsafeOperationException.class, primary::stepDown).toString(),
              message -> message.contains("quorate switchover"));
      primary.client().kv().withWriteConcern(WriteConcern.parse("all:applied")).put("k", "v");
      primary.close();
      var admin = replica.client().admin().withTimeout(Duration.ofSeconds(3));
      await().ignoreExceptions().until(() -> !admin.status().writable());
      var remove = assertThrows(QuorateException.class, () -> admin.forceRemoveNode("p"));
      assertAll(
          () -> assertEquals(Outcome.NOT_APPLIED, remove.outcome(), remove::getMessage),
          () -> assertContains(remove, "primary"),
          () -> assertContains(remove, "nothing was changed"));
    }
  }

  private static void assertContains(Exception failure, String text) {
    assertTrue(String.valueOf(failure.getMessage()).contains(text), failure::getMessage);
  }
}
