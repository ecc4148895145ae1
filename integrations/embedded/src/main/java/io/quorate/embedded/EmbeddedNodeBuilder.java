package io.quorate.embedded;

import io.quorate.client.QuorateClient;
import io.quorate.client.internal.DurationText;
import io.quorate.client.internal.Ranges;
import io.quorate.server.ServerNodes;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.CloseableStack;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.ServerNode;
import io.quorate.server.security.TransportSecurity;
import io.quorate.status.NodeState;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * Configures and starts an {@link EmbeddedNode}. Obtain a builder from {@link Quorate#embedded}.
 * Not thread-safe.
 *
 * <pre>{@code
 * try (EmbeddedNode primary = Quorate.embedded().name("n1").primary().start();
 *     EmbeddedNode replica = Quorate.embedded().name("n2").replicaOf(primary.address()).start()) {
 *   primary.client().kv().put("greeting", "hello");
 * }
 * }</pre>
 */
public final class EmbeddedNodeBuilder {
  private static final String NAME = "node.name";
  private static final String MEMBERS = "members";
  private static final String ROLE = "replication.role";
  private static final String HOST = "listen.host";

  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The default settings of an embedded node. They keep its footprint small, tolerate a busy
   * machine, and disable features that only help on a dedicated host.
   */
  private static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          Map.entry("preset", "ci"),
          Map.entry("disk.ballast_bytes", "0"),
          Map.entry("election.transfer_timeout", "1s"),
          Map.entry("election.warm_up", "false"));

  private final Map<String, String> settings = new TreeMap<>();
  private @Nullable Path dataDir;
  private @Nullable String joinAddress;
  private Duration startTimeout = Duration.ofMinutes(1);

  EmbeddedNodeBuilder() {}

  /**
   * Sets the node's name. The default is the name of the data directory.
   *
   * @param name a name that is unique in the cluster
   */
  public EmbeddedNodeBuilder name(String name) {
    return set(NAME, name);
  }

  /**
   * Sets the directory in which the node keeps its data across restarts. The default is a temporary
   * directory, which {@link EmbeddedNode#close} deletes.
   */
  public EmbeddedNodeBuilder dataDir(Path directory) {
    dataDir = directory;
    return this;
  }

  /**
   * Sets the address on which the node listens. By default, the node uses free ports on 127.0.0.1.
   *
   * @param host the host name or IP address; an address other than loopback also requires {@link
   *     #tls} or the {@code insecure} setting
   * @param port the port for clients and other nodes, 1 to 65,533; Raft and HTTP use the next two
   *     ports
   */
  public EmbeddedNodeBuilder listen(String host, int port) {
    Ranges.between("port", port, 1, 65_533);
    return set(HOST, host).set("listen.base_port", Integer.toString(port));
  }

  /**
   * Makes the node require TLS on all its ports, and trust the self-signed certificate that ends
   * its own chain. All nodes can share one self-signed certificate. See {@link #tls(Path, Path,
   * Path)}.
   *
   * @param certificate a PEM file with the node's certificate chain
   * @param key a PEM file with the certificate's unencrypted key
   */
  public EmbeddedNodeBuilder tls(Path certificate, Path key) {
    return set("tls.cert_path", certificate.toString()).set("tls.key_path", key.toString());
  }

  /**
   * Makes the node require TLS on all its ports. The files are checked when the node starts, and
   * reloaded when they change. {@link EmbeddedNode#client} connects with the node's certificate.
   *
   * @param certificate a PEM file with the node's certificate chain; the certificate must name the
   *     node's host, which is 127.0.0.1 by default, and allow serverAuth and clientAuth
   * @param key a PEM file with the certificate's unencrypted key
   * @param ca a PEM file with the CAs that issue the certificates of nodes and clients
   */
  public EmbeddedNodeBuilder tls(Path certificate, Path key, Path ca) {
    return tls(certificate, key).set("tls.ca_path", ca.toString());
  }

  /**
   * Makes the node authenticate and authorize every request, which requires {@link #tls}. {@link
   * EmbeddedNode#client} is an administrator, and can create users with {@link
   * io.quorate.client.Admin#auth}.
   */
  public EmbeddedNodeBuilder requireAuth() {
    return set("auth.required", "true");
  }

  /**
   * Makes the node a primary, which bootstraps a cluster that replicas can join. Writes wait for
   * one replica, unless {@code replication.mode} selects another mode.
   */
  public EmbeddedNodeBuilder primary() {
    return set(ROLE, "primary");
  }

  /**
   * Makes the node a replica, which copies the primary's writes.
   *
   * @param member the {@code host:port} of the primary or of any other member
   */
  public EmbeddedNodeBuilder replicaOf(String member) {
    return set(ROLE, "replica").set("replication.primary_address", member);
  }

  /**
   * Makes the node a witness, which votes but stores no data. A witness enables automatic failover
   * between two data nodes. Its client reads and writes through the other members. {@link #start}
   * blocks until the cluster has {@code replication.auto_failover} enabled.
   *
   * @param member the {@code host:port} of any other member
   */
  public EmbeddedNodeBuilder witnessOf(String member) {
    return set(ROLE, "witness").set("replication.primary_address", member);
  }

  /**
   * Makes the node a mirror, which serves reads from its own copy of the data but is not a member
   * of the cluster. Its client sends writes to the leader. {@link #start} returns once the mirror
   * has data, which it may have from an earlier run while no upstream is reachable.
   *
   * @param upstreams the {@code host:port} of members or other mirrors, in order of preference; at
   *     least one
   * @throws IllegalArgumentException if no upstream is given
   */
  public EmbeddedNodeBuilder mirrorOf(String... upstreams) {
    if (upstreams.length == 0) {
      throw new IllegalArgumentException("a mirror needs the address of at least one upstream");
    }
    return set("mirror.upstreams", String.join(",", upstreams));
  }

  /**
   * Makes the node one of several voters that bootstrap a cluster together. Start every voter with
   * the same list; {@link #start} returns once all of them are running.
   *
   * @param members the initial members, including this node, each as {@code name=host:port}
   */
  public EmbeddedNodeBuilder members(String... members) {
    return set(MEMBERS, String.join(",", members));
  }

  /**
   * Makes the node join a running cluster as an additional voter.
   *
   * @param member the {@code host:port} of any member of that cluster
   */
  public EmbeddedNodeBuilder join(String member) {
    joinAddress = member;
    return this;
  }

  /**
   * Sets any configuration setting of the node. {@code quorate config explain} lists the settings.
   * They are validated when the node starts.
   *
   * @param key the name of the setting, such as {@code replication.mode}
   */
  public EmbeddedNodeBuilder set(String key, String value) {
    settings.put(key, value);
    return this;
  }

  /**
   * Sets how long {@link #start} waits for the node to become ready. The default is 1 minute. A
   * node that must copy much data may need more.
   *
   * @param timeout from 1 millisecond to 24 days
   * @throws IllegalArgumentException if the timeout is out of range
   */
  public EmbeddedNodeBuilder startTimeout(Duration timeout) {
    startTimeout = Ranges.timeout("startTimeout", timeout);
    return this;
  }

  /**
   * Starts the node and blocks until it serves clients, which requires a leader. A single-node
   * cluster elects itself; any other node waits for the members that it needs. Voters that need
   * each other, because they bootstrap or restart together, must therefore start concurrently.
   *
   * <p>A restarted primary is the exception. It cannot serve until a replica has confirmed that it
   * is still the primary, so this method returns once the primary is waiting for that confirmation,
   * and the caller can start the replicas. Calls through its client are retried until they time
   * out.
   *
   * @return the running node, which the caller must close
   * @throws RuntimeException if the node cannot start, has halted, or is not ready within the
   *     {@link #startTimeout}; the message says why. The node is then stopped, and its ports and
   *     directory are released.
   */
  public EmbeddedNode start() {
    CloseableStack resources = new CloseableStack();
    try {
      return start(resources);
    } catch (IOException | InterruptedException | ExecutionException | RuntimeException e) {
      EmbeddedNode.closeUninterruptibly(resources);
      throw unchecked(e);
    }
  }

  private EmbeddedNode start(CloseableStack resources)
      throws IOException, InterruptedException, ExecutionException {
    long deadline = System.nanoTime() + startTimeout.toNanos();
    NodeConfig config = config(dataDir == null ? createTemporaryDirectory(resources) : dataDir);
    ServerNode node = resources.add(ServerNodes.create(config));
    String name = config.nodeName();
    QuorateClient client =
        resources.add(
            NodeClients.builder(config, node.security())
                .endpoints(config.grpcAddress())
                .clientName(name)
                .build());
    node.listen();
    // The first gRPC call in a JVM is slow, so make it while the node is still starting.
    CompletableFuture<?> warmUpCall =
        CompletableFuture.runAsync(() -> client.admin().localStatus(config.grpcAddress()));
    // Opening the node can wait for other members indefinitely, so it needs a thread of its own.
    var opening =
        new FutureTask<>(() -> {
          node.serve();
          return true;
        });
    Thread opener = Thread.ofPlatform().name("quorate-start").start(opening);
    resources.add(opener::join);
    resources.add(opener::interrupt);
    while (!(opening.isDone() && opening.get() && hasStarted(node))) {
      if (System.nanoTime() - deadline > 0) {
        throw new StartupException(
            "%s was not ready within the startTimeout of %s: %s"
                .formatted(
                    name,
                    DurationText.format(startTimeout),
                    node.notReadyReason().orElse("starting")));
      }
      Thread.sleep(POLL_INTERVAL);
    }
    var _ = warmUpCall.handle((status, error) -> status).join();
    return new EmbeddedNode(config, node, client, resources);
  }

  private static boolean hasStarted(ServerNode node) {
    if (node.notReadyReason().isEmpty()) {
      return true;
    }
    var status = node.status();
    if (node.retiredReason().isPresent() || NodeState.of(status) == NodeState.HALTED) {
      throw new StartupException(node.retiredReason().orElse(status.getReason()));
    }
    return NodeState.of(status) == NodeState.UNCONFIRMED
        || (NodeState.of(status) == NodeState.ISOLATED && status.getMirror().getAppliedIndex() > 0);
  }

  private static Path createTemporaryDirectory(CloseableStack resources) throws IOException {
    Path directory = Files.createTempDirectory("quorate-");
    resources.add(() -> DurableFiles.deleteTree(directory));
    return directory;
  }

  private static RuntimeException unchecked(Throwable failure) {
    return switch (failure) {
      case ExecutionException e -> unchecked(Objects.requireNonNull(e.getCause()));
      case Error error -> throw error;
      case RuntimeException unchecked -> unchecked;
      case IOException e -> new UncheckedIOException(e);
      default -> {
        Thread.currentThread().interrupt();
        yield new IllegalStateException("interrupted while waiting for the node to start", failure);
      }
    };
  }

  /**
   * Builds the node's configuration. Environment variables are ignored, because they belong to the
   * host application.
   */
  private NodeConfig config(Path directory) throws IOException {
    Map<String, String> effective = new TreeMap<>(settings);
    DEFAULTS.forEach(effective::putIfAbsent);
    effective.put("node.data_dir", directory.toString());
    effective.putIfAbsent(NAME, directory.toAbsolutePath().getFileName().toString());
    if (!effective.containsKey("listen.base_port")) {
      effective.putAll(FreePortFinder.of(effective.getOrDefault(HOST, "127.0.0.1")));
      // A new node normally delays bootstrapping, in case an existing cluster contacts it. No
      // cluster can know these newly chosen ports, so skip the delay.
      effective.putIfAbsent("membership.bootstrap_delay", "0s");
    }
    if (joinAddress != null) {
      // Asking the member for its name needs the TLS settings, so load them with a placeholder.
      effective.put(MEMBERS, "unnamed-member=" + joinAddress);
      String name = fetchNodeName(joinAddress, NodeConfig.load(null, Map.of(), effective));
      effective.put(MEMBERS, name + "=" + joinAddress);
    }
    NodeConfig config = NodeConfig.load(null, Map.of(), effective);
    if (effective.containsKey(MEMBERS) || effective.containsKey(ROLE) || config.isMirror()) {
      return config;
    }
    effective.put(MEMBERS, config.nodeName() + "=" + config.grpcAddress());
    return NodeConfig.load(null, Map.of(), effective);
  }

  private String fetchNodeName(String address, NodeConfig config) {
    try (QuorateClient client =
        NodeClients.builder(config, TransportSecurity.load(config)).endpoints(address).build()) {
      Duration timeout = Collections.min(List.of(startTimeout, JOIN_TIMEOUT));
      return client.admin().withTimeout(timeout).localStatus(address).name();
    }
  }
}
