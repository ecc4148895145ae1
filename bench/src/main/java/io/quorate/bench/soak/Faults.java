package io.quorate.bench.soak;

import io.quorate.bench.measurement.ProgressLog;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import java.time.Duration;

/**
 * The kills and membership changes of the soak test. The second and fourth quarters, which are
 * compared, have the same ones. Not thread-safe.
 */
final class Faults {
  static final int PER_QUARTER = 3;
  static final Duration MAX_STARTUP = Duration.ofSeconds(60);

  private final Cluster cluster;
  private final ClusterNode measured;
  private final Checks checks;

  Faults(Cluster cluster, ClusterNode measured, Checks checks) {
    this.cluster = cluster;
    this.measured = measured;
    this.checks = checks;
  }

  /** Injects the fault with a 0-based number, and blocks until the cluster has recovered. */
  void inject(int number) {
    var compared = number / PER_QUARTER % 2 == 1;
    switch (number % PER_QUARTER) {
      case 0 -> killLeader(cluster.node(compared ? "n3" : "n2"));
      case 1 -> killMirror(cluster.node("m1"));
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
