package io.quorate.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests subjects that the JDK accepts although one of their attributes is not valid text. */
class MalformedSubjectTest {
  @Test
  void malformedCommonNameIdentifiesNoUser() throws GeneralSecurityException {
    assertEquals(Optional.empty(), Certificates.commonName(withInvalidTextIn("orders")));
  }

  @Test
  void malformedUnitIsNotTreatedAsAbsent() throws GeneralSecurityException {
    var certificate = withInvalidTextIn(Certificates.CLIENT_UNIT);
    assertEquals(
        List.of(certificate.getSubjectX500Principal().getName()), Certificates.units(certificate));
  }

  /** Returns a client certificate in which the first byte of a value is not valid in UTF-8. */
  private static X509Certificate withInvalidTextIn(String value) throws GeneralSecurityException {
    var expires = Instant.parse("2100-01-01T00:00:00Z");
    var pair = CertificateAuthority.create("test", expires).issueClient("orders", expires);
    byte[] encoded = pair.certificate().getEncoded();
    encoded[new String(encoded, ISO_8859_1).indexOf(value)] = (byte) 0xff;
    return (X509Certificate)
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(encoded));
  }
}
