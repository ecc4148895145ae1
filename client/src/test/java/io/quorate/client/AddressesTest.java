package io.quorate.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

/** Tests which addresses the client uses to reach nodes, and how long connecting may take. */
class AddressesTest {
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(30);

  @Test
  void connectsOverIpv6() {
    try (var cluster = new FakeCluster(3, 0, "::1");
        var client = cluster.client().build()) {
      assertTrue(cluster.endpoints().get(0).startsWith("[::1]:"));
      client.awaitReady(LONG_TIMEOUT);
      assertEquals(1, client.kv().withTimeout(LONG_TIMEOUT).put("a", "1").version());
    }
  }

  @Test
  void connectsToAHighLatencyNodeWithinTheDeadline() {
    try (var cluster = new FakeCluster(1);
        var client = cluster.client().build()) {
      cluster.firstFrameDelayMs = 1_500;
      client.awaitReady(LONG_TIMEOUT);
    }
  }

  @Test
  void promotionSkipsAnUnresponsiveFirstNode() throws IOException {
    try (var cluster = new FakeCluster(1);
        var unresponsive = new ServerSocket(0);
        var client =
            QuorateClient.builder()
                .endpoints("127.0.0.1:" + unresponsive.getLocalPort(), cluster.endpoints().get(0))
                .build()) {
      var replication = client.replication().withTimeout(Duration.ofSeconds(10));
      assertEquals("n1", replication.planPromotion().to());
      assertTrue(replication.promote().done());
    }
  }

  @Test
  void promotionThatReachesNoNodeIsNotApplied() throws IOException {
    try (var unresponsive = new ServerSocket(0);
        var client =
            QuorateClient.builder().endpoints("127.0.0.1:" + unresponsive.getLocalPort()).build()) {
      var replication = client.replication().withTimeout(Duration.ofMillis(700));
      var failure = assertThrows(QuorateException.class, () -> replication.promote());
      assertEquals(Outcome.NOT_APPLIED, failure.outcome());
    }
  }

  @Test
  void findsTheLeaderWhenOnlySeedAddressesAreReachable() {
    var warnings = new ArrayList<String>();
    var grpc = Logger.getLogger("io.grpc");
    var listener = listener(warnings);
    grpc.addHandler(listener);
    try (var cluster = new FakeCluster(3);
        var client = cluster.client().build()) {
      cluster.advertiseUnreachable = true;
      client.awaitReady(LONG_TIMEOUT);
      var kv = client.kv().withTimeout(LONG_TIMEOUT);
      var primary = kv.withReadPreference(ReadPreference.PRIMARY);
      assertEquals("n1", primary.get("a").header().node());
      cluster.elect(cluster.node(3));
      await().until(() -> client.topology().term() == 2);
      var secondary = kv.withReadPreference(ReadPreference.SECONDARY);
      for (var i = 0; i < 4; i++) {
        assertTrue(List.of("n1", "n2").contains(secondary.get("a").header().node()));
      }
      assertEquals("n3", primary.get("a").header().node());
      assertEquals(List.of(), warnings);
    } finally {
      grpc.removeHandler(listener);
    }
  }

  private static Handler listener(List<String> messages) {
    return new Handler() {
      @Override
      public synchronized void publish(LogRecord line) {
        messages.add(line.getMessage());
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
  }

  @Test
  void explainsThatAnEndpointIsTheHttpPort() throws IOException {
    var http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    http.start();
    var port = http.getAddress().getPort();
    var hint = port + " is the HTTP port; use the client port, normally " + (port - 2);
    try {
      awaitFailure("127.0.0.1:" + port, hint);
    } finally {
      http.stop(0);
    }
  }

  @Test
  void explainsThatNoNodeIsRunning() {
    try (var cluster = new FakeCluster(1)) {
      var endpoint = cluster.endpoints().get(0);
      cluster.node(1).kill();
      awaitFailure(endpoint, endpoint + ": connection refused; check that a node is running");
    }
  }

  private static void awaitFailure(String endpoint, String hint) {
    try (var client = QuorateClient.connect(endpoint + "?timeout=200ms")) {
      await()
          .atMost(LONG_TIMEOUT)
          .untilAsserted(() -> {
            var failure = assertThrows(QuorateException.class, () -> client.kv().get("a"));
            assertTrue(failure.toString().contains(hint), failure::toString);
          });
    }
  }
}
