package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.quorate.client.FakeCluster.Reaction;
import io.quorate.proto.v1.ErrorCode;
import io.quorate.tls.BearerToken;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Instant FUTURE = Instant.parse("2100-01-01T00:00:00Z");
  private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");
  private static final CertificateAuthority CA = CertificateAuthority.create("test", FUTURE);
  private static final CertificateAuthority OTHER = CertificateAuthority.create("other", FUTURE);

  @TempDir Path directory;
  private final FakeCluster cluster = new FakeCluster(2);
  private final FakeNode node = cluster.node(1);

  @BeforeEach
  void writeCa() throws IOException {
    Files.writeString(directory.resolve("ca.pem"), Pem.encode(CA.root().chain()));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private static CertifiedKey nodeCertificate(CertificateAuthority ca) {
    return ca.issueNode("n", List.of("127.0.0.1"), FUTURE);
  }

  private static void serve(FakeNode target, CertifiedKey pair) throws IOException {
    target.restart(
        GrpcSslContexts.configure(SslContextBuilder.forServer(pair.keyManager()))
            .trustManager(CA.anchors().trustManager())
            .clientAuth(ClientAuth.OPTIONAL)
            .build());
  }

  private TlsOptions trusting() {
    return TlsOptions.trusting(directory.resolve("ca.pem"));
  }

  private TlsOptions presenting(CertifiedKey pair) throws IOException {
    pair.write(directory.resolve("client.pem"), directory.resolve("key.pem"));
    return trusting()
        .withClientCertificate(directory.resolve("client.pem"), directory.resolve("key.pem"));
  }

  private QuorateClientBuilder client(TlsOptions tls) {
    return cluster.client().endpoints(node.address()).discover(false).timeout(TIMEOUT).tls(tls);
  }

  private String lastCaller() {
    var callers = node.callers();
    return callers.get(callers.size() - 1);
  }

  private void assertRefused(TlsOptions tls, String expected) {
    try (var client = client(tls).build()) {
      var failed = assertThrows(UnauthenticatedException.class, () -> client.kv().put("a", "1"));
      var message = failed.details().message();
      assertTrue(message.contains(expected) && !message.contains("timed out"), message);
      assertEquals(Outcome.NOT_APPLIED, failed.outcome());
    }
  }

  @Test
  void untrustedNodeIsRefused() throws IOException {
    serve(node, nodeCertificate(OTHER));
    assertRefused(trusting(), "is not trusted by the CAs in " + directory.resolve("ca.pem"));
    assertRefused(TlsOptions.systemRoots(), "is not trusted by the JDK's default CAs");
    try (var client = client(trusting()).build()) {
      assertThrows(
          UnauthenticatedException.class, () -> client.admin().localStatus(node.address()));
      assertThrows(UnauthenticatedException.class, () -> client.replication().promote("n1"));
    }
  }

  @Test
  void hostNameIsVerifiedWithAnyTrustManager() throws IOException {
    serve(node, CA.issueNode("n", List.of("elsewhere.invalid"), FUTURE));
    assertRefused(trusting(), "is valid for [elsewhere.invalid], but not for 127.0.0.1");
    assertRefused(trusting().withTrustManagers(CA.anchors().trustManager()), "not for 127.0.0.1");
  }

  @Test
  void expiredNodeCertificateIsRefused() throws IOException {
    serve(node, CA.issueNode("n", List.of("127.0.0.1"), PAST));
    assertRefused(trusting(), "the node's certificate expired at");
  }

  @Test
  void rejectedClientCertificateIsNamed() throws IOException {
    serve(node, nodeCertificate(CA));
    assertRefused(presenting(OTHER.issueClient("ada", FUTURE)), "client certificate CN=ada");
    assertRefused(presenting(CA.issueClient("ada", PAST)), "it expired at");
  }

  @Test
  void nodeWithoutTlsIsRefused() {
    assertRefused(trusting(), "the node does not use TLS");
  }

  @Test
  void oneRefusedNodeIsAvoided() throws IOException {
    serve(node, nodeCertificate(OTHER));
    serve(cluster.node(2), nodeCertificate(CA));
    try (var client = cluster.client().timeout(TIMEOUT).tls(trusting()).build()) {
      client.kv().put("a", "1");
      assertEquals("n2", client.kv().get("a").header().node());
    }
  }

  @Test
  void applicationManagersAreUsed() throws IOException {
    serve(node, nodeCertificate(CA));
    var tls =
        TlsOptions.systemRoots()
            .withTrustManagers(CA.anchors().trustManager())
            .withKeyManagers(CA.issueClient("ada", FUTURE).keyManager());
    try (var client = client(tls).build()) {
      client.awaitReady(TIMEOUT);
      assertTrue(lastCaller().contains("CN=ada"), lastCaller());
    }
  }

  @Test
  void nodeWithAnEd25519KeyIsReachedWithTheJdkProvider() throws Exception {
    var keys = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    var host = new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1"));
    var signed =
        new JcaX509v3CertificateBuilder(
                CA.root().certificate(),
                BigInteger.ONE,
                Date.from(PAST),
                Date.from(FUTURE),
                new X500Principal("CN=n"),
                keys.getPublic())
            .addExtension(Extension.subjectAlternativeName, false, host)
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(CA.root().key()));
    var pair =
        new CertifiedKey(
            keys.getPrivate(), List.of(new JcaX509CertificateConverter().getCertificate(signed)));
    node.restart(
        GrpcSslContexts.configure(SslContextBuilder.forServer(pair.keyManager()), SslProvider.JDK)
            .build());
    try (var client = client(trusting()).build()) {
      client.awaitReady(TIMEOUT);
    }
  }

  @Test
  void newConnectionUsesTheLastCompletePair() throws IOException {
    serve(node, nodeCertificate(CA));
    var next = CA.issueClient("next", FUTURE);
    try (var client = client(presenting(CA.issueClient("first", FUTURE))).build()) {
      Files.writeString(directory.resolve("key.pem"), Pem.encode(next.key()));
      client.awaitReady(TIMEOUT);
      assertTrue(lastCaller().contains("CN=first"), lastCaller());

      Files.writeString(directory.resolve("client.pem"), Pem.encode(next.chain()));
      node.closeStreams();
      client.awaitReady(TIMEOUT);
      assertTrue(lastCaller().contains("CN=next"), lastCaller());
    }
  }

  @Test
  void rejectedTokenIsReplacedFromItsFileWithoutAFailure() throws IOException {
    serve(node, nodeCertificate(CA));
    var file = directory.resolve("token");
    Files.writeString(file, BearerToken.generate().secretText() + "\n");
    var next = BearerToken.generate().secretText();
    var options = "?timeout=30s&cacert=" + directory.resolve("ca.pem") + "&token-file=" + file;
    try (var client =
        QuorateClient.builder()
            .connectionString(node.address() + options)
            .discover(false)
            .build()) {
      client.kv().put("a", "1");
      cluster.script((target, request) ->
          lastCaller().equals("Bearer " + next)
              ? Reaction.SERVE
              : Reaction.error(ErrorCode.UNAUTHENTICATED));
      var failed = assertThrows(UnauthenticatedException.class, () -> client.kv().put("a", "2"));
      assertEquals(Outcome.NOT_APPLIED, failed.outcome());

      Files.writeString(file, next);
      client.kv().put("a", "3");
    }
  }

  @Test
  void invalidOptionsFailBeforeConnecting() {
    var token = BearerToken.generate().secretText();
    assertThrows(IllegalArgumentException.class, () -> cluster.client().token(token).build());
    var malformed =
        assertThrows(IllegalArgumentException.class, () -> cluster.client().token(token + "x"));
    assertFalse(malformed.toString().contains(token));
    assertThrows(
        IllegalArgumentException.class,
        () -> client(TlsOptions.trusting(directory.resolve("missing.pem"))).build());
    for (var options :
        List.of("tls-cert=a.pem", "tls=yes", "tls=false&cacert=a", "token=" + token)) {
      var failed =
          assertThrows(
              IllegalArgumentException.class, () -> QuorateClient.connect("n1?" + options));
      assertFalse(failed.toString().contains(token));
    }
  }
}
