package io.quorate.e2e.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.client.CollectionOptions;
import io.quorate.client.DistanceMetric;
import io.quorate.client.Document;
import io.quorate.client.EmbedderConfig;
import io.quorate.client.EmbedderFailedException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a node's calls to other services go to the proxy in its environment. */
@Timeout(120)
class OutboundProxyIT {
  private static final String AUTHORIZATION =
      "Proxy-Authorization: Basic "
          + Base64.getEncoder().encodeToString("user:top@secret".getBytes(UTF_8));

  private static final String FORBIDDEN =
      "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

  /** The request line and the headers of each request that the proxy has received. */
  private final List<String> requests = new CopyOnWriteArrayList<>();

  @Test
  void embeddersS3AndTracingUseTheProxy() throws Exception {
    try (var proxy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual().start(() -> refuseAll(proxy));
      var address = "127.0.0.1:" + proxy.getLocalPort();
      var url = "http://user:top%40secret@" + address;
      var environment =
          Map.of(
              "https_proxy", url,
              "http_proxy", url,
              "no_proxy", ".internal.test",
              "AWS_ENDPOINT_URL_S3", "https://s3.test",
              "AWS_ACCESS_KEY_ID", "access",
              "AWS_SECRET_ACCESS_KEY", "key");
      Cluster.named("outbound-proxy")
          .nodes(1)
          .environment(_ -> environment)
          .set("tracing.endpoint", "http://collector.test:4318")
          .set("tracing.sample_ratio", "1")
          .set("backup.repository", "s3://bucket/prefix")
          .set("backup.archive", "true")
          .allowErrors("s3://bucket/prefix")
          .run(cluster -> {
            var tunneled = embedderError(cluster, "tunneled", "https://embedder.test/v1");
            assertTrue(tunneled.contains("(through the proxy)"), tunneled);
            assertFalse(tunneled.contains("secret"), tunneled);
            awaitRequest("CONNECT embedder.test:443 ", AUTHORIZATION);

            embedderError(cluster, "plain", "http://embedder.test/v1");
            awaitRequest("POST http://embedder.test/v1/embeddings ", AUTHORIZATION);

            var direct = embedderError(cluster, "direct", "http://a.internal.test/v1");
            assertFalse(direct.contains("proxy"), direct);

            awaitRequest("CONNECT s3.test:443 ", AUTHORIZATION);
            awaitRequest("POST http://collector.test:4318/v1/traces ", "");
            assertFalse(requests.toString().contains("internal.test"), requests::toString);
            assertFalse(cluster.node(1).log().lines().toString().contains("secret"));
          });
    }
  }

  private static String embedderError(Cluster cluster, String name, String url) {
    var collection = cluster.client().collection(name);
    collection.create(
        CollectionOptions.vectors(2, DistanceMetric.EUCLIDEAN)
            .withEmbedder(EmbedderConfig.of(url, "model")));
    return assertThrows(
            EmbedderFailedException.class,
            () -> collection.withServerEmbedding().insert(Document.of("a").with("text", "x")))
        .toString();
  }

  private void awaitRequest(String start, String header) {
    await()
        .untilAsserted(() ->
            assertTrue(
                requests.stream().anyMatch(it -> it.startsWith(start) && it.contains(header)),
                () -> "expected " + start + "in " + requests));
  }

  private void refuseAll(ServerSocket proxy) {
    while (!proxy.isClosed()) {
      try (var socket = proxy.accept()) {
        var input = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        requests.add(
            input.lines().takeWhile(line -> !line.isEmpty()).collect(Collectors.joining("\n")));
        socket.getOutputStream().write(FORBIDDEN.getBytes(UTF_8));
        socket.shutdownOutput();
        // Closing a socket with unread data would reset the connection.
        input.transferTo(Writer.nullWriter());
      } catch (IOException | UncheckedIOException e) {
        // The test has ended, or the node has given up on the request.
      }
    }
  }
}
