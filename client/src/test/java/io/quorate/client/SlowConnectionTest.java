package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the client does not keep discarding the connections to a slow node. */
class SlowConnectionTest {
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

  private final FakeCluster cluster = new FakeCluster(1);
  private final FakeNode node = cluster.node(1);
  private final QuorateClient client = cluster.client().timeout(LONG_TIMEOUT).build();

  @AfterEach
  void close() {
    node.setLatency(0);
    client.close();
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void usesTheConnectionAttemptThatCompletesFirstAndClosesTheOthers(int attempt) {
    node.holdNewStreams();
    var put = client.kv().async().put("a", "1");
    await("a second attempt while the first is still open")
        .atMost(LONG_TIMEOUT)
        .until(() -> node.heldStreams() >= 2);

    node.releaseStream(attempt);

    assertEquals(1, put.join().version());
    await().atMost(LONG_TIMEOUT).until(() -> node.heldStreams() == 0);
    assertEquals(2, client.kv().put("a", "2").version());
    assertEquals(1, node.streams());
  }

  @Test
  void waitsLongerForANodeThatHasBecomeSlow() {
    // Fast responses reduce the timeouts of a request and of the following ping to 250 ms each.
    for (var i = 0; i < 50; i++) {
      var unused = client.kv().put("a", "1");
    }
    node.setLatency(1_100);

    assertEquals(51, client.kv().put("a", "2").version());
  }
}
