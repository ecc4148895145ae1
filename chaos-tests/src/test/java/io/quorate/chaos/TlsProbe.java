package io.quorate.chaos;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.local.CertificateDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.Certificate;
import java.util.List;
import javax.net.ssl.SSLSocket;

/** Opens new TLS connections with the named certificate of a directory, and trusts its CAs. */
record TlsProbe(CertificateDirectory certificates, String name) {
  private static final int TIMEOUT_MS = 20_000;

  /** Returns a node's gRPC, Raft and HTTP ports. */
  static List<Integer> ports(ClusterNode node) {
    return List.of(node.port(), node.port() + 1, node.port() + 2);
  }

  /** Waits until all ports of a node accept this probe and present the expected certificate. */
  void awaitPresents(ClusterNode node, Certificate expected) {
    for (int port : ports(node)) {
      Await.until(
          "port " + port + " presents the expected certificate",
          Cluster.TIMEOUT,
          () -> handshake(port).equals(expected),
          () -> node.log().tail(10));
    }
  }

  /**
   * Completes a handshake, and returns the certificate that the port presented.
   *
   * @throws IOException if either side rejects the other
   */
  Certificate handshake(int port) throws IOException {
    var factory = certificates.sslContext(name).getSocketFactory();
    try (var socket = (SSLSocket) factory.createSocket(InetAddress.getLoopbackAddress(), port)) {
      var parameters = socket.getSSLParameters();
      // In TLS 1.3, a client's handshake ends before the server has checked its certificate.
      parameters.setProtocols(new String[] {"TLSv1.2"});
      parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
      socket.setSSLParameters(parameters);
      socket.setSoTimeout(TIMEOUT_MS);
      socket.startHandshake();
      return socket.getSession().getPeerCertificates()[0];
    }
  }
}
