package io.quorate.cli.cluster;

import static java.util.stream.Collectors.joining;

import io.quorate.client.NodeStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Summarizes the TLS and access control state of the reachable nodes in one line.
 *
 * <pre>
 * TLS: require; access control: on; next expiry: 2027-12-26T21:00:00Z (server certificate of n1)
 * </pre>
 */
final class SecuritySummary {
  private SecuritySummary() {}

  /** Returns the line, or empty if no node uses TLS or access control. */
  static Optional<String> of(List<NodeStatus> nodes) {
    var byName = new TreeMap<String, NodeStatus.Security>();
    nodes.forEach(node -> node.security().ifPresent(it -> byName.put(node.name(), it)));
    if (byName.values().stream()
        .allMatch(it -> it.tlsMode() == NodeStatus.TlsMode.DISABLED && !it.authEnforced())) {
      return Optional.empty();
    }
    return Optional.of(
        "TLS: %s; access control: %s%s"
            .formatted(
                values(byName, it -> it.tlsMode().toString()),
                values(byName, it -> it.authEnforced() ? "on" : "off"),
                nextExpiry(byName)));
  }

  /** Returns the value that all nodes share, or else each value with the nodes that have it. */
  private static String values(
      Map<String, NodeStatus.Security> nodes, Function<NodeStatus.Security, String> value) {
    var names = new TreeMap<String, List<String>>();
    nodes.forEach(
        (name, it) -> names.computeIfAbsent(value.apply(it), _ -> new ArrayList<>()).add(name));
    return names.size() == 1
        ? names.firstKey()
        : names.entrySet().stream()
            .map(entry -> entry.getKey() + " (" + String.join(", ", entry.getValue()) + ")")
            .collect(joining(", "));
  }

  private static String nextExpiry(Map<String, NodeStatus.Security> nodes) {
    record Use(String node, NodeStatus.Certificate certificate) {}
    return nodes.entrySet().stream()
        .flatMap(
            node -> node.getValue().certificates().stream().map(it -> new Use(node.getKey(), it)))
        .min(Comparator.comparing(use -> use.certificate.expires()))
        .map(use ->
            "; next expiry: %s (%s certificate of %s)"
                .formatted(use.certificate.expires(), use.certificate.purpose(), use.node))
        .orElse("");
  }
}
