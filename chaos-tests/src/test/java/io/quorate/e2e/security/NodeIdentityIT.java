package io.quorate.e2e.security;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.PermissionDeniedException;
import io.quorate.client.QuorateException;
import io.quorate.client.TlsOptions;
import io.quorate.client.UnauthenticatedException;
import io.quorate.etcd.proto.KVGrpc;
import io.quorate.etcd.proto.PutRequest;
import io.quorate.etcd.proto.RangeRequest;
import io.quorate.proto.internal.v1.LogShippingGrpc;
import io.quorate.proto.internal.v1.NodeGrpc;
import io.quorate.proto.v1.AuthChange;
import io.quorate.proto.v1.AuthGrpc;
import io.quorate.proto.v1.AuthRole;
import io.quorate.proto.v1.AuthUser;
import io.quorate.proto.v1.ChangePolicyRequest;
import io.quorate.proto.v1.Grant;
import io.quorate.proto.v1.Permission;
import io.quorate.proto.v1.SnapshotsGrpc;
import io.quorate.proto.v1.WhoAmIReply;
import io.quorate.proto.v1.WhoAmIRequest;
import io.quorate.server.peer.SnapshotRequester.Kind;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.math.BigInteger;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/**
 * Tests clusters whose CA has one profile for nodes and clients: the same organization, key usages
 * and hosts. Such certificates differ only in their common names.
 */
class NodeIdentityIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void aUsersCertificateHasOnlyThatUsersRights() throws Exception {
    Cluster cluster = clusters.start(oneProfile(1).set("etcd.enabled", "true"));
    ClusterNode n1 = cluster.node(1);
    CertifiedKey app = issue(cluster, "CN=app,O=example");
    cluster.security().certificates().write("app", app);
    Grant.Builder prefix = Grant.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("app/"));
    var role =
        AuthRole.newBuilder()
            .setName("app")
            .addGrants(prefix.setPermission(Permission.READ))
            .addGrants(prefix.setPermission(Permission.WRITE));
    change(cluster, AuthChange.newBuilder().setCreateRole(role));
    change(
        cluster,
        AuthChange.newBuilder()
            .setCreateUser(AuthUser.newBuilder().setName("app").addRoles("app")));

    Channel channel = cluster.connect(n1, app);
    var etcd = KVGrpc.newBlockingStub(cluster.connect(n1.etcd(), app));
    var secret = ByteString.copyFromUtf8("secret/k");
    var read = RangeRequest.newBuilder().setKey(secret).build();
    var write = PutRequest.newBuilder().setKey(secret).build();
    assertFails(Status.Code.PERMISSION_DENIED, () -> etcd.range(read));
    assertFails(Status.Code.PERMISSION_DENIED, () -> etcd.put(write));
    assertEquals("certificate", whoAmI(channel).getMethod());
    assertEquals(403, get(cluster, cluster.security().certificates().sslContext("app"), "/status"));
    TlsOptions options = cluster.security().certificates().clientOptions("app");
    try (var client = cluster.clientBuilder().tls(options).build()) {
      client.kv().put("app/k", "v");
      assertThrows(PermissionDeniedException.class, () -> client.kv().get("secret/k"));
      assertThrows(
          PermissionDeniedException.class, () -> client.admin().auth().createUser("x", List.of()));
    }
    assertFalse(n1.log().tail(1000).contains("CN=app"), "an ordinary client was logged");

    change(cluster, AuthChange.newBuilder().setDeleteUser("app"));
    assertFails(Status.Code.UNAUTHENTICATED, () -> whoAmI(channel));
    assertFails(Status.Code.UNAUTHENTICATED, () -> whoAmI(cluster.connect(n1, app)));
    assertEquals(
        "node", whoAmI(cluster.connect(n1, issue(cluster, "CN=n1,O=example"))).getMethod());
  }

  @Test
  void aCertificateThatNamesNoNodeMakesNoNodeToNodeCall() throws Exception {
    Cluster cluster = clusters.start(oneProfile(1));
    ClusterNode n1 = cluster.node(1);
    var trusted = TrustAnchors.load(cluster.security().certificates().ca());
    var vote =
        NodeGrpc.getHelloMethod().toBuilder()
            .setFullMethodName("ratis.grpc.RaftServerProtocolService/requestVote")
            .build();
    for (String subject :
        List.of("CN=app,O=example", "CN=localhost,O=example", "O=example", "CN=n1,O=staging")) {
      CertifiedKey pair = issue(cluster, subject);
      Channel channel = cluster.connect(n1, pair);
      for (var service :
          List.of(NodeGrpc.getServiceDescriptor(), LogShippingGrpc.getServiceDescriptor())) {
        for (var method : service.getMethods()) assertNotANode(channel, method);
      }
      for (Kind kind : List.of(Kind.MEMBER, Kind.MIRROR)) {
        assertNotANode(
            ClientInterceptors.intercept(channel, kind.interceptor()),
            SnapshotsGrpc.getOpenMethod());
      }
      var tls =
          TlsChannelCredentials.newBuilder()
              .trustManager(trusted.trustManager())
              .keyManager(pair.keyManager());
      var raft = Grpc.newChannelBuilderForAddress("127.0.0.1", n1.port() + 1, tls.build()).build();
      cluster.onClose(raft::shutdownNow);
      assertNotANode(raft, vote);
    }
    n1.awaitLogged("(CN=app, O=example) has neither OU=quorate-node nor a name", Cluster.TIMEOUT);
    n1.awaitLogged("(CN=n1, O=staging) does not have the O and OU", Cluster.TIMEOUT);
  }

  @Test
  void listedNodesJoinAndMirrorsFollow() throws Exception {
    Cluster cluster = clusters.start(oneProfile(1).set("tls.node_names", "n1,n2"));
    certify(cluster, cluster.addNode("n2"), "CN=n2,O=example");
    ClusterNode mirror = cluster.addNode("m1", "mirror.upstreams=" + cluster.node(1).address());
    certify(cluster, mirror, "CN=m1,OU=quorate-mirror,O=example");
    cluster.start("n2", "m1");
    cluster.awaitAllServing();
    cluster.awaitMirrorsServing();
  }

  @Test
  void nodesShareACertificateWithoutACommonName() throws Exception {
    Cluster cluster = clusters.create(oneProfile(2));
    for (ClusterNode node : cluster.nodes()) certify(cluster, node, "OU=quorate-pods,O=prod");
    cluster.start("n1", "n2");
    cluster.client().kv().put("k", "v");
  }

  @Test
  void usersAndMembersCannotTakeEachOthersNames() throws Exception {
    Cluster cluster = clusters.start(Cluster.named("names").inProcess().nodes(1).tls());
    var auth = cluster.client().admin().auth();
    auth.createUser("n2", List.of());
    ClusterNode n2 = cluster.addNode("n2");
    n2.start();
    cluster.node(1).awaitLogged("n2 is the name of a user", Duration.ofSeconds(20));
    auth.deleteUser("n2");
    n2.awaitReady();
    cluster.awaitAllServing();
    for (String member : List.of("n1", "n2")) {
      var refused = assertThrows(QuorateException.class, () -> auth.createUser(member, List.of()));
      assertContains(member + " is the name of a node", refused.toString());
    }
  }

  @Test
  void aMemberKeepsItsIdentityIfAUserAlreadyHasItsName() throws Exception {
    Cluster cluster = clusters.start(oneProfile(1));
    ClusterNode n1 = cluster.node(1);
    cluster.client().admin().auth().createUser("n2", List.of());
    cluster.stop("n1");
    n1.set("tls.node_names", "n1,n2");
    cluster.start("n1");
    assertEquals(
        "node", whoAmI(cluster.connect(n1, issue(cluster, "CN=n2,O=example"))).getMethod());
    assertEquals(
        "certificate",
        whoAmI(cluster.connect(n1, cluster.security().issueClient("n2"))).getMethod());
    assertContains(
        "user n2 has the name of a node", n1.server().status().getSettingWarningsList().toString());
  }

  @Test
  void aNodeDoesNotTakeAServerWithAClientsCertificateForAMember() throws Exception {
    Cluster cluster = clusters.create(oneProfile(2));
    cluster.checkSafetyOnly();
    certify(cluster, cluster.node(1), "CN=n1,O=example");
    certify(cluster, cluster.node(2), "CN=app,O=example");
    cluster.node(2).set("tls.node_names", "n1,app");
    cluster.nodes().forEach(ClusterNode::start);
    await()
        .untilAsserted(() ->
            assertContains(
                "has neither OU=quorate-node nor a name",
                cluster.node(1).server().notReadyReason().orElse("")));
  }

  @Test
  void clientCertAuthRefusesEveryConnectionWithoutACertificate() throws Exception {
    Cluster cluster =
        clusters.start(
            Cluster.named("client-cert-auth")
                .inProcess()
                .nodes(1)
                .tls()
                .set("auth.required", "false")
                .set("etcd.enabled", "true")
                .set("tls.client_cert_auth", "true"));
    ClusterNode n1 = cluster.node(1);
    var files = cluster.security().certificates();
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    assertFails(
        Status.Code.UNAVAILABLE,
        () -> KVGrpc.newBlockingStub(cluster.connect(n1.etcd(), null)).put(put));
    n1.awaitLogged("it presented no certificate", Cluster.TIMEOUT);
    try (var client = cluster.clientBuilder().tls(TlsOptions.trusting(files.ca())).build()) {
      var refused = assertThrows(UnauthenticatedException.class, () -> client.kv().get("k"));
      assertContains("requires a client certificate", refused.toString());
    }
    var anonymous = SSLContext.getInstance("TLS");
    anonymous.init(null, new TrustManager[] {TrustAnchors.load(files.ca()).trustManager()}, null);
    assertThrows(IOException.class, () -> get(cluster, anonymous, "/livez"));

    // As in etcd, the certificate needs no user while access control is off.
    CertifiedKey any = issue(cluster, "CN=system:etcd-client");
    assertTrue(KVGrpc.newBlockingStub(cluster.connect(n1.etcd(), any)).put(put).hasHeader());
    files.write("any", any);
    assertEquals(200, get(cluster, files.sslContext("any"), "/kv/get/k"));
  }

  private static ClusterBuilder oneProfile(int nodes) {
    return Cluster.named("node-identity")
        .inProcess()
        .nodes(nodes)
        .tls()
        .beforeStart(cluster -> {
          for (var node : cluster.nodes()) certify(cluster, node, "CN=" + node + ",O=example");
        });
  }

  private static void certify(Cluster cluster, ClusterNode node, String subject) throws Exception {
    cluster.security().certificates().write(node.name(), issue(cluster, subject));
  }

  private static CertifiedKey issue(Cluster cluster, String subject) throws Exception {
    CertifiedKey ca = cluster.security().certificates().authority().root();
    var generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    var keys = generator.generateKeyPair();
    KeyPurposeId[] usages = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    GeneralName[] hosts = {
      new GeneralName(GeneralName.dNSName, "localhost"),
      new GeneralName(GeneralName.iPAddress, "127.0.0.1")
    };
    var certificate =
        new JcaX509v3CertificateBuilder(
                ca.certificate(),
                BigInteger.ONE,
                Date.from(Instant.EPOCH),
                ca.certificate().getNotAfter(),
                new X500Principal(subject),
                keys.getPublic())
            .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages))
            .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(hosts))
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(ca.key()));
    return new CertifiedKey(
        keys.getPrivate(), List.of(new JcaX509CertificateConverter().getCertificate(certificate)));
  }

  private static void change(Cluster cluster, AuthChange.Builder change) {
    var admin = cluster.connect(cluster.node(1), cluster.security().issueClient("admin"));
    var request = ChangePolicyRequest.newBuilder().setChange(change);
    assertTrue(
        AuthGrpc.newBlockingStub(admin)
                .withDeadlineAfter(Duration.ofSeconds(30))
                .changePolicy(request.build())
                .getIndex()
            > 0);
  }

  private static WhoAmIReply whoAmI(Channel channel) {
    return AuthGrpc.newBlockingStub(channel).whoAmI(WhoAmIRequest.getDefaultInstance());
  }

  private static int get(Cluster cluster, SSLContext tls, String path) throws Exception {
    try (var http = HttpClient.newBuilder().sslContext(tls).build()) {
      var request = HttpRequest.newBuilder(cluster.security().uri(cluster.node(1), path)).build();
      return http.send(request, BodyHandlers.discarding()).statusCode();
    }
  }

  private static void assertNotANode(Channel channel, MethodDescriptor<?, ?> method)
      throws Exception {
    Status status = PeerTlsIT.call(channel, method, null);
    assertEquals(Status.Code.PERMISSION_DENIED, status.getCode(), method + ": " + status);
    assertContains("this call requires a node certificate", status.toString());
  }

  private static void assertFails(Status.Code code, Executable call) {
    Status status = assertThrows(StatusRuntimeException.class, call).getStatus();
    assertEquals(code, status.getCode(), status.toString());
  }

  private static void assertContains(String expected, String text) {
    assertTrue(text.contains(expected), text);
  }
}
