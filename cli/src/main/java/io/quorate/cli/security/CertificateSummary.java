package io.quorate.cli.security;

import io.quorate.json.Json;
import io.quorate.tls.Certificates;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Formats the fields of a certificate that matter to Quorate. */
record CertificateSummary(X509Certificate certificate) {
  Instant expires() {
    return certificate.getNotAfter().toInstant();
  }

  /** Returns what the certificate may be used for: {@code ca}, {@code server} or {@code client}. */
  List<String> usages() {
    if (certificate.getBasicConstraints() >= 0 && Certificates.hosts(certificate).isEmpty()) {
      return List.of("ca");
    }
    var usages = new ArrayList<String>();
    if (certificate.getBasicConstraints() >= 0) usages.add("ca");
    if (Certificates.allowsServerAuth(certificate)) usages.add("server");
    if (Certificates.allowsClientAuth(certificate)) usages.add("client");
    return List.copyOf(usages);
  }

  Json.Fields json() {
    return Json.fields()
        .add("subject", certificate.getSubjectX500Principal().getName())
        .add("issuer", certificate.getIssuerX500Principal().getName())
        .add("serial", certificate.getSerialNumber().toString(16))
        .add("hosts", Certificates.hosts(certificate))
        .add("usages", usages())
        .add("not_before", certificate.getNotBefore().toInstant().toString())
        .add("expires", expires().toString());
  }

  String text() {
    var hosts = Certificates.hosts(certificate);
    var remaining = Duration.between(Instant.now(), expires());
    return """
    Subject:     %s
    Issuer:      %s
    Serial:      %s
    Hosts:       %s
    Usages:      %s
    Valid from:  %s
    Expires:     %s (%s)
    """
        .formatted(
            certificate.getSubjectX500Principal().getName(),
            certificate.getIssuerX500Principal().getName(),
            certificate.getSerialNumber().toString(16),
            hosts.isEmpty() ? "none" : String.join(", ", hosts),
            String.join(", ", usages()),
            certificate.getNotBefore().toInstant(),
            expires(),
            remaining.isNegative() ? "expired" : "in " + describe(remaining));
  }

  private static String describe(Duration remaining) {
    return remaining.toDays() > 1
        ? remaining.toDays() + " days"
        : "%dh %dm".formatted(remaining.toHours(), remaining.toMinutesPart());
  }
}
