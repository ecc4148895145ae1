package io.quorate.embedded;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.client.TlsOptions;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.security.TransportSecurity;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.X509TrustManager;

/**
 * Configures clients that connect the way a node does: with its peer certificate, which makes them
 * administrators, and with the CAs that it currently trusts.
 */
final class NodeClients {
  private NodeClients() {}

  static QuorateClientBuilder builder(NodeConfig config, TransportSecurity security) {
    QuorateClientBuilder builder = QuorateClient.builder();
    if (config.get(SecuritySettings.TLS_MODE).dialsTls()) {
      builder.tls(
          TlsOptions.systemRoots()
              .withTrustManagers(new CurrentAnchors(security))
              .withClientCertificate(
                  config
                      .get(SecuritySettings.TLS_PEER_CERT)
                      .or(() -> config.get(SecuritySettings.TLS_CERT))
                      .orElseThrow(),
                  config
                      .get(SecuritySettings.TLS_PEER_KEY)
                      .or(() -> config.get(SecuritySettings.TLS_KEY))
                      .orElseThrow()));
    }
    return builder;
  }

  private record CurrentAnchors(TransportSecurity security) implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      security.certificates().dialAnchors().trustManager().checkServerTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      throw new CertificateException("only servers can be verified");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return security.certificates().dialAnchors().certificates().toArray(X509Certificate[]::new);
    }
  }
}
