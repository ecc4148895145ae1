package io.quorate.harness.fault;

import io.quorate.harness.HarnessException;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.local.NodeProcess;
import io.quorate.harness.os.Shell;
import io.quorate.harness.os.TcpConnections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/*
 * All nodes of a local cluster use 127.0.0.1, and clients connect to the same port as peers, so an
 * address or port alone does not identify peer traffic. The rules therefore match in two ways:
 *
 * - Existing connections are matched by their port pair, found through the processes that own the
 * sockets.
 * - New connections are matched by the cgroup of the connecting process. The node processes are
 * moved into two cgroups beforehand. The first packet is dropped, so the connection is never
 * established.
 *
 * The port pairs cover connections opened before the move, and the cgroups cover those opened
 * after it. Connections that were being established during the move are found by scanning again.
 */
/**
 * Isolates a node from its peers in both directions while clients can still reach it. The rules are
 * kept in a dedicated nftables table, which is deleted to revert the fault. Only one partition per
 * cluster can be active at a time.
 */
public final class PartitionFault implements Fault {
  private static final int MAX_SCANS = 5;

  private final String node;
  private final List<String> peers;
  private final Duration maxDuration;
  private final LocalCluster cluster;
  private final String table;
  private @Nullable ControlGroup isolatedGroup;
  private @Nullable ControlGroup peerGroup;
  private @Nullable FaultRevertWatchdog watchdog;
  private Set<TcpConnections.End> blocked = Set.of();

  /** Creates a partition that isolates the node from all other nodes. */
  public PartitionFault(String node, LocalCluster cluster) {
    this(
        node,
        cluster.nodes().stream().map(LocalNode::name).filter(name -> !name.equals(node)).toList(),
        Duration.ofSeconds(30),
        cluster);
  }

  /**
   * Creates a partition that isolates the node from the given peers.
   *
   * @param peers the names of the peers
   * @param maxDuration how long the partition is expected to last at most; if it lasts much longer,
   *     a separate watchdog process removes it, even if this process has exited
   */
  public PartitionFault(
      String node, List<String> peers, Duration maxDuration, LocalCluster cluster) {
    this.node = node;
    this.peers = List.copyOf(peers);
    this.maxDuration = maxDuration;
    this.cluster = cluster;
    // Name the nftables table after the cluster's first port, so that it differs from the tables
    // of other clusters on this machine.
    this.table = "quorate_drill_" + cluster.nodes().getFirst().ports().getFirst();
  }

  @Override
  public String node() {
    return node;
  }

  @Override
  public Duration maxDuration() {
    return maxDuration;
  }

  @Override
  public Optional<String> unsupportedReason() throws IOException {
    if (!Files.exists(Path.of("/proc/self/mountinfo"))) {
      return Optional.of("partitioning the network requires Linux and its packet filter");
    }
    if (!Shell.isRoot()) {
      return Optional.of("changing the packet filter requires root");
    }
    if (Shell.tool("nft").isEmpty()) {
      return Optional.of("nft was not found; install the nftables package");
    }
    if (ControlGroup.root().isEmpty()) {
      return Optional.of("cgroup v2 must be mounted under /sys/fs/cgroup");
    }
    return checkKernelSupport();
  }

  private Optional<String> checkKernelSupport() throws IOException {
    var root = ControlGroup.root().orElseThrow();
    ControlGroup probe = null;
    try {
      probe = ControlGroup.create(root, groupName("probe"));
      Shell.runWithInput(rules(probe.name(), probe.name(), Set.of()), "nft", "--check", "-f", "-");
      return Optional.empty();
    } catch (IOException | HarnessException e) {
      return Optional.of("could not set up the nftables rules or cgroups: " + e.getMessage());
    } finally {
      if (probe != null) probe.delete();
    }
  }

  @Override
  public void prepare() throws IOException {
    // Delete any nftables table that an earlier drill left behind when it was killed.
    deleteTable();
    var root = ControlGroup.root().orElseThrow();
    var nodeCgroup = ControlGroup.create(root, groupName("one"));
    isolatedGroup = nodeCgroup;
    var peerCgroup = ControlGroup.create(root, groupName("others"));
    peerGroup = peerCgroup;
    nodeCgroup.add(root, pid(cluster.node(node)));
    for (var other : otherNodes()) peerCgroup.add(root, pid(other));
    watchdog =
        FaultRevertWatchdog.start(
            "%s delete table inet %s; %s; %s"
                .formatted(nft(), table, nodeCgroup.deleteCommands(), peerCgroup.deleteCommands()),
            maxDuration());
    blocked = connections();
  }

  @Override
  public void inject() throws IOException {
    if (isolatedGroup == null || peerGroup == null)
      throw new IllegalStateException("prepare() has not been called");
    apply(rules(isolatedGroup.name(), peerGroup.name(), blocked));
    for (var scan = 0; scan < MAX_SCANS; scan++) {
      var now = connections();
      now.removeAll(blocked);
      if (now.isEmpty()) return;
      apply("add element inet " + table + " pairs " + portPairSet(now));
      blocked.addAll(now);
    }
  }

  private Set<TcpConnections.End> connections() throws IOException {
    return TcpConnections.between(
        pid(cluster.node(node)), otherNodes().stream().map(this::pid).toList());
  }

  /**
   * Returns the definition of the complete nftables table, which {@code nft} applies atomically.
   */
  private String rules(String nodeCgroup, String peerCgroup, Set<TcpConnections.End> blocked) {
    var elements = blocked.isEmpty() ? "" : " elements = " + portPairSet(blocked) + ";";
    return """
    table inet %s {
      set pairs { type inet_service . inet_service;%s }
      chain cut {
        type filter hook output priority -10; policy accept;
        tcp sport . tcp dport @pairs drop
        socket cgroupv2 level 1 "%s" tcp dport { %s } drop
        socket cgroupv2 level 1 "%s" tcp dport { %s } drop
      }
    }
    """
        .formatted(
            table,
            elements,
            nodeCgroup,
            ports(otherNodes()),
            peerCgroup,
            ports(List.of(cluster.node(node))));
  }

  /** Formats the port pairs of the connections, in both directions, as an nftables set. */
  private static String portPairSet(Set<TcpConnections.End> ends) {
    var pairs = new TreeSet<String>();
    for (var end : ends) {
      pairs.add(end.local() + " . " + end.remote());
      pairs.add(end.remote() + " . " + end.local());
    }
    return "{ " + String.join(", ", pairs) + " }";
  }

  private static String ports(List<LocalNode> nodes) {
    return nodes.stream()
        .flatMap(localNode -> localNode.ports().stream())
        .map(String::valueOf)
        .collect(Collectors.joining(", "));
  }

  @Override
  public void undo() throws IOException {
    deleteTable();
    if (isolatedGroup != null) isolatedGroup.delete();
    if (peerGroup != null) peerGroup.delete();
    if (watchdog != null) watchdog.release();
  }

  private void deleteTable() throws IOException {
    // Add the table first, so that deleting it succeeds even if it did not exist.
    apply("add table inet %s\ndelete table inet %s\n".formatted(table, table));
  }

  private List<LocalNode> otherNodes() {
    return peers.stream().map(cluster::node).toList();
  }

  private long pid(LocalNode localNode) {
    return NodeProcess.find(localNode).map(NodeProcess::pid).orElse(-1L);
  }

  private String groupName(String role) {
    return "quorate-drill-" + ProcessHandle.current().pid() + "-" + role;
  }

  private static String nft() {
    return Shell.tool("nft").orElse("nft");
  }

  private static void apply(String rules) {
    Shell.runWithInput(rules, "nft", "-f", "-");
  }
}
