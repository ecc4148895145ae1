package io.quorate.server.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.security.TransportSecurity;
import io.quorate.tls.CertificateAuthority;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import io.quorate.tls.TrustAnchors;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests TLS on the HTTP port. The certificate does not name the address that clients use. */
class JettyTlsTest {
  private static final Instant EXPIRES = Instant.parse("2100-01-01T00:00:00Z");
  private static final CertificateAuthority CA = CertificateAuthority.create("shop", EXPIRES);
  private static final CertificateAuthority OTHER = CertificateAuthority.create("shop", EXPIRES);
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);
  private static final byte[] PROBE = "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(US_ASCII);
  private static final int TLS_HANDSHAKE_RECORD = 0x16;

  private final CloseableStack resources = new CloseableStack();
  private TransportSecurity security = TransportSecurity.DISABLED;
  private int port;

  @TempDir Path directory;

  @AfterEach
  void close() {
    resources.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"allow", "prefer"})
  void theTransitionalModesServeBothProtocols(String mode) throws Exception {
    start(mode, LONG_TIMEOUT);
    assertServed(connect());
    assertServed(connect(client()));
  }

  @Test
  void plaintextGetsAnExplanationIfTlsIsRequired() throws Exception {
    start("require", LONG_TIMEOUT);
    Socket socket = connect();
    socket.getOutputStream().write(PROBE);
    String response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
    assertTrue(response.startsWith("HTTP/1.1 400") && response.contains("use https://"), response);
  }

  @Test
  void aTlsClientLearnsThatTlsIsDisabled() throws Exception {
    start("disabled", LONG_TIMEOUT);
    String error = assertThrows(SSLException.class, connect(client())::startHandshake).toString();
    assertTrue(error.contains("SSL message"), error);
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void aClientCertificateIsOptionalButMustBeValid(String protocol) throws Exception {
    start("require", LONG_TIMEOUT);
    assertServed(connect(client(), protocol));
    assertServed(connect(client(CA.issueClient("alice", EXPIRES)), protocol));
    for (CertifiedKey invalid :
        List.of(
            OTHER.issueClient("alice", EXPIRES),
            CA.issueClient("alice", Instant.now().minusSeconds(5)))) {
      Socket socket = connect(client(invalid), protocol);
      assertThrows(IOException.class, () -> assertServed(socket));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void noSessionIsResumedAfterAReload(String protocol) throws Exception {
    start("require", LONG_TIMEOUT);
    SSLContext client = client(CA.issueClient("alice", EXPIRES));
    SSLSocket established = connect(client, protocol);
    assertServed(established);

    CertifiedKey renewed = renew();
    security.poll();
    SSLSocket next = connect(client, protocol);
    assertServed(next);
    assertEquals(renewed.certificate(), next.getSession().getPeerCertificates()[0]);
    assertServed(established);
  }

  @Test
  void removingACaClosesTheConnectionsOfItsClients() throws Exception {
    start("require", LONG_TIMEOUT);
    trust(CA.anchors().and(OTHER.anchors()));
    security.poll();
    Socket removed = connect(client(OTHER.issueClient("mallory", EXPIRES)));
    Socket kept = connect(client(CA.issueClient("alice", EXPIRES)));
    assertServed(removed);
    assertServed(kept);

    trust(CA.anchors());
    security.poll();
    assertThrows(IOException.class, () -> assertServed(removed));
    assertServed(kept);
  }

  @Test
  void stalledHandshakesDoNotLockOutOtherClients() throws Exception {
    start("require", LONG_TIMEOUT);
    for (int i = 0; i < 2000; i++) {
      Socket stalled = connect();
      if (i % 2 == 0) {
        stalled.getOutputStream().write(TLS_HANDSHAKE_RECORD);
      }
    }
    assertServed(connect(client()));
  }

  @Test
  @Tag("integration") // slow
  void slowHeadersTimeOutButABusyConnectionDoesNot() throws Exception {
    start("require", Duration.ofSeconds(2));
    SSLContext client = client();
    Socket busy = connect(client);
    assertServed(busy);
    Socket slow = connect(client);
    slow.getOutputStream().write("GET /".getBytes(US_ASCII));
    await()
        .atMost(LONG_TIMEOUT)
        .until(() -> {
          assertServed(busy);
          try {
            slow.getOutputStream().write('a');
            return false;
          } catch (IOException closed) {
            return true;
          }
        });
    assertServed(busy);
  }

  private void start(String mode, Duration clientTimeout) throws IOException {
    renew();
    trust(CA.anchors());
    security =
        TransportSecurity.load(
            NodeConfig.load(
                null,
                Map.of(),
                Map.of(
                    "node.name", "n1",
                    "node.data_dir", directory.resolve("data").toString(),
                    "advertise_host", "db1",
                    "tls.mode", mode,
                    "tls.cert_path", directory.resolve("n1.pem").toString(),
                    "tls.key_path", directory.resolve("n1-key.pem").toString(),
                    "tls.ca_path", directory.resolve("ca.pem").toString())));
    HttpConfig plain = FakeNode.config(0, FakeNode.LOCAL_ACCESS);
    var config =
        new HttpConfig(
            plain.host(),
            0,
            security,
            plain.admission(),
            plain.guard(),
            clientTimeout,
            1024,
            plain.connections(),
            "",
            0,
            true,
            List.of());
    port = resources.add(FakeNode.startServer(config, NodeStatus.getDefaultInstance())).port();
  }

  private CertifiedKey renew() throws IOException {
    CertifiedKey pair = CA.issueNode("n1", List.of("db1"), EXPIRES);
    pair.write(directory.resolve("n1.pem"), directory.resolve("n1-key.pem"));
    return pair;
  }

  private void trust(TrustAnchors anchors) throws IOException {
    Files.writeString(directory.resolve("ca.pem"), Pem.encode(anchors.certificates()));
  }

  private static SSLContext client(CertifiedKey... identity) throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        Stream.of(identity).map(CertifiedKey::keyManager).toArray(KeyManager[]::new),
        new TrustManager[] {CA.anchors().trustManager()},
        null);
    return context;
  }

  private Socket connect() throws IOException {
    Socket socket = resources.add(new Socket(InetAddress.getLoopbackAddress(), port));
    socket.setSoTimeout(30_000);
    return socket;
  }

  private SSLSocket connect(SSLContext client) throws IOException {
    return connect(client, "TLSv1.3");
  }

  private SSLSocket connect(SSLContext client, String protocol) throws IOException {
    var socket =
        (SSLSocket) client.getSocketFactory().createSocket(connect(), "127.0.0.1", port, true);
    socket.setEnabledProtocols(new String[] {protocol});
    return socket;
  }

  /** Sends a liveness probe, and reads the response up to the end of its JSON body. */
  private static void assertServed(Socket socket) throws IOException {
    socket.getOutputStream().write(PROBE);
    var response = new StringBuilder();
    while (response.indexOf("}") < 0) {
      int next = socket.getInputStream().read();
      if (next < 0) {
        throw new IOException("the connection was closed after: " + response);
      }
      response.append((char) next);
    }
    assertTrue(response.toString().strip().startsWith("HTTP/1.1 200"), response::toString);
  }
}
