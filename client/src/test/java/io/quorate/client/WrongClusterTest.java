package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeCluster.Reaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a client stays bound to the first cluster it reached, even if another cluster takes
 * over the same addresses.
 */
class WrongClusterTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final QuorateClient client = cluster.client().timeout(Duration.ofSeconds(60)).build();

  @BeforeEach
  void open() {
    client.awaitReady(Duration.ofSeconds(30));
    var unused = client.kv().put("opens", "the session");
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  @Test
  void rejectsARecreatedCluster() {
    cluster.recreate("second group");
    try (var other = cluster.client().build()) {
      for (var i = 0; i < 9; i++) {
        // Session IDs are unique only within a cluster. This second client gets the same session
        // ID in the new cluster that the first client had in the old cluster.
        var unused = other.kv().put("k" + i, "v");
      }
      var startNanos = System.nanoTime();
      var failed =
          assertThrows(
              WrongClusterException.class, () -> client.kv().put("mine", "not the other's result"));
      assertEquals(Outcome.NOT_APPLIED, failed.outcome());
      assertTrue(failed.toString().contains("second group"), failed::toString);
      assertTrue(
          System.nanoTime() - startNanos < Duration.ofSeconds(30).toNanos(),
          "the call should fail well before its deadline");
      assertThrows(WrongClusterException.class, () -> client.kv().get("k1"));
      assertThrows(WrongClusterException.class, () -> client.admin().status());
      assertThrows(
          WrongClusterException.class,
          () -> {
            try (var scan = client.kv().scan(ScanOptions.prefix("k"))) {
              scan.forEach(pair -> {});
            }
          });
      assertEquals(9, cluster.applied().size());
    }
  }

  @Test
  @Tag("integration") // slow
  void namesTheWrongClusterOnceWhenSomeNodesAreDown() {
    cluster.recreate("second group");
    cluster.node(1).kill();
    var kv = client.kv().withTimeout(Duration.ofSeconds(1));
    String message;
    do {
      message = assertThrows(QuorateException.class, () -> kv.get("k")).toString();
      assertTrue(message.split("second group", -1).length <= 2, message);
    } while (message.contains("timed out after"));
    assertTrue(message.contains("second group"), message);
  }

  @Test
  void writeSentToTheOldClusterStaysUnknown() {
    var oldGroup = cluster.group.id;
    cluster.script((node, request) ->
        request.hasWrite() && cluster.group.id.equals(oldGroup) ? Reaction.IGNORE : Reaction.SERVE);
    var before = cluster.received().count();
    var put = client.kv().async().put("k", "v");
    await().until(() -> cluster.received().count() > before);
    cluster.recreate("second group");
    var failed = assertThrows(CompletionException.class, put::join);
    var cause = assertInstanceOf(WrongClusterException.class, failed.getCause());
    assertEquals(Outcome.UNKNOWN, cause.outcome());
  }

  @Test
  @Tag("integration") // slow
  void usesOneClusterWhenEndpointsSpanTwo() {
    try (var second = new FakeCluster(1)) {
      second.group.id = "second group";
      // Freeze the second cluster's node so that the client binds to the first cluster.
      second.node(1).freeze();
      var both = new ArrayList<>(cluster.endpoints());
      both.addAll(second.endpoints());
      try (var mixed =
          QuorateClient.builder().endpoints(both).timeout(Duration.ofSeconds(60)).build()) {
        var unused = mixed.kv().put("k", "v");
        second.node(1).thaw();
        for (var i = 1; i <= 3; i++) {
          cluster.node(i).kill();
        }
        assertThrows(WrongClusterException.class, () -> mixed.kv().put("k", "w"));
        cluster.node(1).restart();
        await()
            .atMost(Duration.ofSeconds(30))
            .ignoreException(WrongClusterException.class)
            .until(() -> mixed.kv().get("k").valueString().orElse("").equals("v"));
      }
      assertEquals(0, second.received().count());
    }
  }

  @Test
  void acceptsNodesThatSendNoClusterIdentity() {
    cluster.recreate("");
    try (var other = cluster.client().build()) {
      var unused = other.kv().put("k", "v");
      cluster.group.id = "upgraded";
      for (var i = 1; i <= 3; i++) {
        cluster.node(i).closeStreams();
      }
      assertEquals("v", other.kv().get("k").valueString().orElseThrow());
    }
  }
}
