package io.quorate.harness.local;

import io.quorate.json.Json;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Asks a local node over HTTP. To start a client of the cluster for it would cost about a third of
 * the processor time that a node's start does.
 */
final class NodeHttp {
  /** Above the second that a node itself waits for others. */
  private static final int ANSWER_MS = 2_000;

  private NodeHttp() {}

  /**
   * The fields of its answer, whatever the status is.
   *
   * @throws IOException it does not answer, or not with an object
   */
  static Map<?, ?> get(LocalNode node, String path) throws IOException {
    var connection =
        (HttpURLConnection) URI.create("http://" + node.http() + path).toURL().openConnection();
    connection.setConnectTimeout(ANSWER_MS);
    connection.setReadTimeout(ANSWER_MS);
    try (var body =
        connection.getResponseCode() < HttpURLConnection.HTTP_BAD_REQUEST
            ? connection.getInputStream()
            : connection.getErrorStream()) {
      if (body != null
          && Json.parse(new String(body.readAllBytes(), StandardCharsets.UTF_8))
              instanceof Map<?, ?> fields) {
        return fields;
      }
    }
    throw new IOException(node.name() + " answered " + path + " with no object");
  }
}
