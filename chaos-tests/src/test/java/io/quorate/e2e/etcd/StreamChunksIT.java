package io.quorate.e2e.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.SharedCluster;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the HTTP chunks of watch streams, which urllib3 delivers only when they are complete. */
class StreamChunksIT {
  @RegisterExtension
  static final SharedCluster CLUSTER =
      new SharedCluster(EtcdCluster.named("stream-chunks").nodes(1));

  @ParameterizedTest
  @ValueSource(strings = {"keep-alive", "close"})
  void theLatestMessageOfAnIdleWatchIsACompleteChunk(String connection) throws Exception {
    ClusterNode node = CLUSTER.get().node(1);
    URI uri = URI.create("http://" + node.etcd());
    try (var socket = new Socket(uri.getHost(), uri.getPort())) {
      socket.setSoTimeout((int) Cluster.TIMEOUT.toMillis());
      String body = "{\"create_request\":{\"key\":\"YQ==\"}}";
      socket
          .getOutputStream()
          .write(
              "POST /v3/watch HTTP/1.1\r\nHost: %s\r\nConnection: %s\r\nContent-Length: %d\r\n\r\n%s"
                  .formatted(node.etcd(), connection, body.length(), body)
                  .getBytes(StandardCharsets.UTF_8));
      var input =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      List<String> headers = input.lines().takeWhile(line -> !line.isEmpty()).toList();
      assertTrue(headers.contains("Transfer-Encoding: chunked"), headers::toString);
      assertChunk("\"created\":true", input);
      CLUSTER.get().client().kv().put("a", "1");
      assertChunk("\"events\":", input);
    }
  }

  private static void assertChunk(String part, BufferedReader input) throws IOException {
    int size = Integer.parseInt(input.readLine(), 16);
    String message = input.readLine();
    assertTrue(message.contains(part), message);
    assertEquals(message.length() + 1, size);
    assertEquals("", input.readLine());
  }
}
