package io.quorate.e2e.mirror;

import static io.quorate.e2e.ReplicatedNodes.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Consistency;
import io.quorate.client.DataLoss;
import io.quorate.client.QuorateClient;
import io.quorate.client.UnsafeOperationException;
import io.quorate.client.WrongClusterException;
import io.quorate.e2e.InProcessInvariants;
import io.quorate.e2e.TestBackups;
import io.quorate.e2e.TestPorts;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.EmbeddedNodeBuilder;
import io.quorate.embedded.Quorate;
import io.quorate.server.backup.BackupStore;
import io.quorate.server.backup.ProgressListener;
import io.quorate.server.backup.restore.BackupFinder;
import io.quorate.server.concurrent.CloseableStack;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Tests turning a mirror into a new cluster. */
@Timeout(120)
@Tag("integration")
class MirrorPromotionTest {
  private final CloseableStack resources = new CloseableStack();
  private final int mirrorPort = TestPorts.allocate();
  private final String address = "127.0.0.1:" + mirrorPort;
  @RegisterExtension final InProcessInvariants invariants = new InProcessInvariants();
  @TempDir private Path directory;

  @AfterEach
  void close() {
    resources.close();
  }

  private EmbeddedNode start(String name, EmbeddedNodeBuilder builder) {
    return resources.add(invariants.start(builder.name(name), directory.resolve(name)));
  }

  private EmbeddedNode startMirror(EmbeddedNode upstream) {
    return start(
        "m1", Quorate.embedded().mirrorOf(upstream.address()).listen("127.0.0.1", mirrorPort));
  }

  private QuorateClient connect() {
    return resources.add(
        QuorateClient.builder().endpoints(address).timeout(Duration.ofSeconds(30)).build());
  }

  private static void assertRefused(String expected, Executable call) {
    var message = String.valueOf(assertThrows(UnsafeOperationException.class, call).getMessage());
    assertTrue(message.contains(expected), message);
  }

  private static String get(QuorateClient client, String key) {
    return client.kv().get(key).value().map(value -> value.utf8()).orElse("absent");
  }

  @Test
  void aRestartedMirrorBecomesANewClusterWhileTheSourceIsDown() throws Exception {
    var source = start("n1", Quorate.embedded());
    var mirror = startMirror(source);
    var repository = directory.resolve("backups");
    TestBackups.create(source.client(), repository);
    var beforeWrite = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    var token = source.client().kv().put("k", "old").write().token();
    var admin = source.client().admin();
    assertEquals("old", get(mirror.client(), "k"));
    assertRefused("not a mirror", () -> admin.planMirrorPromotion(source.address()));
    assertTrue(admin.planMirrorPromotion(address).sourceAvailable());
    assertRefused("still has a leader", () -> admin.promoteMirror(address, DataLoss.ACCEPT));
    var sourceId = admin.status().groupId();

    source.close();
    var stoppedAt = Instant.now();
    mirror.close();
    mirror = startMirror(source);
    var oldClient = connect();
    oldClient.kv().withConsistency(Consistency.EVENTUAL).get("k");
    var plan = oldClient.admin().planMirrorPromotion(address);
    assertFalse(plan.sourceAvailable());
    assertTrue(plan.clusterId().isEmpty() && plan.index() >= token.index(), plan::toString);
    assertFalse(plan.lastEntry().orElseThrow().isBefore(beforeWrite), plan::toString);
    assertTrue(plan.completeUntil().orElseThrow().isBefore(stoppedAt), plan::toString);
    assertTrue(plan.warnings().getFirst().startsWith("Nothing fences"), plan::toString);
    assertRefused("--accept-loss", () -> oldClient.admin().promoteMirror(address, DataLoss.REJECT));

    var result = oldClient.admin().promoteMirror(address, DataLoss.ACCEPT);
    assertEquals(plan.index(), result.index());
    assertNotEquals(sourceId, result.clusterId().orElseThrow());
    var client = connect();
    assertEquals("old", get(client, "k"));
    client.kv().put("k", "new");
    assertEquals(result, oldClient.admin().promoteMirror(address, DataLoss.ACCEPT));
    assertThrows(
        WrongClusterException.class,
        () -> oldClient.kv().withTimeout(Duration.ofSeconds(2)).put("k", "stale"));
    assertThrows(
        WrongClusterException.class,
        () -> client.kv().withConsistency(Consistency.atLeast(token)).get("k"));

    // The data directory takes precedence over the mirror settings.
    mirror.close();
    startMirror(source);
    assertEquals("new", get(client, "k"));
    assertEquals(result, client.admin().planMirrorPromotion(address));

    var backup = TestBackups.create(client, repository);
    assertEquals(
        backup,
        new BackupFinder(BackupStore.open(repository.toString(), null, ProgressListener.NONE))
            .newest());
    assertEquals("new", get(start("n2", Quorate.embedded().join(address)).client(), "k"));
  }

  @Test
  void otherMirrorsStayWithTheOriginalClusterAfterAForcedPromotion() {
    var source = start("n1", Quorate.embedded().primary().set("replication.mode", "async"));
    startMirror(source);
    var leaf = start("m2", Quorate.embedded().mirrorOf(address));
    source.client().admin().forcePromoteMirror(address);

    var promoted = connect();
    promoted.kv().put("k", "promoted");
    source.client().kv().put("k", "original");
    var local = leaf.client().kv().withConsistency(Consistency.EVENTUAL);
    soon()
        .until(() -> local.get("k").value().map(it -> it.utf8().equals("original")).orElse(false));
    soon()
        .until(
            () ->
                leaf.client().admin().localStatus(leaf.address()).mirror().orElseThrow().upstream(),
            upstream -> upstream.orElseThrow().name().equals("n1"));
    assertEquals("promoted", get(promoted, "k"));
  }
}
