package io.quorate.chaos;

import static io.quorate.chaos.UninterruptedLoad.USER;
import static io.quorate.harness.local.CertificateDirectory.ADMIN;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.UnauthenticatedException;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.tls.CertifiedKey;
import io.quorate.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Replaces all certificates, and then the CA, while a client writes and reads. */
class TlsRotationIT {
  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("tls-rotation")
              .inProcess()
              .tls()
              // Give the leader the default time to hand over when it is restarted.
              .set("election.transfer_timeout", "5s")
              .set("tls.reload_interval", "200ms"));

  private final Cluster cluster = SHARED.get();
  private final CertificateDirectory files = cluster.security().certificates();
  private final Instant expires = Instant.now().plus(Duration.ofDays(1));

  @Test
  void noRequestFailsWhileCertificatesAndTheCaAreRotated() throws IOException {
    UninterruptedLoad.createUser(cluster);
    certs("create --client " + USER);
    var load = new UninterruptedLoad(cluster.clientBuilder().tls(files.clientOptions(USER)));
    try (load) {
      load.awaitProgress("started");
      for (var node : cluster.nodes()) {
        renewFileByFile(node);
        load.awaitProgress("renewed the certificate of " + node);
      }
      renewClientFileByFile(load);
      rotateCa(load);
    }
    cluster.reconnect(true);
    load.verify(cluster);
  }

  private void renewFileByFile(ClusterNode node) throws IOException {
    var old = files.read(node.name()).certificate();
    var next = files.authority().issueNode(node.name(), List.of("127.0.0.1"), expires);
    var key = Pem.encode(next.key());

    writeCertificate(node.name(), next);
    node.awaitLogged("does not match the first certificate", Cluster.TIMEOUT);
    awaitPresents(node, old);

    var warnings = node.log().count("cannot reload the TLS files");
    Files.writeString(files.key(node.name()), key.substring(0, key.length() / 2));
    Await.until(
        node + " rejects the truncated key",
        Cluster.TIMEOUT,
        () -> node.log().count("cannot reload the TLS files") > warnings,
        () -> node.log().tail(10));
    awaitPresents(node, old);

    Files.writeString(files.key(node.name()), key);
    awaitPresents(node, next.certificate());
  }

  /** Restarts the leader to make the client reconnect while its key does not match. */
  private void renewClientFileByFile(UninterruptedLoad load) throws IOException {
    var next = files.authority().issueClient(USER, expires);
    writeCertificate(USER, next);
    var leader = cluster.leader();
    leader.terminate();
    leader.start();
    cluster.awaitAllServing();
    load.awaitProgress("restarted the leader while the client's pair was half written");
    Files.writeString(files.key(USER), Pem.encode(next.key()));
  }

  private void writeCertificate(String name, CertifiedKey pair) throws IOException {
    Files.writeString(files.certificate(name), Pem.encode(pair.chain()));
  }

  private void rotateCa(UninterruptedLoad load) throws IOException {
    certs("rotate-ca");
    // This copy trusts both CAs, so only a node can be the side that rejects a handshake.
    var old = new CertificateDirectory(cluster.directory().resolve("old-tls"));
    for (var name : List.of(USER, "n1")) old.write(name, files.read(name));
    Files.copy(files.ca(), old.ca());
    // The administrator's new certificate shows when a node has loaded the new CA.
    certs("create --renew --client " + ADMIN);
    awaitAllPresentTheirFiles();
    load.awaitProgress("added the new CA");

    certs("create --renew");
    awaitAllPresentTheirFiles();
    load.awaitProgress("issued all certificates with the new CA");

    certs("rotate-ca --finish");
    for (var node : cluster.nodes()) {
      node.awaitLogged("its CA is no longer trusted", Cluster.TIMEOUT);
      for (int port : TlsProbe.ports(node)) awaitRefused(new TlsProbe(old, "n1"), port);
    }
    load.awaitProgress("removed the old CA");
    awaitAllPresentTheirFiles();
    try (var client = cluster.clientBuilder().tls(old.clientOptions(USER)).build()) {
      assertThrows(UnauthenticatedException.class, () -> client.kv().get("load/any"));
    }
  }

  private void awaitAllPresentTheirFiles() {
    cluster.nodes().forEach(node -> awaitPresents(node, files.read(node.name()).certificate()));
  }

  private void awaitPresents(ClusterNode node, Certificate expected) {
    new TlsProbe(files, ADMIN).awaitPresents(node, expected);
  }

  private void awaitRefused(TlsProbe probe, int port) {
    Await.until(
        "port " + port + " refuses a certificate from the old CA",
        Cluster.TIMEOUT,
        () -> {
          try {
            probe.handshake(port);
            return false;
          } catch (IOException refused) {
            return true;
          }
        },
        cluster::describe);
  }

  private void certs(String arguments) {
    InProcessCli.run(
            Stream.concat(
                    Stream.of(("certs " + arguments).split(" ")),
                    Stream.of("--dir", files.path().toString()))
                .toArray(String[]::new))
        .expect(0);
  }
}
