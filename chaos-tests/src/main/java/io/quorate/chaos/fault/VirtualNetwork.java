package io.quorate.chaos.fault;

import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodePlacement;
import io.quorate.harness.os.Shell;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * A virtual network that runs each node in its own network namespace. A bridge in the test JVM's
 * namespace connects the nodes, so test clients can reach every node even while the nodes are
 * partitioned from each other. Partitions and packet loss also affect established connections.
 */
public final class VirtualNetwork implements NodePlacement, AutoCloseable {
  private static final String SUBNET = "10.77.0.";
  private static final String CLIENTS = SUBNET + "100";
  private static final int PORT = 7400;

  // The nftables rules of each node. Packets from the addresses in the set `cut` are dropped. The
  // other chains contain rules only while a fault is active.
  private static final String RULES =
      "table inet chaos { set cut { type ipv4_addr; };"
          + " chain in { type filter hook input priority -10; ip saddr @cut drop; };"
          + " chain loss { type filter hook input priority -9; };"
          + " chain refuse { type filter hook input priority -8; };"
          + " chain replies { type filter hook output priority -8; }; }";

  private final List<String> namespaces = new ArrayList<>();
  private final Map<ClusterNode, DelayedLink> delays = new HashMap<>();

  private VirtualNetwork() {}

  public static VirtualNetwork create() {
    Shell.script("ip link add br0 type bridge");
    Shell.script("ip link set br0 up");
    Shell.script("ip addr add " + CLIENTS + "/24 dev br0");
    return new VirtualNetwork();
  }

  /** Returns a node's location. A later cluster reuses the namespaces of an earlier one. */
  @Override
  public Location allocate(int number) {
    var namespace = "q" + number;
    if (!namespaces.contains(namespace)) {
      addNamespace(namespace, number);
    }
    var ip = Shell.tool("ip").orElseThrow();
    return new Location(SUBNET + number, PORT, List.of(ip, "netns", "exec", namespace));
  }

  private void addNamespace(String namespace, int number) {
    Shell.script("ip netns add " + namespace);
    namespaces.add(namespace);
    Shell.script("ip link add v" + number + " type veth peer name eth0 netns " + namespace);
    Shell.script("ip link set v" + number + " master br0 up");
    Shell.script("ip -n " + namespace + " link set lo up");
    Shell.script("ip -n " + namespace + " addr add " + SUBNET + number + "/24 dev eth0");
    Shell.script("ip -n " + namespace + " link set eth0 up");
    nft(namespace, RULES);
  }

  /**
   * Partitions {@code node} from all other nodes in both directions. Clients in this JVM can still
   * reach it.
   */
  public void isolate(ClusterNode node, List<ClusterNode> all) {
    for (var other : all) {
      if (other != node) {
        cut(node, other);
      }
    }
  }

  /** Drops all traffic between two nodes in both directions. */
  public void cut(ClusterNode one, ClusterNode other) {
    cutOneWay(one, other);
    cutOneWay(other, one);
  }

  /** Drops all packets from {@code from} to {@code to}, including TCP acknowledgments. */
  public void cutOneWay(ClusterNode from, ClusterNode to) {
    nft(namespace(to), "add element inet chaos cut { " + ip(from) + " }");
  }

  /** Limits the total outbound bandwidth of {@code node}, in kilobits per second. */
  public void limitOutbound(ClusterNode node, int kilobits) {
    Shell.script(
        "ip netns exec %s tc qdisc add dev eth0 root tbf rate %dkbit burst 4kb latency 400ms"
            .formatted(namespace(node), kilobits));
  }

  /** Removes the limit set by {@link #limitOutbound}. */
  public void removeOutboundLimit(ClusterNode node) {
    Shell.script("ip netns exec " + namespace(node) + " tc qdisc del dev eth0 root");
  }

  /** Limits the total inbound bandwidth of {@code node}, in kilobits per second. */
  public void limitInbound(ClusterNode node, int kilobits) {
    Shell.script(
        "tc qdisc add dev %s root tbf rate %dkbit burst 16kb latency 400ms"
            .formatted(device(node), kilobits));
  }

  /** Removes the limit set by {@link #limitInbound}. */
  public void removeInboundLimit(ClusterNode node) {
    Shell.script("tc qdisc del dev " + device(node) + " root");
  }

  /** Returns the number of TCP segments that the kernel of {@code node} has sent again. */
  public long retransmittedSegments(ClusterNode node) {
    return Long.parseLong(
        Shell.script(
            "ip netns exec %s nstat -asz TcpRetransSegs | awk '/^Tcp/ {print $2}'"
                .formatted(namespace(node))));
  }

  /** Returns the name of the node's veth device in this JVM's namespace. */
  private static String device(ClusterNode node) {
    return "v" + namespace(node).substring(1);
  }

  /**
   * Delays every packet to and from {@code node} by {@code delay} plus a random time of up to
   * {@code jitter}. Each packet gets its own delay, so packets are reordered.
   */
  public void delay(ClusterNode node, Duration delay, Duration jitter, SplittableRandom random) {
    var number = namespace(node).substring(1);
    delays.put(node, new DelayedLink("near" + number, "far" + number, delay, jitter, random));
    Shell.script("ip link add d" + number + " type bridge");
    Shell.script("ip link set near" + number + " master br0 up");
    Shell.script("ip link set far" + number + " master d" + number + " up");
    Shell.script("ip link set d" + number + " up");
    Shell.script("ip link set v" + number + " master d" + number);
  }

  /** Removes the delay set by {@link #delay}. Packets that are still queued are lost. */
  public void removeDelay(ClusterNode node) {
    var line = delays.remove(node);
    if (line == null) {
      return;
    }
    var number = namespace(node).substring(1);
    Shell.script("ip link set v" + number + " master br0");
    Shell.script("ip link del d" + number);
    line.close();
  }

  /**
   * Drops {@code percent} percent of the packets that other nodes send to {@code node}. TCP turns
   * the loss into latency.
   */
  public void dropPackets(ClusterNode node, int percent) {
    nft(
        namespace(node),
        "add rule inet chaos loss ip saddr != "
            + CLIENTS
            + " numgen random mod 100 < "
            + percent
            + " drop");
  }

  /**
   * Rejects connections from {@code from} to a port of {@code to} as if the port were closed, and
   * resets the existing ones. This simulates a new or misconfigured firewall rule.
   */
  public void reject(ClusterNode from, ClusterNode to, int port) {
    nft(
        namespace(to),
        "add rule inet chaos refuse ip saddr %s tcp dport %d reject with tcp reset"
            .formatted(ip(from), port));
    reset(from, to, port);
  }

  /** Resets the connections from {@code from} to a port of {@code to}. */
  public void reset(ClusterNode from, ClusterNode to, int port) {
    Shell.script(
        "ip netns exec %s ss -H -K -t dst %s dport = %d".formatted(namespace(from), ip(to), port));
  }

  /**
   * Drops the responses that {@code node} sends from the given port to clients in this JVM. The
   * clients' requests still reach the node.
   */
  public void dropResponses(ClusterNode node, int port) {
    nft(
        namespace(node),
        "add rule inet chaos replies ip daddr %s tcp sport %d drop".formatted(CLIENTS, port));
  }

  /**
   * Undoes {@link #dropResponses} and resets the affected connections, so that no dropped response
   * is retransmitted.
   */
  public void restoreResponses(ClusterNode node, int port) {
    Shell.script(
        "ip netns exec %s ss -H -K -t dst %s sport = %d".formatted(namespace(node), CLIENTS, port));
    nft(namespace(node), "flush chain inet chaos replies");
    Shell.script("ss -H -K -t dst %s dport = %d".formatted(ip(node), port));
  }

  /**
   * Removes all partitions, packet loss and reject rules. Bandwidth limits and delays stay in
   * effect.
   */
  public void heal() {
    for (var namespace : namespaces) {
      nft(namespace, "flush set inet chaos cut");
      nft(namespace, "flush chain inet chaos loss");
      nft(namespace, "flush chain inet chaos refuse");
    }
  }

  private static String ip(ClusterNode node) {
    return node.address().substring(0, node.address().indexOf(':'));
  }

  private static String namespace(ClusterNode node) {
    return "q" + ip(node).substring(SUBNET.length());
  }

  private static void nft(String namespace, String rules) {
    Shell.run("ip", "netns", "exec", namespace, "nft", rules);
  }

  /** Deletes the namespaces and the bridge. All processes in the namespaces must have exited. */
  @Override
  public void close() {
    List.copyOf(delays.keySet()).forEach(this::removeDelay);
    // Delete the veth devices first. The kernel removes a deleted namespace's devices
    // asynchronously, and the next network reuses their names.
    namespaces.forEach(namespace -> Shell.script("ip link del v" + namespace.substring(1)));
    namespaces.forEach(namespace -> Shell.script("ip netns del " + namespace));
    Shell.script("ip link del br0");
  }
}
