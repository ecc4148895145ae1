package io.quorate.harness.local;

import io.quorate.json.Json;
import io.quorate.server.config.IntendedRole;
import io.quorate.server.config.NodeConfig;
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
 * Generates the configuration file of a local node. The settings are derived from the cluster's
 * topology, and any settings given with {@code quorate up --set} take precedence.
 */
public final class NodeConfigFile {
  /**
   * Matches YAML numbers, booleans, lists and maps, which are written verbatim. All other values
   * are quoted.
   */
  private static final Pattern PLAIN = Pattern.compile("-?\\d+(\\.\\d+)?|true|false|\\[.*]|\\{.*}");

  /** Matches the settings of the cluster that do not apply to mirrors. */
  private static final Pattern MEMBER_SETTINGS =
      Pattern.compile("(membership|backup)\\..*|replication\\.(mode|auto_failover|sync_quorum)");

  private static final Pattern MIRROR_SETTINGS = Pattern.compile("mirror\\..*");

  private final Map<String, Object> root = new LinkedHashMap<>();

  private NodeConfigFile() {}

  public static void write(ClusterFile cluster, LocalNode node) throws IOException {
    write(node.files(), text(cluster, node));
  }

  /** Writes a node's configuration file with the given settings, by dotted configuration key. */
  public static void write(NodeDirectory node, Map<String, String> settings) throws IOException {
    write(node, yaml(settings));
  }

  private static void write(NodeDirectory node, String text) throws IOException {
    DurableFiles.createDirectories(node.path());
    DurableFiles.replace(node.config(), text.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns a mutable map with the settings that identify a node and give its location. */
  public static Map<String, String> baseSettings(
      String cluster, String name, NodeDirectory node, String host, int basePort) {
    var settings = new LinkedHashMap<String, String>();
    settings.put("cluster", cluster);
    settings.put("node.name", name);
    settings.put("node.data_dir", node.data().toString());
    settings.put("listen.host", host);
    settings.put("listen.base_port", Integer.toString(basePort));
    settings.put("advertise_host", host);
    return settings;
  }

  /**
   * Validates the configuration of every node.
   *
   * @throws io.quorate.server.config.ConfigException if a node would fail to start with these
   *     settings
   */
  public static void check(ClusterFile cluster, Map<String, String> environment) {
    for (var node : cluster.allNodes()) {
      var _ = NodeConfig.load(null, environment, settings(cluster, node));
    }
  }

  /** Returns the configurations of the initial voters, which bootstrap the cluster. */
  public static List<NodeConfig> ofVoters(ClusterFile cluster, Map<String, String> environment) {
    return voters(cluster).stream()
        .map(node -> NodeConfig.load(null, environment, settings(cluster, node)))
        .toList();
  }

  /** Returns all settings of a node, by dotted configuration key. */
  static Map<String, String> settings(ClusterFile cluster, LocalNode node) {
    var settings =
        baseSettings(cluster.name(), node.name(), node.files(), LocalNode.HOST, node.basePort());
    var role = node.intended();
    if (role != null) settings.put("node.role", role.configName());
    if (node.promoted()) {
      settings.put("members", node.name() + "=" + node.grpc());
      settings.put(ClusterFile.ALLOW_BOOTSTRAP, "false");
    } else if (node.mirror()) {
      settings.put("mirror.upstreams", upstreams(cluster, node));
    } else {
      settings.put("members", members(cluster, node));
    }
    cluster.etcdPort(node).ifPresent(port -> settings.put("listen.etcd_port", port.toString()));
    settings.put("preset", "lan");
    settings.put("insecure", "false");
    if (cluster.tls()) {
      settings.putAll(cluster.certificates().nodeSettings(node.name()));
      settings.put("auth.required", Boolean.toString(cluster.tlsMode().equals("require")));
    }
    var shared = new TreeMap<>(cluster.settings());
    var inapplicable = node.mirror() ? MEMBER_SETTINGS : MIRROR_SETTINGS;
    shared.keySet().removeIf(inapplicable.asMatchPredicate());
    if (node.promoted()) shared.keySet().removeIf(MIRROR_SETTINGS.asMatchPredicate());
    settings.putAll(shared);
    return settings;
  }

  /**
   * Returns the previous mirror of the chain that has not been promoted. For the first mirror,
   * returns the members that store data, with the initial leader n1 last, so that a replica bears
   * the load of log shipping.
   */
  private static String upstreams(ClusterFile cluster, LocalNode mirror) {
    var chain = cluster.mirrors().stream().filter(node -> !node.promoted()).toList();
    var position = chain.stream().map(LocalNode::name).toList().indexOf(mirror.name());
    if (position > 0) return chain.get(position - 1).grpc();
    return cluster.nodes().reversed().stream()
        .filter(node -> node.intended() != IntendedRole.WITNESS)
        .map(LocalNode::grpc)
        .collect(Collectors.joining(","));
  }

  static String text(ClusterFile cluster, LocalNode node) {
    return "# Generated by `quorate up` and overwritten by each `up --set`.\n"
        + yaml(settings(cluster, node));
  }

  private static String yaml(Map<String, String> settings) {
    var config = new NodeConfigFile();
    settings.forEach(config::set);
    var text = new StringBuilder();
    append(text, config.root, "");
    return text.toString();
  }

  /**
   * Returns whether starting the node would bootstrap a second cluster. This happens if the node is
   * the only initial voter and has lost its data while other nodes still have theirs.
   */
  static boolean wouldBootstrapSecondCluster(ClusterFile cluster, LocalNode node) {
    return voters(cluster).equals(List.of(node))
        && !node.hasData()
        && cluster.nodes().stream().anyMatch(LocalNode::hasData);
  }

  private static List<LocalNode> voters(ClusterFile cluster) {
    return cluster.nodes().stream().filter(node -> node.intended() == IntendedRole.VOTER).toList();
  }

  private static String members(ClusterFile cluster, LocalNode node) {
    var members =
        wouldBootstrapSecondCluster(cluster, node)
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
    map.forEach((key, value) -> {
      text.append(indent).append(key).append(':');
      if (value instanceof Map<?, ?> nested) {
        text.append('\n');
        append(text, nested, indent + "  ");
      } else {
        text.append(' ').append(scalar(value.toString())).append('\n');
      }
    });
  }

  // Formats a value as a YAML scalar. Strings are quoted as in JSON, because every JSON string is
  // also valid YAML.
  private static String scalar(String value) {
    return PLAIN.matcher(value).matches() ? value : Json.text(value);
  }
}
