package io.quorate.server.http;

import com.google.common.collect.Comparators;
import io.quorate.server.security.PortGuard;
import io.quorate.server.security.TransportSecurity;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConnectionFactory;

/**
 * Chooses between TLS and plaintext by the first byte of each connection. It does so in every TLS
 * mode, so that a client that uses the wrong protocol gets a response and is logged. Plaintext
 * always reaches {@link ExchangeHandler}, which rejects it if TLS is required. Thread-safe.
 */
final class ProtocolDetector extends DetectorConnectionFactory {
  private static final byte TLS_HANDSHAKE_RECORD = 0x16;

  private final TransportSecurity security;
  private final PendingHandshakes handshakes;
  private final BiConsumer<EndPoint, String> onRefused;
  private final Detecting tls;

  private ProtocolDetector(
      TransportSecurity security,
      PendingHandshakes handshakes,
      BiConsumer<EndPoint, String> onRefused,
      Detecting tls) {
    super(tls);
    this.security = security;
    this.handshakes = handshakes;
    this.onRefused = onRefused;
    this.tls = tls;
  }

  /**
   * Creates the first connection factory of a connector. The HTTP factory must follow it.
   *
   * @param maxHandshakes the limit of concurrent TLS handshakes
   */
  static ProtocolDetector create(HttpConfig config, int maxHandshakes) {
    TransportSecurity security = config.security();
    PortGuard log = new PortGuard("HTTP", security);
    BiConsumer<EndPoint, String> onRefused =
        (client, reason) ->
            log.logRefusal(PortGuard.format(client.getRemoteSocketAddress()), reason);
    var handshakes =
        new PendingHandshakes(
            maxHandshakes,
            Comparators.min(PortGuard.HANDSHAKE_TIMEOUT, config.clientTimeout()),
            onRefused);
    return new ProtocolDetector(
        security,
        handshakes,
        onRefused,
        security.mode().acceptsTls()
            ? new TlsConnectionFactory(security, handshakes, onRefused)
            : new TlsRefusal(onRefused));
  }

  static Detection detectTls(ByteBuffer firstBytes) {
    if (!firstBytes.hasRemaining()) {
      return Detection.NEED_MORE_BYTES;
    }
    return firstBytes.get(firstBytes.position()) == TLS_HANDSHAKE_RECORD
        ? Detection.RECOGNIZED
        : Detection.NOT_RECOGNIZED;
  }

  /** Applies reloaded certificates to a connector from now on. */
  void followReloads(Connector connector) {
    if (tls instanceof TlsConnectionFactory factory) {
      security.afterPoll(() -> factory.refresh(connector));
    }
  }

  @Override
  public Connection newConnection(Connector connector, EndPoint client) {
    if (security.mode().acceptsTls()) {
      handshakes.add(client, connector.getScheduler());
    }
    return super.newConnection(connector, client);
  }

  /** Continues a connection that does not begin with a TLS handshake. */
  @Override
  protected void nextProtocol(Connector connector, EndPoint client, ByteBuffer firstBytes) {
    if (security.mode().acceptsPlaintext()) {
      handshakes.remove(client);
    } else {
      // The connection stays among the pending ones, whose number and age are limited.
      onRefused.accept(client, "it does not use TLS, but tls.mode is require on this node");
    }
    super.nextProtocol(connector, client, firstBytes);
  }

  /**
   * Handles TLS handshakes while TLS is disabled. The HTTP parser responds with a plaintext error,
   * which TLS clients report as a server that does not support TLS.
   */
  private static final class TlsRefusal extends AbstractConnectionFactory
      implements ConnectionFactory.Detecting {
    private final BiConsumer<EndPoint, String> onRefused;

    TlsRefusal(BiConsumer<EndPoint, String> onRefused) {
      super("tls-refusal");
      this.onRefused = onRefused;
    }

    @Override
    public Detection detect(ByteBuffer firstBytes) {
      return detectTls(firstBytes);
    }

    @Override
    public Connection newConnection(Connector connector, EndPoint client) {
      onRefused.accept(client, "it uses TLS, but tls.mode is disabled on this node");
      return connector
          .getConnectionFactory(HttpConnectionFactory.class)
          .newConnection(connector, client);
    }
  }
}
