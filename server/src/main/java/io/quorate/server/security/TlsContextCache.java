package io.quorate.server.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TlsConfigException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.function.Function;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Holds a transport's TLS context for the node's current certificates. Each reload creates a new
 * context with its own session cache and ticket keys, so no earlier session can be resumed.
 * Thread-safe.
 *
 * @param <T> the context class of the transport's TLS library
 */
public final class TlsContextCache<T> {
  /** Creates a transport's TLS context. */
  public interface Factory<T> {
    /**
     * Creates a context.
     *
     * @param needsJdk whether the certificates work only with the JDK's TLS provider
     */
    T create(KeyManager keys, TrustManager trust, boolean needsJdk) throws SSLException;
  }

  private record Entry<T>(NodeCertificates certificates, X509TrustManager trust, T context) {}

  private final TransportSecurity security;
  private final Function<NodeCertificates, CertifiedKey> key;
  private final Function<NodeCertificates, X509TrustManager> trustManager;
  private final Factory<T> factory;

  @GuardedBy("this")
  private @Nullable Entry<T> cached;

  /**
   * Creates the cache. Unless TLS is disabled, also creates the first context, so that the native
   * TLS library is not loaded on an event loop.
   *
   * @param key selects the certificate to present
   * @param trustManager selects the certificates to accept
   */
  public TlsContextCache(
      TransportSecurity security,
      Function<NodeCertificates, CertifiedKey> key,
      Function<NodeCertificates, X509TrustManager> trustManager,
      Factory<T> factory) {
    this.security = security;
    this.key = key;
    this.trustManager = trustManager;
    this.factory = factory;
    if (security.mode().acceptsTls()) {
      var _ = entry();
    }
  }

  /** Returns the context for a new connection. TLS must not be disabled. */
  public T current() {
    return entry().context();
  }

  /**
   * Closes an outgoing connection once its server's certificate expires or loses its CA. Otherwise
   * a leader would keep sending its log to a node that is no longer trusted.
   *
   * @return the action to run when the connection has closed
   */
  public Runnable watchServer(String address, SSLSession session, Runnable close) {
    return security.connections().watch(address, () -> trustsServer(session), close);
  }

  private boolean trustsServer(SSLSession session) {
    try {
      X509Certificate[] chain =
          Arrays.stream(session.getPeerCertificates())
              .map(X509Certificate.class::cast)
              .toArray(X509Certificate[]::new);
      entry().trust().checkServerTrusted(chain, NodeCertificates.ANY_KEY_EXCHANGE);
      return true;
    } catch (SSLPeerUnverifiedException | CertificateException e) {
      return false;
    }
  }

  private synchronized Entry<T> entry() {
    NodeCertificates certificates = security.certificates();
    if (cached == null || !cached.certificates().equals(certificates)) {
      X509TrustManager trust = trustManager.apply(certificates);
      KeyManager keys = key.apply(certificates).keyManager();
      try {
        T context = factory.create(keys, trust, certificates.needJdkProvider());
        cached = new Entry<>(certificates, trust, context);
      } catch (SSLException e) {
        throw new TlsConfigException("cannot use the TLS certificates: " + e.getMessage(), e);
      }
    }
    return cached;
  }
}
