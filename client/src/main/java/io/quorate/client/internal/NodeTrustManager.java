package io.quorate.client.internal;

import io.quorate.client.TlsOptions;
import io.quorate.tls.Certificates;
import io.quorate.tls.TrustAnchors;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Verifies a node's certificate, and says which check failed. It verifies the host name itself,
 * because neither BoringSSL nor an application's trust manager is certain to. Thread-safe.
 */
final class NodeTrustManager extends X509ExtendedTrustManager {
  private final X509TrustManager delegate;
  private final boolean needsEngine;
  private final String trusted;

  /** Indicates that a node's certificate failed a check. The message is meant for the user. */
  static final class Rejection extends CertificateException {
    private static final long serialVersionUID = 1;

    Rejection(String problem) {
      super("the node's certificate " + problem);
    }
  }

  private NodeTrustManager(X509TrustManager delegate, boolean needsEngine, String trusted) {
    this.delegate = delegate;
    this.needsEngine = needsEngine;
    this.trusted = trusted;
  }

  /** Returns the trust manager for the options, given the contents of their CA file. */
  static NodeTrustManager of(TlsOptions options, Optional<TrustAnchors> ca) {
    var custom = options.trustManager();
    if (custom.isPresent()) {
      return new NodeTrustManager(custom.get(), true, "the application's trust manager");
    }
    return new NodeTrustManager(
        ca.orElseGet(TrustAnchors::system).trustManager(),
        false,
        options.caFile().map(file -> "the CAs in " + file).orElse("the JDK's default CAs"));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    var certificate = chain[0];
    // The JDK does not check the dates of a certificate that is itself a trust anchor.
    var start = certificate.getNotBefore().toInstant();
    var end = certificate.getNotAfter().toInstant();
    if (Instant.now().isAfter(end)) {
      throw new Rejection("expired at " + end + "; renew it");
    }
    if (Instant.now().isBefore(start)) {
      throw new Rejection("is not valid until " + start + "; check this machine's clock");
    }
    var host = engine.getPeerHost();
    if (host == null || !Certificates.coversHost(certificate, host)) {
      throw new Rejection(
          "is valid for %s, but not for %s; use one of those names in the endpoint, or add the host to the certificate"
              .formatted(Certificates.hosts(certificate), host));
    }
    try {
      if (needsEngine && delegate instanceof X509ExtendedTrustManager extended) {
        extended.checkServerTrusted(chain, authType, engine);
      } else {
        delegate.checkServerTrusted(chain, authType);
      }
    } catch (CertificateException e) {
      Throwable cause = e;
      while (cause.getCause() != null) {
        cause = cause.getCause();
      }
      throw new Rejection(
          "is not trusted by %s (%s); set the cacert option to the certificate of its CA, %s"
              .formatted(
                  trusted, cause.getMessage(), chain[chain.length - 1].getIssuerX500Principal()));
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    throw unsupported();
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw unsupported();
  }

  private static CertificateException unsupported() {
    return new CertificateException("only a server on an SSLEngine can be verified");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return delegate.getAcceptedIssuers();
  }
}
