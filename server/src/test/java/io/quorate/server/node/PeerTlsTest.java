package io.quorate.server.node;

import static io.quorate.server.security.SecurityLog.await;
import static io.quorate.server.security.TlsNodeFiles.EXPIRY;
import static io.quorate.server.security.TlsNodeFiles.LOOPBACK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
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
import io.quorate.server.config.NetworkSettings;
import io.quorate.server.config.SecuritySettings;
import io.quorate.server.config.TlsMode;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.server.rpc.Dialer;
import io.quorate.server.security.SecurityLog;
import io.quorate.server.security.TlsNodeFiles;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests TLS and node certificates on the gRPC port of real nodes. */
class PeerTlsTest {
  private final CertificateAuthority ca = TlsNodeFiles.newCa();
  private final CloseableStack resources = new CloseableStack();
  private final SecurityLog log = resources.add(new SecurityLog());
  private TlsNodeFiles n1;
  private TlsNodeFiles n2;

  @BeforeEach
  void issueCertificates(@TempDir Path directory) throws IOException {
    n1 = new TlsNodeFiles(directory, "n1", ca);
    n2 = new TlsNodeFiles(directory, "n2", ca);
    String members = "n1=" + n1.address() + ",n2=" + n2.address();
    n1.set("members", members);
    n2.set("members", members);
  }

  @AfterEach
  void close() {
    resources.close();
  }

  @ParameterizedTest
  @EnumSource
  void eachModeAcceptsItsProtocolsAndExplainsAMismatchOnBothSides(TlsMode mode) throws Exception {
    listen(n1, mode);
    for (TlsMode dialerMode : TlsMode.values()) {
      TransportSecurity dialer = n2.security(dialerMode);
      if (dialerMode.dialsTls() ? mode.acceptsTls() : mode.acceptsPlaintext()) {
        ManagedChannel channel = dial(dialer, n1.address());
        assertEquals(Status.OK, hello(channel));
        assertMayDownload(Kind.MEMBER, channel);
        assertMayDownload(Kind.MIRROR, channel);
      } else if (dialerMode.dialsTls()) {
        awaitFailure(dialer, n1.address(), "it does not use TLS");
        log.awaitMessage("it uses TLS, but tls.mode is disabled");
      } else {
        awaitFailure(dialer, n1.address(), "it requires TLS");
        log.awaitMessage("it does not use TLS, but tls.mode is require");
      }
    }
  }

  @Test
  void everyPeerCallRequiresANodeCertificate() throws Exception {
    listen(n1, TlsMode.PREFER);
    ManagedChannel anonymous = connect(null);
    ManagedChannel client = connect(ca.issueClient("n2", EXPIRY));
    for (MethodDescriptor<?, ?> method : NodeGrpc.getServiceDescriptor().getMethods()) {
      assertEquals(Status.Code.UNAUTHENTICATED, call(anonymous, method, null).getCode());
      assertDenied("is a client certificate", call(client, method, null));
    }
    log.awaitMessage("refused a node-to-node call from 127.0.0.1:");
  }

  @Test
  void aMirrorCertificateIsValidOnlyForLogShipping() throws Exception {
    listen(n1, TlsMode.REQUIRE);
    ManagedChannel mirror = connect(ca.issueMirror("n2", LOOPBACK, EXPIRY));
    for (MethodDescriptor<?, ?> method : NodeGrpc.getServiceDescriptor().getMethods()) {
      assertDenied("is a mirror certificate", call(mirror, method, null));
    }
    ManagedChannel anonymous = connect(null);
    ManagedChannel client = connect(ca.issueClient("admin", EXPIRY));
    for (MethodDescriptor<?, ?> method : LogShippingGrpc.getServiceDescriptor().getMethods()) {
      assertEquals(Status.Code.UNAUTHENTICATED, call(anonymous, method, null).getCode());
      assertDenied("is a client certificate", call(client, method, null));
    }
    for (ManagedChannel accepted : List.of(mirror, connect(ca.issueNode("n2", LOOPBACK, EXPIRY)))) {
      Status status = call(accepted, LogShippingGrpc.getTailMethod(), null);
      assertTrue(status.toString().contains("n1 is not serving"), status.toString());
    }
  }

  @Test
  void aFullSyncRequiresTheCertificateOfItsKind() throws Exception {
    listen(n1, TlsMode.REQUIRE);
    ManagedChannel anonymous = connect(null);
    ManagedChannel client = connect(ca.issueClient("admin", EXPIRY));
    ManagedChannel mirror = connect(ca.issueMirror("n2", LOOPBACK, EXPIRY));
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
    ManagedChannel node = connect(ca.issueNode("n2", LOOPBACK, EXPIRY));
    assertMayDownload(Kind.MEMBER, node);
    assertMayDownload(Kind.MIRROR, node);
    assertMayDownload(Kind.MIRROR, mirror);
  }

  @Test
  void refusesExpiredAndForeignCertificates() throws Exception {
    listen(n1, TlsMode.REQUIRE);
    Instant past = Instant.now().minusSeconds(60);
    assertNotEquals(Status.OK, hello(connect(ca.issueNode("n2", LOOPBACK, past))));
    log.awaitMessage("expired at");

    CertificateAuthority other = TlsNodeFiles.newCa();
    n2.write(other.issueNode("n2", LOOPBACK, EXPIRY), other.anchors().and(ca.anchors()));
    awaitFailure(n2.security(TlsMode.REQUIRE), n1.address(), "it rejected the TLS handshake");
    log.awaitMessage("is not trusted");
  }

  @Test
  void dialerVerifiesTheHostName() throws Exception {
    listen(n1, TlsMode.REQUIRE);
    String unnamedHost = n1.address().replace("127.0.0.1", "localhost");
    awaitFailure(n2.security(TlsMode.REQUIRE), unnamedHost, "localhost found");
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
    n1.write(shared, new TrustAnchors(shared.chain()));
    n2.write(shared, new TrustAnchors(shared.chain()));
    listen(n1, TlsMode.REQUIRE);
    assertEquals(Status.OK, hello(dial(n2.security(TlsMode.REQUIRE), n1.address())));
  }

  @Test
  void aHostCertificateIsValidOnlyAtItsOwnAddress() throws Exception {
    CertifiedKey moved = selfSigned("EC", 256, "SHA256withECDSA", "192.0.2.7");
    Path peerCa =
        n1.config(TlsMode.REQUIRE)
            .get(SecuritySettings.TLS_CA)
            .orElseThrow()
            .resolveSibling("peers.pem");
    Files.writeString(
        peerCa, Pem.encode(ca.anchors().and(new TrustAnchors(moved.chain())).certificates()));
    listen(n1.set("tls.peer_ca_path", peerCa), TlsMode.REQUIRE);
    ManagedChannel channel = connect(moved);
    assertDenied("is not valid for node n2", hello(channel));
    var atNewAddress = HelloRequest.newBuilder().setFrom(identity("n2").setGrpc("192.0.2.7:7400"));
    assertEquals(Status.OK, call(channel, NodeGrpc.getHelloMethod(), atNewAddress.build()));
  }

  @Test
  void aLongLivedChannelFollowsAChangeOfTheCa() throws Exception {
    listen(n1, TlsMode.REQUIRE);
    TransportSecurity dialer = n2.security(TlsMode.REQUIRE);
    ManagedChannel channel = dial(dialer, n1.address());
    assertEquals(Status.OK, hello(channel));

    // The server closes the connection, and the dialer cannot resume its session.
    CertificateAuthority second = TlsNodeFiles.newCa();
    n1.renew(second);
    await().until(() -> !hello(channel).isOk());
    assertNotEquals(Status.OK, hello(channel));
    n2.renew(second);
    dialer.poll();
    await().until(() -> hello(channel).isOk());

    // The dialer closes its own connection to a server that it no longer trusts.
    n2.renew(TlsNodeFiles.newCa());
    dialer.poll();
    log.awaitMessage("closed the TLS connection with " + n1.address());
    await().until(() -> !hello(channel).isOk());
  }

  @Test
  void servesOthersWhile2000HandshakesAreUnfinished() throws Exception {
    int port = n1.config(TlsMode.REQUIRE).get(NetworkSettings.GRPC_PORT);
    listen(n1, TlsMode.REQUIRE);
    for (int i = 0; i < 2000; i++) {
      var socket = resources.add(new Socket(InetAddress.getLoopbackAddress(), port));
      socket.getOutputStream().write(0x16);
    }
    log.awaitMessage("TLS handshakes are open");
    ManagedChannel channel = dial(n2.security(TlsMode.REQUIRE), n1.address());
    await().until(() -> hello(channel).isOk());
  }

  @Test
  void aClusterFormsInMixedModesOnceItsCertificatesMatchAndRefusesImpostors() throws Exception {
    n2.renew(TlsNodeFiles.newCa());
    Node first = serve(n1, TlsMode.REQUIRE);
    Node second = serve(n2, TlsMode.PREFER);
    await().until(() -> second.notReadyReason().orElse("").contains("is not trusted"));
    n2.renew(ca);
    await().until(() -> first.notReadyReason().isEmpty() && second.notReadyReason().isEmpty());

    ManagedChannel n3 = connect(ca.issueNode("n3", LOOPBACK, EXPIRY));
    String id = second.status().getNodeId();
    String denied = "the certificate of n3 is not valid for node n2";
    assertDenied(denied, hello(n3));
    var join = JoinRequest.newBuilder().setFrom(identity("n3").setNodeId(id));
    assertDenied(denied, call(n3, NodeGrpc.getJoinMethod(), join.build()));
    var link = PeerFrame.newBuilder().setHello(PeerHello.newBuilder().setFrom(id));
    assertDenied(denied, call(n3, NodeGrpc.getPeerStreamMethod(), link.build()));
    var open = OpenSnapshotRequest.newBuilder().setReaderId(id).setWitness(true);
    assertDenied(denied, call(as(Kind.MEMBER, n3), SnapshotsGrpc.getOpenMethod(), open.build()));
  }

  private Node listen(TlsNodeFiles files, TlsMode mode) throws IOException {
    Node node = resources.add(new Node(files.config(mode)));
    node.listen();
    return node;
  }

  private Node serve(TlsNodeFiles files, TlsMode mode) throws IOException {
    Node node = listen(files, mode);
    var task =
        new FutureTask<>(
            () -> {
              node.serve();
              return node;
            });
    Thread thread = Thread.ofPlatform().daemon().start(task);
    resources.add(
        () -> {
          if (!thread.join(Duration.ofSeconds(5))) {
            thread.interrupt();
          }
        });
    return node;
  }

  private ManagedChannel dial(TransportSecurity security, String address) {
    ManagedChannel channel = Dialer.of(security).dial(address);
    resources.add(channel::shutdownNow);
    return channel;
  }

  /** Connects to n1 with a certificate that a node would refuse to load. */
  private ManagedChannel connect(@Nullable CertifiedKey pair) {
    var tls = TlsChannelCredentials.newBuilder().trustManager(ca.anchors().trustManager());
    if (pair != null) {
      tls.keyManager(pair.keyManager());
    }
    ManagedChannel channel = Grpc.newChannelBuilder(n1.address(), tls.build()).build();
    resources.add(channel::shutdownNow);
    return channel;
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

  private static <Q, R> Status call(
      Channel channel, MethodDescriptor<Q, R> method, @Nullable Q request) throws Exception {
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

  private static CertifiedKey selfSigned(String algorithm, int bits, String signature, String ip)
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
                Date.from(EXPIRY),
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
