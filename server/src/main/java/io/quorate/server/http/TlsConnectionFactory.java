package io.quorate.server.http;

import io.quorate.server.security.NodeCertificates;
import io.quorate.server.security.PortGuard;
import io.quorate.server.security.TlsContextCache;
import io.quorate.server.security.TransportSecurity;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.function.BiConsumer;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * Creates the TLS connections of the HTTP port with the node's current certificates. A client
 * certificate is optional by default, but the handshake fails if one is presented and is not
 * trusted. Thread-safe.
 */
final class TlsConnectionFactory extends SslConnectionFactory {
  private final TransportSecurity security;
  private final TlsContextCache<SSLContext> contexts;
  private final PendingHandshakes handshakes;
  private final BiConsumer<EndPoint, String> onRefused;

  TlsConnectionFactory(
      TransportSecurity security,
      PendingHandshakes handshakes,
      BiConsumer<EndPoint, String> onRefused) {
    super(new SslContextFactory.Server(), HttpVersion.HTTP_1_1.asString());
    this.security = security;
    this.handshakes = handshakes;
    this.onRefused = onRefused;
    this.contexts =
        new TlsContextCache<>(
            security,
            NodeCertificates::server,
            NodeCertificates::acceptTrust,
            (keys, trust, _) -> newContext(keys, trust));
    SslContextFactory.Server tls = getSslContextFactory();
    tls.setSslContext(contexts.current());
    tls.setIncludeProtocols("TLSv1.3", "TLSv1.2");
    tls.setWantClientAuth(true);
    tls.setNeedClientAuth(security.requiresClientCertificate());
    tls.setRenegotiationAllowed(false);
    // Jetty's customizer rejects requests whose Host header is not in the certificate, such as
    // probes that connect by IP address.
    setEnsureSecureRequestCustomizer(false);
  }

  private static SSLContext newContext(KeyManager keys, TrustManager trust) throws SSLException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {keys}, new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new SSLException(e);
    }
  }

  @Override
  public Detection detect(ByteBuffer firstBytes) {
    return ProtocolDetector.detectTls(firstBytes);
  }

  @Override
  public Connection newConnection(Connector connector, EndPoint client) {
    SslConnection connection = (SslConnection) super.newConnection(connector, client);
    connection.addHandshakeListener(
        new SslHandshakeListener() {
          @Override
          public void handshakeSucceeded(Event event) throws SSLException {
            // A resumed session skips the certificate checks of a full handshake.
            SSLSession session = event.getSSLEngine().getSession();
            if (!security.isStillTrusted(session)) {
              session.invalidate();
              throw new SSLHandshakeException("the resumed session is no longer trusted");
            }
            handshakes.remove(client);
          }

          @Override
          public void handshakeFailed(Event event, Throwable failure) {
            if (handshakes.contains(client)) {
              onRefused.accept(client, PortGuard.explainHandshakeFailure(failure));
            }
          }
        });
    return connection;
  }

  /**
   * Switches to reloaded certificates, and closes the connections whose client certificate has
   * expired or has lost its CA. Called after each poll of the files.
   */
  void refresh(Connector connector) {
    if (!isRunning()) {
      return;
    }
    SSLContext current = contexts.current();
    if (!current.equals(getSslContextFactory().getSslContext())) {
      try {
        getSslContextFactory().reload(tls -> tls.setSslContext(current));
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
    for (EndPoint client : connector.getConnectedEndPoints()) {
      if (!handshakes.contains(client)
          && client.getConnection() instanceof SslConnection connection
          && !security.isStillTrusted(connection.getSSLEngine().getSession())) {
        onRefused.accept(client, "its certificate has expired, or its CA is no longer trusted");
        client.close();
      }
    }
  }
}
