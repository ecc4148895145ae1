package io.quorate.bench.soak;

import io.quorate.bench.measurement.ProgressLog;
import io.quorate.chaos.cluster.CliRunner;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.fault.DroppedPackets;
import io.quorate.harness.local.CertificateDirectory;
import java.time.Duration;
import java.util.Map;

/**
 * The kills, partial faults, membership changes and alias switches of the soak test. The second and
 * fourth quarters, which are compared, have the same ones. Not thread-safe.
 */
final class Faults {
  static final int PER_QUARTER = 5;
  static final Duration MAX_STARTUP = Duration.ofSeconds(60);

  private static final Duration PARTIAL_FAULT = Duration.ofSeconds(20);

  private final Cluster cluster;
  private final ClusterNode measured;
  private final Checks checks;

  Faults(Cluster cluster, ClusterNode measured, Checks checks) {
    this.cluster = cluster;
    this.measured = measured;
    this.checks = checks;
  }

  /** Injects the fault with a 0-based number, and blocks until the cluster has recovered. */
  void inject(int number) throws InterruptedException {
    var compared = number / PER_QUARTER % 2 == 1;
    switch (number % PER_QUARTER) {
      case 0 -> killLeader(cluster.node(compared ? "n3" : "n2"));
      case 1 -> dropPackets(cluster.node("n2"), cluster.node("n3"));
      case 2 -> killMirror(cluster.node("m1"));
      case 3 -> reindex(DocumentWorkload.ALIAS + "-" + number);
      default -> {
        if (compared) addAndRemoveVoter();
        else replace(cluster.node("n2"));
      }
    }
    cluster.checkRaftInvariants();
  }

  private void killLeader(ClusterNode victim) {
    lead(victim);
    kill(victim);
    cluster.awaitOtherLeader(victim);
    lead(measured);
    start(victim, "killed leader");
  }

  private void dropPackets(ClusterNode follower, ClusterNode leader) throws InterruptedException {
    ProgressLog.line("dropping large packets to the Raft port of the follower %s", follower);
    try (var _ = DroppedPackets.large(follower.port() + 1)) {
      Thread.sleep(PARTIAL_FAULT);
    }
    awaitRecovery(follower, "follower after a partial fault", System.nanoTime());

    lead(leader);
    ProgressLog.line("dropping all packets to the gRPC port of the leader %s", leader);
    try (var _ = DroppedPackets.all(leader.port())) {
      cluster.awaitOtherLeader(leader);
      Thread.sleep(PARTIAL_FAULT);
    }
    awaitRecovery(leader, "leader after a partial fault", System.nanoTime());
  }

  /** Moves the documents to a new collection while they are in use, and drops the old one. */
  private void reindex(String target) {
    var client = cluster.client();
    var source = client.collection(DocumentWorkload.ALIAS).describe().orElseThrow().name();
    var certificates = cluster.security().certificates();
    var environment =
        Map.of(
            "QUORATE_ENDPOINTS", measured.address(),
            "QUORATE_CACERT", certificates.ca().toString(),
            "QUORATE_CLIENT_CERT", certificates.certificate(CertificateDirectory.ADMIN).toString(),
            "QUORATE_CLIENT_KEY", certificates.key(CertificateDirectory.ADMIN).toString());
    var result =
        new CliRunner(cluster.directory(), environment)
            .run("collection", "reindex", source, target, "--alias", DocumentWorkload.ALIAS)
            .expect(0);
    ProgressLog.line("%s", result.out().strip());
    client.collection(source).drop();
  }

  private void killMirror(ClusterNode mirror) {
    kill(mirror);
    start(mirror, "killed mirror");
  }

  private void replace(ClusterNode victim) {
    kill(victim);
    cluster.checkRaftInvariants();
    victim.wipe();
    start(victim, "replaced voter");
  }

  private void addAndRemoveVoter() {
    var added = cluster.addNode("n" + (cluster.nodes().size() + 1));
    start(added, "new voter");
    cluster.checkRaftInvariants();
    cluster.client().admin().removeNode(added.name());
    added.terminate();
  }

  private static void kill(ClusterNode victim) {
    ProgressLog.line("killing %s", victim);
    victim.kill();
  }

  private void start(ClusterNode node, String kind) {
    var began = System.nanoTime();
    node.start();
    awaitRecovery(node, kind, began);
  }

  private void awaitRecovery(ClusterNode node, String kind, long began) {
    cluster.awaitAllServing(SoakRun.CALL_TIMEOUT);
    cluster.awaitMirrorsServing();
    node.awaitReady();
    var seconds = (System.nanoTime() - began) / 1e9;
    ProgressLog.line("the %s %s is ready after %.0f s", kind, node, seconds);
    checks.atMost(
        "time until a " + kind + " is ready, s", seconds, (double) MAX_STARTUP.toSeconds());
  }

  /** Makes a node the leader, unless it already is. */
  void lead(ClusterNode node) {
    var leader = cluster.leader();
    if (leader != node) {
      ProgressLog.line("transferring leadership from %s to %s", leader, node);
      cluster.client().admin().transferLeadership(node.name(), SoakRun.CALL_TIMEOUT);
    }
  }
}
