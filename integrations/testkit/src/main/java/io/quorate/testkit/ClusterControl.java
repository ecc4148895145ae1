package io.quorate.testkit;

import io.quorate.client.Admin;
import io.quorate.client.ClusterStatus;
import io.quorate.client.NodeStatus;
import io.quorate.client.QuorateException;
import io.quorate.client.TlsOptions;
import io.quorate.harness.fault.DiskStallFault;
import io.quorate.harness.fault.Fault;
import io.quorate.harness.fault.PartitionFault;
import io.quorate.harness.local.CertificateDirectory;
import io.quorate.harness.local.LocalCluster;
import io.quorate.harness.local.LocalNode;
import io.quorate.harness.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Inspects a test cluster and injects faults into it. The operations correspond to those of the
 * {@code quorate} command, including the fault injection of {@code quorate drill}. Declare a
 * parameter of this type in a class annotated with {@link QuorateCluster} to obtain an instance:
 *
 * {@snippet :
 * @Test
 * void failsOverWhenTheLeaderIsPartitioned(QuorateClient client, ClusterControl cluster) {
 *   var leader = cluster.leader();
 *   try (var partition = cluster.partition(leader).fromAll()) {
 *     cluster.awaitLeaderOtherThan(leader);
 *     client.kv().put("order:1", "paid");
 *   }
 * }
 * }
 *
 * <p>Nodes are named {@code n1}, {@code n2}, and so on. Every method blocks until its operation
 * completes. A method that cannot complete throws {@link IllegalStateException}, or the exception
 * that the corresponding command would report. The timeout for all waits is {@link
 * QuorateCluster#timeoutSeconds}.
 *
 * <p>Not thread-safe.
 */
public final class ClusterControl {
  private static final long POLL_INTERVAL_MS = 50;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration MAX_PARTITION_DURATION = Duration.ofMinutes(10);

  private final LocalCluster processes;
  private final Admin admin;
  private final Duration timeout;
  private final Map<String, StalledDisk> stalledDisks = new HashMap<>();
  private @Nullable NetworkPartition activePartition;

  ClusterControl(LocalCluster processes, Admin admin, Duration timeout) {
    this.processes = processes;
    this.admin = admin.withTimeout(REQUEST_TIMEOUT);
    this.timeout = timeout;
  }

  /**
   * Returns the names of all nodes.
   *
   * @return the node names, voters first
   */
  public List<String> nodes() {
    return processes.nodes().stream().map(LocalNode::name).toList();
  }

  /**
   * Returns the client endpoints of all nodes, for tests that build their own client.
   *
   * @return one {@code host:port} address per node
   */
  public List<String> endpoints() {
    return processes.endpoints();
  }

  /**
   * Returns the directory with the cluster's CA certificate, {@code ca.pem}, and the
   * administrator's certificate and key, {@code admin.pem} and {@code admin-key.pem}.
   *
   * @return the directory, which is deleted with the cluster
   * @throws IllegalStateException if {@link QuorateCluster#tls} is not set
   */
  public Path certificateDirectory() {
    return certificates().path();
  }

  /**
   * Returns options with which a client authenticates as a user, issuing a certificate on first
   * use. Except for {@code admin}, the user must also be created with {@link Admin#auth}.
   *
   * @param user the user's name: letters, digits, periods, underscores, hyphens, at signs and
   *     colons
   * @return the options, for {@link io.quorate.client.QuorateClientBuilder#tls}
   * @throws IllegalArgumentException if the name is invalid
   * @throws IllegalStateException if {@link QuorateCluster#tls} is not set
   */
  public TlsOptions tlsOptions(String user) {
    if (!user.matches("[\\w.@:-]{1,64}")) {
      throw new IllegalArgumentException("\"" + user + "\" is not a valid user name");
    }
    var certificates = certificates();
    // The prefix keeps a user named like a node from receiving that node's certificate.
    var name = "user." + user + ".client";
    if (!certificates.contains(name)) {
      var expires = Instant.now().plus(CertificateDirectory.CA_LIFETIME);
      Faults.run(
          () -> certificates.write(name, certificates.authority().issueClient(user, expires)));
    }
    return certificates.clientOptions(name);
  }

  /**
   * Returns options with which a client presents a node's own certificate. A node that cannot reach
   * a majority requires it for a recovery, a promotion that accepts loss, or a backup.
   *
   * @return the options, for {@link io.quorate.client.QuorateClientBuilder#tls}
   * @throws IllegalStateException if {@link QuorateCluster#tls} is not set
   */
  public TlsOptions nodeTlsOptions(String node) {
    return certificates().clientOptions(processes.node(node).name());
  }

  private CertificateDirectory certificates() {
    if (!processes.file().tls()) {
      throw new IllegalStateException(
          "the cluster has no certificates; set @QuorateCluster(tls = true)");
    }
    return processes.file().certificates();
  }

  /**
   * Returns the current status, as reported by the cluster.
   *
   * @throws QuorateException if the cluster does not respond within 2 seconds
   */
  public ClusterStatus status() {
    return admin.status();
  }

  /**
   * Blocks until the cluster has a leader that accepts writes.
   *
   * @return the name of the leader
   * @throws IllegalStateException if the timeout expires
   */
  public String leader() {
    return await("the cluster has no leader", () -> leaderOtherThan(""));
  }

  /**
   * Returns all nodes except the leader, blocking until there is a leader.
   *
   * @return the names of the other nodes, including learners and nodes that are not running
   * @throws IllegalStateException if the timeout expires
   */
  public List<String> followers() {
    var leader = leader();
    return nodes().stream().filter(node -> !node.equals(leader)).toList();
  }

  /**
   * Blocks until a node other than the given one is the leader and accepts writes.
   *
   * @param node the name of the node to exclude, usually the previous leader
   * @return the name of the new leader
   * @throws IllegalStateException if the timeout expires
   */
  public String awaitLeaderOtherThan(String node) {
    return await("the cluster has no leader other than " + node, () -> leaderOtherThan(node));
  }

  private Optional<String> leaderOtherThan(String excluded) {
    var status = admin.status();
    return status.leader().filter(leader -> status.writable() && !leader.equals(excluded));
  }

  /**
   * Blocks until the cluster accepts writes.
   *
   * @throws IllegalStateException if the timeout expires
   */
  public void awaitWritable() {
    await(
        "the cluster does not accept writes",
        () -> Optional.of(admin.status()).filter(ClusterStatus::writable));
  }

  /**
   * Blocks until the cluster accepts writes and every node is serving requests.
   *
   * @throws IllegalStateException if the timeout expires
   */
  public void awaitHealthy() {
    await("the cluster is not healthy", () -> Optional.of(admin.status()).filter(this::isHealthy));
  }

  private boolean isHealthy(ClusterStatus status) {
    return status.writable()
        && processes.nodes().stream().allMatch(node -> isHealthy(status, node));
  }

  /**
   * Returns whether the node is serving requests in its configured role, as a voter or a learner.
   * Serving alone is not enough, because a voter that rejoins as a new member serves requests
   * briefly before it can vote again.
   */
  private static boolean isHealthy(ClusterStatus status, LocalNode node) {
    return status.nodes().stream()
        .anyMatch(each ->
            each.name().equals(node.name())
                && each.reachable()
                && each.state() == NodeStatus.State.RUNNING
                && each.voter() != node.learner());
  }

  /**
   * Kills the leader's process with SIGKILL. Does not wait for a new leader.
   *
   * @return the name of the killed node
   * @throws IllegalStateException if the cluster has no leader within the timeout
   */
  public String killLeader() {
    var leader = leader();
    kill(leader);
    return leader;
  }

  /**
   * Kills a node's process with SIGKILL, which simulates a crash.
   *
   * @param node the name of a running node
   */
  public void kill(String node) {
    Faults.run(() -> processes.kill(processes.node(node)));
  }

  /**
   * Starts a node that was killed. Returns as soon as the node responds, which may be before it has
   * caught up.
   *
   * @throws IllegalStateException if the node is on either side of a network partition
   */
  public void start(String node) {
    requireNotPartitioned(node);
    Faults.run(() -> processes.startAndAwait(processes.node(node), timeout));
  }

  private void requireNotPartitioned(String node) {
    if (activePartition != null && activePartition.involves(node)) {
      throw new IllegalStateException(
          node + " is partitioned, and a new process would bypass the partition; heal it first");
    }
  }

  /**
   * Restarts a node gracefully and blocks until it serves requests again. The process receives
   * SIGTERM, and is killed if it has not exited after 30 seconds. A drained node is eligible for
   * leadership again after the restart.
   *
   * @param node the name of a running node
   * @throws IllegalStateException if the node is on either side of a network partition, its disk is
   *     stalled, or the timeout expires
   */
  public void restart(String node) {
    requireRestartable(node);
    var local = processes.node(node);
    // Look up the process first, because the lookup throws if the node is not running.
    var _ = processes.process(local);
    Faults.run(new Fault.GracefulStop(node, processes)::inject);
    start(node);
    await(
        node + " is not serving requests",
        () -> Optional.of(admin.status()).filter(status -> isHealthy(status, local)));
  }

  private void requireRestartable(String node) {
    requireNotPartitioned(node);
    if (stalledDisks.containsKey(node)) {
      throw new IllegalStateException(
          "the disk of " + node + " is stalled, so its process cannot exit; resume the disk first");
    }
  }

  /**
   * {@linkplain #restart Restarts} the nodes one at a time, as in a rolling upgrade. The current
   * leader restarts last. Waits for the cluster to be healthy before and after each restart.
   *
   * @throws IllegalStateException if a node is partitioned, a disk is stalled, or the timeout
   *     expires
   */
  public void rollingRestart() {
    nodes().forEach(this::requireRestartable);
    awaitHealthy();
    var leader = leader();
    var order = new ArrayList<>(nodes());
    order.remove(leader);
    order.add(leader);
    for (var node : order) {
      restart(node);
      awaitHealthy();
    }
  }

  /**
   * Pauses a node's process with SIGSTOP. Its connections stay open, but it does not respond.
   *
   * @param node the name of a running node
   */
  public void pause(String node) {
    process(node).pause();
  }

  /** Resumes a {@linkplain #pause paused} node with SIGCONT. */
  public void resume(String node) {
    Faults.cleanUp(() -> process(node).resume());
  }

  private NodeProcess process(String node) {
    return processes.process(processes.node(node));
  }

  /**
   * Kills a node, empties its data directory and starts it again, which simulates replacing the
   * machine. The node rejoins the other nodes and never bootstraps a new cluster.
   */
  public void wipe(String node) {
    Faults.run(new Fault.Wipe(node, processes)::inject);
    start(node);
  }

  /**
   * Transfers leadership to the most suitable node.
   *
   * @return the name of the new leader
   * @throws QuorateException if the transfer fails
   */
  public String stepDown() {
    return admin.withTimeout(timeout).stepDown().leader();
  }

  /**
   * Transfers leadership to the given voter, retrying until that node is able to become leader.
   *
   * @param node the name of a voter
   * @throws IllegalStateException if the timeout expires
   */
  public void transferTo(String node) {
    processes.node(node);
    await(
        node + " is not the leader",
        () -> Optional.of(admin.withTimeout(timeout).transferLeadership(node, timeout)));
  }

  /**
   * Drains a node, as an operator would before maintenance. A drained node keeps serving requests
   * but is not eligible for leadership. If the node is the leader, it transfers leadership shortly
   * after this method returns; use {@link #awaitLeaderOtherThan} to wait for the transfer.
   *
   * @throws QuorateException if the request fails
   */
  public void drain(String node) {
    processes.node(node);
    var _ = admin.withTimeout(timeout).drainNode(node);
  }

  /**
   * Makes a {@linkplain #drain drained} node eligible for leadership again.
   *
   * @throws QuorateException if the request fails
   */
  public void undrain(String node) {
    processes.node(node);
    var _ = admin.withTimeout(timeout).undrainNode(node);
  }

  /**
   * Checks the prerequisites of {@link #stallDisk}: Linux, root privileges, {@code fsfreeze}, and a
   * dedicated file system for the node's data. The test kit does not create that file system; it
   * puts all nodes in one temporary directory.
   *
   * @return the reason why the disk cannot be stalled, or empty if it can
   */
  public Optional<String> missingForStalledDisk(String node) {
    return Faults.call(() -> stall(node).unsupportedReason());
  }

  /**
   * Stalls a node's disk with {@code fsfreeze}, so that writes to it block without failing. The
   * stall lasts until {@link StalledDisk#close}, {@link #resumeDisk} or {@link #heal} is called,
   * and at most 40 seconds.
   *
   * @return a handle that resumes the disk when closed
   * @throws IllegalStateException if the disk is already stalled, or a {@linkplain
   *     #missingForStalledDisk prerequisite} is missing
   */
  public StalledDisk stallDisk(String node) {
    if (stalledDisks.containsKey(node)) {
      throw new IllegalStateException("the disk of " + node + " is already stalled");
    }
    var handle = new StalledDisk(stall(node));
    inject(handle.stall);
    stalledDisks.put(node, handle);
    return handle;
  }

  /** Resumes a node's stalled disk. Does nothing if the disk is not stalled. */
  public void resumeDisk(String node) {
    processes.node(node);
    var stalled = stalledDisks.get(node);
    if (stalled != null) stalled.close();
  }

  private DiskStallFault stall(String node) {
    processes.node(node);
    // Protect the file system of the working directory from being frozen, because the tests write
    // to it.
    return new DiskStallFault(node, processes, List.of(Path.of("").toAbsolutePath()));
  }

  /** Represents a disk stall, which lasts until this handle is closed. Not thread-safe. */
  public final class StalledDisk implements AutoCloseable {
    private final DiskStallFault stall;

    private StalledDisk(DiskStallFault stall) {
      this.stall = stall;
    }

    /** Resumes the disk. Does nothing if it has already been resumed. */
    @Override
    public void close() {
      if (stalledDisks.remove(stall.node(), this)) Faults.cleanUp(stall::undo);
    }
  }

  /**
   * Checks the prerequisites of {@link #partition}: Linux, root privileges, {@code nft}, and more
   * than one node.
   *
   * @return the reason why partitions cannot be created, or empty if they can
   */
  public Optional<String> missingForPartitions() {
    if (nodes().size() == 1) return Optional.of("a single-node cluster cannot be partitioned");
    return Faults.call(() -> new PartitionFault(nodes().getFirst(), processes).unsupportedReason());
  }

  /**
   * Begins a network partition between a node and its peers, as in {@code
   * partition("n1").from("n2")}. Clients can still reach the node.
   *
   * <p>Only one partition can exist at a time. It lasts until {@link NetworkPartition#close} or
   * {@link #heal} is called, and at most ten minutes.
   *
   * @param node the name of the node to isolate
   * @return a builder that selects the other side and creates the partition
   */
  public PartitionBuilder partition(String node) {
    processes.node(node);
    return new PartitionBuilder(node);
  }

  /** Selects the peers from which a node is partitioned. Not thread-safe. */
  public final class PartitionBuilder {
    private final String node;

    private PartitionBuilder(String node) {
      this.node = node;
    }

    /**
     * Partitions the node from the given nodes, in both directions.
     *
     * @param others the names of one or more other nodes
     * @return a handle that heals the partition when closed
     * @throws IllegalArgumentException if {@code others} is empty or contains the node itself
     * @throws IllegalStateException if a partition already exists, one of the nodes is not running,
     *     or a {@linkplain ClusterControl#missingForPartitions prerequisite} is missing
     */
    public NetworkPartition from(String... others) {
      return create(List.of(others));
    }

    /**
     * Partitions the node from all other nodes, in both directions.
     *
     * @return a handle that heals the partition when closed
     * @throws IllegalArgumentException if the cluster has only one node
     * @throws IllegalStateException if a partition already exists, a node is not running, or a
     *     {@linkplain ClusterControl#missingForPartitions prerequisite} is missing
     */
    public NetworkPartition fromAll() {
      return create(nodes().stream().filter(other -> !other.equals(node)).toList());
    }

    private NetworkPartition create(List<String> others) {
      if (activePartition != null) {
        throw new IllegalStateException(
            activePartition.partition.node()
                + " is already partitioned; partitions are created one at a time, so heal it"
                + " first");
      }
      if (others.isEmpty() || others.contains(node)) {
        throw new IllegalArgumentException(
            "expected one or more other nodes to partition from, found " + others);
      }
      var all = new ArrayList<>(others);
      all.add(node);
      for (var each : all) {
        // Each node must be running, because its network connections are looked up by process ID.
        if (NodeProcess.find(processes.node(each)).isEmpty()) {
          throw new IllegalStateException(each + " is not running and cannot be partitioned");
        }
      }
      var handle =
          new NetworkPartition(
              new PartitionFault(node, others, MAX_PARTITION_DURATION, processes), all);
      inject(handle.partition);
      activePartition = handle;
      return handle;
    }
  }

  /** Represents a network partition, which lasts until this handle is closed. Not thread-safe. */
  public final class NetworkPartition implements AutoCloseable {
    private final PartitionFault partition;
    private final List<String> nodes;

    private NetworkPartition(PartitionFault partition, List<String> nodes) {
      this.partition = partition;
      this.nodes = nodes;
    }

    private boolean involves(String node) {
      return nodes.contains(node);
    }

    /** Heals the partition. Does nothing if it has already been healed. */
    @Override
    public void close() {
      if (activePartition != this) return;
      activePartition = null;
      Faults.cleanUp(partition::undo);
    }
  }

  /** Injects a fault, and undoes it if the injection fails partway. */
  private static void inject(Fault fault) {
    Faults.run(() -> {
      var refusal = fault.unsupportedReason();
      if (refusal.isPresent()) throw new IllegalStateException(refusal.get());
      try {
        fault.prepare();
        fault.inject();
      } catch (IOException | InterruptedException | RuntimeException e) {
        Faults.cleanUp(fault::undo);
        throw e;
      }
    });
  }

  /**
   * Undoes disk stalls and network partitions. These faults change the host, so they would remain
   * after the nodes exit, and a stalled disk would even prevent its node from exiting.
   */
  void healHostFaults() {
    try {
      List.copyOf(stalledDisks.values()).forEach(StalledDisk::close);
    } finally {
      if (activePartition != null) activePartition.close();
    }
  }

  /**
   * Undoes all faults and blocks until every node is serving requests. Resumes stalled disks and
   * paused nodes, heals the partition, starts killed nodes, and undrains drained nodes.
   *
   * @throws IllegalStateException if the timeout expires
   */
  public void heal() {
    healHostFaults();
    var stopped = new ArrayList<String>();
    for (var node : processes.nodes()) {
      if (NodeProcess.find(node).isPresent()) {
        resume(node.name());
      } else {
        stopped.add(node.name());
      }
    }
    stopped.forEach(this::start);
    await("the cluster is not healthy", this::undrainUntilHealthy);
  }

  private Optional<ClusterStatus> undrainUntilHealthy() {
    var status = admin.status();
    for (var node : status.nodes()) {
      if (node.state() == NodeStatus.State.DRAINING) {
        var _ = admin.undrainNode(node.name());
      }
    }
    return Optional.of(status).filter(this::isHealthy);
  }

  private <T> T await(String timeoutMessage, Supplier<Optional<T>> probe) {
    var deadline = System.nanoTime() + timeout.toNanos();
    var lastError = "";
    do {
      try {
        var found = probe.get();
        if (found.isPresent()) return found.get();
        lastError = "";
      } catch (QuorateException e) {
        lastError = ": " + e.getMessage();
      }
      Faults.run(() -> Thread.sleep(POLL_INTERVAL_MS));
    } while (System.nanoTime() < deadline);
    throw new IllegalStateException(
        "timed out after %d s: %s%s".formatted(timeout.toSeconds(), timeoutMessage, lastError));
  }
}
