package io.quorate.server.security;

import com.google.common.collect.Comparators;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The certificate that expires first among those that a node uses for one purpose.
 *
 * @param purpose server, peer, ca or peer_ca
 * @param lifetime the length of the certificate's whole validity period
 */
public record CertificateExpiry(
    String purpose, String subject, Instant expires, Duration lifetime) {
  private static final Duration WARNING_PERIOD = Duration.ofDays(30);

  static CertificateExpiry first(String purpose, List<X509Certificate> certificates) {
    X509Certificate first =
        Collections.min(certificates, Comparator.comparing(it -> it.getNotAfter().toInstant()));
    Instant expires = first.getNotAfter().toInstant();
    return new CertificateExpiry(
        purpose,
        first.getSubjectX500Principal().getName(),
        expires,
        Duration.between(first.getNotBefore().toInstant(), expires));
  }

  /**
   * Returns a warning during the last 30 days, or during the last third of the lifetime if that is
   * shorter. The alert rules in {@code deploy/} use the same threshold.
   */
  public Optional<String> warning(Instant now) {
    if (now.isBefore(expires.minus(Comparators.min(WARNING_PERIOD, lifetime.dividedBy(3))))) {
      return Optional.empty();
    }
    return Optional.of(
        "the certificate %s in tls.%s_path %s at %s; replace it"
            .formatted(
                subject,
                switch (purpose) {
                  case "server" -> "cert";
                  case "peer" -> "peer_cert";
                  default -> purpose;
                },
                now.isAfter(expires) ? "expired" : "expires",
                expires));
  }
}
