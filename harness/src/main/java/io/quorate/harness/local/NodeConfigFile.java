package io.quorate.harness.local;

import io.quorate.json.Json;
import io.quorate.server.config.IntendedRole;
import io.quorate.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The configuration file of a local node: what the cluster's shape asks for, then the settings
 * given with {@code --set}.
 */
public final class NodeConfigFile {
  /**
   * What YAML would take for a number, a truth value, a list or a map is written as it is; all else
   * is quoted.
   */
  private static final Pattern PLAIN = Pattern.compile("-?\\d+(\\.\\d+)?|true|false|\\[.*]|\\{.*}");

  private final Map<String, Object> root = new LinkedHashMap<>();

  private NodeConfigFile() {}

  public static void write(ClusterFile cluster, LocalNode node) throws IOException {
    DurableFiles.createDirectories(node.folder());
    DurableFiles.replace(node.config(), text(cluster, node).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Throws {@link io.quorate.server.config.ConfigException} when a node would refuse to start with
   * these settings.
   */
  public static void check(ClusterFile cluster, Map<String, String> environment) {
    for (var node : cluster.nodes()) {
      var _ = io.quorate.server.config.NodeConfig.load(null, environment, settings(cluster, node));
    }
  }

  /** The nodes that begin the cluster, as they will be configured. */
  public static List<io.quorate.server.config.NodeConfig> ofVoters(
      ClusterFile cluster, Map<String, String> environment) {
    return voters(cluster).stream()
        .map(
            node ->
                io.quorate.server.config.NodeConfig.load(
                    null, environment, settings(cluster, node)))
        .toList();
  }

  /** By dotted key. */
  private static Map<String, String> settings(ClusterFile cluster, LocalNode node) {
    var settings = new LinkedHashMap<String, String>();
    settings.put("cluster", cluster.name());
    settings.put("node.name", node.name());
    settings.put("node.data_dir", node.data().toString());
    settings.put("node.intended", node.intended().configName());
    settings.put("listen.host", LocalNode.HOST);
    settings.put("listen.base_port", Integer.toString(node.basePort()));
    settings.put("advertise_host", LocalNode.HOST);
    settings.put("members", members(cluster, node));
    settings.put("preset", "lan");
    settings.put("insecure", "false");
    settings.putAll(new TreeMap<>(cluster.settings()));
    return settings;
  }

  static String text(ClusterFile cluster, LocalNode node) {
    var config = new NodeConfigFile();
    settings(cluster, node).forEach(config::set);
    var text = new StringBuilder("# Written by `quorate up`, again with each `up --set`.\n");
    append(text, config.root, "");
    return text.toString();
  }

  /**
   * Whether it would found a second cluster: the only initial voter, without data, beside others
   * that have some.
   */
  static boolean isFounderWithoutData(ClusterFile cluster, LocalNode node) {
    return voters(cluster).equals(List.of(node))
        && !node.hasData()
        && cluster.nodes().stream().anyMatch(LocalNode::hasData);
  }

  private static List<LocalNode> voters(ClusterFile cluster) {
    return cluster.nodes().stream().filter(node -> node.intended() == IntendedRole.VOTER).toList();
  }

  private static String members(ClusterFile cluster, LocalNode node) {
    var members =
        isFounderWithoutData(cluster, node)
            ? cluster.nodes().stream().filter(LocalNode::hasData).toList()
            : voters(cluster);
    return members.stream()
        .map(member -> member.name() + "=" + member.grpc())
        .collect(Collectors.joining(","));
  }

  @SuppressWarnings("unchecked") // only this method adds maps
  private void set(String dottedKey, String value) {
    var parts = List.of(dottedKey.split("\\.", -1));
    var map = root;
    for (var part : parts.subList(0, parts.size() - 1)) {
      if (!(map.get(part) instanceof Map)) map.put(part, new LinkedHashMap<String, Object>());
      map = (Map<String, Object>) map.get(part);
    }
    map.put(parts.getLast(), value);
  }

  private static void append(StringBuilder text, Map<?, ?> map, String indent) {
    map.forEach(
        (key, value) -> {
          text.append(indent).append(key).append(':');
          if (value instanceof Map<?, ?> nested) {
            text.append('\n');
            append(text, nested, indent + "  ");
          } else {
            text.append(' ').append(scalar(value.toString())).append('\n');
          }
        });
  }

  // A JSON string is a YAML string.
  private static String scalar(String value) {
    return PLAIN.matcher(value).matches() ? value : Json.text(value);
  }
}
