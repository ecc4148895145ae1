package io.quorate.chaos.cluster;

import static io.quorate.harness.local.CertificateDirectory.ADMIN;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TrustAnchors;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;

/**
 * Determines how a test connects to its cluster: in plaintext, or with TLS as the administrator.
 * Each method reads the current certificate files. Thread-safe.
 */
public final class ClusterSecurity {
  private final CertificateDirectory certificates;
  private volatile boolean tls;

  ClusterSecurity(CertificateDirectory certificates, boolean tls) {
    this.certificates = certificates;
    this.tls = tls;
  }

  /**
   * Returns the CA and the certificates of the nodes and the administrator. They exist after {@link
   * ClusterBuilder#tls} or {@link ClusterBuilder#certificates}.
   */
  public CertificateDirectory certificates() {
    return certificates;
  }

  /** Issues a client certificate for a user. */
  public CertifiedKey issueClient(String user) {
    return certificates.authority().issueClient(user, Instant.now().plus(Duration.ofDays(365)));
  }

  void setTls(boolean enabled) {
    tls = enabled;
  }

  /** Returns a client builder without endpoints. */
  public QuorateClientBuilder clientBuilder() {
    var builder = QuorateClient.builder();
    return tls ? builder.tls(certificates.clientOptions(ADMIN)) : builder;
  }

  /** Returns the credentials for a raw gRPC channel. */
  public ChannelCredentials channelCredentials() {
    if (!tls) return InsecureChannelCredentials.create();
    // Given the files, each channel would build a key store, whose key derivation is slow.
    return TlsChannelCredentials.newBuilder()
        .trustManager(TrustAnchors.load(certificates.ca()).trustManager())
        .keyManager(certificates.read(ADMIN).keyManager())
        .build();
  }

  /** Creates an HTTP client, which the caller must close. */
  public HttpClient newHttpClient() {
    return tls
        ? HttpClient.newBuilder().sslContext(certificates.sslContext(ADMIN)).build()
        : HttpClient.newHttpClient();
  }

  /** Returns the URL of a node's etcd port. */
  public String etcdUrl(ClusterNode node) {
    return (tls ? "https://" : "http://") + node.etcd();
  }

  /** Returns the URI of a path on a node's HTTP port. */
  public URI uri(ClusterNode node, String path) {
    return URI.create((tls ? "https://" : "http://") + node.http() + path);
  }
}
