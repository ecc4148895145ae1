package io.quorate.cli.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.cli.ExitCode;
import io.quorate.cli.FakeCluster.CliResult;
import io.quorate.cli.JsonDocument;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.tls.Certificates;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertsCommandsTest {
  private final CertificateDirectory tls;

  CertsCommandsTest(@TempDir Path temporary) {
    tls = new CertificateDirectory(temporary.resolve("tls"));
  }

  private CliResult certs(int expected, String line) {
    var args = new ArrayList<>(List.of(("certs " + line).split(" ", -1)));
    args.addAll(List.of("--dir", tls.path().toString()));
    var result = CliResult.of(args.toArray(String[]::new));
    assertEquals(expected, result.code(), result::toString);
    return result;
  }

  @Test
  void renewingDoesNotTurnAnotherToolsClientCertificateIntoANodes() throws Exception {
    certs(ExitCode.OK, "create --node n1=localhost");
    var ca = tls.authority().root();
    var keys = tls.read("admin");
    var host = new GeneralNames(new GeneralName(GeneralName.dNSName, "localhost"));
    var app =
        new JcaX509v3CertificateBuilder(
                ca.certificate(),
                BigInteger.ONE,
                ca.certificate().getNotBefore(),
                ca.certificate().getNotAfter(),
                new X500Principal("CN=app"),
                keys.certificate().getPublicKey())
            .addExtension(Extension.subjectAlternativeName, false, host)
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(ca.key()));
    tls.write(
        "app",
        new CertifiedKey(
            keys.key(), List.of(new JcaX509CertificateConverter().getCertificate(app))));

    var refused = certs(ExitCode.REFUSED, "create --renew");
    assertTrue(refused.err().contains("comes from another tool"), refused::toString);
    certs(ExitCode.OK, "create --renew --client app");
    certs(ExitCode.OK, "create --renew");
    assertEquals(
        List.of(Certificates.CLIENT_UNIT), Certificates.units(tls.read("app").certificate()));
  }

  @Test
  void createsACaANodeAndTheAdministrator() throws IOException {
    var created = certs(ExitCode.OK, "create --cluster shop --node n1=db1.example.com,10.0.0.1");
    assertTrue(created.out().contains("cert_path: " + tls.certificate("n1")), created::toString);
    for (var name : List.of("ca", "n1", "admin")) {
      assertEquals(
          PosixFilePermissions.fromString("rw-------"),
          Files.getPosixFilePermissions(tls.key(name)));
    }
    var shown =
        JsonDocument.of(
            CliResult.of("certs", "show", tls.certificate("n1").toString(), "-o", "json").out());
    assertEquals("CN=n1,OU=quorate-node,O=shop", shown.text("0.subject"));
    assertEquals(List.of("db1.example.com", "10.0.0.1"), shown.get("0.hosts"));
    assertEquals(List.of("server", "client"), shown.get("0.usages"));
    var admin = CliResult.of("certs", "show", tls.certificate("admin").toString());
    assertTrue(admin.out().contains("Usages:      client\n"), admin::toString);
  }

  @Test
  void reportsThatTheCaIsNew() {
    assertTrue(certs(ExitCode.OK, "create --node n1=db1").err().contains("Created a new CA"));
    assertEquals("", certs(ExitCode.OK, "create --node n2=db2").err());
  }

  @Test
  void replacesACertificateOnlyOnRequestAndNeverTheCa() throws IOException {
    certs(ExitCode.OK, "create --node n1=db1");
    var ca = Files.readString(tls.ca());
    var node = tls.read("n1").certificate();
    certs(ExitCode.REFUSED, "create --node n2=db2 --node n1=db1");
    assertFalse(tls.contains("n2"));
    certs(ExitCode.REFUSED, "create --renew --client n1");
    certs(ExitCode.USAGE, "create --cluster other --client app");
    assertEquals(node, tls.read("n1").certificate());

    certs(ExitCode.OK, "create --renew");
    assertNotEquals(node, tls.read("n1").certificate());
    assertEquals(List.of("db1"), Certificates.hosts(tls.read("n1").certificate()));
    assertEquals(ca, Files.readString(tls.ca()));
  }

  @Test
  void aMirrorCertificateStaysOneUntilItIsRenewedAsANode() {
    certs(ExitCode.OK, "create --mirror m1=eu1,10.0.0.1 --mirror m2");
    certs(ExitCode.OK, "create --renew");
    assertTrue(Certificates.isMirror(tls.read("m1").certificate()));
    assertEquals(List.of("eu1", "10.0.0.1"), Certificates.hosts(tls.read("m1").certificate()));
    assertEquals(List.of("m2"), Certificates.hosts(tls.read("m2").certificate()));
    certs(ExitCode.REFUSED, "create --renew --client m1");
    certs(ExitCode.OK, "create --renew --node m1=eu1");
    assertFalse(Certificates.isMirror(tls.read("m1").certificate()));
  }

  @Test
  void doesNotReplaceACaWhoseKeyIsKeptElsewhere() throws IOException {
    certs(ExitCode.OK, "create");
    Files.delete(tls.key("ca"));
    var result = certs(ExitCode.USAGE, "create --client app");
    assertTrue(result.err().contains("ca-key.pem does not exist"), result::toString);
  }

  @Test
  void certificatesDoNotOutliveTheCa() {
    certs(ExitCode.OK, "create --ca-ttl 2d --ttl 30d");
    assertEquals(
        tls.read("ca").certificate().getNotAfter(), tls.read("admin").certificate().getNotAfter());
  }

  @Test
  void theDefaultDirectoryIsCerts() {
    assertEquals(
        Path.of("certs").toAbsolutePath(), new CertificateDirectoryOption().directory().path());
  }

  @Test
  void rotatesTheCaThroughABundle() throws Exception {
    certs(ExitCode.OK, "create --cluster shop --node n1=db1");
    var old = tls.read("ca").certificate();
    certs(ExitCode.FAILED, "rotate-ca --finish");
    certs(ExitCode.OK, "rotate-ca");
    var next = tls.read("ca").certificate();
    assertEquals(List.of(next, old), Pem.readCertificates(tls.ca()));
    assertEquals(List.of("shop"), Certificates.organizations(next));
    certs(ExitCode.REFUSED, "rotate-ca");
    var early = certs(ExitCode.REFUSED, "rotate-ca --finish");
    assertTrue(early.err().contains("admin, n1"), early::toString);

    certs(ExitCode.OK, "create --renew");
    certs(ExitCode.OK, "rotate-ca --finish");
    assertEquals(List.of(next), Pem.readCertificates(tls.ca()));
    assertFalse(tls.contains("ca-old"));
    tls.read("n1").certificate().verify(next.getPublicKey());
  }

  @ParameterizedTest
  @CsvSource({
    "--node n1, NAME=HOST",
    "--node n1=, not a DNS name",
    "--node n1=db1:7400, without a port",
    "--node n1=10.0.0.256, not a DNS name",
    "--node a/b=db1, a name must be",
    "--client ca, would collide",
    "--client admin-key, would collide",
    "--node admin=db1, given twice",
    "--ca-ttl 99999d, must be from 1ms to 36500d",
    "--renew, there is no CA",
  })
  void invalidArgumentsWriteNothing(String arguments, String expectedError) {
    var result = certs(ExitCode.USAGE, "create " + arguments);
    assertTrue(result.err().contains(expectedError), result::toString);
    assertTrue(Files.notExists(tls.path()));
  }
}
