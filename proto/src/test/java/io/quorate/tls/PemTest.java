package io.quorate.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.interfaces.ECPrivateKey;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.pkcs.EncryptedPrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reading and writing keys and certificates in the formats that common tools produce. */
class PemTest {
  private static final Instant EXPIRES = Instant.parse("2100-01-01T00:00:00Z");
  private static final CertificateAuthority CA = CertificateAuthority.create("shop", EXPIRES);
  private static final CertifiedKey NODE = CA.issueNode("n1", List.of("db1"), EXPIRES);

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "RSA, 2048, false",
    "RSASSA-PSS, 2048, true",
    "EC, 256, false",
    "EC, 384, false",
    "EC, 521, true",
    "Ed25519, 255, true"
  })
  void readsPkcs8Keys(String algorithm, int bits, boolean needsJdkProvider) throws Exception {
    CertifiedKey pair = certify(algorithm, bits);
    assertEquals(pair, load(Pem.encode(pair.chain()), Pem.encode(pair.key())));
    assertEquals(needsJdkProvider, Certificates.needJdkProvider(pair.chain()));
    assertRejected(
        "does not match the first certificate",
        () -> load(Pem.encode(NODE.chain()), Pem.encode(pair.key())));
  }

  @Test
  void readsPkcs1Keys() throws Exception {
    CertifiedKey pair = certify("RSA", 2048);
    var key = PrivateKeyInfo.getInstance(pair.key().getEncoded()).parsePrivateKey();
    assertEquals(pair, load(Pem.encode(pair.chain()), block("RSA PRIVATE KEY", key)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readsSec1Keys(boolean withParameters) throws IOException {
    var curve = SECObjectIdentifiers.secp256r1;
    BigInteger secret = ((ECPrivateKey) NODE.key()).getS();
    String key =
        (withParameters ? block("EC PARAMETERS", curve) : "")
            + block(
                "EC PRIVATE KEY", new org.bouncycastle.asn1.sec.ECPrivateKey(256, secret, curve));
    assertEquals(secret, ((ECPrivateKey) load(Pem.encode(NODE.chain()), key).key()).getS());
  }

  @Test
  void readsAChainAndItsKeyFromOneFileWithOtherText() throws IOException {
    var chain = List.of(NODE.certificate(), CA.root().certificate());
    String text = "Bag Attributes\n" + Pem.encode(NODE.key()) + "subject=n1\n" + Pem.encode(chain);
    Path file = write("both.pem", text.replace("\n", "\r\n"));
    assertEquals(new CertifiedKey(NODE.key(), chain), CertifiedKey.load(file, file));
  }

  @Test
  void ignoresAByteOrderMark() throws IOException {
    assertEquals(
        NODE.chain(), Pem.readCertificates(write("c.pem", "\ufeff" + Pem.encode(NODE.chain()))));
  }

  @Test
  void saysWhatIsWrongWithAFile() throws IOException {
    String certificate = Pem.encode(NODE.chain());
    String key = Pem.encode(NODE.key());
    String encrypted =
        block(
            "ENCRYPTED PRIVATE KEY",
            new EncryptedPrivateKeyInfo(
                new AlgorithmIdentifier(PKCSObjectIdentifiers.id_PBES2), new byte[16]));
    assertRejected("does not exist", () -> Pem.readCertificates(directory.resolve("missing")));
    assertRejected("cannot read", () -> Pem.readCertificates(directory));
    assertRejected("contains no certificate", () -> load(key, key));
    assertRejected("contains no private key", () -> load(certificate, ""));
    assertRejected("is encrypted", () -> load(certificate, encrypted));
    assertRejected("larger than 1 MiB", () -> load(" ".repeat((1 << 20) + 1), key));
    assertRejected(
        "block 2 is incomplete", () -> load(certificate + certificate.substring(0, 99), key));
    assertRejected(
        "does not match the first certificate",
        () -> load(Pem.encode(CA.root().chain()) + certificate, key));
  }

  @Test
  void doesNotQuoteAHalfWrittenKey() throws IOException {
    String key = Pem.encode(NODE.key());
    Path file = write("key.pem", key.substring(0, key.indexOf("-----END")));
    var error = assertThrows(TlsConfigException.class, () -> Pem.readPrivateKey(file));
    assertEquals(null, error.getCause());
    assertFalse(error.toString().contains(key.lines().toList().get(1)));
  }

  @Test
  void writesKeysThatOnlyTheOwnerCanRead() throws IOException {
    Path certificate = directory.resolve("n1.pem");
    Path key = directory.resolve("n1-key.pem");
    NODE.write(certificate, key);
    assertEquals(NODE, CertifiedKey.load(certificate, key));
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(key)));
  }

  private static CertifiedKey certify(String algorithm, int bits) throws Exception {
    var generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    KeyPair keys = generator.generateKeyPair();
    var name = new X500Name("CN=test");
    var date = Date.from(EXPIRES);
    var certificate =
        new JcaX509v3CertificateBuilder(name, BigInteger.ONE, date, date, name, keys.getPublic())
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(CA.root().key()));
    return new CertifiedKey(keys.getPrivate(), List.of(Pem.certificate(certificate)));
  }

  private static String block(String type, ASN1Encodable content) throws IOException {
    var text = new StringWriter();
    try (var writer = new PemWriter(text)) {
      writer.writeObject(new PemObject(type, content.toASN1Primitive().getEncoded()));
    }
    return text.toString();
  }

  private CertifiedKey load(String certificates, String key) throws IOException {
    return CertifiedKey.load(write("cert.pem", certificates), write("key.pem", key));
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  private void assertRejected(String expected, Executable action) {
    String message = assertThrows(TlsConfigException.class, action).toString();
    assertTrue(message.contains(expected) && message.contains(directory.toString()), message);
  }
}
