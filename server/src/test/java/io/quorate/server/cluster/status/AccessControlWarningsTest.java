package io.quorate.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.proto.v1.NodeStatus;
import io.quorate.proto.v1.SecurityStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessControlWarningsTest {
  @Test
  void aUniformClusterHasNoWarnings() {
    assertEquals(List.of(), warnings(node("n1", "require", true), node("n2", "require", true)));
    assertEquals(List.of(), warnings(node("n1", "allow", false), node("n2", "disabled", false)));
  }

  @Test
  void namesTheMembersThatBypassAccessControl() {
    assertEquals(
        List.of(
            "access control is enforced on n1, n3, but not on n2; run `quorate auth enable`, or set"
                + " auth.required on every node",
            "access control can be bypassed with a plaintext connection to n3; set tls.mode to"
                + " require"),
        warnings(
            node("n3", "prefer", true), node("n2", "require", false), node("n1", "require", true)));
  }

  private static List<String> warnings(NodeStatus... nodes) {
    return AccessControlWarnings.warnings(List.of(nodes));
  }

  private static NodeStatus node(String name, String mode, boolean enforced) {
    return NodeStatus.newBuilder()
        .setId(name)
        .setSecurity(SecurityStatus.newBuilder().setTlsMode(mode).setAuthEnforced(enforced))
        .build();
  }
}
