package io.quorate.chaos;

import static io.quorate.harness.local.CertificateDirectory.ADMIN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.UnauthenticatedException;
import io.quorate.harness.HarnessException;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.os.Directories;
import io.quorate.harness.os.Shell;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests a cluster whose certificates come from openssl, cfssl and keytool, with the command line,
 * curl and grpcurl as its clients.
 */
class CertificateToolsIT {
  private static final Path GRPCURL =
      Path.of("target", "grpcurl", "bin", "grpcurl").toAbsolutePath();
  private static final int STALLED_CONNECTIONS = 2_000;
  private static final int TLS_HANDSHAKE_RECORD = 0x16;

  /** Writes the key of n1 as PKCS#1, that of n2 as SEC1, and the others as PKCS#8. */
  private static final String CREATE_CERTIFICATES =
      """
      cd "$1"
      keytool=$2
      openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=example-ca -keyout ca-key.pem -out ca.pem

      openssl req -x509 -CA ca.pem -CAkey ca-key.pem -newkey rsa:2048 -nodes -subj /CN=admin \\
        -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=clientAuth \\
        -keyout admin-key.pem -out admin.pem
      openssl req -x509 -CA ca.pem -CAkey ca-key.pem -newkey ed25519 -nodes -subj /CN=admin \\
        -addext basicConstraints=CA:FALSE -keyout ed25519-key.pem -out ed25519.pem

      openssl genrsa -traditional -out n1-key.pem 2048
      openssl req -x509 -CA ca.pem -CAkey ca-key.pem -key n1-key.pem -subj /O=example/OU=db/CN=n1 \\
        -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \\
        -addext subjectAltName=IP:127.0.0.1 -out n1.pem

      echo '{"CN": "n2", "names": [{"O": "example", "OU": "db"}], "hosts": ["127.0.0.1"]}' |
        cfssl gencert -ca ca.pem -ca-key ca-key.pem - | cfssljson -bare n2

      openssl pkcs12 -export -name ca -in ca.pem -inkey ca-key.pem -passout pass:changeit -out ca.p12
      "$keytool" -genkeypair -keystore n3.p12 -storepass changeit -keyalg EC -dname CN=n3,OU=db,O=example
      "$keytool" -certreq -keystore n3.p12 -storepass changeit -file n3.csr
      "$keytool" -gencert -keystore ca.p12 -storepass changeit -alias ca -infile n3.csr -rfc \\
        -ext san=ip:127.0.0.1 -ext eku=serverAuth,clientAuth -outfile n3.pem
      openssl pkcs12 -in n3.p12 -passin pass:changeit -nocerts -nodes -out n3-key.pem
      """;

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("certificate-tools")
              .inProcess()
              .tls()
              .beforeStart(CertificateToolsIT::replaceCertificates));

  private final Cluster cluster = SHARED.get();
  private final CertificateDirectory files = cluster.security().certificates();

  private static void replaceCertificates(Cluster cluster) throws IOException {
    Privileged.require(
        "certificates from other tools",
        Shell.tool("cfssl").isPresent() && Files.isExecutable(GRPCURL)
            ? Optional.empty()
            : Optional.of("cfssl or grpcurl is not installed"));
    var directory = cluster.security().certificates().path();
    var keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
    Directories.empty(directory);
    Shell.run("bash", "-ec", CREATE_CERTIFICATES, "bash", directory.toString(), keytool.toString());
    cluster.reconnect(true);
  }

  @Test
  void everyClientCanUseEveryNode() {
    for (var node : cluster.nodes()) {
      InProcessCli.run(
              "kv",
              "put",
              "key",
              "from-" + node,
              "--endpoints",
              node.address(),
              "--cacert",
              files.ca().toString(),
              "--tls-cert",
              files.certificate(ADMIN).toString(),
              "--tls-key",
              files.key(ADMIN).toString())
          .expect(0);
      assertContains("from-" + node, curl(node, "/kv/get/key"));
      assertContains(
          ADMIN, grpcurl(node, "-cert=" + files.certificate(ADMIN), "-key=" + files.key(ADMIN)));
    }
  }

  @Test
  void curlAndGrpcurlNeedCredentials() {
    var node = cluster.node(1);
    var url = cluster.security().uri(node, "/kv/get/key").toString();
    assertContains(
        "UNAUTHENTICATED", Shell.run("curl", "-sS", "--cacert", files.ca().toString(), url));
    assertContains(
        "requires authentication",
        String.valueOf(assertThrows(HarnessException.class, () -> grpcurl(node)).getMessage()));

    var token = cluster.client().admin().auth().createToken(ADMIN, "grpcurl");
    assertContains(ADMIN, grpcurl(node, "-H=authorization: Bearer " + token.secret()));
  }

  @Test
  void clientExplainsWhyAnEd25519CertificateWasNotAccepted() {
    try (var client = cluster.clientBuilder().tls(files.clientOptions("ed25519")).build()) {
      var error = assertThrows(UnauthenticatedException.class, () -> client.kv().get("key"));
      assertContains("use RSA, P-256 or P-384", error.toString());
    }
  }

  @Test
  void unfinishedHandshakesDoNotBlockOtherClients() throws IOException {
    var node = cluster.followers().getFirst();
    var stalled = new ArrayList<Socket>();
    try {
      for (int port : TlsProbe.ports(node)) {
        var start = System.nanoTime();
        for (var i = 0; i < STALLED_CONNECTIONS; i++) {
          var socket = new Socket(InetAddress.getLoopbackAddress(), port);
          stalled.add(socket);
          // Half of the connections stay silent, and the others stop after their first byte.
          if (i % 2 == 0) socket.getOutputStream().write(TLS_HANDSHAKE_RECORD);
        }
        TestLog.line(
            "opened the connections to port %d in %d ms",
            port, (System.nanoTime() - start) / 1_000_000);
        assertServesNewConnections(node, "port-" + port);
      }
    } finally {
      for (var socket : stalled) socket.close();
    }
  }

  private void assertServesNewConnections(ClusterNode node, String value) throws IOException {
    for (int port : TlsProbe.ports(node)) {
      assertEquals(
          files.read(node.name()).certificate(), new TlsProbe(files, "n1").handshake(port));
    }
    var builder = cluster.security().clientBuilder().endpoints(node.address()).discover(false);
    try (var client = builder.timeout(Duration.ofSeconds(20)).build()) {
      client.kv().put("stalled", value);
    }
    assertContains(value, curl(node, "/kv/get/stalled"));
  }

  private String curl(ClusterNode node, String path) {
    return Shell.run(
        "curl",
        "-fsS",
        "--cacert",
        files.ca().toString(),
        "--cert",
        files.certificate(ADMIN).toString(),
        "--key",
        files.key(ADMIN).toString(),
        cluster.security().uri(node, path).toString());
  }

  /** Calls WhoAmI, whose description grpcurl first fetches through server reflection. */
  private String grpcurl(ClusterNode node, String... credentials) {
    var command = new ArrayList<>(List.of(GRPCURL.toString(), "-cacert=" + files.ca()));
    command.addAll(List.of(credentials));
    command.addAll(List.of(node.address(), "quorate.v1.Auth/WhoAmI"));
    return Shell.run(command.toArray(String[]::new));
  }

  private static void assertContains(String expected, String output) {
    assertTrue(output.contains(expected), output);
  }
}
