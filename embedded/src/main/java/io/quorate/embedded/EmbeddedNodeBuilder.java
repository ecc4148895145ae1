package io.quorate.embedded;

import io.quorate.client.QuorateClient;
import io.quorate.server.api.StartupException;
import io.quorate.server.concurrent.Resources;
import io.quorate.server.config.NodeConfig;
import io.quorate.server.node.Node;
import io.quorate.server.raft.EpochConfirmation;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Collects the settings of an {@link EmbeddedNode}. Not for several threads at a time. */
public final class EmbeddedNodeBuilder {
  private static final String NAME = "node.name";
  private static final String MEMBERS = "members";
  private static final String ROLE = "replication.role";
  private static final String HOST = "listen.host";

  private static final Duration LOOK = Duration.ofMillis(5);

  /** Small, patient with a busy machine, and without what only a machine of its own has use for. */
  private static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          Map.entry("preset", "ci"),
          Map.entry("disk.ballast_bytes", "0"),
          Map.entry("election.handover_timeout", "1s"),
          Map.entry("election.warm_up", "false"));

  private final Map<String, String> settings = new TreeMap<>(DEFAULTS);
  private @Nullable Path dataDir;
  private @Nullable String contact;

  EmbeddedNodeBuilder() {}

  /** Unique in the cluster. Unless said otherwise the name of the data folder. */
  public EmbeddedNodeBuilder name(String name) {
    return set(NAME, name);
  }

  /**
   * Where the node keeps its data, and finds it when it starts again. Unless said otherwise a
   * temporary folder, which {@link EmbeddedNode#close} deletes.
   */
  public EmbeddedNodeBuilder dataDir(Path folder) {
    dataDir = folder;
    return this;
  }

  /**
   * Where the node listens. Unless said otherwise on free ports of 127.0.0.1.
   *
   * @param port for clients and other nodes; the next two are for Raft and HTTP
   */
  public EmbeddedNodeBuilder listen(String host, int port) {
    return set(HOST, host).set("listen.base_port", Integer.toString(port));
  }

  /**
   * Makes the node a primary, which founds a cluster that replicas join. A write waits for one of
   * them, unless {@code replication.mode} is set to another mode.
   */
  public EmbeddedNodeBuilder primary() {
    return set(ROLE, "primary");
  }

  /**
   * Makes the node a replica, which copies what the primary writes.
   *
   * @param member {@code host:port} of the primary, or of any other member
   */
  public EmbeddedNodeBuilder replicaOf(String member) {
    return set(ROLE, "replica").set("replication.primary_address", member);
  }

  /**
   * Makes the node a witness: it votes, so that one of two nodes with data can take over by itself,
   * and keeps no data. Its client works with the others' data.
   *
   * @param member {@code host:port} of any other member
   */
  public EmbeddedNodeBuilder witnessOf(String member) {
    return set(ROLE, "witness").set("replication.primary_address", member);
  }

  /**
   * Makes the node one of the voters that found a cluster together; each is started with the same
   * members, and {@link #start} returns when all are there.
   *
   * @param members {@code name=host:port}, this node among them
   */
  public EmbeddedNodeBuilder members(String... members) {
    return set(MEMBERS, String.join(",", members));
  }

  /**
   * Makes the node a further voter of a cluster that runs.
   *
   * @param member {@code host:port} of any of its nodes
   */
  public EmbeddedNodeBuilder join(String member) {
    contact = member;
    return this;
  }

  /** Sets a key of the node's configuration; {@code quorate config explain} lists them. */
  public EmbeddedNodeBuilder set(String key, String value) {
    settings.put(key, value);
    return this;
  }

  /**
   * Starts the node and blocks until it serves clients, which takes a leader: a node that is a
   * cluster of its own leads by then, any other waits for the nodes that it needs.
   *
   * <p>A restarted primary is the exception. It cannot serve until a replica has confirmed its
   * epoch, so this method returns once it is waiting for that, and the caller can start the
   * replicas. Calls of its client are retried until their timeout.
   *
   * @throws RuntimeException when the node cannot start or has halted; the message says why, and
   *     what to do
   */
  public EmbeddedNode start() {
    Resources opened = new Resources();
    try {
      return start(opened);
    } catch (IOException | InterruptedException | RuntimeException e) {
      opened.close();
      throw unchecked(e);
    }
  }

  private EmbeddedNode start(Resources opened) throws IOException, InterruptedException {
    NodeConfig config = config(dataDir == null ? temporaryFolder(opened) : dataDir);
    Node node = opened.add(new Node(config));
    String name = config.node().name();
    QuorateClient client =
        opened.add(
            QuorateClient.builder().endpoints(config.grpcAddress()).clientName(name).build());
    node.listen();
    // A JVM needs a while for its first call of any kind: that one ends while the node starts.
    CompletableFuture<?> called =
        CompletableFuture.runAsync(() -> client.admin().localStatus(config.grpcAddress()));
    node.serve();
    while (node.notReadyReason().isPresent()) {
      var status = node.status();
      if (node.retiredBecause().isPresent() || status.getState().equals("halted")) {
        throw new StartupException(node.retiredBecause().orElse(status.getReason()));
      }
      if (status.getState().equals(EpochConfirmation.STATE)) {
        break;
      }
      Thread.sleep(LOOK);
    }
    var _ = called.handle((status, notServing) -> status).join();
    return new EmbeddedNode(config, node, client, opened);
  }

  private static Path temporaryFolder(Resources opened) throws IOException {
    Path folder = Files.createTempDirectory("quorate-");
    opened.add(() -> DurableFiles.deleteTree(folder));
    return folder;
  }

  private static RuntimeException unchecked(Exception failure) {
    return switch (failure) {
      case RuntimeException known -> known;
      case IOException trouble -> new UncheckedIOException(trouble);
      default -> {
        Thread.currentThread().interrupt();
        yield new IllegalStateException("interrupted before the node had started", failure);
      }
    };
  }

  /** Does not look at the environment: that is the program's. */
  private NodeConfig config(Path folder) throws IOException {
    Map<String, String> all = new TreeMap<>(settings);
    all.put("node.data_dir", folder.toString());
    all.putIfAbsent(NAME, folder.toAbsolutePath().getFileName().toString());
    if (!all.containsKey("listen.base_port")) {
      all.putAll(FreePorts.of(all.getOrDefault(HOST, "127.0.0.1")));
      all.putIfAbsent("membership.found_after", "0s"); // nobody can know an address just drawn
    }
    if (contact != null) {
      all.put(MEMBERS, nameAt(contact) + "=" + contact);
    }
    NodeConfig config = NodeConfig.load(null, Map.of(), all);
    if (all.containsKey(MEMBERS) || all.containsKey(ROLE)) {
      return config;
    }
    all.put(MEMBERS, config.node().name() + "=" + config.grpcAddress());
    return NodeConfig.load(null, Map.of(), all);
  }

  private static String nameAt(String address) {
    try (QuorateClient client = QuorateClient.builder().endpoints(address).build()) {
      return client.admin().localStatus(address).id();
    }
  }
}
