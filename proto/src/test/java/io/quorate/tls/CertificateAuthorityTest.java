package io.quorate.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificateAuthorityTest {
  private static final Instant EXPIRES = Instant.parse("2100-01-01T00:00:00Z");
  private static final CertificateAuthority CA = CertificateAuthority.create("shop", EXPIRES);
  private static final X509Certificate NODE =
      CA.issueNode("n1", List.of("db1", "*.example.com", "10.0.0.1", "::1"), EXPIRES).certificate();

  @Test
  void aNodeCertificateCanServeAndConnect() throws CertificateException {
    assertEquals(Optional.of("n1"), Certificates.commonName(NODE));
    assertEquals(List.of("shop"), Certificates.organizations(NODE));
    assertEquals(List.of(Certificates.NODE_UNIT), Certificates.units(NODE));
    X509Certificate[] chain = {NODE};
    CA.anchors().trustManager().checkServerTrusted(chain, "ECDHE_ECDSA");
    CA.anchors().trustManager().checkClientTrusted(chain, "EC");
    var other = CertificateAuthority.create("shop", EXPIRES).anchors();
    assertThrows(
        CertificateException.class, () -> other.trustManager().checkClientTrusted(chain, "EC"));
    other.and(CA.anchors()).trustManager().checkClientTrusted(chain, "EC");
  }

  @Test
  void aClientCertificateCannotServe() {
    X509Certificate client = CA.issueClient("alice", EXPIRES).certificate();
    assertTrue(Certificates.allowsClientAuth(client));
    assertFalse(Certificates.allowsServerAuth(client));
    assertEquals(List.of(), Certificates.hosts(client));
  }

  @Test
  void aBlankCommonNameIsNoName() {
    assertEquals(
        Optional.empty(), Certificates.commonName(CA.issueClient(" ", EXPIRES).certificate()));
  }

  @ParameterizedTest
  @CsvSource({
    "DB1, true",
    "db1., true",
    "a.example.com, true",
    "10.0.0.1, true",
    "[::1], true",
    "0:0:0:0:0:0:0:1, true",
    "n1, false",
    "example.com, false",
    "a.b.example.com, false",
    "10.0.0.10, false"
  })
  void matchesHostsOnlyAgainstAlternativeNames(String host, boolean covered) {
    assertEquals(covered, Certificates.coversHost(NODE, host));
  }
}
