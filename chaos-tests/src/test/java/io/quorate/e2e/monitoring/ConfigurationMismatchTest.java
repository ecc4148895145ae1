package io.quorate.e2e.monitoring;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.UnknownFieldSet;
import io.quorate.client.ResyncStatus;
import io.quorate.client.WriteConcern;
import io.quorate.cluster.AppliedConfiguration;
import io.quorate.command.Bytes;
import io.quorate.e2e.ReplicatedNodes;
import io.quorate.engine.Engine;
import io.quorate.server.replication.consistency.ConfigurationChecker;
import io.quorate.store.StoreOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests the alarm for a member whose Raft configuration differs from the leader's. The cluster has
 * an appointed primary, because an election would replace the configuration on every member.
 */
@Timeout(120)
@Tag("integration")
class ConfigurationMismatchTest {
  private static final String ADVICE = "quorate replication resync n2";

  @TempDir private Path directory;

  @Test
  void aDifferingMemberRaisesAnAlarmUntilItIsResynced() throws IOException {
    var logger = (Logger) LoggerFactory.getLogger(ConfigurationChecker.class);
    var messages = new ListAppender<ILoggingEvent>();
    messages.start();
    logger.addAppender(messages);
    try (var nodes = new ReplicatedNodes(directory, "async", 3);
        var client = nodes.client("n1").build()) {
      var admin = client.admin();
      // Such a write returns only after the leader has received a new report from every member.
      var everywhere = client.kv().withWriteConcern(WriteConcern.parse("all:applied"));

      // Missing a membership change and then catching up is not a mismatch.
      nodes.start("n1");
      nodes.start("n2");
      nodes.stop("n2");
      nodes.start("n3");
      nodes.start("n2");
      nodes.awaitHealthy("n1");
      everywhere.put("k", "1");
      soon().until(() -> admin.status().health().healthy());
      assertEquals(List.of(), messages.list);

      nodes.stop("n2");
      alterConfiguration("n2");
      nodes.start("n2");
      soon().until(() -> admin.status().health().warnings(), it -> it.toString().contains(ADVICE));
      everywhere.put("k", "2");
      assertFalse(admin.statusFromAllEndpoints().health().healthy());
      assertTrue(get(nodes, "n3", "/v1/cluster").contains(ADVICE));
      assertEquals(1, mismatchMetric(nodes, "n2"));
      assertEquals(0, mismatchMetric(nodes, "n3"));
      var refusal = admin.okToStop("n3");
      assertFalse(refusal.ok());
      assertTrue(refusal.reason().contains(ADVICE), refusal::reason);
      assertTrue(admin.okToStop("n2").ok());

      var _ = admin.startResync("n2");
      soon().until(() -> admin.resyncStatus("n2").state() == ResyncStatus.State.DONE);
      everywhere.put("k", "3");
      soon().until(() -> admin.status().health().healthy());
      assertTrue(admin.okToStop("n3").ok());
      assertEquals(0, mismatchMetric(nodes, "n2"));
      assertEquals(1, messages.list.size(), messages.list::toString);
    } finally {
      logger.detachAppender(messages);
    }
  }

  /** Adds a field that Ratis ignores to the configuration in a stopped node's state. */
  private void alterConfiguration(String node) throws IOException {
    var field = UnknownFieldSet.Field.newBuilder().addVarint(1).build();
    var suffix =
        Bytes.wrap(UnknownFieldSet.newBuilder().addField(1000, field).build().toByteArray());
    try (var groups = Files.list(directory.resolve(node).resolve("groups"));
        var engine =
            Engine.open(groups.findAny().orElseThrow().resolve("state"), StoreOptions.SMALL)) {
      var applied = engine.applied();
      var stored = engine.configuration().orElseThrow();
      engine.configure(
          new AppliedConfiguration(stored.position(), stored.members().concat(suffix)));
      engine.advance(applied.term(), applied.index());
      engine.flush();
    }
  }

  private static double mismatchMetric(ReplicatedNodes nodes, String peer) throws IOException {
    return get(nodes, "n1", "/metrics")
        .lines()
        .filter(line -> line.startsWith("quorate_raft_configuration_mismatch{"))
        .filter(line -> line.contains("peer=\"" + peer + "\""))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findAny()
        .orElseThrow();
  }

  private static String get(ReplicatedNodes nodes, String node, String path) throws IOException {
    try (var body = URI.create("http://" + nodes.httpAddress(node) + path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
