package io.quorate.e2e;

import static org.awaitility.Awaitility.await;

import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateClientBuilder;
import io.quorate.embedded.EmbeddedNode;
import io.quorate.embedded.Quorate;
import io.quorate.proto.v1.ClusterGrpc;
import io.quorate.proto.v1.StatusRequest;
import io.quorate.server.rpc.NodeChannels;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.core.ConditionFactory;

/**
 * Runs a primary, n1, and its replicas in this JVM, or a cluster of {@link #voters}. Each node
 * keeps its data directory and address across restarts. Raft's invariants are checked before any
 * node stops.
 */
public final class ReplicatedNodes implements AutoCloseable {
  private final Path directory;
  private final Map<String, Integer> ports = new TreeMap<>();
  private final Map<String, EmbeddedNode> running = new ConcurrentHashMap<>();

  private final Map<String, String> settings = new TreeMap<>();
  private final InProcessInvariants invariants = new InProcessInvariants();
  private final Map<String, Map<String, String>> nodeSettings = new TreeMap<>();

  /** Assigns ports to {@code count} nodes without starting them. */
  public ReplicatedNodes(Path directory, String mode, int count) {
    this.directory = directory;
    settings.put("replication.mode", mode);
    settings.put("preset", "lan");
    for (var i = 1; i <= count; i++) {
      ports.put("n" + i, TestPorts.allocate());
    }
  }

  /** Assigns ports to {@code count} nodes that elect their leader, without starting them. */
  public static ReplicatedNodes voters(Path directory, String mode, int count) {
    var nodes = new ReplicatedNodes(directory, mode, count);
    var members = nodes.names().stream().map(name -> name + "=" + nodes.address(name)).toList();
    nodes.set("members", String.join(",", members));
    nodes.set("preset", "ci");
    if (!mode.equals("consensus")) {
      nodes.set("replication.auto_failover", "true");
    }
    return nodes;
  }

  public static ConditionFactory soon() {
    return await()
        .atMost(Duration.ofSeconds(30))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }

  /** Sets a configuration key for all nodes that start from now on. */
  public void set(String key, String value) {
    settings.put(key, value);
  }

  /** Overrides a configuration key for one node, from its next start. */
  public void set(String name, String key, String value) {
    nodeSettings.computeIfAbsent(name, _ -> new TreeMap<>()).put(key, value);
  }

  /** Assigns ports to an additional node, which joins the cluster when it starts. */
  public void add(String name) {
    ports.put(name, TestPorts.allocate());
  }

  public List<String> names() {
    return List.copyOf(ports.keySet());
  }

  public String address(String name) {
    return "127.0.0.1:" + ports.get(name);
  }

  public String httpAddress(String name) {
    return "127.0.0.1:" + (Objects.requireNonNull(ports.get(name)) + 2);
  }

  public QuorateClientBuilder client(String name) {
    return QuorateClient.builder().endpoints(address(name)).timeout(Duration.ofSeconds(30));
  }

  public void startAll() {
    names().forEach(this::start);
    awaitHealthy("n1");
  }

  /**
   * Waits until every replica is connected and in sync, and the primary enforces the full
   * configured write quorum.
   */
  public void awaitHealthy(String primary) {
    try (var client = client(primary).build()) {
      soon()
          .until(
              () -> client.admin().status().writeQuorum().orElseThrow(),
              replication -> replication.members() == replication.desiredMembers());
      soon().until(() -> client.replication().status().connectedReplicas() == ports.size() - 1);
    }
    // Also wait for any pending change to the set of in-sync replicas. The primary does not append
    // new writes to its log until such a change has been committed.
    try (var channels = new NodeChannels()) {
      var node = ClusterGrpc.newBlockingStub(channels.to(address(primary)));
      soon()
          .until(
              () -> node.localStatus(StatusRequest.getDefaultInstance()).getReplication(),
              replication -> replication.getMemberIdsCount() == ports.size());
    }
  }

  /**
   * Starts a node and blocks until it serves requests, which it can do only if the cluster has a
   * primary.
   */
  public void start(String name) {
    var node = Quorate.embedded();
    settings(name).forEach(node::set);
    if (!settings.containsKey("members")) {
      node = name.equals("n1") ? node.primary() : node.replicaOf(address("n1"));
    }
    invariants.add(name, directory.resolve(name), address(name));
    running.put(name, node.dataDir(directory.resolve(name)).start());
  }

  /** Starts nodes concurrently, so that they can elect a leader, and blocks until all serve. */
  public void start(List<String> names) {
    names.stream()
        .map(name -> CompletableFuture.runAsync(() -> start(name), Thread.ofPlatform()::start))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** Returns the settings with which a node starts, except for its replication role. */
  public Map<String, String> settings(String name) {
    var all = new TreeMap<>(settings);
    all.putAll(nodeSettings.getOrDefault(name, Map.of()));
    all.put("node.name", name);
    all.put("node.data_dir", directory.resolve(name).toString());
    all.put("listen.host", "127.0.0.1");
    all.put("listen.base_port", String.valueOf(ports.get(name)));
    return all;
  }

  /** Returns the status code and the body of the node's readiness probe. */
  public String readyz(String name) throws IOException, InterruptedException {
    var port = Objects.requireNonNull(ports.get(name)) + 2;
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/readyz"));
    try (var http = HttpClient.newHttpClient()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body();
    }
  }

  public void stop(String name) {
    invariants.check();
    Objects.requireNonNull(running.remove(name)).close();
  }

  @Override
  public void close() {
    try {
      invariants.finish();
    } finally {
      running.values().parallelStream().forEach(EmbeddedNode::close);
    }
  }
}
