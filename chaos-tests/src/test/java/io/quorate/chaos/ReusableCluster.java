package io.quorate.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/**
 * A cluster of three processes that all test classes in a JVM use in turn. Between tests, the
 * processes are paused, so that they use no CPU time. Tests must not run concurrently.
 *
 * <p>A test may kill, stop and pause nodes, but must leave all of them running. It must not change
 * the settings, the membership or the checks, or depend on the initial keys, term, leader, counters
 * or log lines.
 */
public enum ReusableCluster {
  /** The default configuration. */
  STANDARD("ci"),

  /** The preset {@code lan}, for tests with the tag {@link Tier#SERIAL}. */
  LAN("lan");

  private static final Map<ReusableCluster, Cluster> IDLE = new EnumMap<>(ReusableCluster.class);

  static {
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> IDLE.values().forEach(ClusterBuilder::discardChecked)));
  }

  private final String preset;

  ReusableCluster(String preset) {
    this.preset = preset;
  }

  /**
   * Runs a test like {@link ClusterBuilder#run}, but keeps the cluster if the test and {@link
   * Cluster#check} pass. After a failure, the next test gets a new cluster.
   */
  public void run(ClusterBuilder.Body body) throws Exception {
    var idle = IDLE.remove(this);
    var name = "reusable-" + name().toLowerCase(Locale.ROOT);
    var cluster = idle != null ? idle : Cluster.named(name).preset(preset).start();
    try {
      if (idle != null) resume(cluster);
      body.on(cluster);
      assertTrue(cluster.nodes().stream().allMatch(ClusterNode::isUp), "a node was left down");
      cluster.check();
      cluster.recreateClient().nodes().forEach(ClusterNode::pause);
    } catch (Exception | Error e) {
      ClusterBuilder.fail(cluster, e);
      throw e;
    }
    IDLE.put(this, cluster);
  }

  private static void resume(Cluster cluster) {
    var begin = System.nanoTime();
    cluster.nodes().forEach(ClusterNode::resume);
    cluster.awaitWritable(Cluster.TIMEOUT);
    cluster.awaitAllServing();
    TestLog.line("resumed the cluster in %d ms", (System.nanoTime() - begin) / 1_000_000);
  }
}
