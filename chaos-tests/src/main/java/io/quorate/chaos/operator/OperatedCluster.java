package io.quorate.chaos.operator;

import io.quorate.chaos.TestLog;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterBuilder;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.client.Bytes;
import io.quorate.client.KeyValue;
import io.quorate.client.ScanOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * One of the two clusters that the simulated operator manages. Tracks its members, a spare node,
 * and the ID of the Raft group that was bootstrapped last. Both clusters have the same cluster
 * name, as is common in practice.
 */
final class OperatedCluster {
  /**
   * How long to wait for an expected event, such as a node starting to serve. The timeout is long
   * because the test machine may be heavily loaded.
   */
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final String READY_KEY = "chaos/ready";

  private final String name;
  private final int members;
  private final SplittableRandom random;
  private Cluster cluster;
  private Bytes group = Bytes.EMPTY;

  OperatedCluster(String name, int members, Path directory, SplittableRandom random) {
    this.name = name;
    this.members = members;
    this.random = random;
    this.cluster =
        Cluster.named(name).nodes(members).laterNodes(1).in(directory.resolve(name)).build();
  }

  /**
   * Returns the ID of the Raft group that the simulated operator bootstrapped for this cluster. The
   * test fails if a node of this cluster accepts writes as a member of any other Raft group.
   */
  Bytes group() {
    return group;
  }

  Cluster cluster() {
    return cluster;
  }

  List<ClusterNode> members() {
    return cluster.nodes().subList(0, members);
  }

  /**
   * Returns the spare node, which is not a member and which the simulated operator can try to add
   * to the cluster.
   */
  ClusterNode spare() {
    return cluster.nodes().getLast();
  }

  ClusterNode randomMember(SplittableRandom from) {
    return members().get(from.nextInt(members));
  }

  List<String> endpoints() {
    return members().stream().map(ClusterNode::address).toList();
  }

  /** Returns the {@code members} setting with the members' current addresses. */
  String memberList() {
    return members().stream()
        .map(node -> node.name() + "=" + node.address())
        .collect(Collectors.joining(",", "members=", ""));
  }

  /** Wipes all members and bootstraps a new cluster. */
  void bootstrap() {
    startEmpty();
    awaitBootstrapped();
  }

  void startEmpty() {
    members().forEach(ClusterNode::wipe);
    members().forEach(this::start);
  }

  void awaitBootstrapped() {
    cluster = cluster.recreateClient();
    awaitHealthy();
    group = cluster.client().kv().put(READY_KEY, "founded").write().token().group();
    TestLog.line("  %s was bootstrapped as Raft group %s", name, group);
  }

  /**
   * Starts a member with the correct configuration. With a probability of 25%, the member is killed
   * shortly after startup and then started again.
   */
  void start(ClusterNode node) {
    node.start(memberList());
    if (random.nextInt(4) == 0) {
      var delayMs = random.nextInt(1_000);
      sleep(delayMs);
      TestLog.line("  kill -9 %s %d ms after its start", label(node), delayMs);
      if (node.isRunning()) {
        node.kill();
      }
      node.start(memberList());
    }
  }

  /** Blocks until the cluster accepts writes and every member is serving. */
  void awaitHealthy() {
    cluster.awaitWritable(TIMEOUT);
    cluster.awaitAllServing(TIMEOUT);
  }

  /**
   * Returns all keys that the test's clients have written to this cluster, read with a linearizable
   * scan.
   */
  Set<String> keys() {
    var keys = new HashSet<String>();
    try (var cursor =
        cluster.client().kv().scan(ScanOptions.prefix(Bytes.utf8(BackgroundWriter.PREFIX)))) {
      cursor.forEach((KeyValue pair) -> keys.add(pair.keyString()));
    }
    return keys;
  }

  /**
   * Replaces the test's client for this cluster, so that it uses the members' new addresses after
   * they have moved.
   */
  void recreateClient() {
    cluster = cluster.recreateClient();
  }

  String label(ClusterNode node) {
    return name + "/" + node;
  }

  void fail(Throwable failure) {
    ClusterBuilder.fail(cluster, failure);
  }

  void discard() {
    ClusterBuilder.discard(cluster);
  }

  private static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
