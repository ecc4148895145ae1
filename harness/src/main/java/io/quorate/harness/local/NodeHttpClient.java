package io.quorate.harness.local;

import io.quorate.json.Json;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Queries a local node over HTTP. The regular gRPC client is not used, because initializing it
 * costs about a third as much CPU time as starting a node.
 *
 * <p>With TLS, each node is queried with its own certificate, which stays authorized whatever
 * happens to the cluster's users. A mirror is queried with the certificate of n1, because its own
 * permits only log shipping. Not thread-safe.
 */
final class NodeHttpClient {
  /**
   * The connect and read timeout. A node may wait up to one second for its peers before it
   * responds, so this timeout is longer than that.
   */
  private static final int TIMEOUT_MS = 2_000;

  private final ClusterFile cluster;
  private final Map<String, SSLSocketFactory> socketFactories = new HashMap<>();

  NodeHttpClient(ClusterFile cluster) {
    this.cluster = cluster;
  }

  /**
   * Sends a GET request and returns the fields of the JSON response, regardless of the HTTP status.
   *
   * @throws IOException if the node does not respond or the response is not a JSON object
   */
  Map<?, ?> get(LocalNode node, String path) throws IOException {
    var connection =
        (HttpURLConnection) URI.create(cluster.httpUrl(node) + path).toURL().openConnection();
    if (connection instanceof HttpsURLConnection secure) {
      var caller = node.mirror() ? cluster.nodes().getFirst() : node;
      secure.setSSLSocketFactory(
          socketFactories.computeIfAbsent(caller.name(), _ -> socketFactory(caller)));
    }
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

  private SSLSocketFactory socketFactory(LocalNode node) {
    var settings = NodeConfigFile.settings(cluster, node);
    // A node resolves relative paths against its working directory.
    Function<String, Optional<Path>> file =
        key -> Optional.ofNullable(settings.get("tls." + key)).map(node.directory()::resolve);
    var certificate = file.apply("cert_path").orElseThrow();
    var identity =
        CertifiedKey.load(
            file.apply("peer_cert_path").orElse(certificate),
            file.apply("peer_key_path").or(() -> file.apply("key_path")).orElseThrow());
    return sslContext(identity, TrustAnchors.load(file.apply("ca_path").orElse(certificate)))
        .getSocketFactory();
  }

  static SSLContext sslContext(CertifiedKey identity, TrustAnchors trusted) {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(
          new KeyManager[] {identity.keyManager()},
          new TrustManager[] {trusted.trustManager()},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }
}
