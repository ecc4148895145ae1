package io.quorate.server.security;

import static java.time.temporal.ChronoUnit.DAYS;
import static java.time.temporal.ChronoUnit.HOURS;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.CertificateStatus;
import io.quorate.server.api.Credentials;
import io.quorate.server.api.RequestException;
import io.quorate.server.config.NodeConfig;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.Certificates;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import io.quorate.tls.TlsConfigException;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the startup checks, the classification of certificates, and reloading. */
class NodeCertificatesTest {
  // The certificates are shared by all tests, and need only the approximate time.
  @SuppressWarnings("TimeInStaticInitializer")
  private static final Instant NOW = Instant.now();

  private static final Instant NEXT_YEAR = NOW.plus(365, DAYS);
  private static final String HOST = "db1.example.com";
  private static final CertificateAuthority CA = CertificateAuthority.create("shop", NEXT_YEAR);
  private static final CertificateAuthority OTHER = CertificateAuthority.create("shop", NEXT_YEAR);

  private final Map<String, String> settings = new HashMap<>();

  @TempDir Path directory;

  @BeforeEach
  void configureAValidNode() throws IOException {
    settings.put("node.name", "n1");
    settings.put("node.data_dir", directory.resolve("data").toString());
    settings.put("advertise_host", HOST);
    use("tls.", node(CA, "n1"));
    trust("tls.ca_path", CA);
  }

  @Test
  void namesTheStartupCheckThatFailed() throws Exception {
    assertRejected("expired at", CA.issueNode("n1", List.of(HOST), NOW.minusSeconds(5)));
    assertRejected("is not valid until", issue(CA.root(), "CN=n1", NOW.plus(1, DAYS)));
    assertRejected("does not allow serverAuth", CA.issueClient("n1", NEXT_YEAR));
    assertRejected("does not allow clientAuth", issue("CN=n1", usage(id_kp_serverAuth)));
    assertRejected(
        "does not allow digitalSignature",
        issue("CN=n1", Extension.create(Extension.keyUsage, true, new KeyUsage(KeyUsage.cRLSign))));
    assertRejected(
        "does not name this node's host " + HOST, CA.issueNode("n1", List.of("db2"), NEXT_YEAR));
    assertRejected("is not trusted by the CAs in", node(OTHER, "n1"));
    assertRejected("was issued to node n2, but node.name is n1", node(CA, "n2"));
    assertRejected(
        "does not match", new CertifiedKey(node(CA, "n1").key(), node(CA, "n1").chain()));
  }

  @Test
  void withoutACaFileTrustsOnlyAPrivateRootAtTheEndOfTheChain() throws Exception {
    settings.remove("tls.ca_path");
    CertifiedKey node = node(CA, "n1");
    assertRejected("does not end with a self-signed certificate; set tls.ca_path", node);
    X509Certificate publicRoot = TrustAnchors.system().certificates().getFirst();
    assertRejected("ends with the publicly trusted CA", withIssuer(node, publicRoot));

    use("tls.", withIssuer(node, CA.root().certificate()));
    assertEquals(CA.anchors(), load().certificates().peerCa());
  }

  @Test
  void nodesCanShareOneSelfSignedCertificate() throws Exception {
    settings.remove("tls.ca_path");
    CertifiedKey shared = issue(null, "CN=quorate", NOW);
    use("tls.", shared);
    assertIsNode(shared);
    assertEquals(Credentials.ANONYMOUS, identify(issue(null, "CN=quorate", NOW)));
  }

  @Test
  void needsTheIntermediateCertificatesOfAChain() throws Exception {
    var isCa = Extension.create(Extension.basicConstraints, true, new BasicConstraints(true));
    CertifiedKey root = issue(null, "CN=root", NOW, isCa);
    CertifiedKey intermediate = issue(root, "CN=intermediate", NOW, isCa);
    CertifiedKey leaf = issue(intermediate, "CN=n1", NOW);
    trust("tls.ca_path", new CertificateAuthority(root));
    assertRejected("Its chain ends with the issuer CN=intermediate", leaf);

    use("tls.", withIssuer(leaf, intermediate.certificate()));
    assertIsNode(withIssuer(leaf, intermediate.certificate()));
  }

  @Test
  void withASharedCaOnlyServersOfTheSameUnitAreNodes() throws Exception {
    assertIsNode(node(CA, "n2"));
    assertEquals(client("alice"), identify(CA.issueClient("alice", NEXT_YEAR)));
    assertEquals(client("n2"), identify(issue("CN=n2, OU=web, O=shop")));
    assertEquals(
        client("n2"), identify(issue("CN=n2, OU=quorate-node, O=shop", usage(id_kp_clientAuth))));
    assertEquals(client(""), identify(issue("O=shop")));
    assertEquals(client(""), identify(issue("CN=alice, CN=bob")));
    for (CertifiedKey untrusted :
        List.of(
            node(OTHER, "n2"),
            CA.issueNode("n2", List.of(HOST), NOW.minusSeconds(5)),
            CA.issueClient("alice", NOW.minusSeconds(5)),
            issue("CN=n2, OU=quorate-node, O=shop", usage(id_kp_serverAuth)))) {
      assertEquals(Credentials.ANONYMOUS, identify(untrusted), untrusted::toString);
    }
  }

  @Test
  void withoutTheNodeUnitOnlyListedNamesAreNodes() throws Exception {
    use("tls.", issue("CN=n1, O=shop"));
    settings.put("members", "n1=%s:7400,n2=db2:7400".formatted(HOST));
    assertIsNode(issue("CN=n2, O=shop"));
    assertEquals(client("n3"), identify(issue("CN=n3, O=shop")));
    assertEquals(client("n2"), identify(issue("CN=n2, O=staging")));
    assertEquals(client("n2"), identify(issue("CN=n2, O=shop", usage(id_kp_clientAuth))));
    assertEquals(client(""), identify(issue("O=shop")));
    assertContains(load().certificates().nodeNamesWarning().orElse(""), "[n1, n2]");

    settings.put("tls.node_names", "n1, n3, " + HOST);
    assertIsNode(issue("CN=n3, O=shop"));
    assertIsNode(issue("O=shop"));
    assertEquals(client("n2"), identify(issue("CN=n2, O=shop")));
    assertEquals(client("app"), identify(issue("CN=app, O=shop")));
    assertTrue(load().certificates().nodeNamesWarning().isEmpty());
  }

  @Test
  void refusesToStartWithACertificateThatTheOtherMembersWouldRefuse() throws Exception {
    settings.put("members", "n1=%s:7400,n2=db2:7400".formatted(HOST));
    assertRejected("list \"db1\" and the other nodes' names in tls.node_names", issue("CN=db1"));
    settings.put("tls.node_names", "db1,db2");
    assertIsNode(issue("CN=db2"));
    assertRejected("list \"n1\"", issue("CN=n1"));
  }

  @Test
  void aClientDoesNotBecomeANodeWhenItsCaRemainsOnlyAsThePeerCa() throws Exception {
    use("tls.", issue("CN=n1, O=shop"));
    trust("tls.peer_ca_path", CA);
    trust("tls.ca_path", OTHER);
    assertEquals(Credentials.ANONYMOUS, identify(issue("CN=app, O=shop")));
  }

  @Test
  void onlyANodeCanBeTheServerOfAnotherNode() throws Exception {
    NodeCertificates certificates = load().certificates();
    var web = issue("CN=n2, OU=web, O=shop").chain().toArray(X509Certificate[]::new);
    var mirror =
        CA.issueMirror("n2", List.of(HOST), NEXT_YEAR).chain().toArray(X509Certificate[]::new);
    String any = NodeCertificates.ANY_KEY_EXCHANGE;
    certificates.dialTrust().checkServerTrusted(mirror, any);
    assertThrows(
        CertificateException.class, () -> certificates.dialTrust().checkServerTrusted(web, any));
    assertThrows(
        CertificateException.class, () -> certificates.raftTrust().checkServerTrusted(web, any));
    assertThrows(
        CertificateException.class, () -> certificates.raftTrust().checkServerTrusted(mirror, any));
  }

  @Test
  void withASeparatePeerCaEachCaIssuesOnlyItsOwnKind() throws Exception {
    use("tls.", issue("CN=db", usage(id_kp_serverAuth)));
    use("tls.peer_", node(OTHER, "n1"));
    trust("tls.peer_ca_path", OTHER);
    assertIsNode(node(OTHER, "n2"));
    assertEquals(client("n2"), identify(node(CA, "n2")));
    assertEquals(Credentials.ANONYMOUS, identify(OTHER.issueClient("admin", NEXT_YEAR)));
    assertEquals(
        List.of("server", "peer", "ca", "peer_ca"),
        load().status().getCertificatesList().stream().map(CertificateStatus::getPurpose).toList());
  }

  @Test
  void aCertificateActsOnlyForItsMember() throws Exception {
    Set<String> members = Set.of("n1", "n2");
    X509Certificate host = issue("CN=db").certificate();
    assertTrue(NodeCertificates.isFor(host, "n2", HOST, members::contains));
    assertFalse(NodeCertificates.isFor(host, "n2", "db2", members::contains));
    assertFalse(
        NodeCertificates.isFor(issue("CN=n1").certificate(), "n2", HOST, members::contains));

    TransportSecurity security = load();
    security.requireMember(identify(node(CA, "n2")), "n2", "db2", members::contains);
    for (Credentials other :
        List.of(
            identify(node(CA, "n9")), client("n2"), Credentials.ANONYMOUS, Credentials.PLAINTEXT)) {
      assertThrows(
          RequestException.class,
          () -> security.requireMember(other, "n2", HOST, members::contains));
    }
  }

  @Test
  void aHalfWrittenPairKeepsThePreviousOneInUse() throws IOException {
    TransportSecurity security = load();
    NodeCertificates before = security.certificates();
    security.poll();
    assertSame(before, security.certificates());

    CertifiedKey renewed = node(CA, "n1");
    String chain = Pem.encode(renewed.chain());
    Files.writeString(file("tls.key_path"), Pem.encode(renewed.key()));
    security.poll();
    assertContains(security.status().getReloadError(), "does not match");
    Files.writeString(file("tls.cert_path"), chain.substring(0, chain.length() / 2));
    security.poll();
    assertContains(security.warnings(NOW).toString(), "is not a valid PEM file");
    assertSame(before, security.certificates());
    assertEquals(2, security.reloadFailures());

    Files.writeString(file("tls.cert_path"), chain);
    security.poll();
    assertEquals(renewed, security.certificates().server());
    assertEquals(List.of(), security.warnings(NOW));
    assertFalse(security.isReloadFailing());
  }

  @Test
  void warnsDuringTheLast30DaysOrTheLastThirdOfTheLifetime() {
    TransportSecurity security = load();
    assertEquals(List.of(), security.warnings(NEXT_YEAR.minus(31, DAYS)));
    assertContains(
        security.warnings(NEXT_YEAR.minus(29, DAYS)).getFirst(), "in tls.cert_path expires at");
    assertContains(
        security.warnings(NEXT_YEAR.plusSeconds(1)).getLast(), "in tls.ca_path expired at");

    var daily = new CertificateExpiry("peer", "CN=n1", NOW, Duration.ofDays(1));
    assertTrue(daily.warning(NOW.minus(9, HOURS)).isEmpty());
    assertTrue(daily.warning(NOW.minus(7, HOURS)).isPresent());
  }

  private TransportSecurity load() {
    return TransportSecurity.load(NodeConfig.load(null, Map.of(), settings));
  }

  private Credentials identify(CertifiedKey pair) {
    return load().certificates().identify(pair.chain());
  }

  @Test
  void membersAndMirrorsRecognizeEachOther() throws Exception {
    trust("tls.ca_path", CA);
    for (CertifiedKey own :
        List.of(node(CA, "n1"), CA.issueMirror("n1", List.of(HOST), NEXT_YEAR))) {
      use("tls.", own);
      assertIsNode(node(CA, "n2"));
      assertEquals(
          new Credentials.MirrorCertificate("m2"),
          identify(CA.issueMirror("m2", List.of(HOST), NEXT_YEAR)));
      assertEquals(Credentials.ANONYMOUS, identify(issue("O=other,OU=quorate-mirror,CN=admin")));
      assertEquals(
          Certificates.isMirror(own.certificate()), load().mirrorCertificateWarning().isPresent());
    }
  }

  private Path file(String setting) {
    settings.put(setting, directory.resolve(setting).toString());
    return directory.resolve(setting);
  }

  private void use(String prefix, CertifiedKey pair) throws IOException {
    pair.write(file(prefix + "cert_path"), file(prefix + "key_path"));
  }

  private void trust(String setting, CertificateAuthority ca) throws IOException {
    Files.writeString(file(setting), Pem.encode(ca.root().chain()));
  }

  private void assertIsNode(CertifiedKey pair) {
    assertInstanceOf(Credentials.NodeCertificate.class, identify(pair));
  }

  private void assertRejected(String expected, CertifiedKey pair) throws IOException {
    use("tls.", pair);
    String message = assertThrows(TlsConfigException.class, this::load).toString();
    assertContains(message, expected);
    assertContains(message, file("tls.cert_path").toString());
  }

  private static void assertContains(String text, String expected) {
    assertTrue(text.contains(expected), text);
  }

  private static Credentials client(String user) {
    return new Credentials.ClientCertificate(user);
  }

  private static CertifiedKey node(CertificateAuthority ca, String name) {
    return ca.issueNode(name, List.of(HOST), NEXT_YEAR);
  }

  private static CertifiedKey withIssuer(CertifiedKey pair, X509Certificate issuer) {
    return new CertifiedKey(pair.key(), List.of(pair.certificate(), issuer));
  }

  private static Extension usage(KeyPurposeId purpose) throws IOException {
    return Extension.create(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose));
  }

  private static CertifiedKey issue(String subject, Extension... extensions) throws Exception {
    return issue(CA.root(), subject, NOW, extensions);
  }

  /** Issues a certificate for {@link #HOST}, which is self-signed if the issuer is null. */
  private static CertifiedKey issue(
      @Nullable CertifiedKey issuer, String subject, Instant start, Extension... extensions)
      throws Exception {
    var generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair keys = generator.generateKeyPair();
    var name = new X500Principal(subject);
    var builder =
        new JcaX509v3CertificateBuilder(
                issuer == null ? name : issuer.certificate().getSubjectX500Principal(),
                BigInteger.ONE,
                Date.from(start),
                Date.from(NEXT_YEAR),
                name,
                keys.getPublic())
            .addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(GeneralName.dNSName, HOST)));
    for (Extension extension : extensions) {
      builder.addExtension(extension);
    }
    var signer =
        new JcaContentSignerBuilder("SHA256withECDSA")
            .build(issuer == null ? keys.getPrivate() : issuer.key());
    return new CertifiedKey(
        keys.getPrivate(),
        List.of(new JcaX509CertificateConverter().getCertificate(builder.build(signer))));
  }
}
