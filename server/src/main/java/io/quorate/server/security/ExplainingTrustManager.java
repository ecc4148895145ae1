package io.quorate.server.security;

import com.google.common.base.Throwables;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Adds the subject and issuer of a rejected certificate to the error of another trust manager. It
 * also checks the dates of a certificate that is its own trust anchor, which the JDK does not, and
 * the identity of a server.
 */
final class ExplainingTrustManager extends X509ExtendedTrustManager {
  /** Indicates a rejected certificate, with a message for the operator. */
  static final class RejectedException extends CertificateException {
    private static final long serialVersionUID = 1;

    RejectedException(X509Certificate leaf, String problem, @Nullable CertificateException cause) {
      super(
          "its certificate (%s, issued by %s) %s"
              .formatted(leaf.getSubjectX500Principal(), leaf.getIssuerX500Principal(), problem),
          cause);
    }
  }

  private interface Check {
    void run() throws CertificateException;
  }

  private final X509ExtendedTrustManager trust;
  private final Function<List<X509Certificate>, Optional<String>> serverProblem;

  ExplainingTrustManager(
      X509ExtendedTrustManager trust,
      Function<List<X509Certificate>, Optional<String>> serverProblem) {
    this.trust = trust;
    this.serverProblem = serverProblem;
  }

  private void checkServer(X509Certificate[] chain, Check check) throws CertificateException {
    check(chain, check);
    Optional<String> problem = serverProblem.apply(List.of(chain));
    if (problem.isPresent()) {
      throw new RejectedException(chain[0], problem.get(), null);
    }
  }

  private static void check(X509Certificate[] chain, Check check) throws CertificateException {
    try {
      check.run();
      chain[0].checkValidity();
    } catch (CertificateException e) {
      X509Certificate leaf = chain[0];
      Instant end = leaf.getNotAfter().toInstant();
      throw new RejectedException(
          leaf,
          Instant.now().isAfter(end)
              ? "expired at " + end
              : "is not trusted: " + Throwables.getRootCause(e).getMessage(),
          e);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, () -> trust.checkClientTrusted(chain, authType));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, () -> trust.checkClientTrusted(chain, authType, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, () -> trust.checkClientTrusted(chain, authType, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkServer(chain, () -> trust.checkServerTrusted(chain, authType));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkServer(chain, () -> trust.checkServerTrusted(chain, authType, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServer(chain, () -> trust.checkServerTrusted(chain, authType, engine));
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return trust.getAcceptedIssuers();
  }
}
