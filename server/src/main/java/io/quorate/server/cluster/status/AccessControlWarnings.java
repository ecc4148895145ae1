package io.quorate.server.cluster.status;

import static java.util.stream.Collectors.joining;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.SecurityStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;

/** Warns about members through which a caller can bypass the access control of the others. */
final class AccessControlWarnings {
  private AccessControlWarnings() {}

  static List<String> warnings(Collection<NodeStatus> nodes) {
    List<String> warnings = new ArrayList<>();
    String enforcing = names(nodes, SecurityStatus::getAuthEnforced);
    if (enforcing.isEmpty()) {
      return warnings;
    }
    String open = names(nodes, security -> !security.getAuthEnforced());
    if (!open.isEmpty()) {
      warnings.add(
          "access control is enforced on %s, but not on %s; run `quorate auth enable`, or set auth.required on every node"
              .formatted(enforcing, open));
    }
    String plaintext = names(nodes, security -> !security.getTlsMode().equals("require"));
    if (!plaintext.isEmpty()) {
      warnings.add(
          "access control can be bypassed with a plaintext connection to %s; set tls.mode to require"
              .formatted(plaintext));
    }
    return warnings;
  }

  private static String names(Collection<NodeStatus> nodes, Predicate<SecurityStatus> condition) {
    return nodes.stream()
        .filter(node -> condition.test(node.getSecurity()))
        .map(NodeStatus::getId)
        .sorted()
        .collect(joining(", "));
  }
}
