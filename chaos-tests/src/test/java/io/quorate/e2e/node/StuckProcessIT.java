package io.quorate.e2e.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.tools.attach.VirtualMachine;
import io.quorate.chaos.Clusters;
import io.quorate.chaos.agent.FaultAgent;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterNode;
import io.quorate.chaos.cluster.NodeFaults;
import io.quorate.proto.v1.Consistency;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a deadlocked server process exits, so that its supervisor can restart it. */
@Timeout(120)
class StuckProcessIT {
  @RegisterExtension final Clusters clusters = new Clusters();

  @Test
  void aDeadlockedProcessLogsItsThreadsAndExits() throws Exception {
    var cluster =
        clusters.start(
            Cluster.named("stuck")
                .nodes(1)
                .set("health.stuck_timeout", "3s")
                .allowErrors(NodeFaults.BLOCKED_THREAD_ERRORS));
    var node = cluster.leader();
    cluster.client().kv().put("key", "value");

    deadlock(node, cluster.directory().resolve("agent.jar"));

    assertEquals(1, node.awaitExit(Cluster.TIMEOUT));
    node.awaitLogged("this node is stuck: the thread that", Cluster.TIMEOUT);
    node.awaitLogged("FaultAgent.lockBoth", Cluster.TIMEOUT);
    cluster.start(node.name());
    assertEquals(
        "value",
        node.direct().get("key", Consistency.LINEARIZABLE, Cluster.TIMEOUT).value().orElseThrow());
  }

  private static void deadlock(ClusterNode node, Path agent) throws Exception {
    var manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Agent-Class", FaultAgent.class.getName());
    try (var jar = new JarOutputStream(Files.newOutputStream(agent), manifest)) {
      for (var type : FaultAgent.class.getNestMembers()) {
        var name = type.getName().replace('.', '/') + ".class";
        jar.putNextEntry(new JarEntry(name));
        try (var bytes = type.getResourceAsStream("/" + name)) {
          bytes.transferTo(jar);
        }
      }
    }
    var process = VirtualMachine.attach(Long.toString(node.pid()));
    try {
      process.loadAgent(agent.toString(), "deadlock");
    } finally {
      process.detach();
    }
  }
}
