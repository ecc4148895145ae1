package io.quorate.e2e.security;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.proto.internal.v1.HelloRequest;
import io.quorate.proto.internal.v1.Identity;
import io.quorate.proto.internal.v1.JoinRequest;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.internal.v1.PeerFrame;
import io.quorate.proto.internal.v1.PeerHello;
import io.quorate.proto.v1.OpenSnapshotRequest;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.TlsMode;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.security.TransportSecurity;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests TLS and node certificates on the gRPC port of real nodes. */
class PeerTlsIT {
  private static final List<String> LOOPBACK = List.of("127.0.0.1");

  @RegisterExtension final Clusters clusters = new Clusters();
  private final Instant expiry = Instant.now().plus(Duration.ofDays(365));
  private final Cluster cluster =
      clusters.create(
          Cluster.named("peer-tls")
              .inProcess()
              .nodes(2)
              .certificates()
              .set("tls.reload_interval", "100ms"));
  private final CertificateDirectory files = cluster.security().certificates();
  private final CertificateAuthority ca = files.authority();
  private final ClusterNode n1 = cluster.node("n1");
  private final ClusterNode n2 = cluster.node("n2");

  /** Gives each node its own list of trusted CAs. */
  @BeforeEach
  void trustTheCa() throws IOException {
    renew(n1, ca);
    renew(n2, ca);
  }

  @ParameterizedTest
  @EnumSource
  void eachModeAcceptsItsProtocolsAndExplainsAMismatchOnBothSides(TlsMode mode) throws Exception {
    listen(mode);
    for (TlsMode dialerMode : TlsMode.values()) {
      TransportSecurity dialer = dialer(dialerMode);
      if (dialerMode.dialsTls() ? mode.acceptsTls() : mode.acceptsPlaintext()) {
        ManagedChannel channel = dial(dialer, n1.address());
        assertEquals(Status.OK, hello(channel));
        assertMayDownload(Kind.MEMBER, channel);
        assertMayDownload(Kind.MIRROR, channel);
      } else if (dialerMode.dialsTls()) {
        awaitFailure(dialer, n1.address(), "it does not use TLS");
        awaitLogged("it uses TLS, but tls.mode is disabled");
      } else {
        awaitFailure(dialer, n1.address(), "it requires TLS");
        awaitLogged("it does not use TLS, but tls.mode is require");
      }
    }
  }

  @Test
  void everyPeerCallRequiresANodeCertificate() throws Exception {
    listen(TlsMode.PREFER);
    ManagedChannel anonymous = connect(null);
    ManagedChannel client = connect(ca.issueClient("n2", expiry));
    for (MethodDescriptor<?, ?> method : NodeGrpc.getServiceDescriptor().getMethods()) {
      assertEquals(Status.Code.UNAUTHENTICATED, call(anonymous, method, null).getCode());
      assertDenied("is a client certificate", call(client, method, null));
    }
    awaitLogged("refused a node-to-node call from 127.0.0.1:");
  }

  @Test
  void aMirrorCertificateIsValidOnlyForLogShipping() throws Exception {
    listen(TlsMode.REQUIRE);
    ManagedChannel mirror = connect(ca.issueMirror("n2", LOOPBACK, expiry));
    for (MethodDescriptor<?, ?> method : NodeGrpc.getServiceDescriptor().getMethods()) {
      assertDenied("is a mirror certificate", call(mirror, method, null));
    }
    ManagedChannel anonymous = connect(null);
    ManagedChannel client = connect(ca.issueClient("admin", expiry));
    for (MethodDescriptor<?, ?> method : LogShippingGrpc.getServiceDescriptor().getMethods()) {
      assertEquals(Status.Code.UNAUTHENTICATED, call(anonymous, method, null).getCode());
      assertDenied("is a client certificate", call(client, method, null));
    }
    for (ManagedChannel accepted : List.of(mirror, connect(ca.issueNode("n2", LOOPBACK, expiry)))) {
      Status status = call(accepted, LogShippingGrpc.getTailMethod(), null);
      assertTrue(status.toString().contains("n1 is not serving"), status.toString());
    }
  }

  @Test
  void aFullSyncRequiresTheCertificateOfItsKind() throws Exception {
    listen(TlsMode.REQUIRE);
    ManagedChannel anonymous = connect(null);
    ManagedChannel client = connect(ca.issueClient("admin", expiry));
    ManagedChannel mirror = connect(ca.issueMirror("n2", LOOPBACK, expiry));
    for (MethodDescriptor<?, ?> method : SnapshotsGrpc.getServiceDescriptor().getMethods()) {
      for (Kind kind : List.of(Kind.MEMBER, Kind.MIRROR)) {
        assertEquals(
            Status.Code.UNAUTHENTICATED, call(as(kind, anonymous), method, null).getCode());
        assertDenied("is a client certificate", call(as(kind, client), method, null));
      }
      assertDenied("is a mirror certificate", call(as(Kind.MEMBER, mirror), method, null));

      // Every other claim is a backup, which needs a user.
      var unknown = new Metadata();
      unknown.put(
          Metadata.Key.of("quorate-snapshot-reader", Metadata.ASCII_STRING_MARSHALLER), "MIRROR");
      for (Channel backup :
          List.of(
              mirror,
              ClientInterceptors.intercept(
                  mirror, MetadataUtils.newAttachHeadersInterceptor(unknown)))) {
        Status status = call(backup, method, null);
        assertTrue(status.toString().contains("users and roles"), status.toString());
      }
    }
    ManagedChannel node = connect(ca.issueNode("n2", LOOPBACK, expiry));
    assertMayDownload(Kind.MEMBER, node);
    assertMayDownload(Kind.MIRROR, node);
    assertMayDownload(Kind.MIRROR, mirror);
  }

  @Test
  void refusesExpiredAndForeignCertificates() throws Exception {
    listen(TlsMode.REQUIRE);
    Instant past = Instant.now().minusSeconds(60);
    assertNotEquals(Status.OK, hello(connect(ca.issueNode("n2", LOOPBACK, past))));
    awaitLogged("expired at");

    CertificateAuthority other = newCa();
    write(n2, other.issueNode("n2", LOOPBACK, expiry), other.anchors().and(ca.anchors()));
    awaitFailure(dialer(TlsMode.REQUIRE), n1.address(), "it rejected the TLS handshake");
    awaitLogged("is not trusted");
  }

  @Test
  void dialerVerifiesTheHostName() throws Exception {
    listen(TlsMode.REQUIRE);
    String unnamedHost = n1.address().replace("127.0.0.1", "localhost");
    awaitFailure(dialer(TlsMode.REQUIRE), unnamedHost, "localhost found");
  }

  @ParameterizedTest
  @CsvSource({
    "RSA,2048,SHA256withRSA",
    "EC,384,SHA384withECDSA",
    "EC,521,SHA512withECDSA",
    "Ed25519,255,Ed25519"
  })
  void supportsEachKeyType(String algorithm, int bits, String signature) throws Exception {
    CertifiedKey shared = selfSigned(algorithm, bits, signature, "127.0.0.1");
    write(n1, shared, new TrustAnchors(shared.chain()));
    write(n2, shared, new TrustAnchors(shared.chain()));
    listen(TlsMode.REQUIRE);
    assertEquals(Status.OK, hello(dial(dialer(TlsMode.REQUIRE), n1.address())));
  }

  @Test
  void aHostCertificateIsValidOnlyAtItsOwnAddress() throws Exception {
    CertifiedKey moved = selfSigned("EC", 256, "SHA256withECDSA", "192.0.2.7");
    CertifiedKey own = selfSigned("EC", 256, "SHA256withECDSA", "127.0.0.1");
    files.write("peer", own);
    Path peerCa = files.certificate("peers");
    Files.writeString(peerCa, Pem.encode(List.of(own.certificate(), moved.certificate())));
    n1.set("tls.peer_ca_path", peerCa).set("tls.node_names", "host");
    n1.set("tls.peer_cert_path", files.certificate("peer"))
        .set("tls.peer_key_path", files.key("peer"));
    listen(TlsMode.REQUIRE);
    ManagedChannel channel = connect(moved);
    assertDenied("is not valid for node n2", hello(channel));
    var atNewAddress = HelloRequest.newBuilder().setFrom(identity("n2").setGrpc("192.0.2.7:7400"));
    assertEquals(Status.OK, call(channel, NodeGrpc.getHelloMethod(), atNewAddress.build()));
  }

  @Test
  void aLongLivedChannelFollowsAChangeOfTheCa() throws Exception {
    listen(TlsMode.REQUIRE);
    TransportSecurity dialer = dialer(TlsMode.REQUIRE);
    ManagedChannel channel = dial(dialer, n1.address());
    assertEquals(Status.OK, hello(channel));

    // The server closes the connection, and the dialer cannot resume its session.
    CertificateAuthority second = newCa();
    renew(n1, second);
    await().until(() -> !hello(channel).isOk());
    assertNotEquals(Status.OK, hello(channel));
    renew(n2, second);
    dialer.poll();
    await().until(() -> hello(channel).isOk());

    // The dialer closes its own connection to a server that it no longer trusts.
    renew(n2, newCa());
    dialer.poll();
    awaitLogged("closed the TLS connection with " + n1.address());
    await().until(() -> !hello(channel).isOk());
  }

  @Test
  void servesOthersWhile2000HandshakesAreUnfinished() throws Exception {
    listen(TlsMode.REQUIRE);
    try (var sockets = new CloseableStack()) {
      for (int i = 0; i < 2000; i++) {
        sockets.add(openSocket()).getOutputStream().write(0x16);
      }
      awaitLogged("TLS handshakes are open");
      ManagedChannel channel = dial(dialer(TlsMode.REQUIRE), n1.address());
      await().until(() -> hello(channel).isOk());
    }
  }

  @Test
  void aClusterFormsInMixedModesOnceItsCertificatesMatchAndRefusesImpostors() throws Exception {
    renew(n2, newCa());
    configure(n1, TlsMode.REQUIRE).start();
    configure(n2, TlsMode.PREFER).start();
    await().until(() -> n2.server().notReadyReason().orElse("").contains("is not trusted"));
    renew(n2, ca);
    cluster.nodes().forEach(ClusterNode::awaitReady);
    cluster.reconnect(true);

    ManagedChannel n3 = connect(ca.issueNode("n3", LOOPBACK, expiry));
    String id = n2.server().status().getNodeId();
    String denied = "the certificate of n3 is not valid for node n2";
    assertDenied(denied, hello(n3));
    var join = JoinRequest.newBuilder().setFrom(identity("n3").setNodeId(id));
    assertDenied(denied, call(n3, NodeGrpc.getJoinMethod(), join.build()));
    var link = PeerFrame.newBuilder().setHello(PeerHello.newBuilder().setFrom(id));
    assertDenied(denied, call(n3, NodeGrpc.getPeerStreamMethod(), link.build()));
    var open = OpenSnapshotRequest.newBuilder().setReaderId(id).setWitness(true);
    assertDenied(denied, call(as(Kind.MEMBER, n3), SnapshotsGrpc.getOpenMethod(), open.build()));
  }

  private CertificateAuthority newCa() {
    return CertificateAuthority.create("quorate", expiry);
  }

  /** Replaces the certificate of a node and the CA that it trusts. */
  private void renew(ClusterNode node, CertificateAuthority issuer) throws IOException {
    write(node, issuer.issueNode(node.name(), LOOPBACK, expiry), issuer.anchors());
  }

  private void write(ClusterNode node, CertifiedKey pair, TrustAnchors trusted) throws IOException {
    files.write(node.name(), pair);
    Files.writeString(files.certificate(node.name() + "-ca"), Pem.encode(trusted.certificates()));
  }

  private ClusterNode configure(ClusterNode node, TlsMode mode) {
    var paths = files.nodeSettings(node.name());
    paths.put("tls.ca_path", files.certificate(node.name() + "-ca").toString());
    paths.forEach((key, path) -> node.set(key, mode.acceptsTls() ? path : ""));
    return node.set("tls.mode", mode.name().toLowerCase(Locale.ROOT));
  }

  /** Starts only n1, which then accepts calls from peers but cannot bootstrap the cluster. */
  private void listen(TlsMode mode) {
    cluster.checkSafetyOnly();
    configure(n1, mode).start();
    await().ignoreExceptions().untilAsserted(() -> openSocket().close());
  }

  private Socket openSocket() throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), n1.port());
  }

  /** Returns the TLS state with which n2 would connect to its peers. */
  private TransportSecurity dialer(TlsMode mode) {
    return TransportSecurity.load(configure(n2, mode).effectiveConfig());
  }

  private void awaitLogged(String text) {
    n1.awaitLogged(text, Duration.ofSeconds(30));
  }

  private ManagedChannel dial(TransportSecurity security, String address) {
    ManagedChannel channel = Dialer.of(security).dial(address);
    cluster.onClose(channel::shutdownNow);
    return channel;
  }

  /** Connects to n1 with a certificate that a node would refuse to load. */
  private ManagedChannel connect(@Nullable CertifiedKey pair) {
    return cluster.connect(n1, pair);
  }

  private void awaitFailure(TransportSecurity dialer, String address, String reason) {
    ManagedChannel channel = dial(dialer, address);
    await()
        .until(
            () -> {
              assertNotEquals(Status.OK, hello(channel));
              return dialer.dialFailures().describe().orElse("");
            },
            failure -> failure.contains(reason));
  }

  private static Channel as(Kind kind, Channel channel) {
    return ClientInterceptors.intercept(channel, kind.interceptor());
  }

  /** Asserts that a call passes the access check, and so reaches the validation of its request. */
  private static void assertMayDownload(Kind kind, Channel channel) throws Exception {
    Status status =
        call(
            as(kind, channel),
            SnapshotsGrpc.getOpenMethod(),
            OpenSnapshotRequest.getDefaultInstance());
    assertTrue(status.toString().contains("reader_id must be"), status.toString());
  }

  private static void assertDenied(String reason, Status status) {
    assertEquals(Status.Code.PERMISSION_DENIED, status.getCode(), status.toString());
    assertTrue(status.toString().contains(reason), status.toString());
  }

  private Identity.Builder identity(String name) {
    return Identity.newBuilder().setName(name).setGrpc(n2.address());
  }

  private Status hello(ManagedChannel channel) throws Exception {
    channel.resetConnectBackoff();
    var request = HelloRequest.newBuilder().setFrom(identity("n2")).build();
    return call(channel, NodeGrpc.getHelloMethod(), request);
  }

  static <Q, R> Status call(Channel channel, MethodDescriptor<Q, R> method, @Nullable Q request)
      throws Exception {
    var closed = new CompletableFuture<Status>();
    ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            closed.complete(status.isOk() ? Status.OK : status);
          }
        },
        new Metadata());
    call.request(2);
    if (request != null) {
      call.sendMessage(request);
    }
    call.halfClose();
    return closed.get(30, TimeUnit.SECONDS);
  }

  private CertifiedKey selfSigned(String algorithm, int bits, String signature, String ip)
      throws Exception {
    var generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    KeyPair keys = generator.generateKeyPair();
    var name = new X500Name("CN=host");
    var certificate =
        new JcaX509v3CertificateBuilder(
                name,
                BigInteger.ONE,
                Date.from(Instant.EPOCH),
                Date.from(expiry),
                name,
                keys.getPublic())
            .addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(GeneralName.iPAddress, ip)))
            .build(new JcaContentSignerBuilder(signature).build(keys.getPrivate()));
    return new CertifiedKey(
        keys.getPrivate(), List.of(new JcaX509CertificateConverter().getCertificate(certificate)));
  }
}
