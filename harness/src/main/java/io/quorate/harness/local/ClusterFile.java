package io.quorate.harness.local;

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
import org.jspecify.annotations.Nullable;

/**
 * {@code cluster.json}: the shape of a local cluster and its processes. Others read it too, so its
 * names are stable; what it lacks on top of the nodes' addresses is derived.
 *
 * @param settings configuration keys, dotted, that were set for all nodes
 */
public record ClusterFile(
    Path folder, int basePort, Map<String, String> settings, List<LocalNode> nodes) {
  public static final String PRIMARY_REPLICA = "primary-replica";

  /** The setting that makes a cluster one with a primary. */
  public static final String MODE = "replication.mode";

  /** The setting that {@code up} turns off once the cluster exists. */
  static final String ALLOW_BOOTSTRAP = "membership.allow_bootstrap";

  /** Between the ports of two nodes. */
  private static final int STRIDE = 10;

  public ClusterFile {
    settings = Map.copyOf(settings);
    nodes = List.copyOf(nodes);
  }

  /** A new cluster: the voters n1 … and after them the learners. */
  public static ClusterFile of(
      Path folder, int voters, int learners, int basePort, Map<String, String> settings) {
    var cluster = new ClusterFile(folder, basePort, settings, List.of());
    for (var i = 0; i < voters + learners; i++) {
      cluster = cluster.plus(i < voters ? IntendedRole.VOTER : IntendedRole.LEARNER);
    }
    return cluster;
  }

  /** With one node more. */
  public ClusterFile plus(IntendedRole intended) {
    var all = new ArrayList<>(nodes);
    var name = "n" + (nodes.size() + 1);
    var port = basePort + STRIDE * nodes.size();
    all.add(new LocalNode(name, intended, port, folder.resolve(name), 0, 0));
    return new ClusterFile(folder, basePort, settings, all);
  }

  public String name() {
    return settings.getOrDefault("cluster", "quorate");
  }

  /** How it replicates. */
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

  /** The highest port that any node listens on. */
  public int lastPort() {
    return nodes.getLast().ports().getLast();
  }

  public List<String> endpoints() {
    return nodes.stream().map(LocalNode::grpc).toList();
  }

  Optional<LocalNode> node(String name) {
    return nodes.stream().filter(node -> node.name().equals(name)).findFirst();
  }

  public ClusterFile with(LocalNode changed) {
    return new ClusterFile(
        folder,
        basePort,
        settings,
        nodes.stream().map(node -> node.name().equals(changed.name()) ? changed : node).toList());
  }

  /** The same with its first port there. */
  public ClusterFile at(int port) {
    var moved = new ArrayList<LocalNode>();
    for (var node : nodes) {
      var own = port + STRIDE * moved.size();
      moved.add(new LocalNode(node.name(), node.intended(), own, node.folder(), 0, 0));
    }
    return new ClusterFile(folder, port, settings, moved);
  }

  public ClusterFile withSettings(Map<String, String> added, Collection<String> removed) {
    var all = new LinkedHashMap<>(settings);
    all.keySet().removeAll(removed);
    all.putAll(added);
    return new ClusterFile(folder, basePort, all, nodes);
  }

  /** Replaces the file in one step, so that a reader never meets half of it. */
  public void save() throws IOException {
    DurableFiles.createDirectories(folder);
    var document =
        Json.fields()
            .add("nodes", nodes.stream().map(LocalNode::toJson).toList())
            .add("mode", mode())
            .add("base_port", basePort)
            .add("settings", settings);
    DurableFiles.replace(
        path(folder), (Json.text(document) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /** Empty when there is no local cluster in the folder. */
  public static Optional<ClusterFile> load(Path folder) throws IOException {
    var path = path(folder);
    if (!Files.exists(path)) return Optional.empty();
    try {
      var root = map(Json.parse(Files.readString(path)));
      var nodes = new ArrayList<LocalNode>();
      for (var node : list(root.get("nodes"))) nodes.add(node(folder, map(node)));
      if (nodes.isEmpty()) throw new IllegalArgumentException("it lists no nodes");
      var settings = new LinkedHashMap<String, String>();
      map(root.getOrDefault("settings", Map.of()))
          .forEach((key, value) -> settings.put(key, String.valueOf(value)));
      return Optional.of(new ClusterFile(folder, nodes.getFirst().basePort(), settings, nodes));
    } catch (IllegalArgumentException | com.fasterxml.jackson.core.JsonProcessingException e) {
      throw HarnessException.failed(path + " is not what `quorate up` wrote: " + e.getMessage());
    }
  }

  static Path path(Path folder) {
    return folder.resolve("cluster.json");
  }

  private static LocalNode node(Path folder, Map<String, @Nullable Object> fields) {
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
        intended,
        port,
        folder.resolve(name),
        number(fields.get("pid")),
        number(fields.get("started_ms")));
  }

  private static String text(Map<String, @Nullable Object> fields, String name) {
    if (fields.get(name) instanceof String text) return text;
    throw new IllegalArgumentException("a node has no \"" + name + "\"");
  }

  private static long number(@Nullable Object value) {
    return value instanceof Long number ? number : 0;
  }

  @SuppressWarnings("unchecked") // Json.parse makes no other maps
  private static Map<String, @Nullable Object> map(@Nullable Object value) {
    if (value instanceof Map<?, ?> map) return (Map<String, @Nullable Object>) map;
    throw new IllegalArgumentException("expected an object");
  }

  private static List<?> list(@Nullable Object value) {
    if (value instanceof List<?> list) return list;
    throw new IllegalArgumentException("expected \"nodes\" to be a list");
  }
}
