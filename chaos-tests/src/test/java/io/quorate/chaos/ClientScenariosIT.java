package io.quorate.chaos;

import static io.quorate.harness.local.CertificateDirectory.ADMIN;

import io.quorate.chaos.ScenarioClient.Command;
import io.quorate.chaos.ScenarioClient.Options;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.FaultInjectionPrivileges;
import io.quorate.chaos.fault.TmpfsDisk;
import io.quorate.client.ErrorCode;
import io.quorate.client.Grant;
import io.quorate.client.IssuedToken;
import io.quorate.client.NodeStatus;
import io.quorate.client.Permission;
import io.quorate.client.QuorateException;
import io.quorate.client.TlsOptions;
import io.quorate.harness.local.CertificateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Injects each fault of docs/guides/writing-a-client.md once, while the Java client and both Python
 * clients each have a write, a watch and a lock. The Java client also runs its recipes.
 */
@Tag(Tier.SERIAL)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClientScenariosIT {
  private static final List<TmpfsDisk> DISKS = new ArrayList<>();

  @RegisterExtension
  static final SharedCluster SHARED =
      new SharedCluster(
          Cluster.named("client-scenarios")
              .primary("semi-sync")
              .tls()
              .set("tls.reload_interval", "200ms")
              // The check after each test waits until the snapshots of the watches have expired.
              .set("reads.cursor_timeout", "2s")
              .set("disk.min_free_bytes", "96MiB")
              .beforeStart(ClientScenariosIT::mountDisks));

  private final Cluster cluster = SHARED.get();
  private final CertificateDirectory files = cluster.security().certificates();
  private final Path tokenFile = cluster.directory().resolve("token");
  private final ScenarioClients clients = new ScenarioClients(cluster);
  private final List<TcpRelay> relays = new ArrayList<>();

  /** A user who has only the permissions that the clients need, and the prefix of its keys. */
  private String user = "";

  private static void mountDisks(Cluster cluster) {
    Privileged.require("a full disk", FaultInjectionPrivileges.missingForMounts());
    DISKS.clear();
    for (var node : cluster.nodes()) {
      var disk = TmpfsDisk.mount(node.data(), 192);
      DISKS.add(disk);
      cluster.onClose(disk::close);
    }
  }

  @BeforeEach
  void createUser(TestInfo test) {
    user = test.getTestMethod().orElseThrow().getName();
    var auth = cluster.client().admin().auth();
    auth.createRole(
        user, List.of(Grant.keys(Permission.READ, user), Grant.keys(Permission.WRITE, user)));
    auth.createUser(user, List.of(user));
  }

  @AfterEach
  void close() {
    clients.close();
    relays.forEach(TcpRelay::close);
  }

  @Test
  @Order(Integer.MAX_VALUE) // The last test need not restart the node.
  void aNodeDies() throws IOException {
    setAutoFailover(true);
    clients.allowForFailover();
    var leader = cluster.leader();
    connectWithToken();
    leader.kill();
    verifyClients();
  }

  @Test
  void aNodeFreezes() throws IOException {
    setAutoFailover(true);
    clients.allowForFailover();
    var leader = cluster.leader();
    connectWithToken();
    leader.pause();
    verifyClients();
    leader.resume();
  }

  @Test
  @Order(1) // A new cluster already has the right mode.
  void thePrimaryIsDemoted() throws IOException {
    // Without automatic failover, a replica rejects writes instead of forwarding them.
    setAutoFailover(false);
    clients.allowForFailover();
    connectWithToken();
    cluster
        .client()
        .replication()
        .withTimeout(Cluster.TIMEOUT)
        .promote(cluster.followers().getLast().name());
    verifyClients();
  }

  @Test
  void aNodeFreezesBehindALoadBalancer() throws IOException {
    setAutoFailover(true);
    clients.allowForFailover();
    var followers = cluster.followers();
    connectThroughRelays(followers.getFirst());
    followers.getFirst().pause();
    relays.getFirst().sendNewConnectionsTo(followers.getLast().port());
    relays.getLast().sendNewConnectionsTo(httpPort(followers.getLast()));
    verifyClients();
    followers.getFirst().resume();
  }

  @Test
  void aResponseIsLost() throws IOException {
    connectThroughRelays(cluster.leader());
    relays.forEach(TcpRelay::discardResponses);
    clients.writeAndWatch(() -> {
      clients.awaitApplied();
      relays.forEach(TcpRelay::cut);
    });
    verifyClients();
  }

  @Test
  void theTokenIsRotated() throws IOException {
    var old = connectWithToken();
    writeNewToken();
    cluster.client().admin().auth().revokeToken(old.id());
    cluster.awaitEqualDigests();
    verifyClients();
  }

  @Test
  void theCertificatesAreRenewed() throws IOException {
    // The clients must start within this time. Afterward, only the new certificate works.
    var expires = Instant.now().plusSeconds(8);
    connectWithCertificate(expires);
    renewCertificates();
    Await.until(
        "the old certificate expires",
        Cluster.TIMEOUT,
        () -> Instant.now().isAfter(expires),
        expires::toString);
    verifyClients();
  }

  @Test
  void theCaIsRotated() throws IOException {
    connectWithCertificate(Instant.now().plus(Duration.ofDays(1)));
    certs("rotate-ca");
    // The administrator's new certificate shows when a node has loaded the new CA.
    certs("create", "--renew", "--client", ADMIN);
    awaitNodesUseTheirFiles();
    renewCertificates();
    certs("rotate-ca", "--finish");
    for (var node : cluster.nodes()) {
      node.awaitLogged("its CA is no longer trusted", Cluster.TIMEOUT);
    }
    cluster.reconnect(true);
    verifyClients();
  }

  @Test
  void theDisksAreFull() throws IOException {
    connectWithToken();
    for (var disk : DISKS) disk.fillLeaving(80 << 20);
    for (var node : cluster.nodes()) {
      Await.until(
          node + " reports a full disk",
          Cluster.TIMEOUT,
          () -> cluster.status(node).state() == NodeStatus.State.DISK_FULL,
          cluster::describe);
    }
    // The leader polls the members' status, so it still accepts writes for a moment.
    Await.until(
        "the leader rejects writes",
        Cluster.TIMEOUT,
        this::rejectsWritesForSpace,
        cluster::describe);
    clients.expect(Command.PUT, "DISK_FULL NOT_APPLIED");
    clients.deleteAndWatch();
    clients.awaitLocksRenewed();
    for (var disk : DISKS) disk.free();
    cluster.awaitAllServing();
    cluster.awaitWritable(Cluster.TIMEOUT);
    clients.writeAndWatch(() -> {});
    clients.breakLocks();
    clients.verifyRecipes();
  }

  private boolean rejectsWritesForSpace() {
    try {
      cluster.client().kv().put("probe", "");
      return false;
    } catch (QuorateException e) {
      return e.code() == ErrorCode.DISK_FULL;
    }
  }

  /** Checks that no client has a failed or repeated write, a broken watch or a lost lock. */
  private void verifyClients() {
    clients.writeAndWatch(() -> {});
    clients.awaitLocksRenewed();
    clients.deleteAndWatch();
    clients.breakLocks();
    clients.verifyRecipes();
  }

  private IssuedToken connectWithToken() throws IOException {
    var token = writeNewToken();
    var tls = TlsOptions.trusting(files.ca());
    clients.start(
        user + "/",
        new Options(leaderFirst().map(ClusterNode::address).toList(), tls, tokenFile),
        new Options(leaderFirst().map(ClusterNode::http).toList(), tls, tokenFile));
    return token;
  }

  private void connectWithCertificate(Instant expires) throws IOException {
    files.write(user, files.authority().issueClient(user, expires));
    var tls = files.clientOptions(user);
    clients.start(
        user + "/",
        new Options(leaderFirst().map(ClusterNode::address).toList(), tls, null),
        new Options(leaderFirst().map(ClusterNode::http).toList(), tls, null));
  }

  /** Gives each client a TCP load balancer as its only endpoint. */
  private void connectThroughRelays(ClusterNode node) throws IOException {
    writeNewToken();
    relays.add(new TcpRelay(node.port()));
    relays.add(new TcpRelay(httpPort(node)));
    var tls = TlsOptions.trusting(files.ca());
    clients.start(
        user + "/",
        new Options(List.of(relays.getFirst().address()), tls, tokenFile),
        new Options(List.of(relays.getLast().address()), tls, tokenFile));
  }

  /** Orders the nodes so that all clients use the leader. */
  private Stream<ClusterNode> leaderFirst() {
    return Stream.concat(Stream.of(cluster.leader()), cluster.followers().stream());
  }

  private static int httpPort(ClusterNode node) {
    return node.port() + 2;
  }

  private IssuedToken writeNewToken() throws IOException {
    var token = cluster.client().admin().auth().createToken(user, "scenario");
    cluster.awaitEqualDigests();
    Files.writeString(tokenFile, token.secret());
    return token;
  }

  private void setAutoFailover(boolean enabled) {
    if (cluster.client().admin().status().writeQuorum().orElseThrow().autoFailover() != enabled) {
      cluster.client().replication().setAutoFailover(enabled);
      cluster.awaitAllServing();
    }
  }

  private void renewCertificates() {
    certs("create", "--renew");
    awaitNodesUseTheirFiles();
  }

  private void awaitNodesUseTheirFiles() {
    var probe = new TlsProbe(files, ADMIN);
    cluster
        .nodes()
        .forEach(node -> probe.awaitPresents(node, files.read(node.name()).certificate()));
  }

  private void certs(String... arguments) {
    var command = new ArrayList<>(List.of("certs"));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--dir", files.path().toString()));
    InProcessCli.run(command.toArray(String[]::new)).expect(0);
  }
}
