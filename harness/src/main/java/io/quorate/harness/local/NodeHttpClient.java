package io.quorate.harness.local;

import io.quorate.json.Json;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Queries a local node over HTTP. The regular gRPC client is not used, because initializing it
 * costs about a third as much CPU time as starting a node.
 */
final class NodeHttpClient {
  /**
   * The connect and read timeout. A node may wait up to one second for its peers before it
   * responds, so this timeout is longer than that.
   */
  private static final int TIMEOUT_MS = 2_000;

  private NodeHttpClient() {}

  /**
   * Sends a GET request and returns the fields of the JSON response, regardless of the HTTP status.
   *
   * @throws IOException if the node does not respond or the response is not a JSON object
   */
  static Map<?, ?> get(LocalNode node, String path) throws IOException {
    var connection =
        (HttpURLConnection) URI.create("http://" + node.http() + path).toURL().openConnection();
    connection.setConnectTimeout(TIMEOUT_MS);
    connection.setReadTimeout(TIMEOUT_MS);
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
    throw new IOException(node.name() + " did not return a JSON object for " + path);
  }
}
