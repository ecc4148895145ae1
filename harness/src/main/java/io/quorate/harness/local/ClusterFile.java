package io.quorate.harness.local;

import io.quorate.client.TlsOptions;
import io.quorate.harness.HarnessException;
import io.quorate.json.Json;
import io.quorate.server.config.IntendedRole;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The contents of {@code cluster.json}, which describes the topology and processes of a local
 * cluster. Other tools also read this file, so its field names are stable. Values that the file
 * omits are derived from the node addresses.
 *
 * @param settings the settings that apply to all nodes, by dotted configuration key
 * @param nodes the members
 * @param mirrors the mirrors, each of which follows the one before it; the first follows a member
 * @param tls whether the nodes use the generated certificates in {@link #certificates}
 */
public record ClusterFile(
    Path directory,
    int basePort,
    Map<String, String> settings,
    List<LocalNode> nodes,
    List<LocalNode> mirrors,
    boolean tls) {
  public static final String PRIMARY_REPLICA = "primary-replica";

  /** The setting that selects the replication mode. */
  public static final String MODE = "replication.mode";

  /**
   * The setting that lets a node without data bootstrap a new cluster. {@code quorate up} turns it
   * off once the cluster exists.
   */
  static final String ALLOW_BOOTSTRAP = "membership.allow_bootstrap";

  public static final int DEFAULT_BASE_PORT = 7400;

  /** The difference between the first port of one node and the first port of the next node. */
  private static final int PORT_STRIDE = 10;

  public ClusterFile {
    settings = Map.copyOf(settings);
    nodes = List.copyOf(nodes);
    mirrors = List.copyOf(mirrors);
  }

  /**
   * Returns the description of a new cluster. Nodes are named n1, n2 and so on, with the voters
   * before the learners.
   */
  public static ClusterFile of(
      Path directory, int voters, int learners, int basePort, Map<String, String> settings) {
    var cluster = new ClusterFile(directory, basePort, settings, List.of(), List.of(), false);
    for (var i = 0; i < voters + learners; i++) {
      cluster = cluster.withAddedNode(i < voters ? IntendedRole.VOTER : IntendedRole.LEARNER);
    }
    return cluster;
  }

  /** Returns a copy with one additional node in the given role. */
  public ClusterFile withAddedNode(IntendedRole intended) {
    var all = new ArrayList<>(nodes);
    var name = "n" + (nodes.size() + 1);
    all.add(newNode(name, intended, allNodes().size()));
    return new ClusterFile(directory, basePort, settings, all, mirrors, tls);
  }

  /** Returns a copy whose chain of mirrors m1, m2 and so on is extended to the given length. */
  public ClusterFile withMirrors(int count) {
    var all = new ArrayList<>(mirrors);
    while (all.size() < count) {
      all.add(newNode("m" + (all.size() + 1), null, nodes.size() + all.size()));
    }
    return new ClusterFile(directory, basePort, settings, nodes, all, tls);
  }

  private LocalNode newNode(String name, @Nullable IntendedRole intended, int position) {
    var port = basePort + PORT_STRIDE * position;
    return new LocalNode(name, intended, port, directory.resolve(name), 0, 0);
  }

  /** Returns the members, followed by the mirrors. */
  public List<LocalNode> allNodes() {
    return Stream.concat(nodes.stream(), mirrors.stream()).toList();
  }

  /** Returns a copy whose nodes use generated certificates and enforce access control. */
  public ClusterFile withTls() {
    return new ClusterFile(directory, basePort, settings, nodes, mirrors, true);
  }

  /** Returns the directory of the generated certificates, which exists only if {@link #tls}. */
  public CertificateDirectory certificates() {
    return certificatesIn(directory);
  }

  /** Returns the directory in which the local cluster in a directory keeps its certificates. */
  public static CertificateDirectory certificatesIn(Path directory) {
    return new CertificateDirectory(directory.resolve("tls"));
  }

  /** Returns the value of {@code tls.mode} on the nodes. */
  public String tlsMode() {
    return settings.getOrDefault(
        "tls.mode", tls || settings.containsKey("tls.cert_path") ? "require" : "disabled");
  }

  /**
   * Returns whether clients should connect with TLS. In mode {@code allow} they do not, because
   * nodes that have not been restarted yet still accept only plaintext.
   */
  public boolean clientsUseTls() {
    return List.of("prefer", "require").contains(tlsMode());
  }

  /** Returns the options with which a client connects as the administrator, if TLS is in use. */
  public Optional<TlsOptions> adminTls() {
    return tls && clientsUseTls()
        ? Optional.of(certificates().clientOptions(CertificateDirectory.ADMIN))
        : Optional.empty();
  }

  /**
   * Returns whether all the given gRPC addresses are those of this cluster's members or mirrors.
   */
  public boolean owns(List<String> addresses) {
    return addresses.stream()
        .map(address -> address.replaceFirst("^localhost:", LocalNode.HOST + ":"))
        .allMatch(allNodes().stream().map(LocalNode::grpc).toList()::contains);
  }

  /** Returns the base URL of a node's HTTP port. */
  public String httpUrl(LocalNode node) {
    return (clientsUseTls() ? "https://" : "http://") + node.http();
  }

  /** Returns a node's port for etcd's API, if any. A mirror opens it after a promotion. */
  public Optional<Integer> etcdPort(LocalNode node) {
    if (!"true".equals(settings.get("etcd.enabled")) || node.intended() == IntendedRole.WITNESS) {
      return Optional.empty();
    }
    // Only one cluster of a machine can have etcd's usual port.
    int offset = basePort == DEFAULT_BASE_PORT ? 2379 - DEFAULT_BASE_PORT : 3;
    return Optional.of(node.basePort() + offset);
  }

  /** Returns the URL of a node's etcd port, or empty if it has none. */
  public Optional<String> etcdUrl(LocalNode node) {
    var scheme = clientsUseTls() ? "https://" : "http://";
    return etcdPort(node).map(port -> scheme + LocalNode.HOST + ":" + port);
  }

  public String name() {
    return settings.getOrDefault("cluster", "quorate");
  }

  /** Returns the replication mode, either {@code consensus} or {@code primary-replica}. */
  public String mode() {
    return settings.getOrDefault(MODE, "consensus").equals("consensus")
        ? "consensus"
        : PRIMARY_REPLICA;
  }

  public long voters() {
    return count(IntendedRole.VOTER);
  }

  public long learners() {
    return count(IntendedRole.LEARNER);
  }

  public long witnesses() {
    return count(IntendedRole.WITNESS);
  }

  private long count(IntendedRole intended) {
    return nodes.stream().filter(node -> node.intended() == intended).count();
  }

  /** Returns the highest port that any node listens on. */
  public int lastPort() {
    return allNodes().getLast().ports().getLast();
  }

  /** Returns the gRPC addresses of the members. */
  public List<String> endpoints() {
    return nodes.stream().map(LocalNode::grpc).toList();
  }

  Optional<LocalNode> node(String name) {
    return allNodes().stream().filter(node -> node.name().equals(name)).findFirst();
  }

  public ClusterFile with(LocalNode changed) {
    return withEachNode(basePort, node -> node.name().equals(changed.name()) ? changed : node);
  }

  /** Returns a copy whose ports start at the given base port. */
  public ClusterFile withBasePort(int port) {
    return withEachNode(
        port,
        node ->
            new LocalNode(
                node.name(),
                node.intended(),
                node.basePort() - basePort + port,
                node.directory(),
                0,
                0));
  }

  private ClusterFile withEachNode(int newBasePort, UnaryOperator<LocalNode> change) {
    return new ClusterFile(
        directory,
        newBasePort,
        settings,
        nodes.stream().map(change).toList(),
        mirrors.stream().map(change).toList(),
        tls);
  }

  public ClusterFile withSettings(Map<String, String> added, Collection<String> removed) {
    var all = new LinkedHashMap<>(settings);
    all.keySet().removeAll(removed);

    all.putAll(added);
    return new ClusterFile(directory, basePort, all, nodes, mirrors, tls);
  }

  /**
   * Writes {@code cluster.json} atomically, so that readers never see a partial file. To update the
   * file, hold the {@link ClusterLock} from {@link #load} until this method returns.
   */
  public void save() throws IOException {
    DurableFiles.createDirectories(directory);
    var document =
        Json.fields()
            .add("nodes", nodes.stream().map(LocalNode::toJson).toList())
            .add("mirrors", mirrors.stream().map(LocalNode::toJson).toList())
            .add("mode", mode())
            .add("base_port", basePort)
            .add("tls", tls)
            .add("settings", settings);
    DurableFiles.replace(
        path(directory), (Json.text(document) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Reads {@code cluster.json} from a directory. Returns empty if the directory has no local
   * cluster.
   */
  public static Optional<ClusterFile> load(Path directory) throws IOException {
    var path = path(directory);
    if (!Files.exists(path)) return Optional.empty();
    try {
      var root = map(Json.parse(Files.readString(path)));
      var nodes = nodes(directory, root, "nodes");
      var mirrors = nodes(directory, root, "mirrors");
      if (nodes.isEmpty()) throw new IllegalArgumentException("the node list is empty");
      var settings = new LinkedHashMap<String, String>();
      map(root.getOrDefault("settings", Map.of()))
          .forEach((key, value) -> settings.put(key, String.valueOf(value)));
      var tls = Boolean.TRUE.equals(root.get("tls"));
      return Optional.of(
          new ClusterFile(directory, nodes.getFirst().basePort(), settings, nodes, mirrors, tls));
    } catch (IllegalArgumentException | com.fasterxml.jackson.core.JsonProcessingException e) {
      throw HarnessException.failed(path + " is not a valid cluster file: " + e.getMessage());
    }
  }

  static Path path(Path directory) {
    return directory.resolve("cluster.json");
  }

  private static List<LocalNode> nodes(
      Path directory, Map<String, @Nullable Object> root, String field) {
    if (root.getOrDefault(field, List.of()) instanceof List<?> list) {
      return list.stream()
          .map(node -> node(directory, map(node), field.equals("mirrors")))
          .toList();
    }
    throw new IllegalArgumentException("expected \"" + field + "\" to be a list");
  }

  private static LocalNode node(
      Path directory, Map<String, @Nullable Object> fields, boolean mirror) {
    var name = text(fields, "id");
    var grpc = text(fields, "grpc");
    var port = Integer.parseInt(grpc.substring(grpc.lastIndexOf(':') + 1));
    var intended =
        Boolean.TRUE.equals(fields.get("witness"))
            ? IntendedRole.WITNESS
            : Boolean.TRUE.equals(fields.get("learner"))
                ? IntendedRole.LEARNER
                : IntendedRole.VOTER;
    return new LocalNode(
        name,
        mirror ? null : intended,
        port,
        directory.resolve(name),
        number(fields.get("pid")),
        number(fields.get("started_ms")));
  }

  private static String text(Map<String, @Nullable Object> fields, String name) {
    if (fields.get(name) instanceof String text) return text;
    throw new IllegalArgumentException("a node entry is missing the field \"" + name + "\"");
  }

  private static long number(@Nullable Object value) {
    return value instanceof Long number ? number : 0;
  }

  @SuppressWarnings("unchecked") // Json.parse creates only string keys.
  private static Map<String, @Nullable Object> map(@Nullable Object value) {
    if (value instanceof Map<?, ?> map) return (Map<String, @Nullable Object>) map;
    throw new IllegalArgumentException("expected an object");
  }
}
